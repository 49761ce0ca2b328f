import ForgeClusterAccess
import ForgeEngine
import ForgeFiles
import ForgeKeys
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport
internal import FoundationEssentials

/// A step that copies what an upgrade could lose from every node to the state directory.
struct BackupStep: Step {
  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    var members: [NodeSpec] = []
    for node in context.spec.members {
      // A drained agent that is off is not upgraded.
      let vm = try await context.machines.findVM(of: node.name)
      if vm?.metadata.drain == nil || vm?.record.state == .running { members.append(node) }
    }
    let backup = NodeBackup(context.spec, connections: context.connections)
    try await context.waitForQuorum()
    context.progress("backing up ZooKeeper")
    let directory = try Self.createDirectory(context.forge)
    let source: NodeSpec
    var missing = ""
    if let directory {
      let saved = try await backup.saveVerified(
        to: { "\(directory)/\($0).tar.gz" }, progress: { context.progress($0) })
      // The upgrade restarts ZooKeeper.
      if let danger = saved.danger { throw danger }
      (source, missing) = (saved.master, saved.archive.missing)
    } else {
      source = try await backup.sources()[0]
      _ = try await backup.save(source, includingData: true, to: nil)
    }
    let others = members.filter { $0 != source }
    let results = await context.connections.onEach(others, atOnce: context.spec.parallel.transfers)
    { (node) async throws(ForgeError) in
      try await backup.save(
        node, includingData: false, to: directory.map { "\($0)/\(node.name).tar.gz" })
    }
    for node in others { _ = try results[node.name]?.get() }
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
    for created in [directory, backups] { try LocalFile.flushEntry(of: created) }
    return directory
  }
}
