import ArgumentParser
import ForgeEngine
import ForgeFiles
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgeReporting
import ForgeWorkflows

struct DiagnoseCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "diagnose",
    abstract: "Run all health checks and explain the root cause of a failure.",
    discussion: """
      Exit codes (same as status): 0 healthy; 10 degraded; 11 down; 12 unknown.

      Examples:
        dcosforge diagnose
        dcosforge diagnose --node-timeout 60s
        dcosforge diagnose --trial
      """)

  @Flag(help: "Also run a short-lived Marathon app on each agent; exit with 10 if one fails.")
  var trial = false

  @OptionGroup var session: SessionOptions
  @OptionGroup var reading: HealthOptions
  @OptionGroup var agents: AgentSelection

  func run() async throws {
    let session = try self.session.open().limited(to: reading.nodeTimeout?.duration)
    let selection = agents.selection
    let spec = try await selection.narrowed(session)
    let context = try session.context()
    let diagnose = Diagnose(
      spec, keys: session.keys, context: context,
      deadline: reading.nodeTimeout?.duration, redaction: session.redaction,
      isBuiltIn: session.file.isBuiltIn)
    var diagnosis = await diagnose.run()
    var results: [TrialResult]?
    if trial {
      results = try await Trial(
        spec, keys: session.keys, context: context, redaction: session.redaction
      )
      .run(given: diagnosis.health)
      // Diagnose again after the trial tasks have passed, because a task that has started clears
      // the warning that tasks fail to start.
      if diagnosis.health.risks.contains(where: { $0.codes.contains(.tasksFailToStart) }),
        results?.allSatisfy({ $0.outcome == .passed }) == true
      {
        diagnosis = await diagnose.run()
      }
    }
    let status = try await session.status(of: selection, reading)
    diagnosis.health = await status.addingDriftAndWorkloads(to: diagnosis.health)
    try self.session.output.print(
      DiagnosisResult(session.spec, diagnosis, trial: results, at: session.clock.wallMilliseconds))
    if results?.contains(where: { $0.outcome == .failed }) == true {
      diagnosis.health.verdict = .degraded
    }
    let exit = diagnosis.health.verdict.exitStatus
    if exit != .success { throw ExitCode(exit.rawValue) }
  }
}
