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

/// A step that copies what an upgrade could lose from every node to the state directory.
struct BackupStep: Step {
  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let members = context.spec.members
    let backup = NodeBackup(context.spec, connections: context.connections)
    try await context.waitForQuorum()
    let source = try await backup.sources()[0]
    context.progress("backing up ZooKeeper on \(source.name)")
    let directory = try Self.createDirectory(context.forge)
    let results = await context.connections.onEach(members, atOnce: context.spec.parallel.transfers)
    { (node) async throws(ForgeError) -> String in
      let path = directory.map { "\($0)/\(node.name).tar.gz" }
      let isSource = node == source
      if isSource, let path { return try await backup.saveVerified(node, to: path).missing }
      return try await backup.save(node, includingData: isSource, to: path).missing
    }
    for node in members { _ = try results[node.name]?.get() }
    let missing = try results[source.name]?.get() ?? ""
    return .changed(
      members.count.of("node") + (directory.map { ", in \($0)" } ?? "")
        + (missing.isEmpty ? "" : "; without \(missing)"))
  }

  /// Creates a timestamped directory, or returns nil in a simulation, which writes no files.
  static func createDirectory(_ forge: ForgeContext) throws(ForgeError) -> String? {
    guard let backups = forge.backups else { return nil }
    let now = Date(timeIntervalSince1970: Double(forge.clock.wallMilliseconds) / 1000)
    let directory = "\(backups)/\(now.formatted(Date.ISO8601FormatStyle(timeSeparator: .omitted)))"
    try PrivateFile.makeDirectory(directory)
    return directory
  }
}
