import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples

/// Tests of nodes whose active configuration differs from the one that dcosforge recorded.
@Suite(.limited(.cpu)) struct DriftTests {
  private let wanted = Samples.wanted()
    .adding("resolvers:\n- 8.8.8.8\ncluster_docker_credentials:\n  auths: {hub: s3cret}")

  /// Returns the desired configuration as DC/OS stores it, with `old` replaced by `new`.
  private func active(_ old: String = "old", _ new: String = "old") -> ActiveConfiguration {
    let config = """
      cluster_name: x
      master_list: '["10.1.1.49", "10.1.1.50", "10.1.1.51"]'
      resolvers: '["8.8.8.8"]'
      cluster_docker_credentials: '{"auths": {"hub": "s3cret"}}'
      """
    var active = ActiveConfiguration()
    active.files = ["config": config.replacing(old, with: new), "detect_ip": "#!/bin/sh\n"]
      .mapValues { Array($0.utf8) }
    active.record.release = "\(wanted.spec.dcos.version)".replacing(old, with: new)
    active.record.inputs = Blueprint(wanted).generation.inputs
    active.record.recordedID = "old"
    active.record.id = old == new ? "old" : "new"
    return active
  }

  private func names(_ active: ActiveConfiguration, known: [GenconfFiles] = []) -> [String] {
    NodeDrift(active, known: known).changes.map(\.name)
  }

  private func plan(
    _ file: WantedCluster, on names: [String], acceptsRisk: Bool = false,
    _ change: (inout FactsReport) -> Void
  ) -> Plan {
    var observed = Samples.complete(wanted)
    for name in names.map(Samples.name) {
      guard case .facts(var facts)? = observed.nodes[name] else { continue }
      change(&facts)
      observed.nodes[name] = .facts(facts)
    }
    return Planner(file, observed: observed, Request(acceptsRisk: acceptsRisk)).plan()
  }

  /// A reinstalled agent and the bootstrap node both have the desired configuration, which must not
  /// be mistaken for an upgrade that has already started.
  @Test func mastersWithExternalConfigChangesAreStillBackedUpBeforeUpgradeAfterAnAgentWipe() {
    var file = wanted
    file.keys.hosts[Samples.name("lxb001")]?.generation = 2
    var observed = Samples.complete(file)
    for case (let name, .facts(var facts)) in observed.nodes {
      if name == Samples.name("lxb001") {
        facts.dcos = .absent
        facts.installedFrom = nil
      } else if facts.dcos.isFinished {
        facts.active = active("8.8.8.8", "1.1.1.1")
      }
      observed.nodes[name] = .facts(facts)
    }
    let kinds = Set(
      Planner(file, observed: observed, Request(acceptsRisk: true)).plan().steps.map(\.id.kind))
    #expect(kinds.isSuperset(of: [.upgradeGate, .backup, .upgradeMasters]))
  }

  @Test func driftReportNamesTheParameterVersionOrFileThatChangedOnTheNode() {
    #expect(names(active()) == [])
    #expect(names(active("8.8.8.8", "1.1.1.1")) == ["resolvers"])
    #expect(names(active("s3cret", "other")) == ["cluster_docker_credentials"])
    #expect(names(active("1.11.2", "1.11.9")) == ["version"])
    #expect(names(active("no parameter", "")) == ["configuration ID"])
    var programs = active("no parameter", "")
    programs.checkPrograms["disk"] = Samples.sum
    #expect(names(programs) == ["genconf/check_bins/disk"])
  }

  @Test func ipDetectScriptEditedOnTheNodeIsReportedAsAnExternalChange() {
    var active = active()
    active.files["detect_ip"] = Array("#!/bin/sh\n# edited\n".utf8)
    #expect(names(active) == ["genconf/ip-detect"])
    let refusals = plan(wanted, on: ["lxb001"]) { $0.active = active }.refusals
    #expect(refusals.contains { $0.summary.hasPrefix("drift") })
  }

  @Test func operatorsIPDetectIsTestedBeforeItReplacesACopyEditedOnTheNode() {
    var active = active()
    let file = wanted.adding("dns_search: a.b")
    active.files["detect_ip"] = Array("#!/bin/sh\n# edited\n".utf8)
    let steps = plan(file, on: ["lxb001"], acceptsRisk: true) { $0.active = active }.steps
    let check = StepID(.ipDetect, Samples.name("lxb001"))
    let fetch = steps.first { $0.id == StepID(.fetchPackages, check.node) }
    #expect(steps.map(\.id).filter { $0.kind == .ipDetect } == [check])
    #expect(fetch?.requires.contains(check) == true)
  }

  @Test func ipDetectPublicEditedOnANodeAndMissingFromGenconfBlocksOnlyUpgrades() {
    var active = active()
    active.files["generated"] = Array(#""ip_detect_public_contents":"echo a\n...\n""#.utf8)
    active.files["detect_ip_public"] = Array("echo a".utf8)
    #expect(names(active) == [])
    active.files["detect_ip_public"] = Array("echo b".utf8)
    #expect(names(active) == ["/opt/mesosphere/bin/detect_ip_public"])
    #expect(plan(wanted, on: ["lxb001"]) { $0.active = active }.refusals.isEmpty)
    let upgrade = plan(wanted.adding("dns_search: a.b"), on: ["lxb001"]) { $0.active = active }
    #expect(upgrade.refusals.contains { $0.summary.hasPrefix("drift") })
  }

  @Test func configRecordedInAnOlderFormatIsReportedAsChangedOnlyIfAValueReallyDiffers() {
    func released(_ active: ActiveConfiguration) -> ActiveConfiguration {
      var active = active
      let head = active.record.inputs.split(separator: "\n").prefix(3).map(String.init)
      let lines = wanted.genconf.parameters.map {
        "\($0.name) \(GenerationInputs.spelling(of: $0))"
      }
      active.record.inputs = (head + lines).joined(separator: "\n")
      active.record.recordedID = ""
      return active
    }
    #expect(names(released(active())) == [])
    #expect(names(released(active()), known: [wanted.genconf]) == [])
    #expect(names(released(active("8.8.8.8", "1.1.1.1"))) == ["resolvers"])
    #expect(
      names(released(active("s3cret", "other")), known: [wanted.genconf])
        == ["cluster_docker_credentials"])
  }

  @Test func reportOfChangedConfigHidesASecretThatWasRecordedInClearText() {
    var active = active()
    active.record.recordedID = ""
    active.record.inputs += "\nrexray_config '{\"secretKey\": \"s3cret\"}'"
    let drift = NodeDrift(active, known: [])
    #expect(drift.changes.map(\.name) == ["rexray_config"])
    #expect(!"\(drift.changes) \(drift.inputs.text)".contains("s3cret"))
  }

  @Test func externalConfigChangeOnAMasterIsRevertedOnlyWithAcceptRiskAndAfterABackup() {
    let drifted = active("8.8.8.8", "1.1.1.1")
    let refused = plan(wanted, on: ["lxzk02"]) { $0.active = drifted }
    #expect(
      refused.refusals.map(\.observed) == [#"resolvers: ["8.8.8.8"] → ["1.1.1.1"] on lxzk02"#])
    let plan = plan(wanted, on: ["lxzk02"], acceptsRisk: true) { $0.active = drifted }
    #expect(plan.refusals.isEmpty && plan.needsConfirmation)
    let erased = plan.losses.filter { $0.key.kind == .erase }
    #expect(erased.map(\.key) == [Loss.Key(.erase, .drift, of: Samples.name("lxzk02"))])
    #expect(erased.first?.detail.contains("1.1.1.1") == true)
    // A configuration change made outside dcosforge must not be reverted without confirmation, even
    // if the run finds it only when it plans again.
    #expect(!Consent(to: [], and: .allButErasures).covers(plan.losses))
    #expect(
      Set(plan.steps.map(\.id.kind)).isSuperset(of: [.upgradeGate, .backup, .upgradeMasters]))
  }

  @Test func configChangedOnNodesNeedsNoUpgradeIfItMatchesTheOperatorsFiles() {
    let drifted = active("8.8.8.8", "1.1.1.1")
    let members = wanted.spec.members.map { "\($0.name)" }
    var file = wanted
    file.genconf = file.genconf.with(
      config: Array(file.genconf.config.replacing("8.8.8.8".utf8, with: "1.1.1.1".utf8)))
    let plan = plan(file, on: members) { $0.active = drifted }
    #expect(plan.refusals.isEmpty && plan.releases.isEmpty)
  }

  @Test(arguments: [("lxb001", true), ("lxzk01", false)])
  func upgradePlanOmitsTheBackupOnlyIfAMasterIsAlreadyUpgraded(done: String, hasGate: Bool) {
    let file = wanted.adding("dns_search: a.example")
    let plan = plan(file, on: [done]) { $0.installedFrom = Blueprint(file).generation.inputs }
    #expect(plan.steps.contains { $0.id.kind == .backup } == hasGate)
  }

  @Test func duplicateMachineIDsOnInstalledNodesProduceOnlyAWarning() {
    let plan = plan(wanted, on: ["lxb001", "lxb002"]) { facts in
      facts.machine = .init(id: "same", claim: wanted.spec.claim(of: Samples.name(facts.hostname)))
    }
    #expect(plan.refusals.isEmpty)
    #expect(plan.warnings.contains("lxb001, lxb002 have the same /etc/machine-id"))
  }

  @Test func bootstrapURLPasswordComesFromGenconfNotTheClusterFile() {
    var wanted = wanted.adding("bootstrap_url: http://jo:s3cret@old.example/dcos")
    wanted.spec.nodes.removeAll { $0.role == .bootstrap }
    for url in ["http://old.example/dcos", "http://jo:s3cret@old.example/dcos"] {
      wanted.spec.imported = ImportedSpec(clusterID: "a", bootstrapURL: url)
      #expect(wanted.bootstrapURL == "http://jo:s3cret@old.example/dcos")
      #expect(wanted.spec.bootstrapURL == "http://old.example/dcos")
    }
  }

  @Test func upgradeStillRunsHealthCheckAndBackupAfterAnUnfinishedAgentUpgrade() {
    let plan = plan(wanted.adding("dns_search: a.example"), on: ["lxb001"]) { facts in
      facts.installedFrom = (facts.installedFrom ?? "") + "\nunfinished 0123"
    }
    #expect(plan.refusals.isEmpty && plan.interruptedAgents.count == 1)
    #expect(Set(plan.steps.map(\.id.kind)).isSuperset(of: [.upgradeGate, .backup]))
  }

  @Test func customCheckFileWithASpaceInItsNameIsNotReportedAsChanged() throws {
    var active = active()
    var genconf = wanted.genconf
    active.checkPrograms["disk space"] = SHA256Sum(hashing: [UInt8]([1]))
    genconf.others["check_bins/disk space"] = [1]
    let found = try GenerationInputs(active, of: "")
    let files = GenerationInputs(wanted.spec.dcos.version, installer: nil, genconf)
    #expect(found.changes(to: files).allSatisfy { !$0.name.contains("check_bins") })
  }

  @Test func ipDetectWithCRLFMatchesTheInstalledScript() {
    var active = active()
    var file = wanted
    file.genconf.ipDetect = "#!/bin/sh\r\n"
    active.record.inputs = Blueprint(file).generation.inputs
    active.record.id = "new"
    #expect(names(active, known: [file.genconf]) == ["configuration ID"])
    active.files["detect_ip"] = Array("#!/bin/bash\n".utf8)
    #expect(names(active, known: [file.genconf]) == ["genconf/ip-detect"])
  }

  /// When only an unused parameter changes, DC/OS keeps its configuration package, so the node's
  /// list of parameters stays the same.
  @Test(arguments: [
    ("no_such_parameter", false), ("ssh_user", false), ("http_proxy", false), ("gc_delay", true),
  ])
  func parameterThatDCOSIgnoresIsNotReportedAsChangedOnANodeWithNoRecordedConfigID(
    name: String, isDrift: Bool
  ) {
    var active = active()
    active.record.recordedID = ""
    active.record.inputs += "\n\(name) 1days"
    #expect(names(active) == (isDrift ? [name] : []))
  }
}
