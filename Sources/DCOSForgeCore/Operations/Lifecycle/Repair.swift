import ForgeDCOS
import ForgeRedaction
import ForgeClusterAccess
package import ForgeEngine
import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts

/// Finds drift from what dcosforge created, and repairs what it can without losing the quorum.
package struct Repair: Sendable {
  private let wanted: WantedCluster
  private let context: ForgeContext

  package init(_ wanted: WantedCluster, context: ForgeContext) {
    self.wanted = wanted
    self.context = context
  }

  /// Looks for problems; changes nothing.
  ///
  /// Nil if the cluster does not exist, empty only if it is healthy.
  package func problems() async throws(ForgeError) -> [Problem]? {
    let connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    let observed = try await connections.closing { () async throws(ForgeError) in
      try await Observer(blueprint: Blueprint(wanted), context: context, connections: connections)
        .observe()
    }
    var addresses: [NodeName: [IPv4Address]] = [:]
    for (record, mark) in ClusterIdentity(wanted.spec).owned(among: observed.domains) {
      guard case .unreachable? = observed.nodes[mark.node], addresses[mark.node] == nil
      else { continue }
      addresses[mark.node] = try await context.hypervisors.addresses(of: record)
    }
    let planner = Planner(wanted, observed: observed, for: .repair)
    let isInstalled = observed.nodes.values.contains {
      if case .facts(let facts) = $0 { facts.dcos.isFinished } else { false }
    }
    guard planner.hasObjects || isInstalled else { return nil }
    let problems = planner.problems(addresses: addresses)
    guard problems.allSatisfy({ $0.kind == .machineChanged }) else { return problems }
    return await healthProblems(planner.plan(), besides: problems)
  }

  /// The root cause that `status` reports, if any.
  ///
  /// What can be repaired goes before `changes` in the cluster file: applying them needs a quorum.
  private func healthProblems(_ plan: Plan, besides changes: [Problem]) async -> [Problem] {
    let diagnosis = await Diagnose(
      wanted.spec, keys: wanted.keys, context: context, redaction: Redaction()
    ).run()
    let health = diagnosis.health
    guard !health.isHealthy else { return changes }
    let repairable = plan.refusals.isEmpty ? nodeProblems(diagnosis) : []
    guard repairable.isEmpty else { return repairable }
    guard changes.isEmpty else { return changes }
    let upHelps = plan.hasChanges && plan.refusals.isEmpty
    return [
      Problem(
        .unhealthy, on: health.firstCause?.node, seen: health.summary, upHelps ? .make : .byHand,
        advice: upHelps ? "" : "run `dcosforge diagnose` to find the cause")
    ]
  }

  /// Clocks that are apart, and ZooKeeper data that a master cannot load.
  private func nodeProblems(_ diagnosis: Diagnosis) -> [Problem] {
    let health = diagnosis.health
    let clocks = health.nodes.compactMap { node -> Problem? in
      guard let clock = node[.clock], clock.state == .fail, clock.codes.contains(.clockApart) else {
        return nil
      }
      return Problem(.clockApart, on: node.node, seen: clock.evidence, .stepClock)
    }
    guard diagnosis.fault?.id == Problem.Kind.zooKeeperData.rawValue,
      let master = health.firstCause?.node
    else { return clocks }
    let masters = health.nodes.filter { $0.role == .master }
    let hasQuorum = masters.count { $0.node != master && $0.zooKeeper != nil } > masters.count / 2
    return clocks + [
      Problem(
        .zooKeeperData, on: master, seen: "ZooKeeper cannot load its data",
        hasQuorum ? .resync : .byHand,
        advice: hasQuorum
          ? "" : "the other masters have no quorum: start them, or run `dcosforge restore BACKUP`")
    ]
  }

  /// Repairs these problems and continues until the cluster is healthy.
  ///
  /// Throws category `refused`, before anything changes, if a reimage would lose the quorum or a
  /// problem needs a manual repair.
  package func run(_ problems: [Problem], delegate: some RunDelegate) async throws -> RunReport {
    if let problem = problems.first(where: { $0.resolution == .byHand }) {
      throw ForgeError(
        .refused, "manual repair required", on: problem.node?.description ?? wanted.spec.name,
        observed: problem.seen, advice: problem.advice, disposition: .final)
    }
    let rebooting = Set(problems.filter { $0.resolution == .restart }.compactMap(\.node))
    try await guardQuorum(without: rebooting)
    guard let plan = Planner.repairPlan(problems, of: wanted) else {
      return try await Up(wanted, context: context, for: .repair, rebooting: rebooting)
        .run(delegate: delegate)
    }
    let connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    let prepared = Prepared(plan: plan, blueprint: Blueprint(wanted), connections: connections)
    return try await PlanRunner(.repair, context: context, delegate: delegate)
      .run(prepared) { prepared }
  }

  /// Throws unless the other masters keep the quorum while these nodes reboot.
  private func guardQuorum(without nodes: Set<NodeName>) async throws(ForgeError) {
    let masters = wanted.spec.nodes(.master).map(\.name)
    let going = masters.filter(nodes.contains)
    guard !going.isEmpty, masters.count > 1 else { return }
    let connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    let observer = Observer(
      blueprint: Blueprint(wanted), context: context, connections: connections)
    let quorum = await connections.closing { await observer.readMasters(stopping: going).quorum }
    guard var refusal = quorum.refusal(stopping: going, of: wanted.spec) else { return }
    refusal.advice =
      "check whether they serve at the other address; to reboot one all the same: "
      + "dcosforge restart NODE --force"
    throw refusal
  }
}
