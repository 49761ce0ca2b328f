import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts
import ForgeRedaction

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
    let repairable = plan.refusals.isEmpty ? await nodeProblems(diagnosis) : []
    guard repairable.isEmpty else { return repairable }
    guard changes.isEmpty else { return changes }
    let upHelps = plan.hasChanges && plan.refusals.isEmpty
    return [
      Problem(
        .unhealthy, on: health.firstCause?.node, seen: health.summary, upHelps ? .make : .byHand,
        advice: upHelps ? "" : "run `dcosforge diagnose` to find the cause")
    ]
  }

  /// Clocks that are apart, and data that ZooKeeper or Mesos cannot use.
  private func nodeProblems(_ diagnosis: Diagnosis) async -> [Problem] {
    let health = diagnosis.health
    let clocks = health.nodes.compactMap { node -> Problem? in
      guard let clock = node[.clock], clock.state == .fail, clock.codes.contains(.clockApart) else {
        return nil
      }
      return Problem(.clockApart, on: node.node, seen: clock.evidence, .stepClock)
    }
    guard let fault = diagnosis.fault, let kind = Problem.Kind(rawValue: fault.id),
      let node = health.firstCause.flatMap({ wanted.spec.node($0.node) })
    else { return clocks }
    switch kind {
    case .zooKeeperData: return clocks + [zooKeeperProblem(on: node.name, health)]
    case .replicatedLogLost:
      return clocks + (LostReplicas(health.nodes).map { [logProblem($0)] } ?? [])
    case .agentCheckpoint, .agentGone: return clocks + [await agentProblem(kind, fault, on: node)]
    default: return clocks
    }
  }

  private func zooKeeperProblem(on master: NodeName, _ health: ClusterHealth) -> Problem {
    let masters = health.nodes.filter { $0.role == .master }
    let hasQuorum = masters.count { $0.node != master && $0.zooKeeper != nil } > masters.count / 2
    return Problem(
      .zooKeeperData, on: master, seen: "ZooKeeper cannot load its data",
      hasQuorum ? .resync : .byHand,
      advice: hasQuorum
        ? "" : "the other masters have no quorum: start them, or run `dcosforge restore BACKUP`")
  }

  private func logProblem(_ replicas: LostReplicas) -> Problem {
    guard replicas.unknown == 0 else {
      return Problem(
        .replicatedLogLost, seen: replicas.description, .byHand,
        advice: "bring back the masters that do not respond: they may have a later replica")
    }
    var problem = Problem(
      .replicatedLogLost, on: replicas.survivors[0],
      seen: replicas.description
        + "\nthat copy may lack the last changes: agents that were added, removed or marked gone, "
        + "quotas, weights and maintenance", .copyLog)
    problem.recipients = replicas.recipients
    return problem
  }

  /// A new ID loses nothing only while no task runs there.
  ///
  /// From 1.8 on, Marathon gives up its reservations on an agent that is marked gone, and destroys
  /// their volumes once they are offered again (`InstanceUpdater.scala`).
  private func agentProblem(
    _ kind: Problem.Kind, _ fault: KnownFault, on agent: NodeSpec
  ) async -> Problem {
    func byHand(_ reason: String, _ advice: String) -> Problem {
      Problem(kind, on: agent.name, seen: "\(fault.title); \(reason)", .byHand, advice: advice)
    }
    let connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    let findings = try? await connections.closing { () async throws(ForgeError) in
      let result = try await connections.run(
        .repairMesos(.inspectAgent), on: agent, timeout: connections.queryTimeout)
      return try MaintenanceReport(result, of: "inspecting the agent", on: agent.name).detail
    }
    guard let findings else { return byHand("its tasks cannot be listed", "run the command again") }
    if findings.contains("tasks") {
      return byHand(
        "a new agent ID would kill the tasks that still run there",
        "when they may end, reboot the node, and run `dcosforge repair --auto` again")
    }
    if kind == .agentGone, findings.contains("reservations") {
      return byHand(
        "if it returns, schedulers may destroy its persistent volumes",
        "copy their data, then remove /var/lib/mesos/slave/meta/slaves/latest on the node")
    }
    return Problem(kind, on: agent.name, seen: fault.title, .reregister)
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
