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
    let planner = Planner(wanted, observed: observed)
    let isInstalled = observed.nodes.values.contains {
      if case .facts(let facts) = $0 { facts.dcos.isFinished } else { false }
    }
    guard planner.hasObjects || isInstalled else { return nil }
    let problems = planner.problems(addresses: addresses)
    return problems.isEmpty ? await healthProblems(planner.plan()) : problems
  }

  /// The root cause that `status` reports, if any.
  private func healthProblems(_ plan: Plan) async -> [Problem] {
    let health = await Status(wanted.spec, keys: wanted.keys, context: context).read()
    guard !health.isHealthy else { return [] }
    // An upgrade is the operator's decision, not a repair.
    let upHelps = plan.hasChanges && plan.refusals.isEmpty && plan.releases.isEmpty
    return [
      Problem(
        .unhealthy, on: health.firstCause?.node, seen: health.summary, upHelps ? .make : .byHand,
        advice: upHelps ? "" : "run `dcosforge diagnose` to find the cause")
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
    let reimages = Set(problems.filter { $0.resolution == .reimage }.compactMap(\.node))
    guard reimages.isEmpty else {
      return try await Wipe(wanted, context: context).run(
        wanted.spec.nodes.filter { reimages.contains($0.name) }, .cluster(until: .health),
        delegate: delegate, first: { () async throws(ForgeError) in try await powerOff(problems) })
    }
    let up = Up(wanted, context: context, command: "repair")
    if let refusal = try await up.plan().refusals.first { throw refusal }
    return try await delegate.supervise { show in
      try await powerOff(problems)
      return try await up.run(show: show)
    }
  }

  /// Powers off the VMs that have the wrong address; the run starts them again.
  private func powerOff(_ problems: [Problem]) async throws(ForgeError) {
    let identity = ClusterIdentity(wanted.spec)
    let owned = identity.owned(among: try await context.hypervisors.domains())
    let records = Dictionary(owned.map { ($0.mark.node, $0.record) }) { first, _ in first }
    for problem in problems where problem.resolution == .restart {
      guard let record = problem.node.flatMap({ records[$0] }) else { continue }
      try await context.hypervisors.named(record.hypervisor).destroyDomain(uuid: record.uuid)
    }
  }
}
