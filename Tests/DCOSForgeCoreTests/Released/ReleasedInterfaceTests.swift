import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeState
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that the released output fields and options, on which scripts rely, still exist.
@Suite(.limited(.io)) struct ReleasedInterfaceTests {
  /// The fields appear only if an invariant is violated, so the test fakes a violation.
  @Test func rehearseJSONReportsAViolatedInvariantUnderBothTheKeysLawAndInvariant() throws {
    var entry = SeedSummary.Entry(Simulated.rehearsal.simulate(seed: 3))
    entry.violation = "order"
    let summary = SeedSummary("x", [entry])
    let record = SeedSummaryRecord(summary) { _ in "again" }
    let fields = ReleasedOutput.fields(
      of: try JSONSerialization.jsonObject(with: JSONEncoder().encode(record)))
    #expect(fields.isSuperset(of: [".broken[].law", ".broken[].invariant", ".broken[].repeat"]))
  }

  /// `import`, `export` and `backup` need a running cluster, so each release's `output/` directory
  /// contains what they printed for a mock cluster.
  @Test(arguments: Release.sinceFormat3)
  func importExportAndBackupKeepTheirReleasedJSONFields(_ release: Release) async throws {
    let archive = try await BackupArchive.read(release.url("backup.tar.gz").path)
    #expect(archive.stores == [.zooKeeper, .users, .etcd])
    for (command, record) in try ReleasedOutput.records(archive) {
      let recorded = try JSONSerialization.jsonObject(
        with: Data(try release.bytes("output/\(command).json")))
      let today = try JSONSerialization.jsonObject(with: JSONEncoder().encode(record))
      let missing = ReleasedOutput.fields(of: recorded).subtracting(
        ReleasedOutput.fields(of: today))
      #expect(missing == [], "\(command)")
    }
  }

  @Test func obsoleteOptionsAreAcceptedButHiddenFromHelp() async throws {
    try await Executable.inDirectory { tool in
      #expect(try await tool.run("config", "show", "-v").succeeded)
      let help = try await tool.run("dcos-cli", "--help").standardOutput
      #expect(help.contains("--config") && !help.contains("--lock-timeout"))
    }
  }
}
