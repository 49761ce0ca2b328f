import ForgeEvents
import ForgeFiles
import ForgeHealth
import ForgeModel
import ForgePlanning
import ForgeRedaction
import ForgeWorkflows

extension Session {
  var redaction: Redaction {
    Redaction(privateKeys: stateDirectory.secrets(user: user, keys))
  }

  /// Collects evidence from the nodes and hypervisors. Throws only if SSH cannot be set up at all.
  func evidence(occasion: String) async throws(ForgeError) -> EvidenceBundle {
    let evidence = Evidence(
      spec, keys: keys, context: try context(), redaction: redaction)
    return await evidence.collect(
      occasion: occasion,
      local: [
        (
          "dcosforge.yaml",
          .success(ArtifactSource.withoutQueries(String(decoding: file.bytes, as: UTF8.self)))
        ),
        ("journal.ndjson", stateDirectory.lastRun()),
        ("version.txt", .success("dcosforge \(ToolVersion.number)\nDC/OS \(spec.dcos.version)\n")),
      ])
  }

  /// Runs `body`, and saves evidence and a report if a problem in the cluster makes it fail. A
  /// successful `up` with changes saves only the report. A failure to save does not change the
  /// result.
  func runSavingEvidence(
    _ command: Command, _ body: () async throws -> (ExitStatus, ClusterHealth?)
  ) async throws -> ExitStatus {
    do {
      let (status, health) = try await body()
      await saveReportAndEvidence(of: command, status, health)
      return status
    } catch let error as ForgeError {
      await saveReportAndEvidence(of: command, error.exitStatus, nil)
      throw error
    }
  }

  /// Saves the report and the evidence concurrently, because each waits for unresponsive nodes.
  private func saveReportAndEvidence(
    of command: Command, _ status: ExitStatus, _ health: ClusterHealth?
  ) async {
    async let report = saveReport(of: command, status, health)
    await saveEvidence(of: command, status)
    if let note = await report { Console.standard.printNote(note) }
  }

  private func saveEvidence(of command: Command, _ status: ExitStatus) async {
    guard status.shouldCollectEvidence else { return }
    Console.standard.printProgress("Collecting evidence (up to a minute) …")
    do throws(ForgeError) {
      let bundle = try await current.evidence(
        occasion: "dcosforge \(command.rawValue) exited with code \(status.rawValue)")
      Console.standard.printNote("Evidence: \(try await stateDirectory.keep(bundle))")
    } catch {
      Console.standard.printNote("Could not collect evidence: \(error)")
    }
  }
}
