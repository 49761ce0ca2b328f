import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
package import ForgeNodeProtocol

/// Queries the masters for the `nodes`, `services` and `export` commands.
package struct MasterQueries: Sendable {
  private let spec: ClusterSpec
  private let connections: NodeConnections

  /// Each master has this long to respond, unless `limits.answer` in the cluster file is longer.
  private static let timeout = Duration.seconds(45)

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext) {
    self.spec = spec
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  /// Returns the masters and agents that the cluster reports.
  package func nodes() async throws(ForgeError) -> NodesReport {
    try await query(.nodes) { (result, node) throws(ForgeError) in
      try NodesReport(result, on: node, of: spec)
    }
  }

  /// Returns the frameworks that are registered with Mesos.
  package func services() async throws(ForgeError) -> ServicesReport {
    try await query(.services) { (result, node) throws(ForgeError) in
      try ServicesReport(result, on: node)
    }
  }

  /// Returns the status that Marathon reports about itself.
  package func marathon() async throws(ForgeError) -> MarathonReport {
    try await query(.marathon) { (result, node) throws(ForgeError) in
      try MarathonReport(result, on: node)
    }
  }

  /// Returns the workload definitions of Marathon and Metronome.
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
