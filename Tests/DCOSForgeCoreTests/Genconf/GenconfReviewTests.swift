import Testing

@testable import ForgeGenconf
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests of the findings for configurations that DC/OS accepts but that cause problems later.
@Suite(.limited(.cpu)) struct GenconfReviewTests {
  private func found(_ evaluated: GenconfEvaluation) -> [String] {
    evaluated.findings.filter { $0.source == .dcosforge }.map { "\($0.id) \($0.parameter)" }
  }

  @Test(arguments: ["1.11.0", "1.11.13", "1.12.5", "1.13.9", "2.0.6", "2.1.2", "2.2.1"])
  func validConfigProducesNoFindingsInAnyRelease(_ version: String) {
    let evaluated = Genconf.evaluate(Genconf.file([]), version, cluster: Samples.spec)
    #expect(evaluated.verdict == .accepted && evaluated.findings == [])
  }

  struct ParameterCase: Sendable, CustomTestStringConvertible {
    var name: String
    var value: String
    var id: String?
    var version = "1.11.2"
    var testDescription: String { "\(name): \(value) in \(version)" }

    init(_ name: String, _ value: String, _ id: String?, _ version: String = "1.11.2") {
      self.name = name
      self.value = value
      self.id = id
      self.version = version
    }
  }

  static let parameterCases: [ParameterCase] = [
    ParameterCase("telemety_enabled", "false", "unknown-parameter"),
    ParameterCase("log_directory", "/x", "ignored-parameter"),
    ParameterCase("network_cni_root_dir_persist", "true", "ignored-parameter"),
    ParameterCase("calico_enabled", "true", "other-release"),
    ParameterCase("ssh_port", "22", "ssh-installer", "2.0.0"),
    ParameterCase("dcos_net_push_ops_timeout", "1000", "other-release"),
    ParameterCase("calico_enabled", "true", nil, "2.1.2"),
    ParameterCase("exhibitor_zk_path", "/x", "unused-parameter"),
    ParameterCase("agent_list", "[10.1.1.13]", "ssh-installer"),
    ParameterCase("bootstrap_id", "x", "internal-parameter"),
    ParameterCase("mesos_log_retention_mb", "02000", "yaml-notation"),
    ParameterCase("cluster_name", "on", "yaml-notation"),
    ParameterCase("mesos_log_retention_mb", "'1024'", nil), ParameterCase("check_time", "on", nil),
    ParameterCase("gc_delay", "banana", "bad-duration"),
    ParameterCase("gc_delay", "2 days", "bad-duration"),
    ParameterCase("gc_delay", "2days", nil),
    ParameterCase("mesos_recovery_timeout", "24hrs x", "bad-duration"),
    ParameterCase("docker_stop_timeout", "1.5mins", nil),
    ParameterCase("docker_remove_delay", "1h", "bad-duration"),
    ParameterCase("mesos_container_log_sink", "syslog", "unknown-log-sink"),
    ParameterCase("mesos_container_log_sink", "fluentbit", "unknown-log-sink"),
    ParameterCase("mesos_container_log_sink", "fluentbit", nil, "1.13.0"),
    ParameterCase("rexray_config_preset", "gce", "unknown-rexray-preset"),
    ParameterCase("rexray_config_preset", "aws", nil),
    ParameterCase("marathon_gpu_scheduling_behavior", "x", "unknown-gpu-behavior", "1.13.0"),
    ParameterCase("cluster_name", "''", "odd-cluster-name"),
    ParameterCase("cluster_name", "\"'a' b\"", "odd-cluster-name"),
    ParameterCase("cluster_name", "'a\\b'", "odd-cluster-name"),
    ParameterCase("cluster_name", "'a '", "odd-cluster-name"),
    ParameterCase("cluster_name", "\"\\u00fc\"", "odd-cluster-name"),
    ParameterCase("cluster_name", "DC/OS", nil),
    ParameterCase("cluster_name", "'it''s: (a) @ $b #1'", nil),
    ParameterCase("cluster_name", "a b", nil),
    ParameterCase("cluster_name", "\"a\\nb\"", "generation-fails"),
    ParameterCase("bootstrap_url", "\"http://10.1.1.8:8080\\n\"", "generation-fails"),
    ParameterCase("exhibitor_tls_required", "true", "generation-fails", "2.0.0"),
    ParameterCase("exhibitor_tls_required", "false", nil, "2.0.0"),
    ParameterCase("calico_vxlan_vni", "1024", "vxlan-clash", "2.2.1"),
    ParameterCase("calico_vxlan_vni", "1025", nil, "2.2.1"),
    ParameterCase("oauth_enabled", "true", "dead-login"),
    ParameterCase("telemetry_enabled", "true", "dead-telemetry"),
    ParameterCase("bootstrap_url", "10.1.1.8:8080", "bootstrap-url-scheme"),
    ParameterCase("bootstrap_url", "file:///x", "bootstrap-url-file"),
    ParameterCase("bootstrap_url", "http://10.1.1.8:99999", "bootstrap-url-port"),
    ParameterCase("bootstrap_url", "http://10.1.1.49:80", "bootstrap-is-master"),
    ParameterCase("resolvers", "[]", "no-resolvers"),
    ParameterCase("resolvers", "[8.8.8.8, 8.8.4.4, 1.1.1.1, 9.9.9.9]", "too-many-resolvers"),
    ParameterCase("resolvers", "[8.8.8.8, 8.8.4.4, 1.1.1.1]", nil),
    ParameterCase("resolvers", "['10.1.1.1:5353']", "resolver-port"),
    ParameterCase("resolvers", "['10.1.1.1:53']", nil),
    ParameterCase("resolvers", "[198.51.100.1]", "resolver-loop"),
    ParameterCase("resolvers", "[10.1.1.49]", "resolver-is-node"),
    ParameterCase("master_list", "[9.1.1.1]", "network-overlap"),
    ParameterCase("master_list", "[172.17.0.9]", nil),
    ParameterCase("master_list", "[172.29.0.9]", "network-overlap", "2.1.2"),
    ParameterCase("master_list", "[172.29.0.9]", nil),
    ParameterCase("dcos_ucr_default_bridge_subnet", "10.1.0.0/16", "network-overlap"),
    ParameterCase("bootstrap_url", "http://172.31.254.9:80", "network-overlap"),
    ParameterCase("resolvers", "[9.9.9.9]", "network-overlap"),
    ParameterCase("resolvers", "[11.1.1.1]", "network-overlap"),
  ]

  @Test(arguments: parameterCases)
  func riskyParameterValuesThatDCOSAcceptsGetAFindingAndHarmlessOnesDoNot(
    _ plant: ParameterCase
  ) {
    let evaluated = Genconf.evaluate(Genconf.file([(plant.name, plant.value)]), plant.version)
    #expect(evaluated.verdict == .accepted, "\(evaluated.findings)")
    let ids = Set(evaluated.findings.map(\.id))
    #expect(plant.id.map { ids.contains($0) } ?? ids.isEmpty, "\(evaluated.findings)")
  }

  @Test func newlineInClusterNamePassesValidationButIsFlaggedAsBreakingGeneration() {
    let evaluated = Genconf.evaluate(Genconf.file([("cluster_name", "\"a\\nb\"")]))
    #expect(evaluated.verdict == .accepted && evaluated.failsInGeneration)
    #expect(!Genconf.evaluate(Genconf.file([])).failsInGeneration)
  }

  @Test func missingAzureAccountKeyProducesEmptyKeyFinding() {
    let text = Genconf.file([
      ("exhibitor_storage_backend", "azure"), ("exhibitor_azure_account_name", "a"),
      ("exhibitor_azure_prefix", "p"),
    ])
    #expect(found(Genconf.evaluate(text, "1.11.11")) == ["empty-key exhibitor_azure_account_key"])
  }

  private static let proxy: [(String, String?)] = [
    ("use_proxy", "true"), ("https_proxy", "p:1"),
  ]

  @Test(
    arguments: [
      (
        proxy + [("http_proxy", "http://a@172.17.0.9:1"), ("no_proxy", "[]")],
        [
          "network-overlap http_proxy"
        ]
      ),
      (proxy + [("http_proxy", "p:1"), ("no_proxy", "[.a, '*.b']")], ["proxy-wildcard no_proxy"]),
      (proxy + [("http_proxy", "p:1"), ("no_proxy", "[.a, '*']")], []),
    ] as [([(String, String?)], [String])])
  func proxySettingsWithNetworkOverlapOrWildcardsProduceFindings(
    _ changes: [(String, String?)], _ wanted: [String]
  ) {
    #expect(found(Genconf.evaluate(Genconf.file(changes))) == wanted)
  }

  @Test(arguments: [
    ("10.1.1.7:2181", []), ("10.1.1.7:2181,10.1.1.50:2181", ["zookeeper-is-master"]),
    ("localhost:2181", ["zookeeper-is-master"]), ("172.17.0.4:2181", ["network-overlap"]),
  ])
  func externalZooKeeperOnAMasterOrInDockersRangeProducesAFinding(
    _ hosts: String, _ wanted: [String]
  ) {
    let text = Genconf.file([
      ("exhibitor_storage_backend", "zookeeper"), ("exhibitor_zk_path", "/x"),
      ("exhibitor_zk_hosts", "'\(hosts)'"),
    ])
    #expect(found(Genconf.evaluate(text)) == wanted.map { $0 + " exhibitor_zk_hosts" })
  }

  @Test(arguments: [
    ("cluster_docker_credentials_enabled: 'true'\n", []),
    ("", ["unused-parameter cluster_docker_credentials"]),
    // Credentials that are written to `/etc/mesosphere` may be meant for other programs, so they do
    // not count as unused.
    (
      "cluster_docker_credentials_dcos_owned: 'false'\n"
        + "cluster_docker_credentials_write_to_etc: 'true'\n", []
    ),
  ])
  func dockerCredentialsAreReportedAsUnusedUnlessEnabled(_ more: String, _ wanted: [String]) {
    let text = Genconf.file([("cluster_docker_credentials", "{auths: {a: {auth: b}}}")]) + more
    #expect(found(Genconf.evaluate(text)) == wanted)
  }

  @Test func misspelledParameterProducesSuggestionOfTheNearestName() {
    let evaluated = Genconf.evaluate(Genconf.file([("telemety_enabled", "x")]))
    #expect(evaluated.findings.first?.fix == "did you mean telemetry_enabled?")
    #expect(evaluated.ignoredKeys == ["telemety_enabled"])
    #expect(evaluated.findings.first?.position?.line == 9)
  }

  /// Four times the keys must take less than eight times as long, which rules out quadratic time.
  @Test func findingsForManyUnknownKeysAreCappedAndTheRestCounted() {
    var times: [Double] = []
    for count in TestSize.isLarge ? [10_000, 40_000] : [1000] {
      let more = (0..<count).map { ("zz\($0)", Optional("x")) }
      let config = Genconf.file(more)
      var findings: [GenconfFinding] = []
      times.append(
        processorSeconds {
          findings = Genconf.evaluate(config).findings.filter { $0.id == "unknown-parameter" }
        })
      #expect(findings.count == GenconfReview.maximumFindingsPerID + 1)
      #expect(
        findings.last?.message == "\(count - GenconfReview.maximumFindingsPerID) more of this kind")
    }
    if TestSize.isLarge { #expect(times[1] < times[0] * 8, "\(times)") }
  }

  @Test func duplicateKeyIsReportedButOverridingAMergedKeyIsNot() {
    let evaluated = Genconf.evaluate(Genconf.file([]) + "cluster_name: other\n")
    #expect(found(evaluated) == ["repeated-key cluster_name"])
    #expect(evaluated.findings.first?.position?.line == 9)
    let merged = Genconf.evaluate(Genconf.file([]) + "<<: {gc_delay: 1days}\ngc_delay: 2days\n")
    #expect(found(merged) == [])
  }

  @Test func addressListedUnderTwoRolesProducesAFinding() {
    let text = Genconf.file([
      ("agent_list", "[10.1.1.49, 10.1.1.13]"), ("public_agent_list", "[10.1.1.13]"),
    ])
    let ids = found(Genconf.evaluate(text))
    #expect(ids.contains("agent-is-master agent_list"))
    #expect(ids.contains("agent-is-public public_agent_list"))
  }

  // MARK: Comparison with the cluster file

  private func planned(_ name: String, _ value: String) -> [String] {
    found(Genconf.evaluate(Genconf.file([(name, value)]), cluster: Samples.spec))
  }

  @Test func addressesInDCOSConfigThatConflictWithTheClusterFileProduceFindings() {
    #expect(
      planned("bootstrap_url", "http://10.1.1.9:8080") == [
        "bootstrap-url-not-planned bootstrap_url"
      ])
    #expect(planned("master_list", "[10.1.1.51, 10.1.1.50, 10.1.1.49]") == [])
    #expect(planned("master_list", "[10.1.1.49]") == ["masters-not-planned master_list"])
    #expect(
      planned("master_list", "[10.1.1.13]")
        == ["masters-not-planned master_list", "agent-is-master master_list"])
    #expect(planned("resolvers", "[10.1.1.8]") == ["resolver-is-node resolvers"])
    #expect(
      planned("dcos_ucr_default_bridge_subnet", "10.1.1.128/25")
        == ["network-overlap dcos_ucr_default_bridge_subnet"])
    #expect(planned("dcos_ucr_default_bridge_subnet", "10.1.2.0/24") == [])
  }

  /// Returns the `network-overlap` findings for an import whose first agent has `address`.
  private func imported(
    _ address: String, _ version: String, from installed: String? = nil, adding line: String = ""
  ) throws -> [String] {
    var spec = Samples.spec
    spec.imported = ImportedSpec(clusterID: "c")
    spec.dcos.version = try #require(DCOSVersion(version))
    let index = try #require(spec.nodes.firstIndex { $0.role.isAgent })
    spec.nodes[index].address = Samples.address(address)
    let review = EvaluatedGenconf(
      config: Array((Genconf.file([]) + line).utf8), file: "config.yaml",
      contents: Genconf.contents(), for: spec, installed: installed.flatMap { DCOSVersion($0) })
    return review.evaluation.findings.filter { $0.id == "network-overlap" }
      .map { "\($0.severity) \($0.parameter)" }
  }

  @Test func importedAgentWithAnAddressInTheCalicoOrOverlayNetworkProducesAFinding() throws {
    #expect(try imported("172.29.4.21", "2.0.6") == [])
    #expect(try imported("172.29.4.21", "2.1.2") == ["warning calico_network_cidr"])
    #expect(try imported("172.29.4.21", "2.1.2", from: "2.0.6") == ["error calico_network_cidr"])
    #expect(try imported("172.29.4.21", "2.2.1", from: "2.1.2") == ["warning calico_network_cidr"])
    #expect(
      try imported("172.29.4.21", "2.1.2", adding: "calico_network_cidr: 172.28.0.0/16\n") == [])
    #expect(try imported("9.0.4.21", "1.13.9") == ["warning dcos_overlay_network"])
  }

  // MARK: Silenced findings and the ip-detect script

  @Test func silencingAFindingIDHidesDcosforgesWarningButNotAnErrorThatDCOSReports() {
    let text = Genconf.file([("gc_delay", "banana"), ("check_time", "maybe")])
    let evaluated = Genconf.evaluate(text, silenced: ["bad-duration", "invalid-value"])
    #expect(evaluated.findings.map(\.id) == ["invalid-value"])
  }

  @Test func ipDetectScriptWithoutShebangIsAnError() {
    let evaluated = Genconf.evaluate(
      Genconf.file([]), contents: Genconf.contents(script: "echo 10.1.1.49\r\n"))
    #expect(evaluated.verdict == .accepted)
    #expect(evaluated.findings.contains { $0.id == "ip-detect" && $0.severity == .error })
  }

  @Test func placeholderInIPDetectScriptIsAWarning() {
    let contents = Genconf.contents(script: "#!/bin/sh\nip address show <interface>\n")
    let findings = Genconf.evaluate(Genconf.file([]), contents: contents).findings
    #expect(findings.filter { $0.id == "ip-detect" }.map(\.severity) == [.warning])
  }

  @Test(arguments: [
    ("172.17.0.10", true), ("10.1.1.200", true), ("10.1.1.1", false), ("10.9.9.9", false),
  ])
  func everyAddressThatNodesNeedIsComparedWithTheRangesThatHideIt(host: String, isHidden: Bool) {
    let edits: [String: (inout ClusterSpec) -> Void] = [
      "time.servers": { $0.time.servers = [.host(host)] },
      "proxy.url": { $0.site.proxy = ProxySpec(url: "http://\(host):3128") },
      "packages.repositories": {
        $0.packages.repositories = [.init(id: "a", baseURL: "http://\(host)/el7")]
      },
      "dcos.nginx.image": { $0.dcos.nginxImage = "\(host):5000/nginx:1.25" },
    ]
    for (key, edit) in edits {
      var spec = Samples.spec
      edit(&spec)
      let review = EvaluatedGenconf(
        config: Array(Genconf.file([]).utf8), file: "config.yaml", contents: Genconf.contents(),
        for: spec)
      let keys = review.evaluation.findings.filter { $0.id == "network-overlap" }.map(\.parameter)
      #expect(keys == (isHidden ? [key] : []))
    }
  }
}
