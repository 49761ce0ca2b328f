import ArgumentParser
import ForgeModel
import ForgePlanning
import ForgeReporting
import ForgeSupport
import ForgeWorkflows

struct SnapshotListCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List the cluster's snapshots, oldest first.",
    discussion: """
      A snapshot that is missing nodes, such as those whose VMs were created after it was taken, \
      cannot be restored. If only agents are missing, remove them from the cluster file to restore \
      it.
      Examples:
        dcosforge snapshot list -o json
      """)

  @OptionGroup var session: SessionOptions

  func run() async throws {
    let session = try self.session.open()
    let snapshots = try await Snapshots(
      session.spec, keys: session.keys, context: try session.context()
    )
    .list()
    try Self.show(snapshots, of: session, as: self.session.output)
  }

  static func show(
    _ snapshots: [SnapshotCatalog.Snapshot], of session: Session, as output: OutputFormat
  ) throws {
    switch output {
    case .text:
      let text = SnapshotText(cluster: session.spec.name, snapshots)
      Console.standard.printResult(text.lines.joined(separator: "\n"))
    case .json:
      let record = SnapshotsRecord(cluster: session.spec.name, snapshots)
      Console.standard.printDocument(record)
    }
  }
}
