import ArgumentParser
import DCOSForgeCore
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeReporting
import ForgeSupport

/// Lists problems with their resolutions, and repairs them.
struct RepairCommand: AsyncParsableCommand, ChangingCommand {
  static let configuration = CommandConfiguration(
    commandName: "repair",
    abstract: "List problems, each with its resolution; --auto repairs them.",
    discussion: """
      --auto starts, resumes or reconnects VMs, steps clocks, resynchronizes one master's \
      ZooKeeper, copies Mesos's replicated log to masters that lost it, gives an agent without \
      tasks a new ID if it cannot use its own, creates whatever is missing, and replaces VMs that \
      cannot be repaired otherwise, keeping their disks unless a wipe was interrupted. It never \
      retires an agent, upgrades or risks the quorum, and waits until the cluster is healthy.
      Exit codes of --report: 0 no problems; 2 problems found, or the cluster is unhealthy. Exit \
      code 8 of --auto: the quorum would be lost, or a problem needs a manual repair.

      Examples:
        dcosforge repair
        dcosforge repair --auto
        dcosforge repair --auto --yes
      """)

  /// What is done with the problems.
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
  @OptionGroup var verbosity: VerboseOptions
  @OptionGroup var layers: LayerOptions
  @OptionGroup var confirmation: Confirmation

  @Flag(exclusivity: .exclusive)
  var mode = Mode.report

  func run() async throws {
    let session = try self.session.open()
    switch mode {
    case .report:
      let problems = try await list(session, try await session.wanted(layers, for: .repair))
      if !problems.isEmpty { throw ExitCode(ExitStatus.changes.rawValue) }
    case .auto:
      try await change(session, as: "repair", confirmation) { session, delegate in
        let wanted = try await session.wanted(layers, for: .repair)
        let problems = try await list(session, wanted)
        guard !problems.isEmpty else { return .success }
        return try await Repair(wanted, context: delegate.view.context)
          .run(problems, delegate: delegate).status
      }
    }
  }

  private func list(_ session: Session, _ wanted: WantedCluster) async throws -> [Problem] {
    let problems = try await Repair(wanted, context: session.context()).problems()
    switch self.session.output {
    case .text:
      let text = ProblemText(session.spec, problems)
      Console.standard.printResult(text.lines.joined(separator: "\n"))
    case .json:
      let record = ProblemsRecord(cluster: session.spec.name, problems ?? [])
      Console.standard.printData(try record.prettyJSON())
    }
    return problems ?? []
  }
}
