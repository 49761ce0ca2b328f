import ArgumentParser
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgePlanning
import ForgeReporting
import ForgeSupport
import ForgeWorkflows

struct SnapshotCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "snapshot",
    abstract: "Create, list, restore and delete snapshots of the whole cluster.",
    discussion: """
      Snapshots are taken with all VMs powered off: agents are shut down first, then masters. The \
      cluster's tasks are stopped during that time.
      Examples:
        dcosforge snapshot create before-upgrade
        dcosforge snapshot list
        dcosforge snapshot restore before-upgrade
        dcosforge snapshot delete before-upgrade
      """,
    subcommands: [
      SnapshotCreateCommand.self, SnapshotListCommand.self, SnapshotRestoreCommand.self,
      SnapshotDeleteCommand.self,
    ])
}

/// A snapshot name that libvirt accepts. It must begin with a letter, because QEMU interprets a
/// number as a position in its own list of snapshots.
struct SnapshotName: ExpressibleByArgument, Sendable {
  let text: String

  init?(argument: String) {
    let isPlain = argument.utf8.allSatisfy { byte in
      UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte || UInt8(ascii: "A")...UInt8(ascii: "Z") ~= byte
        || UInt8(ascii: "0")...UInt8(ascii: "9") ~= byte || "._-".utf8.contains(byte)
    }
    guard isPlain, argument.count <= 64, argument.first?.isLetter == true else { return nil }
    text = argument
  }
}

/// The options of the snapshot commands that stop the cluster and start it again.
struct SnapshotOptions: ParsableArguments {
  @OptionGroup var lock: LockOptions
  @OptionGroup var dryRun: DryRun
  @OptionGroup var confirmation: Confirmation

  @Option(
    help: ArgumentHelp(
      "Maximum time to wait for the cluster to become healthy.", valueName: "duration"))
  var timeout = TimeLimit(.seconds(1200))

  /// Runs `body` under the cluster lock, then waits until the cluster is healthy again.
  func run(
    in session: Session, as output: OutputFormat,
    _ body: @escaping @Sendable (Snapshots, TerminalDelegate) async throws -> Plan
  ) async throws {
    let health = try await session.locked(.snapshot, lock) { session in
      let delegate = try session.quietDelegate(confirmation, output)
      var snapshots = Snapshots(session.spec, keys: session.keys, context: delegate.view.context)
      snapshots.timeout = timeout.duration
      snapshots.seen = { Console.standard.printNote(TerminalText("waiting: \($0)")) }
      return try await snapshots.awaitHealth(after: try await body(snapshots, delegate))
    }
    let record = StatusRecord(session.spec, health, at: session.clock.wallMilliseconds)
    let short = ShortageText(health.workloads?.compactMap(\.shortage) ?? []).lines
    let unknown = health.workloadsError.map { ["warning: \($0)"] } ?? []
    try output.print(
      BriefResult(["\(session.spec.name): healthy"] + unknown + short, record: record))
  }
}
