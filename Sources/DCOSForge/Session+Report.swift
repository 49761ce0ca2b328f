import ForgeEngine
import ForgeFiles
import ForgeHealth
import ForgeKeys
import ForgeModel
import ForgePlanning
import ForgeReporting
import ForgeWorkflows

extension Session {
  func estimate(_ plan: Plan) -> RunEstimate? {
    try? stateDirectory.estimate(plan, of: spec)
  }

  /// Writes the HTML report, by default into the state directory, and returns its path.
  func writeReport(
    to file: String? = nil, nodeTimeout: Duration? = nil, health: ClusterHealth? = nil
  ) async throws(ForgeError) -> String {
    let diagnosis = await Diagnose(
      spec, keys: keys, context: try context(), deadline: nodeTimeout, redaction: redaction
    ).run(reusing: health)
    let page = ClusterPage(
      spec, diagnosis, try stateDirectory.history(), at: clock.wallMilliseconds, without: redaction)
    if file == nil { try PrivateFile.makeDirectory(stateDirectory.path) }
    return try page.write(to: file ?? stateDirectory.reportPath)
  }

  /// Writes the HTML report if the run needs one, and returns a note with its path or the error.
  func saveReport(of command: Command, _ status: ExitStatus, _ health: ClusterHealth?) async
    -> String?
  {
    let isUpWithChanges =
      status == .success && command == .up && (try? stateDirectory.lastRun())?.changes ?? 0 > 0
    guard status.shouldCollectEvidence || isUpWithChanges else { return nil }
    // With several hypervisors, read the health again, because the run's own health check does not
    // assess the effect of losing a hypervisor.
    let health = status == .success && spec.hypervisors.count == 1 ? health : nil
    if status == .success, health == nil {
      Console.standard.printProgress("Writing the report …")
    }
    do throws(ForgeError) {
      return "Report: \(try await current.writeReport(health: health))"
    } catch {
      return "Could not write the report: \(error)"
    }
  }
}
