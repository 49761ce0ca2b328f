@testable import ForgeConfiguration
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeSimulation
import Foundation
import Testing

@testable import ForgeState
@testable import ForgeTestSupport

/// The operator's scripts in a run, and the files that they and certificates come from.
@Suite struct SiteTests {
  private func bench(_ texts: [String: String]) -> Bench {
    var bench = Bench(seed: 1)
    bench.spec.site.scripts = [
      ScriptSpec(file: "/pre.sh", phase: .beforePrerequisites, roles: [.agent]),
      ScriptSpec(file: "/post.sh", phase: .afterInstall, roles: [.master]),
    ]
    bench.siteFiles = texts
    return bench
  }

  private func scripts(in plan: Plan) -> [String] {
    plan.steps.filter { [.preScripts, .postScripts].contains($0.id.kind) }
      .map { "\($0.id) \($0.reason)" }.sorted()
  }

  @Test func scriptsRunInTheirPhaseAndAgainWhenTheyChange() throws {
    var bench = bench(["/pre.sh": "a", "/post.sh": "b"])
    #expect(scripts(in: try bench.plan()).count == 6)
    let report = try bench.up()
    #expect(report.status == .success)
    func record(_ text: String) throws -> StepRecord {
      try #require(report.records.first { $0.step.id.description == text })
    }
    for (first, second) in [
      ("pre-scripts lxb001", "prerequisites lxb001"), ("join lxb003", "post-scripts lxzk01"),
      ("post-scripts lxzk01", "post-scripts lxzk02"), ("post-scripts lxzk03", "health"),
    ] {
      #expect(try record(first).ended <= record(second).started, "\(first), \(second)")
    }
    #expect(try !bench.plan().hasChanges)
    bench.siteFiles["/post.sh"] = "c"
    #expect(
      scripts(in: try bench.plan()) == (1...3).map { "post-scripts lxzk0\($0) to run: post.sh" })
  }

  @Test func aFailureStopsTheOtherMastersAndShowsNoSecret() throws {
    let bench = bench(["/post.sh": "export API_TOKEN=Hunter2Hunter2\nfalse"])
    let report = try bench.up()
    let failures = report.records.compactMap(\.failure)
    #expect(failures.map(\.subject) == ["lxzk01"] && report.status.rawValue == 6)
    #expect(failures.first?.observed.contains("API_TOKEN") == true)
    #expect(!"\(failures)".contains("Hunter2"))
    #expect(scripts(in: try bench.plan()).count == 3)
  }

  @Test func aScriptBeforeThePrerequisitesRulesLayersOut() throws {
    var bench = bench([:])
    bench.spec.parallel.preparations = 1
    #expect(try !bench.plan().steps.contains { $0.id.kind == .preparedLayer })
    bench.spec.site.scripts.removeFirst()
    #expect(try bench.plan().steps.contains { $0.id.kind == .preparedLayer })
  }

  private static let pem = "-----BEGIN CERTIFICATE-----\nQUJD\nREVG\n-----END CERTIFICATE-----"

  private func read(_ bytes: [UInt8]) throws -> (certificate: String, script: String) {
    let scratch = try Scratch()
    let path = scratch.file("f")
    try Data(bytes).write(to: URL(filePath: path))
    var (certificate, script) = (SiteSpec(), SiteSpec())
    certificate.certificates = [path]
    script.scripts = [ScriptSpec(file: path, phase: .afterInstall)]
    let found = [certificate, script].map(SiteFiles.init).map {
      $0.texts[path] ?? $0.errors[0].summary
    }
    return withExtendedLifetime(scratch) { (found[0], found[1]) }
  }

  @Test func filesAreReadAsEditorsSaveThem() throws {
    let saved = try read([0xEF, 0xBB, 0xBF] + Self.pem.replacing("\n", with: "\r\n").utf8)
    #expect(saved == (Self.pem, Self.pem))
    let withKey = "subject=CN\n\(Self.pem)\n-----BEGIN PRIVATE KEY-----\nS0VZ\n"
    #expect(try read(Array(withKey.utf8)).certificate == Self.pem)
    #expect(try read(Array(Self.pem.utf8.dropLast(9))).certificate.contains("truncated"))
    #expect(
      try read([0x30, 0x82, 3, 0xFF]) == (
        "the file contains no PEM certificate", "the script is not UTF-8 text"
      ))
    #expect(try read([0xFF, 0xFE, 0x61, 0]).script == "the script is saved as UTF-16")
  }

  @Test(arguments: ["http://jo:Hunter2#x@p:1", "jo:Hunter2^@p:1", #"http://DOM\jo:Hun/ter2@p"#])
  func aMistypedProxyShowsNoPassword(_ url: String) {
    for value in [url, "${env:P}"] {
      let text = "version: 1\nproxy:\n  url: '\(value)'\n"
      let findings = readClusterFile(text, environment: ["P": url]).findings
      #expect(findings.map(\.id) == ["bad-value"] && !"\(findings)".contains("ter2"), "\(findings)")
    }
  }

  @Test func validateAndPlanNameAMissingFile() async throws {
    try await Executable.inFolder { tool in
      try tool.write(
        "version: 1\nscripts: [{file: a.sh, when: after_install}]\n", to: "dcosforge.yaml")
      for command in [["validate"], ["plan", "--state-dir", "s"]] {
        let result = try await tool.run(command)
        #expect(result.status == .exited(3) && result.standardError.contains("a.sh"), "\(result)")
      }
    }
  }
}
