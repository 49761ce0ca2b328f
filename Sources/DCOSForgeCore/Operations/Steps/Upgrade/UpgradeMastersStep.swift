import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that upgrades the masters one at a time, each only while all the others are serving. The
/// leaders come last, which avoids needless elections.
struct UpgradeMastersStep: Step {
  let masters: [NodeSpec]
  let upgradesFrom: [DCOSVersion]
  let upgrade: NodeUpgrade

  /// The components that must be healthy on a master before another is stopped. Those that need a
  /// leader (Marathon, the UI, DNS) may flap until the last master is upgraded. From DC/OS 1.13 on,
  /// masters also replicate CockroachDB, and later etcd, so more checks are required.
  private var required: [HealthComponent] {
    HealthComponent.quorum
      + (upgradesFrom.allSatisfy(\.hasSharedDatabase) ? [.otherUnits, .nodeChecks] : [])
  }

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    var remaining = masters
    var changed = 0
    var warnings: [String] = []
    while !remaining.isEmpty {
      if context.forge.stop.isRaised { throw .stopped }
      let master = try await waitForNextMaster(among: remaining, context)
      remaining.removeAll { $0.name == master.name }
      try await checkRollback(context)
      context.progress("\(master.name): upgrading; DC/OS services will restart")
      let report = try await upgrade.apply(on: master, showsProgress: false, context)
      if report.changed { changed += 1 }
      warnings += report.warnings.map { "\(master.name): \($0)" }
      context.progress("\(master.name): \(report.summary)")
      try await waitForRecovery(of: master, context)
      try await context.waitForQuorum()
      try await upgrade.checkpoint(.end, on: master, context)
    }
    let count = context.spec.nodes(.master).count
    return changed == 0
      ? .unchanged("all \(count) masters are up to date", warnings: warnings)
      : .changed("upgraded \(changed) of \(count) masters, one at a time", warnings: warnings)
  }

  private func waitForNextMaster(
    among remaining: [NodeSpec], _ context: StepContext
  ) async throws(ForgeError) -> NodeSpec {
    var next = remaining[0]
    try await context.waitForMasters(
      failure: "not safe to upgrade the next master", on: context.spec.name,
      note: "fix it or stop the deployment, then run \(dcosforge: "up") again",
      awaiting: context.spec.nodes(.master).filter { $0.name != next.name }, in: required
    ) { health in
      next = await choose(among: remaining, health, context)
      return await blocker(of: next, health, context)
    }
    return next
  }

  /// Chooses an unhealthy master, because its upgrade was interrupted, or else one that leads
  /// neither ZooKeeper nor Mesos. Mesos's leader comes last, so that it changes only once.
  private func choose(
    among remaining: [NodeSpec], _ health: ClusterHealth, _ context: StepContext
  ) async -> NodeSpec {
    for components in [HealthComponent.quorum, required] {
      let unhealthy = remaining.first { health.problem(on: $0, in: components) != nil }
      if let unhealthy { return unhealthy }
    }
    let leader = try? await context.mesos.agents(via: remaining[0]).source
    return remaining.first { node in
      node.address.description != leader
        && !health.nodes.contains { $0.node == node.name && $0.zooKeeper == .leader }
    } ?? remaining.first { $0.address.description != leader } ?? remaining[0]
  }

  private func blocker(
    of master: NodeSpec, _ health: ClusterHealth, _ context: StepContext
  ) async -> String? {
    let isDown = health.problem(on: master, in: HealthComponent.quorum) != nil
    // While one master is down, DC/OS's node checks fail on the other masters, because its database
    // replica is missing.
    let needed = required.filter { !isDown || $0 != .nodeChecks }
    let quorum = QuorumGuard(context.spec.nodes(.master), health: health, requiring: needed)
    if let problem = quorum.blocker(upgrading: master.name) { return problem }
    guard !isDown else { return nil }
    // Exhibitor and dcos-net would fail to restart on a master with a clock or disk problem.
    if let problem = health.problem(on: master, in: [.clock, .disk]) { return problem }
    // A failed query is ignored, because Marathon may be unavailable until the last master is
    // upgraded.
    let apps = (try? await context.mesos.deployments())?.apps ?? []
    return apps.isEmpty ? nil : "Marathon is deploying \(apps.joined(separator: ", "))"
  }

  /// Refuses a rollback if, since planning, a master may have been leader on the newer DC/OS.
  private func checkRollback(_ context: StepContext) async throws(ForgeError) {
    let version = context.spec.dcos.version
    guard let newer = upgradesFrom.max(), newer > version else { return }
    var records: [FactsReport.MasterRecord?] = []
    for master in context.spec.nodes(.master) {
      records.append(try await context.facts(of: master).master)
    }
    guard records.contains(where: { $0?.release != version.description }),
      !UpgradeDecision.canRollBack(to: version, records)
    else { return }
    throw ForgeError(
      .refused, "can no longer roll back to DC/OS \(version)", on: context.spec.name,
      observed: "a master may have been leader with \(newer), whose data \(version) cannot read",
      next: [.revert("set dcos.version back to \(newer) and run \(dcosforge: "up")")],
      disposition: .final)
  }

  private func waitForRecovery(of master: NodeSpec, _ context: StepContext) async throws(ForgeError)
  {
    try await context.waitForMasters(
      failure: "did not recover after its upgrade", on: master.name.description,
      note: "no further master was changed; then run \(dcosforge: "up") again",
      awaiting: [master], in: required
    ) { $0.problem(on: master, in: required) }
  }
}
