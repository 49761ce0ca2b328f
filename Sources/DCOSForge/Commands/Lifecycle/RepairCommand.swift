import ArgumentParser
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeReporting
import ForgeWorkflows

struct RepairCommand: AsyncParsableCommand, ChangingCommand {
  static let configuration = CommandConfiguration(
    commandName: "repair",
    abstract: "List problems, each with its resolution; --auto repairs them.",
    discussion: """
      --auto starts, resumes or reconnects VMs, steps clocks, repairs or resynchronizes ZooKeeper, \
      copies Mesos's replicated log to masters that lost it, gives an agent without tasks a new ID \
      if it cannot use its own, rebuilds a lost majority of masters, creates whatever is missing, \
      and replaces VMs that cannot be repaired otherwise, keeping their disks. It erases an old \
      system disk to finish a `wipe --keep-data-disks`. It never retires an agent, upgrades or \
      risks the quorum. It tries each repair once, and goes on until the cluster is healthy, a \
      step fails, or only manual repairs remain. --dry-run prints the plan of its first round.
      Exit codes of --report: 0 no problems; 2 problems found, or the cluster is unhealthy. Exit \
      code 8 of --auto: the quorum would be lost, a problem needs a manual repair, or a repair was \
      not confirmed.

      Examples:
        dcosforge repair
        dcosforge repair --auto
        dcosforge repair --auto --yes
      """)

  enum Mode: String, EnumerableFlag {
    case report, auto

    static func help(for mode: Mode) -> ArgumentHelp? {
      switch mode {
      case .report: "List the problems."
      case .auto: "Repair the problems."
      }
    }
  }

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var dryRun: DryRun
  @OptionGroup var verbosity: VerboseOptions
  @OptionGroup var layers: LayerOptions
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var downtime: DowntimeOptions

  @Flag(exclusivity: .exclusive)
  var mode = Mode.report

  @Flag(help: "Treat missing disks as lost for good: replace them, and keep all other disks.")
  var replaceMissingDisks = false

  private func repair(_ session: Session, _ context: ForgeContext) async throws -> Repair {
    try await Repair(
      session.wanted(for: .repair), context: context, usesPreparedLayer: !layers.noLayer,
      replacesMissingDisks: replaceMissingDisks, allowsDowntime: downtime.allowDowntime)
  }

  func run() async throws {
    let session = try self.session.open()
    if dryRun.isOn {
      return try await session.dryRun(.repair, as: self.session.output) { session in
        try await repair(session, session.context()).plan()
      }
    }
    switch mode {
    case .report:
      var session = session.limited(to: nil)
      session.unreachable = try await session.unreachableHosts()
      let (problems, skipped) = try await repair(session, session.context()).reachableProblems()
      if skipped == nil || problems?.isEmpty == false { try list(problems, of: session.spec) }
      if let skipped { throw skipped }
      if problems?.isEmpty == false { throw ExitCode(ExitStatus.changes.rawValue) }
    case .auto:
      try await change(session, as: .repair, confirmation) { session, delegate in
        let report = try await repair(session, delegate.view.context)
          .run(delegate: delegate) { try list($0, of: session.spec) }
        if let report, report.status == .success, report.plan.rebuildsMasters || replaceMissingDisks
        {
          // The plan's warnings have scrolled away, and some say what is left to do.
          for warning in report.plan.warnings {
            Console.standard.printNote("Reminder: \(warning)")
          }
          Console.standard.printNote(ShortageText(report.shortages).reminder)
        }
        return report?.status ?? .success
      }
    }
  }

  private func list(_ problems: [Problem]?, of spec: ClusterSpec) throws {
    try session.output.print(
      ProblemResult(spec, problems, isRepairing: mode == .auto), isOneOfMany: mode == .auto)
  }
}
