import ForgeEngine
import ForgeFiles
import ForgeHealth
import ForgeModel
import ForgePlanning
import ForgeReporting
import ForgeSupport
import ForgeWorkflows

struct TerminalDelegate: RunDelegate {
  let session: Session
  let view: RunView
  let confirmation: Confirmation
  /// The result of the last run's health check, or nil if that check did not pass.
  let health = Locked<ClusterHealth?>(nil)

  var isAttended: Bool { !confirmation.yes && !view.isJSON && Console.standard.isInteractive }

  var isPreapproved: Bool { confirmation.yes }

  var canConfirm: Bool { confirmation.yes || Console.standard.isInteractive }

  func showRefusals(of plan: Plan) {
    let lines = PlanResult(session.spec, plan).refusalLines
    Console.standard.printNote(TerminalText(lines.joined(separator: "\n")))
  }

  func show(_ losses: [Loss]) {
    Console.standard.printNote(LossText(losses).planned.joined(separator: "\n"))
  }

  func show(_ outlooks: [WorkloadOutlook]) {
    Console.standard.printNote(PlanResult.lines(stayingUp: outlooks).joined(separator: "\n"))
  }

  func showUndoContinues() {
    Console.standard.printNote("\nThe undo continues: starting the nodes on their old disks.")
  }

  func showResumption(_ remedy: Remedy) {
    Console.standard.printNote(
      "Stopped. To \(remedy.purpose): \(remedy.command?.description ?? "")")
  }

  func confirm(_ plan: Plan) async throws(ForgeError) -> Approval {
    guard !confirmation.yes else { return .preapproved }
    view.showWarnings(of: plan)
    try await confirmation.confirm("", session.spec, acceptingYes: !plan.needsConfirmation)
    return .confirmedAtPrompt
  }

  func nextKeys(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try session.stateDirectory.save(userKey: session.user)
    return try session.stateDirectory.nextKeys(
      for: session.spec, past: generations, sparing: Set(session.keys.missing.keys))
  }

  func commitNextGenerations(past generations: [NodeName: Int]) throws(ForgeError) {
    try session.stateDirectory.advanceGenerations(past: generations)
  }

  func restoreKeys(of generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    // An undo cancels the wipe here, even if it has had no step to run so far.
    RunView.hasBegun.withLock { $0 = true }
    try session.stateDirectory.restore(generations: generations)
    let keys = try session.current.keys
    try session.stateDirectory.writeKnownHosts(of: session.spec, keys: keys)
    return keys
  }

  func supervise(_ run: @escaping Run) async throws -> RunReport {
    let report = try await view.run(run)
    health.withLock { $0 = report.health }
    return report
  }
}

extension Session {
  /// Returns a delegate that shows only progress, for a command that prints its own result.
  func quietDelegate(
    _ confirmation: Confirmation, _ output: OutputFormat
  ) throws -> TerminalDelegate {
    let view = try RunView(self, output: output, isVerbose: false, printsResult: false)
    return TerminalDelegate(session: self, view: view, confirmation: confirmation)
  }
}
