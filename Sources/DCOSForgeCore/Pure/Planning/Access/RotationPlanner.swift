import ForgeModel

/// The planner for `keys rotate`, which gives the running nodes the state directory's new keys.
struct RotationPlanner {
  let inventory: ClusterInventory
  let step: StepFactory

  func plan() -> Plan {
    let spec = inventory.spec
    let keys = inventory.blueprint.wanted.keys
    guard spec.imported == nil else {
      return Plan(
        refusing: ForgeError(
          .refused, "an imported cluster has no keys of dcosforge", on: spec.name,
          next: [.external(.useOtherTool, "replace your own keys with ssh-keygen and ssh-copy-id")],
          disposition: .final))
    }
    let running = inventory.owned.filter { record, metadata in
      record.state == .running && spec.node(metadata.node) != nil && metadata.hasCompletedFirstBoot
        && record.disposableDiskReason == nil && !metadata.isPendingReplacement
    }.map(\.metadata)
    if let vm = running.first(where: { !keys.hasUserKey(of: $0) || !keys.hasHostKey(of: $0) }) {
      return Plan(refusing: inventory.ownership.error(for: vm).asRefusal)
    }
    let vms = Set(running.map(\.node))
    let nodes = spec.nodes.filter { $0.existing != nil || vms.contains($0.name) }.map(\.name)
    // Only a running VM's metadata can record the revocations for the VMs that are off.
    guard !nodes.isEmpty, inventory.owned.isEmpty || !vms.isEmpty else {
      return Plan(
        refusing: ForgeError(
          .refused, "no VM is running", on: spec.name, next: [.run("up")], disposition: .final))
    }
    let steps = nodes.flatMap { node in
      [step(.authorizedKeys, node, reason: "add a new user key, and revoke all other user keys")]
        + (vms.contains(node) ? [step(.hostKey, node, reason: "replace the host key")] : [])
    }
    let others = Set(inventory.owned.map(\.metadata.node) + inventory.keptDisks.map(\.node))
      .subtracting(nodes).sorted().map(\.description)
    var plan = Plan(ordering: steps)
    if !others.isEmpty {
      plan.warnings.append(
        "\(others.brief): not in service; the old user keys go when dcosforge brings it back, and "
          + "the host key at the next \(dcosforge: "keys rotate")")
    }
    plan.placement = inventory.placement
    return plan
  }
}
