import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

/// Tests of `validate`, `render` and `explain` on the DC/OS configuration in `genconf/`.
@Suite(.limited(.io)) struct ValidateCommandTests {
  private static let good = """
    bootstrap_url: http://10.1.1.8:8080
    cluster_name: demo
    master_discovery: static
    exhibitor_storage_backend: static
    master_list: [10.1.1.49, 10.1.1.50, 10.1.1.51]
    resolvers: [10.1.1.1]
    oauth_enabled: 'false'
    telemetry_enabled: 'false'

    """

  /// A configuration with two masters, which DC/OS rejects, and a misspelled key, which it ignores.
  private static let bad = good.replacing(", 10.1.1.51", with: "") + "clustr_name: x\n"

  private struct Report: Decodable {
    struct Finding: Decodable {
      var id, severity, parameter, file, message, fix, source: String
      var line, column: Int
    }
    var schema: Int
    var verdict: String?
    var findings: [Finding]
  }

  private func report(_ result: CommandResult) throws -> Report {
    try JSONDecoder().decode(Report.self, from: Data(result.standardOutput.utf8))
  }

  @Test func validateChecksGenconfDirectoryWithoutAClusterFile() async throws {
    try await Executable.withGenconf(Self.bad) { tool in
      let result = try await tool.run("validate", "--genconf", "g", "-o", "json")
      #expect(result.status == .exited(3))
      let report = try report(result)
      #expect(report.schema == 1)
      #expect(report.verdict == "rejected")
      let count = try #require(report.findings.first { $0.parameter == "master_list" })
      #expect(count.source == "dcos" && count.severity == "error")
      let unknown = try #require(report.findings.first { $0.parameter == "clustr_name" })
      #expect(unknown.source == "dcosforge" && unknown.severity == "warning")
      #expect(unknown.file == "g/config.yaml" && unknown.line == 9)
      #expect(unknown.fix.contains("cluster_name"))
    }
  }

  @Test func warningsFailValidationOnlyWithStrictAndCanBeSilenced() async throws {
    try await Executable.withGenconf(Self.good + "clustr_name: x\n") { tool in
      let words = ["validate", "--genconf", "g"]
      let usual = try await tool.run(words)
      #expect(usual.succeeded)
      #expect(usual.standardError.contains("[unknown-parameter]"))
      #expect(usual.standardOutput.contains("DC/OS 1.11.2 accepts the configuration"))
      #expect(try await tool.run(words + ["--strict"]).status == .exited(3))
      let silenced = try await tool.run(words + ["--strict", "--silence", "unknown-parameter"])
      #expect(silenced.succeeded)
    }
  }

  @Test func validateAcceptsOrRejectsTheSameConfigDependingOnTheDCOSVersionOption() async throws {
    try await Executable.withGenconf(Self.good + "enable_ipv6: 'false'\n") { tool in
      let words = ["validate", "--genconf", "g", "-o", "json", "--dcos-version"]
      for (release, verdict) in [("1.11.13", "accepted"), ("1.13.9", "rejected")] {
        let result = try await tool.run(words + [release])
        #expect(try report(result).verdict == verdict)
      }
      #expect(try await tool.run(words + ["1.10.0"]).status == .exited(3))
    }
  }

  @Test func validateFailsIfUpgradingFromTheVersionGivenWithFromIsNotAllowed() async throws {
    try await Executable.inDirectory { tool in
      #expect(try await tool.run("init").succeeded)
      #expect(try await tool.run("validate").standardOutput.hasPrefix("dcosforge.yaml: valid, "))
      let result = try await tool.run("validate", "--from", "1.11.13")
      #expect(result.status == .exited(3))
      #expect(result.standardOutput.hasPrefix("dcosforge.yaml: dcos"))
    }
  }

  @Test func validatePrintsGitHubAnnotationsAndSARIF() async throws {
    try await Executable.withGenconf(Self.bad) { tool in
      let github = try await tool.run("validate", "--genconf", "g", "--format", "github")
      #expect(
        github.standardOutput.contains(
          "::warning file=g/config.yaml,line=9,col=14,title=unknown-parameter::clustr_name: "))
      let sarif = try await tool.run("validate", "--genconf", "g", "--format", "sarif")
      let log = try JSONSerialization.jsonObject(with: Data(sarif.standardOutput.utf8))
      let runs = try #require((log as? [String: Any])?["runs"] as? [[String: Any]])
      let results = try #require(runs.first?["results"] as? [[String: Any]])
      #expect(results.contains { $0["ruleId"] as? String == "unknown-parameter" })
    }
  }

  @Test func parametersMissingFromGenconfAreFilledInFromClusterFile() async throws {
    try await Executable.withGenconf(SampleFiles.shortConfig) { tool in
      try tool.write("version: 1\ncluster: north\ndcos: {genconf: g}\n", to: "dcosforge.yaml")
      #expect(try await tool.run("validate", "--genconf", "g").status == .exited(3))
      let whole = try await tool.run("validate")
      #expect(whole.succeeded, "\(whole.standardError)")
      let rendered = try await tool.run("render", "config")
      #expect(
        rendered.standardOutput.contains(
          "# from the cluster file: cluster\ncluster_name: 'north'\n"))
      #expect(rendered.standardOutput.contains("line 1\nresolvers:\n- 10.1.1.1\n"))
    }
  }

  @Test(arguments: ["resolvers:\n\t- 10.1.1.1\n", "a: 1\n b: 2\n", "- a list\n", ""])
  func renderReportsAConfigurationThatDCOSCannotRead(text: String) async throws {
    try await Executable.withGenconf(text) { tool in
      try tool.write("version: 1\ndcos: {genconf: g}\n", to: "dcosforge.yaml")
      let rendered = try await tool.run("render", "config")
      #expect(rendered.status == .exited(3) && rendered.standardError.contains("error"))
    }
  }

  @Test func validateRejectsMasterListThatDiffersFromClusterFile() async throws {
    try await Executable.withGenconf(Self.good.replacing("10.1.1.51", with: "10.1.1.52")) { tool in
      try tool.write("version: 1\ndcos: {genconf: g}\n", to: "dcosforge.yaml")
      let result = try await tool.run("validate", "-o", "json")
      #expect(result.status == .exited(3))
      let report = try report(result)
      #expect(report.verdict == "accepted")
      #expect(report.findings.contains { $0.parameter == "master_list" && $0.severity == "error" })
    }
  }

  /// `plan` must report the error before it connects to the hypervisor, whose URI is invalid here.
  @Test func planRejectsAConfigYAMLThatTheDCOSInstallerWouldReject() async throws {
    try await Executable.withGenconf(Self.bad) { tool in
      try tool.writeArtifacts()
      let file = """
        version: 1
        hypervisor: {uri: "test:///nowhere/at/all"}
        image: {source: image}
        dcos: {genconf: g, installer: {source: installer}}
        """
      try tool.write(file, to: "dcosforge.yaml")
      let result = try await tool.run("plan", "--state-dir", "state")
      #expect(result.status == .exited(3))
      #expect(result.standardError.contains("DC/OS 1.11.2 rejects master_list"))
    }
  }

  /// The invalid image and the empty installer must both be reported before dcosforge connects to
  /// the hypervisor, which would fail with exit code 4.
  @Test func planReportsInvalidImageAndInstallerTogether() async throws {
    try await Executable.withGenconf(Self.good) { tool in
      try tool.write("<html>", to: "image")
      try tool.write("", to: "installer")
      try tool.write(
        """
        version: 1
        hypervisor: {uri: "test:///nowhere/at/all"}
        image: {source: image}
        dcos: {genconf: g, installer: {source: installer}}
        """, to: "dcosforge.yaml")
      let result = try await tool.run("plan", "--state-dir", "state")
      #expect(result.status == .exited(3))
      #expect(result.standardError.contains("the node image is a web page"))
      #expect(result.standardError.contains("the DC/OS installer is empty"))
    }
  }

  @Test func explainDescribesParameterAndSuggestsCorrectionForTypo() async throws {
    try await Executable.inDirectory { tool in
      let known = try await tool.run("explain", "master_list")
      #expect(known.succeeded)
      #expect(known.standardOutput.hasPrefix("master_list: "))
      let near = try await tool.run("explain", "master_lst")
      #expect(near.status == .exited(3))
      #expect(near.standardError.contains("did you mean master_list?"))
    }
  }
}
