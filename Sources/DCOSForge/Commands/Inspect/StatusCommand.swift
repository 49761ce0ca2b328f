import ArgumentParser
import ForgeEngine
import ForgeFiles
import ForgeHealth
import ForgeModel
import ForgePorts
import ForgeReporting
import ForgeWorkflows
import Glibc

struct StatusCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Show the health of every component and the root cause of a failure.",
    discussion: """
      Exit codes: 0 healthy; 10 degraded; 11 down; 12 unknown.

      Examples:
        dcosforge status
        dcosforge status --watch=10s
        dcosforge status --short --node-timeout 2s
        dcosforge status -o prometheus
      """)

  enum Format: String, CaseIterable, ExpressibleByArgument {
    case text
    case json
    /// The format for the textfile collector of Prometheus's node exporter.
    case prometheus
  }

  @OptionGroup var place: ClusterLocationOptions
  @OptionGroup var reading: HealthOptions
  @OptionGroup var agents: AgentSelection

  @Option(
    name: [.customShort("o"), .long],
    help: ArgumentHelp("Output format.", valueName: "format"))
  var output = Format.text

  @Flag(help: "Print one line with the overall health and the root cause.")
  var short = false

  // This option is a string that the command converts itself. Otherwise, the argument parser would
  // substitute the default of 2s for an invalid value.
  @Option(
    defaultAsFlag: "2s", parsing: .next,
    help: ArgumentHelp("Refresh at this interval until Ctrl-C.", valueName: "duration"))
  var watch: String?

  @OptionGroup var color: ColorOptions

  func validate() throws {
    _ = try watchInterval()
    if short, output != .text { throw ValidationError("--short requires text output.") }
  }

  private func watchInterval() throws -> Duration? {
    guard let watch else { return nil }
    guard let limit = TimeLimit(argument: watch) else {
      throw ValidationError("The value '\(watch)' is invalid for '--watch <duration>'")
    }
    return limit.duration
  }

  func run() async throws {
    let watchInterval = try watchInterval()
    var session = try place.open().limited(to: reading.nodeTimeout?.duration)
    while try await report(on: session, every: watchInterval) { session = try session.current }
  }

  /// Prints the cluster's health, once or at an interval. Returns true if another run has created
  /// new host keys meanwhile; the caller must then reload the session and continue to watch.
  private func report(on session: Session, every watchInterval: Duration?) async throws -> Bool {
    var needsKeys = false
    try await session.status(of: agents.selection, reading).watch { health in
      try show(health, of: session)
      guard let watchInterval else {
        let exit = health.verdict.exitStatus
        if exit != .success { throw ExitCode(exit.rawValue) }
        return false
      }
      try await session.clock.sleep(for: watchInterval)
      await OutputQueue.standard.waitForCapacity()
      // Stop watching once standard output cannot be written.
      guard OutputQueue.standard.writeError(STDOUT_FILENO) == nil else { return false }
      guard !health.isHealthy else { return true }
      let keys = try session.current.keys
      needsKeys = keys.hosts.contains {
        keys.missing[$0] == nil && session.keys.hosts[$0]?.key.publicBytes != $1.key.publicBytes
      }
      return !needsKeys
    }
    return needsKeys
  }

  private func show(_ health: ClusterHealth, of session: Session) throws {
    let now = session.clock.wallMilliseconds
    guard let format = OutputFormat(rawValue: output.rawValue) else {
      let backup = BackupCatalog(session.stateDirectory).lastGoodTime
      let metrics = StatusMetrics(session.spec, health, at: now, lastBackup: backup)
      return Console.standard.printData(metrics.text)
    }
    if watch != nil, output == .text, !short { Console.standard.clearScreen() }
    try format.print(
      StatusResult(session.spec, health, at: now, isShort: short), isOneOfMany: watch != nil)
  }
}

extension Session {
  func status(of selection: NodeSelection, _ reading: HealthOptions) async throws -> Status {
    var status = Status(
      try await selection.narrowed(self), keys: keys, context: try context(),
      deadline: reading.nodeTimeout?.duration, isBuiltIn: file.isBuiltIn)
    status.whole = spec
    status.genconf = { [spec] in try? GenconfDirectory.filled(for: spec) }
    return status
  }
}
