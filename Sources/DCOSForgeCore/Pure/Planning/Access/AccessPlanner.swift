package import ForgeModel
import ForgeNodeProtocol

/// The planner for the cluster's record of access, and for the runs that only pass it on.
struct AccessPlanner {
  let inventory: ClusterInventory
  let observed: ObservedCluster
  let nodeStates: [NodeState]
  let filters: FilterPlanner
  let step: StepFactory
  private var blueprint: Blueprint { inventory.blueprint }
  private var access: Access { blueprint.access }

  /// The step that writes the record. It carries the losses, because every later command
  /// applies the record without asking.
  var recordSteps: [PlannedStep] {
    let vms = Set(inventory.owned.map(\.metadata.node)).compactMap(inventory.vm).map(\.metadata)
    let losses = access.readmissions + filters.losses
    let serial = vms.compactMap(\.access?.serial).max()
    let isDue =
      blueprint.request.accessSource == .file
      ? vms.contains(where: access.isMissing) : !vms.isEmpty && access.record?.serial != serial
    guard isDue || !access.changes.isEmpty || !losses.isEmpty else { return [] }
    let reason =
      access.changes.isEmpty ? "no key or address changes" : access.changes.joined(separator: "; ")
    var record = step(.recordAccess(summary: reason), reason: reason)
    record.losses = losses
    return [record]
  }

  /// The steps that take revoked keys from the running agents that the run does not inspect.
  var uninspectedSteps: [PlannedStep] {
    guard blueprint.request.accessSource == .file else { return [] }
    return running.filter { observed.uninspected.contains($0.name) && mayAcceptRevokedKey($0) }
      .map { step(.authorizedKeys, $0.name, reason: "it accepts a revoked key") }
  }

  /// Returns the plan that only takes access away, for an `up` whose own plan cannot run.
  func revocationPlan() -> Plan {
    let keys = blueprint.wanted.keys
    let vms = running.compactMap { inventory.vm(of: $0.name)?.metadata }
    // Whoever cannot log in to the nodes must not change their record either.
    guard inventory.ownership.obstacle == nil, vms.allSatisfy(keys.hasUserKey),
      !vms.isEmpty || inventory.owned.allSatisfy({ keys.hasUserKey(of: $0.metadata) })
    else { return Plan(steps: []) }
    let states = Dictionary(nodeStates.map { ($0.node.name, $0) }) { first, _ in first }
    var steps = recordSteps
    for node in running {
      let facts = states[node.name]?.facts
      let metadata = inventory.vm(of: node.name)?.metadata
      let change = facts?.keys.map { blueprint.keyChange($0, metadata: metadata) }
      if change.map({ !$0.excess.isEmpty }) ?? mayAcceptRevokedKey(node) {
        steps.append(step(.authorizedKeys, node.name, reason: "it accepts a revoked key"))
      }
      let filter = facts?.filter.map { ($0.state, $0.saved) }
      if access.removesAddresses || !blueprint.excess(on: node, keys: nil, filter: filter).isEmpty {
        steps.append(step(.filter, node.name, reason: "it accepts a removed address"))
      }
    }
    return plan(of: steps)
  }

  /// Returns the plan for nodes that a run has booted, and has not seen come up.
  func plan(afterBooting nodes: [NodeName]) -> Plan {
    let keys = blueprint.wanted.keys
    let booted = Set(nodes)
    let steps = running.filter { booted.contains($0.name) }.flatMap { node -> [PlannedStep] in
      guard let metadata = inventory.vm(of: node.name)?.metadata, keys.hasUserKey(of: metadata),
        keys.hasHostKey(of: metadata)
      else { return [] }
      var reachable = step(.reachable(node.name), reason: "it may have missed a change of access")
      reachable.usesPreparationSlot = false
      guard blueprint.request.command == .snapshot, let next = keys.hosts[node.name]?.next,
        metadata.parts[.hostKey] != HostKey.line(of: next.publicBytes)
      else { return [reachable] }
      return [reachable, step(.hostKey, node.name, reason: "its host key was rotated")]
    }
    return plan(of: steps)
  }

  private func plan(of steps: [PlannedStep]) -> Plan {
    var plan = Plan(ordering: steps)
    plan.placement = inventory.placement
    plan.unreachable = observed.unreachable
    plan.uninspected = Set(inventory.spec.nodes.map(\.name)).subtracting(
      steps.compactMap(\.id.node))
    return plan
  }

  private var running: [NodeSpec] {
    inventory.spec.nodes.filter { node in
      guard let vm = inventory.vm(of: node.name) else { return node.existing != nil }
      return vm.record.state == .running && vm.metadata.hasCompletedFirstBoot
        && vm.record.disposableDiskReason == nil && vm.metadata.address == node.address
        && vm.metadata.generation == blueprint.generation(node)
    }
  }

  /// Judges a node that was not read by its metadata, which an existing machine lacks.
  private func mayAcceptRevokedKey(_ node: NodeSpec) -> Bool {
    guard let metadata = inventory.vm(of: node.name)?.metadata else {
      return access.revokesKeys && node.existing?.login == nil
    }
    return blueprint.acceptsRevokedKey(metadata)
  }
}

extension Blueprint {
  /// Returns the nodes at the addresses that their VMs have, if the run only passes on access. An
  /// edited address in the cluster file must not leave a removed key on the VM.
  package func nodesAtOwnAddresses(among domains: [DomainRecord]) -> [NodeSpec]? {
    switch request.action {
    case .revoke, .followBoots: break
    default: return nil
    }
    let vms = identity.owned(among: domains).map { ($0.metadata.node, $0.metadata.address) }
    let addresses = Dictionary(vms) { first, _ in first }
    var nodes = wanted.spec.nodes
    for (index, node) in nodes.enumerated() {
      nodes[index].address = addresses[node.name] ?? node.address
    }
    return Set(nodes.map(\.address)).count == nodes.count ? nodes : nil
  }
}
