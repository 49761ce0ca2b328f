import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
package import ForgeNodeProtocol
import ForgePlanning
import ForgePorts

/// The queries to the masters for `nodes`, `services` and `export`.
package struct MasterQueries: Sendable {
  private let spec: ClusterSpec
  private let connections: NodeConnections
  private let hypervisors: Hypervisors

  /// The timeout for each master, unless `limits.answer` is longer.
  private static let timeout = Duration.seconds(45)

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext) {
    self.spec = spec
    hypervisors = context.hypervisors
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  package func nodes() async throws(ForgeError) -> NodesReport {
    (try await query() as NodesReport).addingMasters(of: spec)
  }

  /// Returns the agents that `drain` keeps out of service, as far as libvirt can be asked.
  package func drainedAgents() async -> [NodeName: DrainRecord] {
    guard spec.imported == nil, let domains = try? await hypervisors.domains() else { return [:] }
    return ClusterIdentity(spec).owned(among: domains).reduce(into: [:]) {
      $0[$1.metadata.node] = $1.metadata.drain
    }
  }

  package func services() async throws(ForgeError) -> ServicesReport { try await query() }
  package func apps() async throws(ForgeError) -> AppsReport { try await query() }
  package func marathon() async throws(ForgeError) -> MarathonReport { try await query() }

  package func workloads() async throws(ForgeError) -> Workloads {
    try await connections.closing { () async throws(ForgeError) in
      try await MesosClient(spec, connections: connections).workloads()
    }
  }

  private func query<Response: QueryReport>() async throws(ForgeError) -> Response {
    try await connections.closing { () async throws(ForgeError) in
      try await MesosClient(spec, connections: connections)
        .firstResponse(timeout: max(Self.timeout, spec.limits.answer))
    }
  }
}
