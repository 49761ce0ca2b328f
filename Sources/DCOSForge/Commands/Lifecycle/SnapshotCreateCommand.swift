import ArgumentParser
import ForgePlanning
import ForgeWorkflows

struct SnapshotCreateCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create",
    abstract: "Shut down the cluster, snapshot every VM, and start the cluster again.",
    discussion: """
      Waits until the cluster is healthy again. If taking the snapshot fails, the VMs are \
      restarted and no snapshot is kept.
      Exit codes: 7 timed out waiting for a VM to power off or for the cluster to become healthy; \
      8 refused.
      Examples:
        dcosforge snapshot create before-upgrade
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var options: SnapshotOptions

  @Argument(
    help: ArgumentHelp(
      "The snapshot's name: a letter, then up to 63 letters, digits, '.', '_' or '-'.",
      valueName: "name"))
  var name: SnapshotName

  func run() async throws {
    let name = name.text
    if options.dryRun.isOn {
      return try await session.open().dryRun(
        Request(.snapshot(.create(id: name), name: name)), as: session.output)
    }
    try await options.run(in: try session.open(), as: session.output) { snapshots, delegate in
      let plan = try await snapshots.create(name, delegate: delegate)
      Console.standard.printNote("created snapshot \(name)")
      return plan
    }
  }
}
