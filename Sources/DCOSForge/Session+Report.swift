import DCOSForgeCore
import ForgeEngine
import ForgeHealth
import ForgeKeys
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeReporting
import ForgeState

extension Session {
  /// How long a plan probably takes; nil where that is not known.
  func estimate(_ plan: Plan) -> RunEstimate? {
    try? stateDirectory.history().estimate(plan, plan.parallel ?? spec.parallel)
  }

  /// Reads the cluster and writes the page about it, into the state folder unless a file is named;
  /// gives its path.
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

  /// Writes the page at the end of a run that is worth it; says what became of it.
  func keepReport(of command: String, _ status: ExitStatus, _ health: ClusterHealth?) async
    -> String?
  {
    let hasChanged = ((try? stateDirectory.history())?.runs.last?.changes ?? 0) > 0
    guard status.callsForEvidence || status == .success && command == "up" && hasChanged
    else { return nil }
    // A gate does not read what the loss of one of several hosts would do.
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
