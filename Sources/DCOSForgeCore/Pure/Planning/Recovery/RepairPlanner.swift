import ForgeModel

/// The planner for the problems that are repaired inside running nodes.
struct RepairPlanner {
  let spec: ClusterSpec
  let step: StepFactory

  func plan(_ problems: [Problem], awaitsHealth: Bool) -> Plan {
    var steps = problems.compactMap { problem -> PlannedStep? in
      if problem.resolution == .restartDNS {
        return spec.hypervisors.first.map { step(.network, on: $0.name, reason: problem.seen) }
      }
      guard let node = problem.node.flatMap(spec.node) else { return nil }
      switch problem.resolution {
      case .stepClock: return step.clock(node, reason: problem.seen)
      case .resync:
        var step = step(
          .resyncZooKeeper(node.name, awaitsQuorum: problem.hasQuorum), reason: problem.seen)
        if !problem.hasQuorum {
          step.losses.append(
            Loss(.detach, .data, of: node.name, "changes that the intact masters missed"))
        }
        return step
      case .repairEpoch: return step(.repairEpoch, node.name, reason: problem.seen)
      case .reregister: return step(.resetAgent, node.name, reason: problem.seen)
      case .copyLog:
        let masters = [node.name] + problem.recipients
        var step = step(.copyReplicatedLog(masters: masters), reason: problem.seen)
        step.losses = masters.map {
          Loss(.interrupt, .services, of: $0, "the Mesos master, for the copy")
        }
        step.losses.append(
          Loss(.detach, .data, of: nil, "changes to Mesos's log that \(node.name) missed"))
        return step
      case .start, .make, .restart, .reimage, .replaceDisk, .rebuild, .restartDNS, .byHand:
        return nil
      }
    }
    if awaitsHealth {
      if steps.contains(where: { [.resyncZooKeeper, .repairEpoch].contains($0.id.kind) }) {
        steps.append(step(.quorum, reason: "every master must serve again"))
      }
      steps.append(step.health(requiring: steps))
    }
    return Plan(ordering: steps)
  }
}
