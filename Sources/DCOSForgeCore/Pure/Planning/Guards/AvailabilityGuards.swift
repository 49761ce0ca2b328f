import ForgeDCOS
package import ForgeHealth
package import ForgeModel

/// The guards that need the masters' health: a node goes down only if it can come back.
///
/// They follow from a plan's steps and losses. Where the masters may yet recover, they leave the
/// answer to the step, which waits.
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

  /// Whether the plan must be made again with ``ObservedCluster/masterHealth``.
  package var needsMasterHealth: Bool {
    !(agents.isEmpty && rejoining(after: .quorum).isEmpty && resizedMaster == nil)
  }

  /// Whether that must include DC/OS's own checks, which only the guard of a master reads.
  package var needsNodeChecks: Bool { resizedMaster != nil }

  private var applies: Bool {
    guard plan.refusals.isEmpty, !request.force, !request.isCommitted else { return false }
    return switch request.action {
    case .reimage, .power(.restart, _): true
    case .wipe(_, let extent): extent.lastStage > .machines
    // It waits for a silent master, as for any other node.
    case .up:
      spec.nodes(.master).allSatisfy {
        if case .facts? = observed.nodes[$0.name] { true } else { false }
      }
    // These promise no agent's return, or are themselves the way back to a quorum.
    case .power(.stop, _), .power(.start, _), .repair, .restore, .snapshot, .deleteDisks, .destroy,
      .undoWipe:
      false
    }
  }

  /// The steps after which a master may be in better health.
  private var masterSteps: [StepID] {
    let masters = spec.nodes(.master).map(\.name)
    return plan.steps.filter {
      $0.id.node.map(masters.contains) == true && (plan.changes($0) || $0.id.kind == .rejoin)
    }.map(\.id).filter { ![.authorizedKeys, .recordMigration].contains($0.kind) }
  }

  /// Nil if it was not read, or all that fails is still starting.
  private var health: ClusterHealth? {
    guard let health = observed.masterHealth else { return nil }
    let causes = health.causes
    let isStarting = causes.allSatisfy {
      health.startup(of: $0.component, on: $0.node) == .dependency
    }
    return !causes.isEmpty && isStarting ? nil : health
  }

  /// Those that lose their tasks or their registration.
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

  /// The selected nodes whose removal waits for a step of this kind.
  private func rejoining(after gate: StepKind) -> [NodeName] {
    guard applies, request.command == .wipe else { return [] }
    let erasures = plan.steps.filter {
      [.remove, .reimage].contains($0.id.kind) && $0.requires.contains { $0.kind == gate }
    }
    return erasures.compactMap(\.id.node).filter(request.wiping.union(request.reimaging).contains)
  }

  /// A wipe is not committed in front of a gate that is known to fail.
  var rejoinRefusal: ForgeError? {
    if let bootstrap = spec.bootstrap?.name, let seen = plan.unseen[bootstrap],
      case let nodes = rejoining(after: .serve), !nodes.isEmpty
    {
      return refusal(
        "cannot be reinstalled while the bootstrap node is unreachable", nodes,
        "\(bootstrap): \(seen)")
    }
    // Without a quorum, no master serves until the plan has brought the others back.
    guard let health, masterSteps.isEmpty || health.agentBlocker(of: spec) == nil else {
      return nil
    }
    let untouched = spec.nodes(.master).filter { !masterSteps.map(\.node).contains($0.name) }
    let problems = untouched.compactMap { health.problem(on: $0, in: [.exhibitor]) }
    let nodes = rejoining(after: .quorum)
    guard !problems.isEmpty, !nodes.isEmpty else { return nil }
    return refusal(
      "cannot be reinstalled until all masters are serving", nodes, problems.joined(separator: "\n")
    )
  }

  /// The first master that `up` restarts, unless it does other work on masters before.
  private var resizedMaster: NodeName? {
    guard applies, request.command == .up, spec.nodes(.master).count > 1 else { return nil }
    return masterSteps.allSatisfy { $0.kind == .restart } ? masterSteps.first?.node : nil
  }

  var resizeRefusal: ForgeError? {
    guard let health, let master = resizedMaster else { return nil }
    var refusal = QuorumGuard(spec.nodes(.master), health: health).refusal(
      restarting: master, of: spec)
    refusal?.advice = ""
    refusal?.next.append(
      .run("stop", to: "if the masters need the new size to recover, stop the cluster first"))
    return refusal
  }

  private func refusal(_ summary: String, _ nodes: [NodeName], _ seen: String) -> ForgeError {
    ForgeError(
      .refused, summary, on: nodes.nodeSet, observed: seen,
      next: [.repair, .run("diagnose", to: "find the cause")],
      advice: request.command == .up
        ? "" : "--force skips this check, but the node cannot rejoin before that is fixed",
      disposition: .final)
  }
}

extension ClusterHealth {
  /// Why no agent should go down: without a quorum there is no Mesos leader, or it aborts at the
  /// registry write that losing or admitting an agent takes (`master.cpp`).
  package func agentBlocker(of spec: ClusterSpec) -> String? {
    let masters = spec.nodes(.master)
    let problems = masters.compactMap { problem(on: $0, in: HealthComponent.quorum) }
    return problems.count * 2 < masters.count ? nil : problems.joined(separator: "\n")
  }
}
