import ArgumentParser
import ForgeModel
import ForgeReporting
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
    try self.session.output.print(SnapshotResult(cluster: session.spec.name, snapshots))
  }
}
