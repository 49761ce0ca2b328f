import DCOSForgeCore
import ForgeEngine
import ForgeKeys
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeReporting
import ForgeState

extension Session {
  /// How long a plan probably takes; nil where that is not known.
  func estimate(_ plan: Plan) -> RunEstimate? {
    try? folder.history().estimate(plan, spec.parallel)
  }

  /// Reads the cluster and writes the page about it, into the state folder unless a file is named;
  /// gives its path.
  func writeReport(
    to file: String? = nil, nodeTimeout: Duration? = nil
  ) async throws(ForgeError) -> String {
    let diagnosis = await Diagnose(
      spec, keys: keys, context: try context(), deadline: nodeTimeout, redaction: redaction
    ).run()
    let page = ClusterPage(
      spec, diagnosis, try folder.history(), at: clock.wallMilliseconds, without: redaction)
    if file == nil { try PrivateFile.makeFolder(folder.path) }
    return try page.write(to: file ?? folder.reportPath)
  }

  /// Writes the page at the end of a run that is worth it; says what became of it.
  func keepReport(of command: String, _ status: ExitStatus) async -> String? {
    let hasChanged = ((try? folder.history())?.runs.last?.changes ?? 0) > 0
    guard status.callsForEvidence || status == .success && command == "up" && hasChanged
    else { return nil }
    if status == .success { Console.standard.printProgress("Writing the report …") }
    do throws(ForgeError) {
      return "Report: \(try await current.writeReport())"
    } catch {
      return "Could not write the report: \(error)"
    }
  }
}
