import Testing

@testable import ForgeGenconf
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests of DC/OS configurations with the variations and mistakes of writing them by hand.
@Suite(.limited(.cpu)) struct GenconfAsWrittenTests {
  private func findings(
    _ changes: [(String, String?)], _ version: String = "1.13.9", script: String = "#!/bin/sh\n",
    _ edit: (inout ClusterSpec) -> Void = { _ in }
  ) -> [Finding] {
    var spec = Samples.spec
    spec.dcos.version = Samples.must(DCOSVersion(version))
    edit(&spec)
    let config = Array(Genconf.file(changes).utf8)
    return EvaluatedGenconf(
      config: config, file: "f", contents: Genconf.contents(script: script), for: spec
    ).findings(of: config, spec.dcos.version)
  }

  @Test func unusualConfigThatDCOSAcceptsProducesNoError() {
    #expect(findings([], script: "#!/bin/sh\r\necho x\r\n") == [])
    #expect(findings([("rexray_config", "|\n  {\"rexray\":\n    {}}")]) == [])
    #expect(findings([("gc_delay", "'2days '")]) == [])
    #expect(findings([("resolvers", "['127.0.0.53']")]).map(\.severity) == [.warning])
    let inDockersRange = findings([
      ("bootstrap_url", nil), ("master_list", nil), ("resolvers", nil),
    ]) { spec in
      spec.network.cidr = Samples.must(IPv4Network("172.17.8.0/24"))
      spec.network.gateway = Samples.address("172.17.8.1")
      for index in spec.nodes.indices {
        spec.nodes[index].address = Samples.address("172.17.8.1\(index)")
      }
    }
    #expect(inDockersRange == [])
  }

  @Test(arguments: ["genconf/ip-detect", "/genconf/ip-detect", "./genconf/../genconf//ip-detect"])
  func ipDetectScriptWithoutShebangIsReportedHoweverItsPathIsSpelled(_ path: String) {
    for key in ["ip_detect_filename", "ip_detect_public_filename", "ip6_detect_filename"] {
      let found = findings([(key, path)], script: "hostname -I\n")
      #expect(found.contains { $0.message.hasPrefix(key) && $0.message.contains("shebang") })
    }
  }

  @Test func genconfErrorsNameInvisibleCharactersSuchAsAByteOrderMark() {
    #expect(
      findings([], script: "\u{FEFF}#!/bin/sh\n").map { $0.message.contains("byte order mark") }
        == [true])
    #expect(
      findings([], script: "#!/bin/sh\n#\u{A0}\n")[0].message.contains("line 2 contains a no-break")
    )
    #expect(findings([("dns_search", "a\u{A0}b")])[0].message.contains("no-break space"))
    #expect(findings([("no_proxy", "\n\t- a")])[0].hint.contains("a tab"))
  }

  @Test func allValuesThatYAMLReadsAsNonStringsAreReportedTogether() {
    let found = findings([("dns_search", ""), ("platform", "1.10"), ("weights", "2020-01-01")])
    #expect(
      found.filter { $0.severity == .error }.map { $0.message.split(separator: ": ")[1] } == [
        "has no value", "YAML reads the value as a decimal number, which the installer rejects",
        "YAML reads the value as a date, which the installer rejects",
      ])
  }

  @Test func exceedingDcosforgesOwnYAMLNestingLimitIsNotReportedAsARejectionByDCOS() {
    let evaluation = Genconf.evaluate("a: " + String(repeating: "[", count: 100))
    #expect(evaluation.verdict == nil && evaluation.findings.map(\.source) == [.dcosforge])
  }

  @Test(arguments: ["127.0.0.53", "127.0.0.1", "10.1.1.49", "9.9.9.9"])
  func hintDoesNotRecommendCopyingABadResolverFromTheClusterFileIntoGenconf(_ address: String) {
    let found = findings([]) { $0.network.resolvers = [Samples.address(address)] }
    #expect(found.last?.hint == "correct network.resolvers first")
    #expect(found.allSatisfy { $0.severity == .warning })
  }

  @Test func warningOrErrorAboutAnAddressFromTheClusterFileNamesItsKeyInThatFile() {
    let found = findings([("resolvers", nil)]) { spec in
      spec.network.resolvers = [Samples.address("127.0.0.1")]
      spec.site.proxy = ProxySpec(url: "http://172.17.0.1:3128")
    }
    #expect(
      found.map { $0.message.split(separator: ":")[0] } == ["network.resolvers", "proxy.url"])
    #expect(found.map(\.severity) == [.error, .warning])
  }

  @Test func genconfValuesThatDisagreeWithTheClusterFileAreReported() {
    let found = findings([], script: "#!/bin/sh\npeer=10.9.9.49\n") { spec in
      spec.name = "north"
      spec.network.resolvers = [Samples.address("192.0.2.53")]
    }
    #expect(found.map(\.id) == ["name-not-planned", "resolvers-not-planned", "peer-not-planned"])
    #expect(
      findings([]) { $0.network.gateway = Samples.address("10.1.1.2") }.map(\.id) == [
        "resolvers-not-planned"
      ])
    #expect(findings([("resolvers", "[8.8.8.8]")]) == [])
  }

  @Test(arguments: [
    ("ui_banner_header_title", "Hello", "unescaped-value"), ("platform", "a\"b", "unescaped-value"),
    ("exhibitor_admin_password", "a,b", "unescaped-value"),
    ("cluster_name", "a\"b", "unescaped-value"),
    ("platform", "\"caf\\u00e9\"", "generation-fails"),
    ("http_proxy", "http://<host>:3128", "bad-url"),
    ("https_proxy", "http://proxy:PORT", "bad-url"),
  ])
  func genconfValueThatWouldFailOnTheNodesIsReportedInAdvance(
    _ name: String, _ value: String, _ id: String
  ) {
    #expect(findings([("use_proxy", "'true'"), (name, value)]).contains { $0.id == id })
  }

  @Test(arguments: [
    ("exhibitor_admin_password", "0424242"), ("aws_secret_access_key", "Hunter2"),
    ("http_proxy", "http://jo:Hunter2@proxy:3128"), ("bootstrap_url", "http://jo:Hunter2@boot/"),
    ("cluster_docker_credentials", #"'{"auths": {"x": {"password": "Hunter2"}}'"#),
  ])
  func genconfErrorsAndWarningsNeverContainSecretValues(_ name: String, _ value: String) {
    let text = "\(findings([(name, value)]))"
    #expect(
      text.contains(name) && !["Hunter2", "0424242", "141474"].contains(where: text.contains),
      "\(text)")
  }
}
