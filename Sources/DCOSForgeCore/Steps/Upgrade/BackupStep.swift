import ForgeClusterAccess
import ForgeEngine
import ForgeHealth
import ForgeKeys
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeState
import ForgeSupport
internal import FoundationEssentials

/// Downloads from every node what an upgrade could lose, into the state directory.
///
/// A follower stops its ZooKeeper while its data is archived, and must rejoin afterwards.
struct BackupStep: Step {
  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let (masters, members) = (context.spec.nodes(.master), context.spec.members)
    // After a failed attempt, the master that stopped may still be rejoining.
    try await context.waitForQuorum()
    let round = await context.connections.readQuorum(masters)
    let standings = QuorumGuard.standings(masters, wiping: [], round)
    let source = masters.first { standings[$0.name] == .follows } ?? masters[0]
    context.progress("backing up ZooKeeper on \(source.name)")
    let directory = try createDirectory(context.forge)
    let results = await context.connections.onEach(members, atOnce: context.spec.parallel.transfers)
    { (node) async throws(ForgeError) in
      try await backUp(node, to: directory, withZooKeeper: node.name == source.name, context)
    }
    for node in members { try results[node.name]?.get() }
    try await context.waitForQuorum()
    return .changed(members.count.of("node") + (directory.map { ", in \($0)" } ?? ""))
  }

  /// Nil in a simulation, which writes no files.
  private func createDirectory(_ forge: ForgeContext) throws(ForgeError) -> String? {
    guard let backups = forge.backups else { return nil }
    let now = Date(timeIntervalSince1970: Double(forge.clock.wallMilliseconds) / 1000)
    let directory = "\(backups)/\(now.formatted(Date.ISO8601FormatStyle(timeSeparator: .omitted)))"
    try PrivateFile.makeFolder(directory)
    return directory
  }

  /// Archives on the node, downloads the archive and verifies its checksum.
  private func backUp(
    _ node: NodeSpec, to directory: String?, withZooKeeper: Bool, _ context: StepContext
  ) async throws(ForgeError) {
    let timeout = context.limits.transfer
    let request = BackupRequest(
      master: node.role == .master ? node.address : nil, keepsZooKeeper: withZooKeeper)
    let result = try await context.run(.backUp(request), on: node, timeout: timeout)
    let report = try BackupReport(result, on: node.name)
    let file = try directory.map { (directory) throws(ForgeError) in
      try AtomicFile(at: "\(directory)/\(node.name).tar.gz")
    }
    let hash = Locked(SHA256())
    do throws(ForgeError) {
      _ = try await context.connections.with(node) { (connection) async throws(ForgeError) in
        try await connection.download(report.path, timeout: timeout) {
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
    } catch {
      file?.discard()
      throw error
    }
  }
}
