import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeEngine
@testable import ForgeFiles
@testable import ForgeGenconf
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests of the operator's own scripts, and of how script and certificate files are read.
@Suite(.limited(.cpu)) struct SiteTests {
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

  @Test func operatorScriptsRunInTheirPhaseAndArePlannedAgainWhenEdited() throws {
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

  @Test func failedOperatorScriptIsNotRunOnOtherMastersAndItsSecretsAreRedacted() throws {
    let bench = bench(["/post.sh": "export API_TOKEN=Hunter2Hunter2\nfalse"])
    let report = try bench.up()
    let failures = report.records.compactMap(\.failure)
    #expect(failures.map(\.subject) == ["lxzk01"] && report.status.rawValue == 6)
    #expect(failures.first?.observed.contains("API_TOKEN") == true)
    #expect(!"\(failures)".contains("Hunter2"))
    #expect(scripts(in: try bench.plan()).count == 3)
  }

  @Test func operatorScriptBeforePrerequisitesPreventsDiskImagesWithPreinstalledPrerequisites()
    throws
  {
    var bench = bench([:])
    bench.spec.parallel.preparations = 1
    #expect(try !bench.plan().steps.contains { $0.id.kind == .preparedLayer })
    bench.spec.site.scripts.removeFirst()
    #expect(try bench.plan().steps.contains { $0.id.kind == .preparedLayer })
  }

  @Test func proxyOnARunningClusterStaysPendingUntilDockerIsRestartedWithConsent() throws {
    var bench = try Bench.installed()
    bench.spec.site.proxy = ProxySpec(url: "http://proxy:3128")
    func restarts() throws -> [PlannedStep] {
      try bench.plan().steps.filter { $0.id.kind == .restartServices }
    }
    #expect(try restarts().compactMap(\.id.node) == bench.spec.members.map(\.name))
    #expect(
      try restarts().dropFirst().allSatisfy { $0.requires.contains { $0.kind == .restartServices } }
    )
    #expect(try restarts().flatMap(\.losses).allSatisfy { $0.key.object == .containers })
    #expect(try bench.plan().needsConfirmation)
    #expect(try !Consent(to: [], and: .allButData).covers(restarts().flatMap(\.losses)))
    #expect(try bench.up(until: .prerequisites).status == .success)
    #expect(try restarts().count == bench.spec.members.count)
    #expect(try bench.up(yes: true).status == .success)
    #expect(try !bench.plan().hasChanges)
  }

  @Test(arguments: [
    ("http://jo:Hunter2@p:1", "", true), ("http://p:1", "", true), ("socks5://p:1", "", false),
    ("http://jo:Hunter2@p:1", "use_proxy: 'false'\n", false),
  ])
  func dcosGetsTheProxyWithoutItsPasswordUnlessGenconfDecides(
    url: String, own: String, isUsed: Bool
  ) {
    var wanted = Samples.wanted()
    wanted.spec.site.proxy = ProxySpec(url: url)
    let filled = FilledGenconf(config: Array("a: b\n\(own)".utf8), file: "", cluster: wanted.spec)
    wanted.genconf = wanted.genconf.with(config: filled.config)
    let values = Dictionary(
      uniqueKeysWithValues: wanted.genconf.parameters.map { ($0.name, $0.value) })
    #expect((values["use_proxy"] == "true") == isUsed)
    #expect((values["https_proxy"] == "http://p:1") == isUsed)
    #expect((values["no_proxy"]??.contains("10.1.1.49") == true) == isUsed)
    let preparation = Blueprint(wanted).preparation(wanted.spec.nodes[4])
    #expect(preparation.givesProxyToDCOS == (isUsed && url.contains("@")))
  }

  @Test(arguments: ["true", "false"]) func onlyTurningOnDCOSsProxyNeedsAnUpgrade(value: String) {
    let wanted = Samples.wanted().adding("use_proxy: '\(value)'")
    let plan = Planner(wanted, observed: Samples.complete()).plan()
    #expect(plan.steps.contains { $0.id.kind == .upgradeMasters } == (value == "true"))
  }

  private static let pem = """
    -----BEGIN CERTIFICATE-----
    MIIBLjCB4aADAgECAhRXfPbYlplz1sHjq0El/glqjy4XazAFBgMrZXAwDTELMAkG
    A1UEAwwCQ0EwHhcNMjYxMjI3MDc0MjQ4WhcNMzYxMjI0MDc0MjQ4WjANMQswCQYD
    VQQDDAJDQTAqMAUGAytlcAMhABSlLzBTXfyJ1WPposoD6OeD69vCjE2QmZGzifKE
    httgo1MwUTAdBgNVHQ4EFgQU2SbgwNnxafDn1cem/IMIcmWkeIowHwYDVR0jBBgw
    FoAU2SbgwNnxafDn1cem/IMIcmWkeIowDwYDVR0TAQH/BAUwAwEB/zAFBgMrZXAD
    QQAPXtegvKTmF2XQJS4wn+yCwOMr2Cyb6kza/2NgDX7H5cPj//x8J2pF3SxN1LRx
    8UGSdEAYmEQnASWfZd9AJzgE
    -----END CERTIFICATE-----
    """

  private func read(_ bytes: [UInt8]) throws -> (certificate: String, script: String) {
    let scratch = try Scratch()
    let path = scratch.file("f")
    try Data(bytes).write(to: URL(filePath: path))
    var certificate = SiteSpec()
    var script = SiteSpec()
    certificate.certificates = [path]
    script.scripts = [ScriptSpec(file: path, phase: .afterInstall)]
    let found = [certificate, script].map(SiteFiles.init).map {
      $0.texts[path] ?? $0.errors[0].summary
    }
    return withExtendedLifetime(scratch) { (found[0], found[1]) }
  }

  @Test func certificateAndScriptFilesMayHaveBOMAndCRLFButAreRejectedIfBinaryOrUTF16() throws {
    let saved = try read([0xEF, 0xBB, 0xBF] + Self.pem.replacing("\n", with: "\r\n").utf8)
    #expect(saved == (Self.pem, Self.pem))
    #expect(try read([0x23, 0xFC, 0x0A] + Self.pem.utf8).certificate == Self.pem)
    let withKey = "subject=CN\n\(Self.pem)\n-----BEGIN PRIVATE KEY-----\nS0VZ\n"
    #expect(try read(Array(withKey.utf8)).certificate == Self.pem)
    #expect(try read(Array(Self.pem.utf8.dropLast(9))).certificate.contains("truncated"))
    #expect(
      try read([0x30, 0x82, 3, 0xFF]) == (
        "the file contains no PEM certificate", "the script is not UTF-8 text"
      ))
    #expect(try read([0xFF, 0xFE, 0x61, 0]).script == "the script is saved as UTF-16")
  }

  /// Returns the findings for `bytes`, which are read as a certificate unless `isScript`.
  private func findings(_ bytes: [UInt8], isScript: Bool = false, at now: Int64 = 0) throws
    -> String
  {
    let scratch = try Scratch()
    let path = scratch.file("f")
    try Data(bytes).write(to: URL(filePath: path))
    var site = SiteSpec()
    site.certificates = isScript ? [] : [path]
    site.scripts = isScript ? [ScriptSpec(file: path, phase: .afterInstall)] : []
    let files = withExtendedLifetime(scratch) { SiteFiles(site) }
    let errors: [String] = files.errors.map { "error: \($0.summary): \($0.observed)" }
    let warnings: [String] = files.warnings(at: now).map {
      "warning: \($0.summary): \($0.observed)"
    }
    return (errors + warnings).joined(separator: "\n")
  }

  @Test func invalidCertificateFilesAreReportedWithTheirSpecificDefect() throws {
    let pem = Self.pem
    let lines = Self.pem.split(separator: "\n").map(String.init)
    let der = Array(try #require(Data(base64Encoded: lines.dropFirst().dropLast().joined())))
    func block(_ base64: String) -> String { "\(lines[0])\n\(base64)\n\(lines[lines.count - 1])" }
    let altered: [UInt8] = der.dropLast() + [der[der.count - 1] ^ 1]
    let trusted = pem.replacing("CERTIFICATE", with: "TRUSTED CERTIFICATE")
    let none = "error: the file contains no PEM certificate: "
    let table: [(text: String, finding: String)] = [
      (pem.replacing(lines[3], with: ""), "error: certificate 1 is truncated or corrupt: OpenSSL"),
      (pem + "\n" + block("QUJD"), "error: certificate 2 is truncated"),
      (
        block("MCMGCSqGSIb3DQEHAqAWMBQCAQExADALBgkqhkiG9w0BBwExAA=="),
        "error: block 1 is not a certificate: it is a PKCS #7"
      ),
      (pem.replacing("CERTIFICATE", with: "PKCS7"), none + "it is a PKCS #7"),
      (pem.replacing("CERTIFICATE", with: "PRIVATE KEY"), none + "it is a private key"),
      (pem.replacing(" ", with: "\u{A0}"), none + "line 1 has a no-break space"),
      (trusted, none + "it is labeled TRUSTED"),
      (pem + "\n" + trusted, "warning: a certificate is skipped: it is labeled TRUSTED"),
      (pem + pem.replacing(lines[0], with: ""), "warning: a certificate is skipped: a -----BEGIN"),
      (block(Data(altered).base64EncodedString()), "warning: certificate 1 may be corrupt"),
    ]
    for (text, finding) in table {
      let found = try findings(Array(text.utf8))
      #expect(found.hasPrefix(finding), "\(found)")
    }
    #expect(try findings(der) == none + "it is DER")
    #expect(try findings(Array(pem.utf8)) == "")
    #expect(try findings(Array(pem.utf8), at: .max).hasPrefix("warning: the CA certificate has ex"))
    let script = Array("# a\u{A0}b\necho\u{A0}x".utf8)
    #expect(try findings(script, isScript: true).hasPrefix("warning: line 2 has a no-break space"))
  }

  @Test(arguments: ["http://jo:Hunter2#x@p:1", "jo:Hunter2^@p:1", #"http://DOM\jo:Hun/ter2@p"#])
  func errorForAMalformedProxyURLDoesNotShowThePassword(_ url: String) {
    for value in [url, "${env:P}"] {
      let text = "version: 1\nproxy:\n  url: '\(value)'\n"
      let findings = readClusterFile(text, environment: ["P": url]).findings
      #expect(findings.map(\.id) == ["bad-value"] && !"\(findings)".contains("ter2"), "\(findings)")
    }
  }

  @Test func validateAndPlanReportAMissingScriptFile() async throws {
    try await Executable.inDirectory { tool in
      try tool.write(
        "version: 1\nscripts: [{file: a.sh, when: after_install}]\n", to: "dcosforge.yaml")
      for command in [["validate"], ["plan", "--state-dir", "s"]] {
        let result = try await tool.run(command)
        #expect(result.status == .exited(3) && result.standardError.contains("a.sh"), "\(result)")
      }
    }
  }
}
