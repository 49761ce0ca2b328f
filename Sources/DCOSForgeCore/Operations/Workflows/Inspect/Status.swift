import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning

/// A reader of a cluster's VMs, health, workloads and configuration drift.
package struct Status: Sendable {
  private var reader: HealthReader
  /// The complete cluster, including any agents that the command did not select.
  package var whole: ClusterSpec
  /// A reader of `genconf/`, called only if a node's configuration may have drifted.
  package var genconf: @Sendable () -> GenconfFiles? = { nil }

  /// Creates a reader. Each node has `deadline`, or `limits.answer`, to connect and respond.
  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext, deadline: Duration? = nil,
    isBuiltIn: Bool = false
  ) {
    reader = HealthReader(spec, keys: keys, context: context, nodeTimeout: deadline)
    reader.isBuiltIn = isBuiltIn
    whole = spec
  }

  /// Queries the hypervisors and nodes concurrently. Whatever does not respond is unknown.
  package func read() async -> ClusterHealth {
    await reader.connections.closing { await health() }
  }

  package func watch(_ next: (ClusterHealth) async throws -> Bool) async throws {
    try await reader.connections.closing {
      while try await next(await health()) {}
    }
  }

  package func addingDriftAndWorkloads(to health: ClusterHealth) async -> ClusterHealth {
    await reader.connections.closing { await completed(health) }
  }

  private func health() async -> ClusterHealth {
    await completed(await reader.read())
  }

  private func completed(_ health: ClusterHealth) async -> ClusterHealth {
    var health = health
    health.drift = drift(of: health.nodes)
    health.unlistedAgents = await unlistedAgents(health.nodes)
    await reader.addWorkloads(of: whole, to: &health)
    return health.countingUnfinishedWork()
  }

  private func drift(of nodes: [NodeHealth]) -> [Drift] {
    let configurations = Set(nodes.compactMap(\.active))
    guard !configurations.isEmpty else { return [] }
    let files = genconf()
    let wanted = files.map { GenerationInputs(whole.dcos.version, installer: nil, $0) }
    let changes = Dictionary(
      uniqueKeysWithValues: configurations.map { active in
        let drift = NodeDrift(active, known: files.map { [$0] } ?? [])
        return (active, (wanted.map(drift.changes(missingFrom:)) ?? drift.changes))
      })
    return Drift.grouping(
      nodes.map { ($0.node, $0.active.flatMap { changes[$0] }?.map(\.description) ?? []) })
  }

  /// Returns the addresses of agents that Mesos lists but the cluster file does not. The list is
  /// long, so it is read only if the leader counts more agents than the file accounts for.
  private func unlistedAgents(_ nodes: [NodeHealth]) async -> [String] {
    guard let leader = nodes.first(where: \.leadsMesos), let master = whole.node(leader.node)
    else { return [] }
    let registered =
      whole.nodes.count(where: \.role.isAgent)
      - nodes.count { $0.role.isAgent && $0[.mesosAgent]?.found != .ok }
    guard leader.listedAgents ?? .max > registered else { return [] }
    let list = try? await MesosClient(whole, connections: reader.connections).agents(via: master)
    return list?.unlisted(in: whole) ?? []
  }
}
