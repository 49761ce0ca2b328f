import ArgumentParser
import CTerminal
import ForgeEvents
import ForgeModel
import ForgeState
import ForgeSupport
import FoundationEssentials
import Glibc

/// The command line.
@main
struct DCOSForge: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "dcosforge",
    abstract: "Build and operate DC/OS clusters on libvirt from a cluster file.",
    discussion: """
      Every command has a man page, such as `man dcosforge-up`; `man dcosforge` lists the guides.

      Examples:
        dcosforge init     write a cluster file
        dcosforge plan     show what up would do
        dcosforge up       create the cluster
        dcosforge status   show its health
      """,
    version: VersionText.text,
    groupedSubcommands: [
      CommandGroup(
        name: "Basic",
        subcommands: [InitCommand.self, PlanCommand.self, UpCommand.self, StatusCommand.self]),
      CommandGroup(
        name: "Configuration",
        subcommands: [
          ValidateCommand.self, ConfigCommand.self, RenderCommand.self, RehearseCommand.self,
        ]),
      CommandGroup(
        name: "Lifecycle",
        subcommands: [
          StopCommand.self, StartCommand.self, RestartCommand.self, WaitCommand.self,
          WipeCommand.self, DestroyCommand.self,
        ]),
      CommandGroup(
        name: "Troubleshooting",
        subcommands: [
          DoctorCommand.self, DiagnoseCommand.self, LogsCommand.self, RepairCommand.self,
          ExplainCommand.self,
        ]),
      CommandGroup(
        name: "Node access",
        subcommands: [SSHCommand.self, ExecCommand.self, CpCommand.self, ConsoleCommand.self]),
      CommandGroup(
        name: "DC/OS",
        subcommands: [
          NodesCommand.self, ServicesCommand.self, EndpointsCommand.self, DCOSCLICommand.self,
        ]),
      CommandGroup(
        name: "Backup and storage",
        subcommands: [
          BackupCommand.self, RestoreCommand.self, ExportCommand.self, SnapshotCommand.self,
          DisksCommand.self,
        ]),
      CommandGroup(
        name: "Existing cluster",
        subcommands: [ImportCommand.self, AdoptCommand.self, RecoverInstallerCommand.self]),
      CommandGroup(
        name: "Run history",
        subcommands: [
          HistoryCommand.self, TimelineCommand.self, EventsCommand.self, ReportCommand.self,
        ]),
    ])

  /// Parses, runs, and ends with the exit code that belongs to the outcome.
  ///
  /// A result that could not be written counts more than what the result is.
  static func main() async {
    checkProcess(files: ct_prepare())
    let status = await parseAndRun()
    // What ran out of time or was interrupted does not wait for a reader without end.
    let isCutShort = status == .timeout || status == .interrupted
    let fault = OutputQueue.standard.finish(within: isCutShort ? 2 : nil)
    if fault == 0 || fault == EPIPE || isCutShort && fault == ETIMEDOUT {
      Glibc.exit(status.rawValue)
    }
    Console.standard.printError(
      ForgeError(
        .internalFault, "cannot write the output",
        observed: unsafe String(cString: strerror(fault))))
    _ = OutputQueue.standard.finish(within: 2)
    Glibc.exit(ExitStatus.internalFault.rawValue)
  }

  /// Open files that a command needs besides its connections to nodes.
  private static let neededFiles = 64

  /// Exits unless the process can run.
  ///
  /// libdispatch traps when it cannot open the /proc entry of a worker thread, so this must come
  /// before the first suspension and cannot use the output queue.
  private static func checkProcess(files: UInt) {
    func fail(_ status: ExitStatus, _ message: String) -> Never {
      let line = "error: \(message)\n"
      _ = unsafe Glibc.write(STDERR_FILENO, line, line.utf8.count)
      Glibc.exit(status.rawValue)
    }
    guard files >= neededFiles else {
      fail(
        .configuration,
        """
        the open file limit is too low
          the limit is \(files); at least \(neededFiles) are required
          → raise the hard limit: ulimit -n 1024 as root, or LimitNOFILE= in the unit file
        """)
    }
    // Swift reads the arguments from /proc.
    guard !CommandLine.arguments.isEmpty else {
      fail(.internalFault, "cannot read the command-line arguments\n  → mount /proc")
    }
  }

  @concurrent private static func parseAndRun() async -> ExitStatus {
    do {
      let command = try parseAsRoot()
      let options = GivenOptions.parsed.withLock { $0 }
        .advised(variable: ProcessInfo.processInfo.environment[ClusterFileInput.variable]) {
          GivenOptions.parsed.withLock { $0.cluster }
        }
      return await AdvisedOptions.$current.withValue(options) { await run(command) }
    } catch {
      guard exitCode(for: error) == .validationFailure else { return report(error) }
      return report(UnknownCommand.error(in: CommandLine.arguments.dropFirst()) ?? error)
    }
  }

  @concurrent private static func run(_ command: any ParsableCommand) async -> ExitStatus {
    var command = command
    do {
      if var asynchronous = command as? any AsyncParsableCommand {
        try await asynchronous.run()
      } else {
        try command.run()
      }
      return .success
    } catch {
      return report(error)
    }
  }

  /// Prints an error where it belongs and returns the exit code.
  static func report(_ error: any Error) -> ExitStatus {
    let console = Console.standard
    switch error {
    case let error as ForgeError:
      console.printError(error)
      return error.exitStatus
    case let error as Faults:
      for fault in error.errors { console.printError(fault) }
      return error.errors.first?.exitStatus ?? .internalFault
    case is Interrupted:
      return .interrupted
    case let error as InvalidConfiguration:
      console.print(error.findings)
      return .configuration
    case let code as ExitCode:
      return ExitStatus(rawValue: code.rawValue) ?? .internalFault
    default:
      let message = fullMessage(for: error)
      switch exitCode(for: error) {
      case .success:
        console.printResult(message)
        return .success
      case .validationFailure:
        console.printNote(message)
        return .configuration
      default:
        console.printNote(message)
        return .internalFault
      }
    }
  }
}

/// The cluster file has errors.
struct InvalidConfiguration: Error {
  var findings: [Finding]
}
