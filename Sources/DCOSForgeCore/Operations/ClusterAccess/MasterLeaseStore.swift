package import ForgeModel
import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// Keeps the lease of an imported cluster, which has no hypervisor, in a file on each master.
///
/// It uses the masters that answer when the run begins. So two runs exclude each other if they
/// reach one master in common, and a master that fails or reboots later costs no run its lease.
package final class MasterLeaseStore: LeaseStore {
  private let cluster: String
  private let connections: NodeConnections
  private let masters: Locked<[NodeSpec]>
  private let hasBegun = Locked(false)

  /// Well below ``ClusterLease/lateLimit``, so that a hung master does not hold up the run.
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

  /// One master after the other, so that the first one decides between two runs.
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
    // Waiting for a failed master again would make every renewal late.
    masters.withLock { $0.removeAll { answers.leases[$0.name] == nil } }
    return answers.leases.values.allSatisfy { ($0?.uuid ?? lease.uuid) == lease.uuid }
  }

  package func removeLease(uuid: String) async throws(ForgeError) {
    let answers = await send(.remove(uuid: uuid), timeout: Self.renewalTimeout)
    await connections.close()
    if let error = answers.error { throw error }
  }

  /// Returns what each master that answered has afterward, and the error of one that did not.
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
    let result = try await connections.run(.lease(request), on: master, timeout: timeout)
    let report = try MaintenanceReport(result, of: "keeping the lease", on: master.name)
    return Lease(line: report.detail, of: cluster)
  }
}
