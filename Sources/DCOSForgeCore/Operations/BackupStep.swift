import ForgeHealth
import ForgeKeys
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport
internal import FoundationEssentials

extension StepRunner {
  /// Brings what an upgrade could lose from every node to this machine.
  ///
  /// One master, which does not lead, stops its ZooKeeper for its data; then all must serve again.
  func backup(_ id: StepID, _ deadline: Moment) async throws(ForgeError) -> StepOutcome {
    let masters = spec.nodes(.master)
    // After a failed attempt the master that stopped may still be on its way back.
    try await allServe(id, deadline)
    let round = await connections.readQuorum(masters)
    let standings = QuorumGuard.standings(masters, wiping: [], round)
    let source = masters.first { standings[$0.name] == .follows } ?? masters[0]
    progress(id, "ZooKeeper's data from \(source.name)")
    let folder = try backupFolder()
    let members = spec.nodes.filter { $0.role != .bootstrap }
    let results = await connections.onEach(members, atOnce: spec.parallel.transfers) {
      (node) async throws(ForgeError) in
      try await keep(node, in: folder, withZooKeeper: node.name == source.name)
    }
    for node in members { try results[node.name]?.get() }
    try await allServe(id, deadline)
    return .changed(members.count.of("node") + (folder.map { ", in \($0)" } ?? ""))
  }

  /// Waits until every master serves, under one leader.
  func allServe(_ id: StepID, _ deadline: Moment) async throws(ForgeError) {
    let masters = spec.nodes(.master)
    var gate = QuorumGate(masters: masters, needed: 1)
    _ = try await poll(id, until: deadline, quorumError([])) {
      switch gate.feed(await connections.readQuorum(masters)) {
      case .open: return .ended(.unchanged(""))
      case .awaiting(_, let seen):
        return .waiting(seen.map(\.description).joined(separator: "; "), quorumError(seen))
      }
    }
  }

  /// A new folder for this backup; nil in a simulation, which keeps no files.
  private func backupFolder() throws(ForgeError) -> String? {
    guard let all = context.backups else { return nil }
    let now = Date(timeIntervalSince1970: Double(context.clock.wallMilliseconds) / 1000)
    let style = Date.ISO8601FormatStyle(timeSeparator: .omitted)
    let folder = "\(all)/\(now.formatted(style))"
    try PrivateFile.makeFolder(folder)
    return folder
  }

  /// Makes a node's archive and brings it here; what came is what the node said.
  private func keep(
    _ node: NodeSpec, in folder: String?, withZooKeeper: Bool
  ) async throws(ForgeError) {
    let request = BackupRequest(
      master: node.role == .master ? node.address : nil, keepsZooKeeper: withZooKeeper)
    let result = try await run(.backUp(request), on: node, timeout: limits.transfer)
    let report = try BackupReport(result, on: node.name)
    var file: WholeFile?
    if let folder { file = try WholeFile(at: "\(folder)/\(node.name).tar.gz") }
    let (incoming, hash) = (file, Locked(SHA256()))
    do throws(ForgeError) {
      _ = try await connections.with(node) { (connection) async throws(ForgeError) in
        try await connection.download(report.path, timeout: limits.transfer) {
          (_, piece) throws(ForgeError) in
          hash.withLock { $0.update(piece.span) }
          _ = try incoming?.write(piece)
        }
      }
      guard hash.withLock({ SHA256Sum($0) }) == report.sum else {
        throw ForgeError(
          .step, "its backup came otherwise than it was sent", on: "\(node.name)",
          disposition: .retry)
      }
      _ = try incoming?.finish(mode: 0o600)
    } catch {
      incoming?.discard()
      throw error
    }
  }
}
