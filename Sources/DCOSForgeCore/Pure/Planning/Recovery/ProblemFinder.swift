import ForgeModel
import ForgeNodeProtocol

struct ProblemFinder {
  let inventory: ClusterInventory
  let nodeStates: [NodeState]
  let recovery: RebuildPlanner
  let hosts: HypervisorPlanner
  let starts: StartPlanner
  let settings: SettingsPlanner
  let filters: FilterPlanner
  private var absence: AbsenceRefusals { AbsenceRefusals(inventory: inventory) }

  /// Returns the cluster's problems, or none if no part of the cluster exists. `addresses` are
  /// those that the hypervisor reports for running VMs that did not respond.
  func problems(addresses: [NodeName: [IPv4Address]]) -> [Problem] {
    guard inventory.hasObjects else { return [] }
    return inventory.spec.hypervisors.map(\.name).flatMap(sharedProblems) + recovery.problems
      + mergingDetachedVMs(nodeStates.flatMap { nodeProblems($0, addresses) })
  }

  /// Merges the problems of detached VMs into one, because the VMs lose their bridge together.
  private func mergingDetachedVMs(_ problems: [Problem]) -> [Problem] {
    let detached = problems.filter { $0.kind == .network }.compactMap(\.node)
    guard !detached.isEmpty else { return problems }
    let seen = "detached from the bridge: \(detached.nodeSet)"
    return [Problem(.network, seen: seen, .start)] + problems.filter { $0.kind != .network }
  }

  private func sharedProblems(on name: String) -> [Problem] {
    var problems = HostChecks(inventory: inventory).sharedRefusals(on: name).map {
      Problem(
        inventory.hypervisorsWithEmptyPool.contains(name) || $0.category == .hypervisor
          ? .pool : .foreignObject,
        seen: "\($0.subject): \($0.summary) (\($0.observed))", .byHand,
        next: $0.next)
    }
    if problems.isEmpty, let reason = hosts.networkReason(on: name) {
      problems.append(Problem(.network, seen: reason, .make))
    }
    if let reason = hosts.poolReason(on: name),
      inventory.spec.nodes.contains(where: { inventory.placement[$0.name] == name })
    {
      problems.append(Problem(.pool, seen: reason, .start))
    }
    return problems
  }

  private func nodeProblems(
    _ nodeState: NodeState, _ addresses: [NodeName: [IPv4Address]]
  ) -> [Problem] {
    let node = nodeState.node
    if let error = MissingDiskReview(nodeState, inventory).error,
      nodeState.outcome != .intact
        || nodeState.storage.domain == .on && !nodeState.transition.createsVM
    {
      let refusal =
        nodeState.storage.domain == .on
        ? error
        : MachineRefusals(inventory: inventory).machineRefusal(nodeState) ?? recovery.refusal
      let shown = refusal?.subject == error.subject ? refusal ?? error : error
      let automaticRepair: Problem.Resolution =
        nodeState.outcome == .replacement ? .reimage : .replaceDisk
      return [
        Problem(
          .volumeMissing, on: node.name, seen: "\(shown.summary): \(shown.observed)",
          refusal == nil ? automaticRepair : .byHand,
          next: refusal?.next ?? [.repair])
      ]
    }
    if let (error, kind) = nodeState.brokenNodeRefusal {
      let seen = "\(error.summary): \(error.observed)"
      return [
        node.existing == nil
          ? Problem(kind, on: node.name, seen: seen, .reimage)
          : Problem(kind, on: node.name, seen: seen, .byHand, next: error.next)
      ]
    }
    let willBoot =
      if case .start = nodeState.transition { true } else { nodeState.reusesSystemDisk }
    if let error = absence.runningElsewhereRefusal(nodeState) {
      let seen = "\(error.summary): \(error.observed)"
      return [Problem(.machineMissing, on: node.name, seen: seen, .byHand, next: error.next)]
    }
    if let error = willBoot ? MachineRefusals(inventory: inventory).machineRefusal(nodeState) : nil
    {
      let kind: Problem.Kind = nodeState.reusesSystemDisk ? .machineMissing : .machineStopped
      let seen = "\(error.summary): \(error.observed)"
      return [Problem(kind, on: node.name, seen: seen, .byHand, next: error.next)]
    }
    return transitionProblems(nodeState, addresses)
  }

  private func transitionProblems(
    _ nodeState: NodeState, _ addresses: [NodeName: [IPv4Address]]
  ) -> [Problem] {
    let node = nodeState.node
    switch nodeState.transition {
    case .create:
      let seen = "VM does not exist" + (nodeState.reusesSystemDisk ? "; its disks are kept" : "")
      return [Problem(.machineMissing, on: node.name, seen: seen, .make)]
    case .start(let state, _):
      let link: Problem.Kind = nodeState.vm?.record.isDetached == true ? .network : .linkDown
      let kind = state == .running ? link : .machineStopped
      return [Problem(kind, on: node.name, seen: starts.reason(nodeState), .start)]
    case .restart(let changes):
      return [
        Problem(
          .machineChanged, on: node.name, seen: changes.map(\.description).joined(separator: "\n"),
          .byHand, next: [.revert(), .run("up", to: "apply it with a restart")])
      ]
    case .remake(let record, let why):
      return [
        Problem(
          .machineStopped, on: node.name,
          seen: "VM is \(record.state.rawValue), \(why)", .make)
      ]
    case .replace:
      return [
        Problem(
          .wipeUnfinished, on: node.name,
          seen: "its old VM still exists, and its disks will be kept",
          .make, next: [.repair, .undoWipe("\(node.name)")])
      ]
    case .changed, .foreign:
      guard let error = MachineRefusals(inventory: inventory).machineRefusal(nodeState) else {
        return []
      }
      let isForeign = if case .foreign = nodeState.transition { true } else { false }
      return [
        Problem(
          isForeign ? .foreignObject : .machineChanged, on: node.name,
          seen: (error.code == .keysMissing ? "\(error.summary): " : "") + error.observed,
          .byHand, next: error.next)
      ]
    case .keep:
      if nodeState.facts != nil, nodeState.keepsDataDisks {
        return [Problem(.wipeUnfinished, on: node.name, seen: "reimage was interrupted", .make)]
      }
      if nodeState.facts?.dcos.isFinished == true, nodeState.vm?.metadata.awaitsReactivation == true
      {
        return [Problem(.unhealthy, on: node.name, seen: "drained by an earlier run", .make)]
      }
      if nodeState.facts != nil, let reason = settings.keysReason(nodeState) {
        return [Problem(.machineChanged, on: node.name, seen: reason, .make)]
      }
      if let reason = filters.problem(of: nodeState) {
        return [Problem(.packetFilter, on: node.name, seen: reason, .make)]
      }
      guard case .unreachable = nodeState.observation, let known = addresses[node.name],
        !known.isEmpty, !known.contains(node.address)
      else { return [] }
      let seen = known.map(\.description).joined(separator: ", ")
      return [
        Problem(
          .addressElsewhere, on: node.name, seen: "expected \(node.address), found at \(seen)",
          .restart)
      ]
    }
  }
}
