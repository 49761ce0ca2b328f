package import ForgeModel
import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// The lease store of an imported cluster, which has no hypervisor: a file on each master that
/// responds when the run starts. Two runs exclude each other if they reach a master in common, and
/// a run keeps its lease when a master fails or reboots later.
package final class MasterLeaseStore: LeaseStore {
  private let cluster: String
  private let connections: NodeConnections
  private let masters: Locked<[NodeSpec]>
  private let hasBegun = Locked(false)

  /// A timeout well below `ClusterLease.overdueThreshold`, so that a hung master stalls no run.
  private static let renewalTimeout = Duration.seconds(8)

  package init(_ spec: ClusterSpec, keys: ClusterKeys, shell: any RemoteShell) {
    cluster = spec.name
    connections = NodeConnections(spec, keys: keys, shell: shell)
    masters = Locked(spec.nodes(.master).sorted { $0.address < $1.address })
  }

  package func lease(of cluster: String) async throws(ForgeError) -> Lease? {
    let answers = await send(.read, timeout: connections.connectTimeout)
    let isFirst = hasBegun.withLock { hasBegun in
      defer { hasBegun = true }
      return !hasBegun
    }
    if isFirst { masters.withLock { $0.removeAll { answers.leases[$0.name] == nil } } }
    return masters.withLock(\.self).lazy.compactMap { answers.leases[$0.name] ?? nil }.first
  }

  /// Writes the lease to the masters in address order, so that the first decides a race.
  package func createLease(_ lease: Lease) async throws(ForgeError) {
    for master in masters.withLock(\.self) {
      do throws(ForgeError) {
        let found = try await send(.write(lease), to: master, timeout: connections.queryTimeout)
        guard let found, found.uuid != lease.uuid else { continue }
        throw ForgeError(
          .locked, "has another run's lease", on: "\(master.name)", next: [.retry()],
          disposition: .retry)
      } catch {
        _ = await send(.remove(uuid: lease.uuid), timeout: Self.renewalTimeout)
        throw error
      }
    }
  }

  package func renewLease(_ lease: Lease) async throws(ForgeError) -> Bool {
    let answers = await send(.write(lease), timeout: Self.renewalTimeout)
    if answers.leases.isEmpty, let error = answers.error { throw error }
    // Stop sending lease requests to the masters that failed, because waiting for them would delay
    // every later renewal.
    masters.withLock { $0.removeAll { answers.leases[$0.name] == nil } }
    return answers.leases.values.allSatisfy { ($0?.uuid ?? lease.uuid) == lease.uuid }
  }

  package func removeLease(uuid: String) async throws(ForgeError) {
    let answers = await send(.remove(uuid: uuid), timeout: Self.renewalTimeout)
    await connections.close()
    if let error = answers.error { throw error }
  }

  /// Returns the resulting lease on each master that responded, and the first error.
  private func send(
    _ request: LeaseRequest, timeout: Duration
  ) async -> (leases: [NodeName: Lease?], error: ForgeError?) {
    let results = await connections.onEach(masters.withLock(\.self)) {
      (master) async throws(ForgeError) in
      try await self.send(request, to: master, timeout: timeout)
    }
    var leases: [NodeName: Lease?] = [:]
    var failure: ForgeError?
    for (name, result) in results.sorted(by: { $0.key < $1.key }) {
      switch result {
      case .success(let lease): leases[name] = .some(lease)
      case .failure(let error): failure = failure ?? error
      }
    }
    return (leases, failure)
  }

  private func send(
    _ request: LeaseRequest, to master: NodeSpec, timeout: Duration
  ) async throws(ForgeError) -> Lease? {
    Lease(
      line: try await connections.run(request, on: master, timeout: timeout).detail, of: cluster)
  }
}
