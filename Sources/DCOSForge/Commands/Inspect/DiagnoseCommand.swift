import ArgumentParser
import DCOSForgeCore
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgeReporting
import ForgeState
import ForgeSupport

/// Walks through the checks and explains the first cause.
struct DiagnoseCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "diagnose",
    abstract: "Run all health checks and explain the root cause of a failure.",
    discussion: """
      Exit codes (same as status): 0 healthy; 10 degraded; 11 down; 12 unknown.

      Examples:
        dcosforge diagnose
        dcosforge diagnose --node-timeout 60s
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var reading: HealthOptions
  @OptionGroup var agents: AgentSelection
  @OptionGroup var obsoleteVerbose: Obsolete.Verbose
  @OptionGroup var obsoleteLock: Obsolete.LockTimeout

  func run() async throws {
    let session = try self.session.open()
    let selection = agents.selection
    let diagnose = Diagnose(
      try await selection.narrowed(session), keys: session.keys, context: try session.context(),
      deadline: reading.nodeTimeout?.duration, redaction: session.redaction,
      isBuiltIn: session.file.isBuiltIn)
    var diagnosis = await diagnose.run()
    let status = try await session.status(of: selection, reading)
    diagnosis.health = await status.addingDrift(to: diagnosis.health)
    switch self.session.output {
    case .text:
      Console.standard.printResult(
        DiagnosisText(session.spec, diagnosis).lines.joined(separator: "\n"))
    case .json:
      let record = DiagnosisRecord(
        session.spec, diagnosis, at: session.clock.wallMilliseconds)
      Console.standard.printData(try record.prettyJSON())
    }
    let exit = diagnosis.health.verdict.exitStatus
    if exit != .success { throw ExitCode(exit.rawValue) }
  }
}
