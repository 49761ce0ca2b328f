import ArgumentParser
import CTerminal
import ForgeFiles
import ForgeModel
import ForgeSupport
import FoundationEssentials
import Glibc

@main
struct DCOSForge: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "dcosforge",
    abstract: "Build and operate DC/OS clusters on libvirt from a cluster file.",
    discussion: """
      Every command has a man page, such as `man dcosforge-up`. The main man page lists the guides.

      Examples:
        dcosforge init          write a cluster file
        dcosforge plan          show what up would do
        dcosforge up            create the cluster
        dcosforge status        show its health
        dcosforge wipe lxb001   erase a node and give it a new VM
      """,
    version: VersionText.text,
    groupedSubcommands: [
      CommandGroup(
        name: "Basic",
        subcommands: [
          InitCommand.self, PlanCommand.self, UpCommand.self, StatusCommand.self, WipeCommand.self,
        ]),
      CommandGroup(
        name: "Configuration",
        subcommands: [
          ValidateCommand.self, ConfigCommand.self, RenderCommand.self, RehearseCommand.self,
        ]),
      CommandGroup(
        name: "Lifecycle",
        subcommands: [
          StopCommand.self, StartCommand.self, RestartCommand.self, DrainCommand.self,
          WaitCommand.self,
          DestroyCommand.self,
        ]),
      CommandGroup(
        name: "Troubleshooting",
        subcommands: [
          DoctorCommand.self, DiagnoseCommand.self, LogsCommand.self, RepairCommand.self,
          ExplainCommand.self,
        ]),
      CommandGroup(
        name: "Node access",
        subcommands: [
          SSHCommand.self, ExecCommand.self, CpCommand.self, ConsoleCommand.self, KeysCommand.self,
        ]),
      CommandGroup(
        name: "DC/OS",
        subcommands: [
          NodesCommand.self, ServicesCommand.self, EndpointsCommand.self, TunnelCommand.self,
          DCOSCLICommand.self,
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

  /// Runs the command and exits. A failure to write the output overrides the command's exit code.
  static func main() async {
    checkProcess(files: ct_prepare())
    let status = await parseAndRun()
    // After a timeout or an interrupt, do not wait indefinitely for a slow reader of the output.
    let isCutShort = status == .timeout || status == .interrupted
    let fault = OutputQueue.standard.finish(within: isCutShort ? 2 : nil)
    let gaveUpOnReader = isCutShort && fault == ETIMEDOUT
    if fault == 0 || fault == EPIPE || gaveUpOnReader {
      Glibc.exit(status.rawValue)
    }
    Console.standard.printError(
      ForgeError(
        .internalFault, "cannot write the output",
        observed: unsafe String(cString: strerror(fault))))
    _ = OutputQueue.standard.finish(within: 2)
    Glibc.exit(ExitStatus.internalFault.rawValue)
  }

  /// The number of file descriptors that a command needs besides its connections to nodes.
  private static let neededFiles = 64

  /// Exits if the open file limit is too low or /proc is not mounted. libdispatch traps when it
  /// cannot open the /proc entry of a worker thread. This check must therefore run before the first
  /// suspension point, and it cannot use the output queue.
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
      var options = GivenOptions.parsed.withLock { $0 }
        .advised(variable: ProcessInfo.processInfo.environment[ClusterFileInput.variable]) {
          GivenOptions.parsed.withLock { $0.cluster }
        }
      options.isRoot = geteuid() == 0
      options.packageManager = Workstation.packageManager()
      let warn = LocalFile.Receiver { Console.standard.printNote("warning: \($0)") }
      return await AdvisedOptions.$current.withValue(options) {
        await LocalFile.$warn.withValue(warn) { await run(command) }
      }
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
      ScriptOutput.finish(with: .success)
      return .success
    } catch {
      return report(error)
    }
  }

  /// Prints the error and returns its exit status.
  static func report(_ error: any Error) -> ExitStatus {
    let (status, cause) = print(error)
    ScriptOutput.finish(with: status, cause: cause)
    return status
  }

  private static func print(_ error: any Error) -> (ExitStatus, cause: ForgeError?) {
    let console = Console.standard
    switch error {
    case let error as ForgeError:
      console.printError(error)
      return (error.exitStatus, error)
    case let error as MultipleErrors:
      for fault in error.errors { console.printError(fault) }
      return (error.errors.first?.exitStatus ?? .internalFault, error.errors.first)
    case is Interrupted:
      return (.interrupted, .stopped)
    case let error as InvalidConfiguration:
      console.print(error.findings)
      return (.configuration, error.asError)
    case let code as ExitCode:
      return (ExitStatus(rawValue: code.rawValue) ?? .internalFault, nil)
    default:
      guard exitCode(for: error) != .success else {
        console.printResult(fullMessage(for: error))
        return (.success, nil)
      }
      console.printNote(fullMessage(for: error))
      let isUsage = exitCode(for: error) == .validationFailure
      let cause = ForgeError(
        isUsage ? .configuration : .internalFault, message(for: error),
        next: isUsage ? [.external(.changeArguments, "correct the command line")] : [],
        disposition: .final)
      return (cause.exitStatus, cause)
    }
  }
}

/// An error in the cluster file or the DC/OS configuration.
struct InvalidConfiguration: Error {
  var findings: [Finding]

  var asError: ForgeError {
    let errors = findings.filter { $0.severity == .error }
    let lines = errors.map { finding in
      (finding.position.map { "\($0.file):\($0.line):\($0.column): " } ?? "") + finding.message
    }
    return ForgeError(
      .configuration, "the configuration has \(errors.count.of("error"))",
      observed: lines.joined(separator: "\n"),
      next: [.edit("correct the errors that \(dcosforge: "validate") lists")])
  }
}
