import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
import ForgePorts
import ForgeState
import ForgeSupport

/// Archives on a node and downloads the archive; no service stops for it.
package struct NodeBackup: Sendable {
  private let spec: ClusterSpec
  private let connections: NodeConnections

  package init(_ spec: ClusterSpec, connections: NodeConnections) {
    self.spec = spec
    self.connections = connections
  }

  /// The master whose data are saved: a follower, whose short pause holds no write up, else the
  /// leader.
  ///
  /// One that does not serve may have stale data.
  package func source() async throws(ForgeError) -> NodeSpec {
    let masters = spec.nodes(.master)
    let standings = QuorumGuard.standings(
      masters, wiping: [], await connections.readQuorum(masters))
    guard
      let source = masters.first(where: { standings[$0.name] == .follows })
        ?? masters.first(where: { standings[$0.name] == .leads })
    else {
      throw ForgeError(
        .refused, "no master's ZooKeeper is serving", on: spec.name,
        advice: "a backup needs the quorum; run `dcosforge diagnose`", disposition: .retry)
    }
    return source
  }

  /// Writes the node's archive to `file`, if there is one, and removes it from the node.
  package func save(
    _ node: NodeSpec, includingData: Bool, to path: String?
  ) async throws(ForgeError) -> BackupReport {
    // First: a path that cannot be written must not cost a whole backup.
    let file = try path.map { (path) throws(ForgeError) in try AtomicFile(at: path) }
    var request = BackupRequest(
      of: spec.name, master: node.role == .master ? node.address : nil, includesData: includingData)
    let result = try await connections.run(
      .backUp(request), on: node, timeout: spec.limits.transfer)
    let report = try BackupReport(result, on: node.name)
    var failure: ForgeError?
    do throws(ForgeError) {
      if let path { try Self.checkSpace(for: report.size, at: path) }
      try await download(report, from: node, to: file)
    } catch {
      failure = error
    }
    // It holds secrets. The next backup removes one that stays.
    request.removes = true
    _ = try? await connections.run(.backUp(request), on: node, timeout: connections.queryTimeout)
    if let failure { throw failure }
    return report
  }

  private static func checkSpace(for size: ByteCount, at path: String) throws(ForgeError) {
    guard let free = DirectoryInfo(path: path).room, free < size else { return }
    throw ForgeError(
      .configuration, "not enough space for the backup", on: path,
      observed: "\(size.rounded) needed, \(free.rounded) free", advice: "choose another path")
  }

  private func download(
    _ report: BackupReport, from node: NodeSpec, to file: AtomicFile?
  ) async throws(ForgeError) {
    let hash = Locked(SHA256())
    _ = try await connections.with(node) { (connection) async throws(ForgeError) in
      try await connection.download(report.path, timeout: spec.limits.transfer) {
        (_, piece) throws(ForgeError) in
        hash.withLock { $0.update(piece.span) }
        _ = try file?.write(piece)
      }
    }
    guard hash.withLock({ SHA256Sum($0) }) == report.sum else {
      throw ForgeError(
        .step, "backup checksum mismatch", on: node.name.description, disposition: .retry)
    }
    _ = try file?.finish(mode: 0o600)
  }
}
