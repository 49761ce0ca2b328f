import ForgeFiles
import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts
import ForgeSupport
import Glibc

/// A backup that is created on a node and downloaded, without stopping any service.
package struct NodeBackup: Sendable {
  /// A verified archive of the masters' data.
  package struct Saved: Sendable {
    package var master: NodeSpec
    package var archive: BackupArchive
    /// Why a master's ZooKeeper may lose data if it restarted. The archive has those data.
    package var danger: ForgeError?
  }

  private static let newSnapshot = Remedy.run(
    ["backup", "--new-snapshot"], to: "have ZooKeeper rewrite its files from memory")
  private static let noRestart =
    "do not restart ZooKeeper or its master first: it would lose what its files lack"

  private let spec: ClusterSpec
  private let connections: NodeConnections

  package init(_ spec: ClusterSpec, connections: NodeConnections) {
    self.spec = spec
    self.connections = connections
  }

  /// Returns the masters to back up from: the ZooKeeper followers, then the busier leader. A master
  /// whose ZooKeeper is not serving is omitted, because its data may be stale.
  package func sources() async throws(ForgeError) -> [NodeSpec] { try await survey().sources }

  private func survey() async throws(ForgeError) -> (sources: [NodeSpec], committed: CommittedZxid)
  {
    let masters = spec.nodes(.master)
    let round = await connections.readQuorum(masters)
    if let failure = round.scriptFailure { throw failure }
    let standings = QuorumGuard.standings(masters, wiping: [], round)
    let sources =
      masters.filter { standings[$0.name] == .follows }
      + masters.filter { standings[$0.name] == .leads }
    let responses = round.readings.values.compactMap { try? $0.get() }.flatMap(\.servers.values)
    guard sources.isEmpty else { return (sources, CommittedZxid(responses)) }
    let failures = round.failures.map(\.description)
    throw ForgeError(
      .refused, "no master's ZooKeeper is \(failures.isEmpty ? "" : "known to be ")serving",
      on: spec.name, observed: failures.joined(separator: "\n"),
      next: [.repair], note: "a backup needs the quorum", disposition: .retry)
  }

  /// Reads a downloaded archive to verify it. One that is corrupt, or lacks what was `committed`,
  /// is renamed to end in `.corrupt`.
  static func verify(
    _ path: String, of master: NodeName, holding committed: CommittedZxid? = nil
  ) async throws(ForgeError) -> BackupArchive {
    let archive: BackupArchive
    do throws(ForgeError) {
      archive = try await BackupArchive.read(path)
    } catch  where error.code == .backupCorrupt {
      throw reject(path, of: master, as: "corrupt", error.observed)
    } catch {
      throw error.addingAdvice("the archive is kept, but is not verified")
    }
    guard !archive.unverified.contains(.zooKeeper),
      let shortfall = committed?.shortfall(ofDataEndingAt: archive.lastZxid)
    else { return archive }
    throw reject(path, of: master, as: "incomplete", shortfall)
  }

  private static func reject(
    _ path: String, of master: NodeName, as verdict: String, _ observed: String
  ) -> ForgeError {
    let renamedPath = corruptPath(path, of: master)
    let kept = (try? AtomicFile.move(path, toNew: renamedPath)) == nil ? path : renamedPath
    return ForgeError(
      .step, "the backup is \(verdict)", on: "\(master)", observed: observed,
      next: [.retry()], note: "it is kept as \(kept)", disposition: .retry, code: .backupCorrupt)
  }

  /// Returns an unused name, because an earlier run's rejected archive may be the better one.
  private static func corruptPath(_ path: String, of master: NodeName) -> String {
    var (name, number) = ("\(path).\(master).corrupt", 1)
    while unsafe access(name, F_OK) == 0 {
      number += 1
      name = "\(path).\(master).\(number).corrupt"
    }
    return name
  }

  /// Saves and verifies an archive. If verification fails, it is saved again with any older
  /// ZooKeeper snapshots, which ZooKeeper would fall back on.
  static func verified(
    _ request: BackupRequest, at path: String, of master: NodeName,
    holding committed: CommittedZxid? = nil,
    save: (BackupRequest) async throws(ForgeError) -> BackupReport
  ) async throws(ForgeError) -> BackupArchive {
    guard try await save(request).hasOlderSnapshots else {
      return try await verify(path, of: master, holding: committed)
    }
    let superseded = corruptPath(path, of: master)
    do throws(ForgeError) {
      let archive = try await verify(path, of: master, holding: committed)
      guard archive.unverified.contains(.zooKeeper) else { return archive }
      try? AtomicFile.move(path, toNew: superseded)
    } catch  where error.code == .backupCorrupt {}
    var request = request
    request.includesOlderSnapshots = true
    request.needsNewSnapshot = false
    _ = try await save(request)
    _ = unsafe unlink(superseded)
    return try await verify(path, of: master, holding: committed)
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

  /// Saves everything that the masters have committed so far, from the first master whose archive
  /// passes verification. With `allowsPartial`, a database is left out if no master can dump it.
  package func saveVerified(
    to path: (NodeName) -> String, allowsPartial: Bool = false, needsNewSnapshot: Bool = false,
    progress: (String) -> Void
  ) async throws(ForgeError) -> Saved {
    let (sources, committed) = try await survey()
    var failures: [ForgeError] = []
    var rejected: [String] = []
    var candidates = sources.map { (master: $0, isPartial: false) }[...]
    while let (master, isPartial) = candidates.popFirst() {
      progress("Backing up on \(master.name)\(isPartial ? ", without what is down" : "") …")
      var request = request(for: master, includingData: true)
      request.isPartial = isPartial
      request.needsNewSnapshot = needsNewSnapshot && !isPartial
      let corruptPath = Self.corruptPath(path(master.name), of: master.name)
      do throws(ForgeError) {
        var saved = try await saveVerified(
          request, on: master, to: path(master.name), holding: committed, progress: progress)
        for path in rejected { _ = unsafe unlink(path) }
        if let damage = failures.first(where: { $0.code == .backupCorrupt }) {
          saved.danger = ForgeError(
            .step, "its data failed verification, so those of \(master.name) were saved",
            on: damage.subject, observed: damage.observed, next: [Self.newSnapshot],
            note: Self.noRestart)
        }
        return saved
      } catch  where [.step, .unreachable, .timeout].contains(error.category) {
        progress("\(error)")
        failures.append(error)
        if error.code == .backupCorrupt {
          rejected.append(corruptPath)
        } else if error.code == .databaseDown, allowsPartial, !isPartial {
          candidates.append((master, true))
        }
      }
    }
    var error = failures[failures.count - 1]
    error.observed = failures.map(\.description).joined(separator: "\n")
    error.summary = "the backup failed on every master"
    error.subject = ""
    guard !rejected.isEmpty else { throw error }
    if !needsNewSnapshot { error.next = [Self.newSnapshot] }
    throw error.addingAdvice(Self.noRestart)
  }

  private func saveVerified(
    _ request: BackupRequest, on master: NodeSpec, to path: String,
    holding committed: CommittedZxid, progress: (String) -> Void
  ) async throws(ForgeError) -> Saved {
    var hasDeletedLog = false
    let archive = try await Self.verified(request, at: path, of: master.name, holding: committed) {
      (request) async throws(ForgeError) in
      if request.needsNewSnapshot { progress("Waiting for ZooKeeper to take a snapshot …") }
      if request.includesOlderSnapshots { progress("Retrying with ZooKeeper's older snapshots …") }
      let report = try await save(request, on: master, to: path)
      hasDeletedLog = report.hasDeletedLog
      progress("Verifying \(path) …")
      return report
    }
    let danger = ForgeError(
      .step, "ZooKeeper writes to a transaction log that was deleted", on: "\(master.name)",
      observed: "the backup contains that log", next: [Self.newSnapshot], note: Self.noRestart)
    return Saved(master: master, archive: archive, danger: hasDeletedLog ? danger : nil)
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
    let file = try path.map { (path) throws(ForgeError) in
      try AtomicFile(at: path, replacing: false)
    }
    let report = try await connections.run(request, on: node, timeout: spec.limits.transfer)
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
    _ = try? await connections.run(request, on: node)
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
    try await file?.finishOffPool(mode: 0o600)
  }
}
