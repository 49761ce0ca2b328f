import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts
import ForgeState
import ForgeSupport
import Glibc

/// A backup that is created on a node and downloaded, without stopping any service.
package struct NodeBackup: Sendable {
  private let spec: ClusterSpec
  private let connections: NodeConnections

  package init(_ spec: ClusterSpec, connections: NodeConnections) {
    self.spec = spec
    self.connections = connections
  }

  /// Returns the masters to back up from: the ZooKeeper followers, then the busier leader. A master
  /// whose ZooKeeper is not serving is omitted, because its data may be stale.
  package func sources() async throws(ForgeError) -> [NodeSpec] {
    let masters = spec.nodes(.master)
    let round = await connections.readQuorum(masters)
    if let failure = round.scriptFailure { throw failure }
    let standings = QuorumGuard.standings(masters, wiping: [], round)
    let sources =
      masters.filter { standings[$0.name] == .follows }
      + masters.filter { standings[$0.name] == .leads }
    guard sources.isEmpty else { return sources }
    let failures = round.failures.map(\.description)
    throw ForgeError(
      .refused, "no master's ZooKeeper is \(failures.isEmpty ? "" : "known to be ")serving",
      on: spec.name, observed: failures.joined(separator: "\n"),
      next: [.repair], note: "a backup needs the quorum", disposition: .retry)
  }

  /// Reads a downloaded archive to verify it. A corrupt one is renamed to end in `.corrupt`.
  static func verify(
    _ path: String, of master: NodeName
  ) async throws(ForgeError) -> BackupArchive {
    do throws(ForgeError) {
      return try await BackupArchive.read(path)
    } catch  where error.code == .backupCorrupt {
      let renamedPath = corruptPath(path, of: master)
      let kept = unsafe rename(path, renamedPath) == 0 ? renamedPath : path
      throw ForgeError(
        .step, "the backup is corrupt", on: "\(master)", observed: error.observed,
        next: [.retry()], note: "it is kept as \(kept)", disposition: .retry,
        code: error.code)
    } catch {
      throw error.addingAdvice("the archive is kept, but is not verified")
    }
  }

  private static func corruptPath(_ path: String, of master: NodeName) -> String {
    "\(path).\(master).corrupt"
  }

  /// Saves and verifies an archive. If verification fails, it is saved again with any older
  /// ZooKeeper snapshots, which ZooKeeper would fall back on.
  static func verified(
    _ request: BackupRequest, at path: String, of master: NodeName,
    save: (BackupRequest) async throws(ForgeError) -> BackupReport
  ) async throws(ForgeError) -> BackupArchive {
    guard try await save(request).hasOlderSnapshots else {
      return try await verify(path, of: master)
    }
    var superseded: String?
    do throws(ForgeError) {
      let archive = try await verify(path, of: master)
      guard archive.unverified.contains(.zooKeeper) else { return archive }
    } catch  where error.code == .backupCorrupt {
      superseded = corruptPath(path, of: master)
    }
    var request = request
    request.includesOlderSnapshots = true
    _ = try await save(request)
    let archive = try await verify(path, of: master)
    if let superseded { _ = unsafe unlink(superseded) }
    return archive
  }

  private func request(for node: NodeSpec, includingData: Bool) -> BackupRequest {
    var request = BackupRequest(
      of: spec.name, master: node.role == .master ? node.address : nil, includesData: includingData)
    request.peers = spec.nodes(.master).map(\.address).filter { $0 != node.address }
    return request
  }

  /// Downloads a new archive to `path`, or discards the download if `path` is nil.
  package func save(
    _ node: NodeSpec, includingData: Bool, to path: String?
  ) async throws(ForgeError) -> BackupReport {
    try await save(request(for: node, includingData: includingData), on: node, to: path)
  }

  /// Saves and verifies a master's data. If `isPartial`, a database that is down is left out.
  package func saveVerified(
    _ master: NodeSpec, isPartial: Bool = false, to path: String,
    progress: (String) -> Void = { _ in }
  ) async throws(ForgeError) -> BackupArchive {
    var request = request(for: master, includingData: true)
    request.isPartial = isPartial
    return try await Self.verified(request, at: path, of: master.name) {
      (request) async throws(ForgeError) in
      if request.includesOlderSnapshots { progress("Retrying with ZooKeeper's older snapshots …") }
      let report = try await save(request, on: master, to: path)
      progress("Verifying \(path) …")
      return report
    }
  }

  /// Returns an archive of a master whose services are stopped. If `path` is nil, it is only kept
  /// in memory, unverified.
  package func saveOffline(
    _ master: NodeSpec, to path: String?
  ) async throws(ForgeError) -> BackupArchive {
    var request = BackupRequest(of: spec.name, master: master.address, includesData: true)
    request.isOffline = true
    if let path {
      return try await Self.verified(request, at: path, of: master.name) {
        (request) async throws(ForgeError) in try await save(request, on: master, to: path)
      }
    }
    let bytes = Locked<[UInt8]>([])
    _ = try await save(request, on: master, to: nil, copy: bytes)
    return BackupArchive(
      path: "", file: LocalArtifact(bytes: bytes.withLock(\.self)), clusterID: "", release: "")
  }

  private func save(
    _ request: BackupRequest, on node: NodeSpec, to path: String?, copy: Locked<[UInt8]>? = nil
  ) async throws(ForgeError) -> BackupReport {
    var request = request
    // The file is opened first, so that an unwritable path fails before a whole backup is created.
    let file = try path.map { (path) throws(ForgeError) in try AtomicFile(at: path) }
    let result = try await connections.run(
      .backUp(request), on: node, timeout: spec.limits.transfer)
    let report = try BackupReport(result, on: node.name)
    var failure: ForgeError?
    do throws(ForgeError) {
      if let path { try Self.checkSpace(for: report.size, at: path) }
      try await download(report, from: node, to: file, copy: copy)
    } catch {
      failure = error
    }
    // The archive on the node contains secrets. If this removal fails, the next backup removes the
    // archive.
    request.onlyRemovesArchive = true
    _ = try? await connections.run(.backUp(request), on: node, timeout: connections.queryTimeout)
    if let failure { throw failure }
    return report
  }

  private static func checkSpace(for size: ByteCount, at path: String) throws(ForgeError) {
    guard let free = DirectoryInfo(path: path).room, free < size else { return }
    throw ForgeError(
      .configuration, "not enough space for the backup", on: path,
      observed: "\(size.rounded) needed, \(free.rounded) free",
      next: [.external(.changeArguments, "choose another path")])
  }

  private func download(
    _ report: BackupReport, from node: NodeSpec, to file: AtomicFile?, copy: Locked<[UInt8]>?
  ) async throws(ForgeError) {
    let hash = Locked(SHA256())
    _ = try await connections.with(node) { (connection) async throws(ForgeError) in
      try await connection.download(report.path, timeout: spec.limits.transfer) {
        (_, piece) throws(ForgeError) in
        hash.withLock { $0.update(piece.span) }
        _ = try file?.write(piece)
        copy?.withLock { $0 += piece }
      }
    }
    guard hash.withLock({ SHA256Sum($0) }) == report.sum else {
      throw ForgeError(
        .step, "backup checksum mismatch", on: node.name.description, disposition: .retry)
    }
    _ = try file?.finish(mode: 0o600)
  }
}
