import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests of `validate --from`, which checks the upgrade from the installed DC/OS version.
@Suite(.limited(.io)) struct ValidateUpgradeTests {
  private static let genconf = """
    resolvers: [10.1.1.1]
    oauth_enabled: 'false'
    telemetry_enabled: 'false'
    dcos_dns_push_ops_timeout: '500'

    """

  private struct Finding: Decodable, Equatable {
    var id, severity, parameter, message, fix: String
    var line, column: Int
  }

  private struct Report: Decodable {
    var findings: [Finding]
  }

  private struct Outcome {
    var status: CommandResult.Status
    /// The findings whose IDs the test asked for.
    var findings: [Finding]
    /// The standard output in text format.
    var summary: String
  }

  private func validate(
    _ release: String, from installed: String?, _ ids: [String]
  ) async throws -> Outcome {
    var outcome: Outcome?
    try await Executable.inDirectory { tool in
      try FileManager.default.createDirectory(
        at: tool.directory.appending(path: "g"), withIntermediateDirectories: true)
      try tool.write(Self.genconf, to: "g/config.yaml")
      try tool.write("#!/bin/sh\necho 10.1.1.49\n", to: "g/ip-detect")
      try tool.write(
        "version: 1\ncluster: north\ndcos:\n  version: \(release)\n  genconf: g\n",
        to: "dcosforge.yaml")
      let words = ["validate"] + (installed.map { ["--from", $0] } ?? [])
      let result = try await tool.run(words + ["-o", "json"])
      let report = try JSONDecoder().decode(Report.self, from: Data(result.standardOutput.utf8))
      outcome = Outcome(
        status: result.status, findings: report.findings.filter { ids.contains($0.id) },
        summary: try await tool.run(words).standardOutput)
    }
    return try #require(outcome)
  }

  private static let upgrade = ["refused-upgrade", "undocumented-upgrade", "upgrade-warning"]

  @Test func documentedUpgradeProducesOnlyWarnings() async throws {
    let found = try await validate("1.13.9", from: "1.12.5", Self.upgrade)
    #expect(found.status == .exited(0))
    #expect(
      found.findings.contains { $0.message.hasPrefix("1.12.5 → 1.13.9: Marathon does not start") })
    for finding in found.findings {
      #expect(finding.id == "upgrade-warning" && finding.severity == "warning")
      #expect(finding.line == 4 && finding.column == 12)
    }
    #expect(found.summary.contains("DC/OS 1.12.5 → 1.13.9: a documented upgrade"))
  }

  @Test func undocumentedUpgradeIsAnErrorThatSuggestsIntermediateVersions() async throws {
    let found = try await validate("2.2.1", from: "1.11.2", Self.upgrade)
    #expect(found.status == .exited(3))
    let error = try #require(found.findings.first)
    #expect(error.id == "undocumented-upgrade" && error.severity == "error" && error.line == 4)
    #expect(
      error.fix.contains("1.11.2 → 1.11.10 → 1.13.6 → 2.0.6 → 2.2.1; versions to avoid: 1.13.0"))
    #expect(found.findings.contains { $0.message.hasPrefix("2.0.6 → 2.2.1: a Calico network") })
    #expect(found.summary.contains("DC/OS 1.11.2 → 2.2.1: not a documented upgrade"))
  }

  @Test(arguments: [
    ("1.13.8", "1.13.7", "refused-upgrade", "1.13.9"),
    ("1.11.13", "1.12.0", "undocumented-upgrade", "downgrades are not supported"),
    ("2.2.1", "2.1.2", "undocumented-upgrade", "--accept-risk"),
  ])
  func upgradeOrDowngradeWithoutSupportedPathIsAnError(
    _ release: String, _ installed: String, _ id: String, _ words: String
  )
    async throws
  {
    let found = try await validate(release, from: installed, [id])
    #expect(found.status == .exited(3))
    #expect(found.findings.count == 1)
    #expect(found.findings.contains { ($0.message + $0.fix).contains(words) })
  }

  /// DC/OS ignores unknown keys, so the setting would be lost silently.
  @Test func validateReportsParameterThatTheNewVersionNoLongerReads() async throws {
    let found = try await validate("2.1.0", from: "2.0.6", ["no-longer-read", "other-release"])
    #expect(found.findings.map(\.id) == ["no-longer-read"])
    #expect(found.findings.first?.parameter == "dcos_dns_push_ops_timeout")
    #expect(found.findings.first?.line == 4)
    #expect(found.findings.first?.fix.contains("dcos_net_push_ops_timeout") == true)
    let new = try await validate("2.1.0", from: "2.1.0", ["no-longer-read", "other-release"])
    #expect(new.findings.map(\.id) == ["other-release"])
  }

  @Test func validateReportsNoUpgradeFindingsWithoutAVersionChange() async throws {
    let found = try await validate("2.2.1", from: nil, Self.upgrade + ["no-longer-read"])
    #expect(found.findings == [])
    #expect(!found.summary.contains("upgrade"))
    let same = try await validate("1.13.9", from: "1.13.9", Self.upgrade)
    #expect(same.findings == [])
    #expect(same.summary.contains("DC/OS stays at 1.13.9"))
  }
}
