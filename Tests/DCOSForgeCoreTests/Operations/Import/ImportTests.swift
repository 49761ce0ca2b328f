import ForgeDCOS
import ForgeEvents
import ForgeGenconf
import Foundation
import Testing

@testable import DCOSForge
@testable import ForgeClusterAccess
@testable import ForgeConfiguration
@testable import ForgeEngine
@testable import ForgeFiles
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of `import` and `adopt` on a simulated cluster without any trace of dcosforge.
@Suite(.limited(.cpu)) struct ImportTests {
  let cluster: SimulatedCluster
  let keys = ClusterKeys(userPublicLine: "", hosts: [:])

  /// A world in which lxb003 is a spare machine without DC/OS.
  private static let world = Result {
    let cluster = SimulatedCluster(seed: 5)
    var wanted = Samples.wanted().adding("bootstrap_url: http://10.1.1.8:8080")
    _ = try Simulated.up(on: cluster, wanted: wanted, until: .machines)
    wanted = wanted.adding("dns_search: old.example")
    _ = try Simulation.run(on: cluster) { [wanted] cluster in
      try await Workflow(
        Request(.up(.nodes(["lxb001", "lxb002"].map(Samples.name), until: .health))), wanted,
        context: cluster.context()
      )
      .run()
    }
    cluster.change { world in
      for disk in world.machines.keys {
        world.machines[disk]?.hasRecord = false
        world.machines[disk]?.filter = nil
      }
    }
    return cluster.state
  }

  init() throws {
    cluster = SimulatedCluster(beginningWith: try Self.world.get(), seed: 5, faults: .none)
  }

  func imported(_ inventory: String? = nil) throws -> ImportedCluster {
    let listed = try inventory.map { try Inventory(Array($0.utf8), file: "hosts").hosts } ?? []
    return try Simulation.run(on: cluster) { cluster in
      try await Import(shell: cluster.shell, login: OperatorLogin()) { _ in }
        .run(from: OperatorLogin().at("10.1.1.50"), listed: listed)
    }.value
  }

  /// Imports the cluster, appends `nodes` to its cluster file, and reads the files back.
  func wanted(adding nodes: String = "") throws -> WantedCluster {
    let found = try imported()
    let spec = try #require(readClusterFile(found.file.text + nodes).cluster)
    var wanted = WantedCluster(spec: spec, keys: keys)
    wanted.genconf = GenconfFiles(found.genconf)
    if spec.bootstrap != nil { wanted.installer = Samples.wanted().installer }
    return wanted
  }

  @discardableResult func adopt(
    _ spec: ClusterSpec, genconf: GenconfFiles? = nil
  ) throws -> RunReport {
    try Simulation.run(on: cluster) { cluster in
      let adopt = AdoptImported(
        spec, keys: keys, genconf: genconf, context: cluster.context(of: spec))
      return try await adopt.run(try await adopt.prepare())
    }.value
  }

  private func plan(_ wanted: WantedCluster, _ request: Request = Request()) throws -> Plan {
    try Simulation.run(on: cluster) {
      try await Workflow(request, wanted, context: $0.context(of: wanted.spec)).plan()
    }.value
  }

  private func up(_ wanted: WantedCluster) throws -> RunReport {
    try Simulation.run(on: cluster) {
      try await Workflow(Request(), wanted, context: $0.context(of: wanted.spec)).run()
    }.value
  }

  private func status(_ wanted: WantedCluster) throws -> ClusterHealth {
    try Simulation.run(on: cluster) { cluster in
      var status = Status(wanted.spec, keys: keys, context: cluster.context(of: wanted.spec))
      status.genconf = { wanted.genconf }
      return await status.read()
    }.value
  }

  /// Changes the nodes' DNS search domain as DC/OS's own upgrade script would.
  func introduceDrift(
    _ names: [String] = ["lxzk01", "lxzk02", "lxzk03", "lxb001", "lxb002"]
  ) {
    cluster.change { world in
      for node in names.compactMap({ world.node(Samples.name($0)) }) {
        if node.hasRecord { world.machines[node.disk]?.staleRecord = node.installedFrom }
        world.machines[node.disk]?.installedFrom?.replace("old.example", with: "outside.example")
        world.machines[node.disk]?.genconf["config"]?
          .replace("old.example".utf8, with: "outside.example".utf8)
      }
    }
  }

  private static let bootstrap = "  - {names: lxb003, role: bootstrap, address: 10.1.1.15}\n"
  static let drift = "dns_search: old.example → outside.example"

  @Test func planAndAdoptRefuseASettingChangedOnTheNodesUntilItIsImportedAgain() throws {
    cluster.change { world in
      for node in world.nodes { world.removeFilter(of: node.name) }
    }
    let old = try wanted()
    try adopt(old.spec)
    introduceDrift()
    let refusal = try #require(try plan(old).refusals.first)
    #expect(refusal.observed == "\(Self.drift) on lxzk01, lxzk02, lxzk03, lxb001, lxb002")
    #expect(try status(old).drift.map(\.changes) == [[Self.drift]])
    // `adopt` must not update the configuration that is recorded on each node, because a change
    // made on the nodes would then look like an edit of the operator's files.
    let report = try adopt(old.spec, genconf: old.genconf)
    #expect(report.status == .refused)
    let seen = report.records.compactMap(\.failure?.observed)
    #expect(Set(seen) == [Self.drift, "the same as on lxzk01"])
    #expect(try plan(old).refusals == [refusal])

    let new = try wanted()
    #expect(try !plan(new).hasChanges && plan(new).refusals.isEmpty && status(new).drift.isEmpty)
    #expect(try adopt(new.spec, genconf: new.genconf).status == .success)
    #expect(try plan(new).warnings.isEmpty && adopt(new.spec).plan.steps.isEmpty)
  }

  @Test func upRevertsExternalConfigChangesOnlyWithAcceptRiskAndPlansABackupFirst() throws {
    let wanted = try wanted(adding: Self.bootstrap)
    try adopt(wanted.spec)
    introduceDrift(["lxzk02"])
    expectError(.refused, "was changed outside dcosforge") { try up(wanted) }
    let kinds = Set(try plan(wanted, Request(acceptsRisk: true)).steps.map(\.id.kind))
    #expect(kinds.isSuperset(of: [.upgradeGate, .backup, .upgradeMasters]))
    #expect(!kinds.contains(.upgradeAgent))
  }

  @Test func importAdoptsTheMajorityConfigAndUpBacksUpBeforeFixingTheMasterThatDiffers() throws {
    introduceDrift(["lxzk02", "lxb001"])
    #expect(
      try imported().warnings == [
        "differing from the masters' configuration: lxzk02, lxb001: \(Self.drift)"
      ])
    let wanted = try wanted(adding: Self.bootstrap)
    try adopt(wanted.spec)
    let report = try up(wanted)
    #expect(report.status == .success)
    #expect(Set(report.plan.steps.map(\.id.kind)).isSuperset(of: [.upgradeGate, .backup]))
  }

  @Test func agentMissingFromClusterFileIsReportedAndBlocksAnUpgrade() throws {
    var wanted = try wanted(adding: Self.bootstrap)
    wanted.spec.nodes.removeAll { $0.name == Samples.name("lxb002") }
    try adopt(wanted.spec)
    #expect(try status(wanted).unlistedAgents == ["10.1.1.14"])
    #expect(
      try plan(wanted).warnings.contains("Mesos has agents that the cluster file lacks: 10.1.1.14"))
    wanted.spec.dcos.version = DCOSVersion(1, 11, 9)
    #expect(try plan(wanted).refusals.map(\.observed) == ["10.1.1.14"])
  }

  private func lease(_ name: String, of spec: ClusterSpec, _ cluster: SimulatedCluster)
    -> ClusterLease
  {
    ClusterLease(
      spec.name, uuid: name,
      holder: LockHolder(user: name, host: "desk", pid: 1, command: "up", since: 0),
      origin: "lock of \(name)", on: MasterLeaseStore(spec, keys: keys, shell: cluster.shell),
      clock: cluster.clock
    ) { _ in }
  }

  @Test func lockOnTheMastersKeepsOutASecondOperatorEvenIfOneMasterFails() throws {
    let spec = try wanted().spec
    try adopt(spec)
    let error = try Simulation.run(on: cluster) { cluster in
      let clock = cluster.clock
      let error = try await lease("first", of: spec, cluster).hold(until: clock.now) {
        cluster.powerOff(Samples.name("lxzk01"))
        try await clock.sleep(for: .seconds(300))
        do {
          try await lease("second", of: spec, cluster).hold(until: clock.now) {}
          return ForgeError?.none
        } catch {
          return error as? ForgeError
        }
      }
      try await lease("second", of: spec, cluster).hold(until: clock.now) {}
      return error
    }.value
    #expect(error?.category == .locked)
    #expect(error?.description.contains("first") == true)
  }

  @Test func trialTasksAreNotLaunchedOnAnImportedClusterUntilItIsAdopted() throws {
    let spec = try wanted().spec
    let keys = keys
    let results = try Simulation.run(on: cluster) { cluster in
      let context = cluster.context(of: spec)
      return try await Trial(spec, keys: keys, context: context, redaction: Redaction())
        .run(given: await Status(spec, keys: keys, context: context).read())
    }.value
    #expect(
      Set(results.map(\.reason)) == ["a trial changes the cluster, so run `dcosforge adopt` first"])
  }

  @Test func secondImportKeepsTheOperatorsEditsToTheImportedFiles() throws {
    let first = try imported()
    let lines = first.file.text.split(separator: "\n").filter { !$0.contains("lxb002") }
    let file = lines.joined(separator: "\n") + "\n\n# slow link\nlimits: {answer: 60s}\n"
    let config =
      "# ours\n" + String(decoding: first.genconf.config, as: UTF8.self) + "gc_delay: 1days\n"
    introduceDrift()
    let update = Reimport(
      try imported(), into: try #require(readClusterFile(file).cluster), file: Array(file.utf8),
      genconf: GenconfFiles(first.genconf).with(config: Array(config.utf8)),
      base: try GenerationInputs(first.active, of: "").text
    ) { readClusterFile(String(decoding: $0, as: UTF8.self)).cluster }
    #expect(update.changes == [Self.drift, "new agent lxb002 (10.1.1.14)"])
    #expect(update.kept == ["gc_delay"] && update.warnings.isEmpty && update.files.isEmpty)
    #expect(
      String(decoding: update.config, as: UTF8.self)
        == config.replacing("old.example", with: "outside.example"))
    #expect(
      String(decoding: update.clusterFile, as: UTF8.self)
        == first.file.text + "\n# slow link\nlimits: {answer: 60s}\n")
  }

  @Test func adoptedAgentStillBelongsToTheClusterAfterAMastersAddressChanges() throws {
    var spec = try wanted().spec
    let agent = Samples.name("lxb001")
    let claim = spec.claim(of: agent)
    let released = spec.claimByMasters(of: agent)
    spec.nodes[0].address = Samples.address("10.1.1.99")
    #expect(spec.accepts(claim: claim, of: agent) && spec.accepts(claim: released, of: agent))
    #expect(!spec.accepts(claim: claim, of: Samples.name("lxb002")))
    #expect(!spec.accepts(claim: "\(spec.name) lxb001 10.9.9.9", of: agent))
  }

  @Test func importStatusAndPlanDoNotChangeTheCluster() throws {
    let changes = cluster.state.changes
    let spec = try wanted().spec
    #expect(
      spec.nodes.map { "\($0.name) \($0.role) \($0.address)" }
        == Samples.spec.nodes[1...5].map { "\($0.name) \($0.role) \($0.address)" })
    #expect(spec.hypervisors.isEmpty && spec.bootstrapURL == "http://10.1.1.8:8080")
    let health = try Simulation.run(on: cluster) {
      await Status(spec, keys: keys, context: $0.context(of: spec)).read()
    }.value
    #expect(health.isHealthy, "\(health.summary)")
    #expect(try plan(wanted()).refusals.map(\.summary) == ["5 nodes not adopted yet"])
    #expect(cluster.state.changes == changes)
  }

  @Test func inventoryAddsAnUnreachableAgentThatMesosDoesNotList() throws {
    cluster.powerOff(Samples.name("lxb002"))
    #expect(try !imported().file.text.contains("10.1.1.14"))
    let found = try imported("[agents_public]\n10.1.1.14\n10.1.1.15\nfar.example\n")
    #expect(found.unreachable.keys.map(\.description) == ["10.1.1.14"])
    #expect(found.file.text.contains("role: public_agent, address: 10.1.1.14"))
    #expect(
      found.warnings == [
        "10.1.1.15 is left out: it is not a node of this cluster",
        "far.example is left out: it is unreachable; to add it, set ansible_host to its address",
      ])
  }

  @Test func planAfterAdoptHasNoChangesEvenIfPrerequisitesDiffer() throws {
    let wanted = try wanted()
    cluster.change { world in
      for disk in world.machines.keys {
        world.machines[disk]?.satisfied = []
        world.machines[disk]?.time = nil
      }
    }
    #expect(try adopt(wanted.spec).status == .success)
    #expect(try adopt(wanted.spec).plan.steps.isEmpty)
    let plan = try plan(wanted)
    #expect(plan.steps.map(\.id.kind) == [.health] && plan.refusals.isEmpty)
  }

  @Test func upInstallsNewAgentOfAnImportedClusterFromItsOriginalBootstrapNode() throws {
    let wanted = try wanted(adding: "  - {names: lxb003, role: agent, address: 10.1.1.15}\n")
    try adopt(wanted.spec)
    let report = try up(wanted)
    #expect(report.status == .success)
    #expect(Set(report.plan.steps.filter(\.changes).map(\.id.node)) == [Samples.name("lxb003")])
    #expect(try !plan(wanted).hasChanges)
  }

  @Test func configChangeIsRefusedWithoutBootstrapNodeAndRolledOutWithOne() throws {
    func changed(_ wanted: WantedCluster) -> WantedCluster {
      var wanted = wanted
      wanted.genconf = wanted.genconf.with(
        config: Array(wanted.genconf.config.replacing("old.example".utf8, with: "new.example".utf8))
      )
      return wanted
    }
    // The DC/OS configuration is edited before `adopt`, which must not record the edit as already
    // installed on the nodes.
    let alone = changed(try wanted())
    try adopt(alone.spec)
    #expect(
      try plan(alone).refusals.map(\.summary)
        == ["this change needs a bootstrap node and the installer"])

    // Use a spare machine as the bootstrap node, because the simulated cluster's original one is
    // marked as created by dcosforge.
    var next = changed(
      try wanted(adding: "  - {names: lxb003, role: bootstrap, address: 10.1.1.15}\n"))
    try adopt(next.spec)
    #expect(try up(next).records.contains { $0.step.id.kind == .upgradeMasters })
    #expect(try !plan(next).hasChanges)
    next.spec.dcos.version = DCOSVersion(1, 11, 9)
    #expect(try up(next).status == .success)
    #expect(cluster.state.node(Samples.name("lxb002")).map(cluster.state.release) == "1.11.9")
  }

  @Test func adoptRefusesNodesThatBelongToAnotherCluster() throws {
    var spec = try wanted().spec
    spec.imported?.clusterID = "another"
    let first = try adopt(spec).records.compactMap(\.failure)
    #expect(first.map(\.summary) == Array(repeating: "belongs to another cluster", count: 3))

    // Agents do not know the cluster ID, so the first `adopt` claimed them under the original
    // cluster name.
    spec = try wanted().spec
    spec.name = "renamed"
    let second = try adopt(spec).records.compactMap(\.failure)
    #expect(second.map(\.subject).sorted() == ["lxb001", "lxb002"])
  }

  @Test(arguments: ["variant: enterprise}\n", "}\ndcos: {version: 1.10.11}\n"])
  func clusterFileForEnterpriseOrTooOldDCOSIsReadableButAdoptIsRefused(_ rest: String) throws {
    let text =
      "version: 1\nnodes: [{names: m, role: master, address: 192.0.2.7}]\n"
      + "imported: {cluster_id: a, \(rest)"
    let spec = try #require(readClusterFile(text).cluster)
    #expect(spec.unsupported?.advice.contains("ssh, exec, cp") == true)
    #expect(throws: spec.unsupported ?? .stopped) { try adopt(spec) }
  }

  @Test func planForEnterpriseClusterHasOneRefusalAndNoSteps() throws {
    var wanted = try wanted(adding: Self.bootstrap)
    try adopt(wanted.spec)
    wanted.spec.imported?.variant = .enterprise
    wanted.spec.dcos.version = DCOSVersion(1, 11, 9)
    let plan = try plan(wanted)
    #expect(plan.steps.isEmpty && plan.warnings.isEmpty && plan.refusals.count == 1)
  }

  @Test func diagnoseReportsADCOSSettingThatWasChangedOutsideDcosforge() throws {
    let spec = try wanted().spec
    try adopt(spec)
    introduceDrift()
    let diagnosis = try Simulation.run(on: cluster) { cluster in
      let context = cluster.context(of: spec)
      var found = await Diagnose(spec, keys: keys, context: context, redaction: Redaction()).run()
      found.health = await Status(spec, keys: keys, context: context).addingDriftAndWorkloads(
        to: found.health)
      return found
    }.value
    #expect(DiagnosisResult(spec, diagnosis, at: 0).lines.contains { $0.contains(Self.drift) })
  }

  @Test func commandsSuggestedForExternallyChangedConfigIncludeTheClusterFileOption() throws {
    let wanted = try wanted()
    try adopt(wanted.spec)
    introduceDrift()
    let file = [["-c", "a"]]
    let options = AdvisedOptions([["import"]: file, ["adopt"]: file, ["up"]: file])
    let lines = try AdvisedOptions.$current.withValue(options) {
      PlanResult(wanted.spec, try plan(wanted)).refusalLines
    }
    #expect(lines.joined().ranges(of: " -c a").count == 3)
  }

  @Test func importDoesNotAdviseAdoptingAClusterThatDcosforgeCreated() throws {
    cluster.change { world in
      for disk in world.machines.keys { world.machines[disk]?.hasRecord = true }
    }
    #expect(try imported().nextCommand == .dcosforge("status"))
    cluster.change { world in
      for disk in world.machines.keys { world.machines[disk]?.claim = "adopted" }
    }
    #expect(try imported().nextCommand == .dcosforge("adopt"))
  }

  @Test func noTrialIsRunUnlessAMasterConfirmsTheAdoption() throws {
    let wanted = try wanted()
    let health = try status(wanted)
    for master in wanted.spec.nodes(.master) {
      cluster.powerOff(try #require(cluster.state.name(at: master.address)))
    }
    let results = try Simulation.run(on: cluster) { cluster in
      try await Trial(
        wanted.spec, keys: keys, context: cluster.context(of: wanted.spec), redaction: Redaction()
      ).run(given: health)
    }.value
    #expect(results.first?.reason.contains("adopted") == true)
  }
}
