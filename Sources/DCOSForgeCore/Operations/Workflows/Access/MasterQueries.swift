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
    try await query(.nodes) { (result, node) throws(ForgeError) in
      try NodesReport(result, on: node, of: spec)
    }
  }

  /// Returns the agents that `drain` keeps out of service, as far as libvirt can be asked.
  package func drainedAgents() async -> [NodeName: DrainRecord] {
    guard spec.imported == nil, let domains = try? await hypervisors.domains() else { return [:] }
    return ClusterIdentity(spec).owned(among: domains).reduce(into: [:]) {
      $0[$1.metadata.node] = $1.metadata.drain
    }
  }

  package func services() async throws(ForgeError) -> ServicesReport {
    try await query(.services) { (result, node) throws(ForgeError) in
      try ServicesReport(result, on: node)
    }
  }

  package func apps() async throws(ForgeError) -> AppsReport {
    try await query(.apps) { (result, node) throws(ForgeError) in try AppsReport(result, on: node) }
  }

  package func marathon() async throws(ForgeError) -> MarathonReport {
    try await query(.marathon) { (result, node) throws(ForgeError) in
      try MarathonReport(result, on: node)
    }
  }

  package func workloads() async throws(ForgeError) -> Workloads {
    try await connections.closing { () async throws(ForgeError) in
      try await MesosClient(spec, connections: connections).workloads()
    }
  }

  private func query<Response: Sendable>(
    _ question: ClusterQuery,
    parse: @escaping @Sendable (CommandResult, NodeSpec) throws(ForgeError) -> Response
  ) async throws(ForgeError) -> Response {
    try await connections.closing { () async throws(ForgeError) in
      try await MesosClient(spec, connections: connections).firstResponse(
        to: question, timeout: max(Self.timeout, spec.limits.answer), parse: parse)
    }
  }
}
