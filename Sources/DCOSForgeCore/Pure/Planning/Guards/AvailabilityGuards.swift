import ForgeDCOS
package import ForgeHealth
package import ForgeModel

/// The checks that refuse to take a node down while the masters are too unhealthy to readmit it. If
/// the masters may still recover, the plan is not refused, and the step waits for them instead.
package struct AvailabilityGuards {
  private let plan: Plan
  private let blueprint: Blueprint
  private let observed: ObservedCluster

  package init(_ plan: Plan, _ blueprint: Blueprint, _ observed: ObservedCluster) {
    self.plan = plan
    self.blueprint = blueprint
    self.observed = observed
  }

  private var spec: ClusterSpec { blueprint.spec }
  private var request: Request { blueprint.request }

  /// Whether the plan must be computed again once the masters' health is known.
  package var needsMasterHealth: Bool {
    !(agents.isEmpty && wipedNodes(after: .quorum).isEmpty && resizedMaster == nil)
  }

  /// Whether reading the masters' health must run DC/OS's own checks, as before a master's resize.
  package var needsNodeChecks: Bool { resizedMaster != nil }

  private var applies: Bool {
    guard plan.refusals.isEmpty, !request.force, blueprint.replacement.committed.isEmpty else {
      return false
    }
    return switch request.action {
    case .systemDiskWipe, .power(.restart, _): true
    case .wipe(_, let extent): extent.lastStage > .machines
    // `up` is not refused while a master is unreachable, because it waits for that master as for
    // any other node.
    case .up:
      spec.nodes(.master).allSatisfy {
        if case .facts? = observed.nodes[$0.name] { true } else { false }
      }
    // Commands such as `stop`, `start` and `repair` are not refused for unhealthy masters, because
    // they either do not promise that an agent rejoins, or are themselves needed to regain a
    // quorum.
    case .power(.stop, _), .power(.start, _), .repair, .restore, .snapshot, .deleteDisks, .destroy,
      .undoWipe, .rotateKeys, .drain, .undoDrain, .revoke, .followBoots:
      false
    }
  }

  private var masterSteps: [StepID] {
    let masters = spec.nodes(.master).map(\.name)
    return plan.steps.filter {
      $0.id.node.map(masters.contains) == true && (plan.changes($0) || $0.id.kind == .rejoin)
    }.map(\.id).filter { ![.authorizedKeys, .recordMigration].contains($0.kind) }
  }

  /// The masters' health, or nil if it was not read or every failing component is still starting.
  private var health: ClusterHealth? {
    guard let health = observed.masterHealth else { return nil }
    let causes = health.causes
    let isStarting = causes.allSatisfy {
      health.startup(of: $0.component, on: $0.node) == .dependency
    }
    return !causes.isEmpty && isStarting ? nil : health
  }

  /// The agents that the masters must be able to readmit, or none if the plan is exempt.
  private var agents: [NodeName] {
    guard applies, masterSteps.isEmpty else { return [] }
    let steps = plan.steps.filter { step in
      step.losses.contains { $0.key.object == .tasks || step.id.kind == .attributes }
    }
    return Set(steps.compactMap(\.id.node)).sorted()
  }

  var agentRefusal: ForgeError? {
    guard let blocker = health?.agentBlocker(of: spec), !agents.isEmpty else { return nil }
    return refusal(
      "the masters have no quorum, so an agent that goes down may not rejoin", agents, blocker)
  }

  private func wipedNodes(after gate: StepKind) -> [NodeName] {
    guard applies, request.command == .wipe else { return [] }
    let erasures = plan.steps.filter {
      [.remove, .systemDiskWipe].contains($0.id.kind) && $0.requires.contains { $0.kind == gate }
    }
    return erasures.compactMap(\.id.node).filter(
      blueprint.replacement.nodes.union(request.keepingDataDisks).contains)
  }

  /// A refusal, before anything is recorded, to wipe nodes that are known to be unable to rejoin.
  var rejoinRefusal: ForgeError? {
    if let bootstrap = spec.bootstrap?.name, let seen = plan.unseen[bootstrap],
      case let nodes = wipedNodes(after: .serve), !nodes.isEmpty
    {
      return refusal(
        "cannot be reinstalled while the bootstrap node is unreachable", nodes,
        "\(bootstrap): \(seen)")
    }
    // Without a quorum no master is serving. If this plan repairs masters and may restore the
    // quorum, their current health is therefore no reason to refuse it.
    guard let health, masterSteps.isEmpty || health.agentBlocker(of: spec) == nil else {
      return nil
    }
    let untouched = spec.nodes(.master).filter { !masterSteps.map(\.node).contains($0.name) }
    let problems = untouched.compactMap { health.problem(on: $0, in: [.exhibitor]) }
    let nodes = wipedNodes(after: .quorum)
    guard !problems.isEmpty, !nodes.isEmpty else { return nil }
    return refusal(
      "cannot be reinstalled until all masters are serving", nodes, problems.joined(separator: "\n")
    )
  }

  /// The first master that `up` restarts to resize it, or nil if the masters have other work too.
  private var resizedMaster: NodeName? {
    guard applies, request.command == .up, spec.nodes(.master).count > 1 else { return nil }
    return masterSteps.allSatisfy { $0.kind == .restart } ? masterSteps.first?.node : nil
  }

  var resizeRefusal: ForgeError? {
    guard let health, let master = resizedMaster else { return nil }
    var refusal = QuorumGuard(spec.nodes(.master), health: health).refusal(
      restarting: master, of: spec)
    refusal?.note = ""
    refusal?.next = [
      .run("stop", to: "if the masters need the new size to recover, stop the cluster first")
    ]
    return refusal
  }

  private func refusal(_ summary: String, _ nodes: [NodeName], _ seen: String) -> ForgeError {
    ForgeError(
      .refused, summary, on: nodes.nodeSet, observed: seen,
      next: [.repair, .run("diagnose", to: "find the cause")],
      note: request.command == .up
        ? "" : "--force skips this check, but the node cannot rejoin before that is fixed",
      disposition: .final)
  }
}

extension ClusterHealth {
  /// Returns why no agent should be taken down, or nil if the masters have a quorum. Without a
  /// quorum there is no Mesos leader, or the leader aborts on the registry write needed to remove
  /// or admit an agent (`master.cpp`).
  package func agentBlocker(of spec: ClusterSpec) -> String? {
    let masters = spec.nodes(.master)
    let problems = masters.compactMap { problem(on: $0, in: HealthComponent.quorum) }
    return problems.count * 2 < masters.count ? nil : problems.joined(separator: "\n")
  }
}
