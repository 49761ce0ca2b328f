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
  private let clock: any ForgeClock

  /// The timeout for each master, unless `limits.answer` is longer.
  private static let timeout = Duration.seconds(45)

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext) {
    self.spec = spec
    hypervisors = context.hypervisors
    clock = context.clock
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  package func nodes() async throws(ForgeError) -> NodesReport {
    (try await query() as NodesReport).addingMasters(of: spec)
  }

  /// Returns the agents that `drain` keeps out of service, as far as libvirt can be asked.
  package func drainedAgents() async -> [NodeName: DrainRecord] {
    await vms().reduce(into: [:]) { $0[$1.node] = $1.drain }
  }

  package func services() async throws(ForgeError) -> ServicesReport { try await query() }

  /// Returns the workloads, and asks the master at the address `leader` first.
  package func workloads(via leader: String) async throws(ForgeError) -> WorkloadListing {
    let mesos = MesosClient(spec, connections: connections)
    mesos.prefer(leader)
    return try await connections.closing { () async throws(ForgeError) in
      try await WorkloadReader(mesos, clock: clock).readWithIdleJobs()
    }
  }

  /// Returns the cluster's VMs, as far as libvirt can be asked.
  package func vms() async -> [VMMetadata] {
    guard spec.imported == nil, let domains = try? await hypervisors.domains() else { return [] }
    return ClusterIdentity(spec).owned(among: domains).map(\.metadata)
  }

  package func marathon() async throws(ForgeError) -> MarathonReport { try await query() }

  package func definitions() async throws(ForgeError) -> Definitions {
    try await connections.closing { () async throws(ForgeError) in
      try await MesosClient(spec, connections: connections).definitions()
    }
  }

  private func query<Response: QueryReport>() async throws(ForgeError) -> Response {
    try await connections.closing { () async throws(ForgeError) in
      try await MesosClient(spec, connections: connections)
        .firstResponse(timeout: max(Self.timeout, spec.limits.answer))
    }
  }
}
