import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that no command causes a loss, such as erased data, without the operator's consent.
@Suite(.limited(.cpu)) struct LossTests {
  private static let agent = Samples.name("lxb001")

  /// A cluster of one master and two agents, each agent with a data disk.
  private static var spec: ClusterSpec {
    var spec = Samples.spec
    spec.nodes.removeAll { ["lxzk02", "lxzk03", "lxb003"].contains($0.name.description) }
    for index in spec.nodes.indices where spec.nodes[index].role.isAgent {
      spec.nodes[index].size.dataDisks = [DataDisk(mount: "/dcos/volume0", size: .gibibytes(1))]
    }
    return spec
  }

  private func running(_ seed: UInt64) throws -> Bench {
    try Bench.installed(Self.spec, seed: seed)
  }

  private func run<Value: Sendable>(
    _ bench: Bench, _ body: @escaping @Sendable (WantedCluster, ForgeContext) async throws -> Value
  ) throws -> Value {
    let wanted = bench.wanted
    return try Simulation.run(on: bench.cluster) { try await body(wanted, $0.context()) }.value
  }

  private func kept(_ bench: Bench) throws -> [KeptDisk] {
    try run(bench) { try await KeptDisks($0.spec, context: $1).list().disks }
  }

  /// Returns the refusal that `body` throws, after checking that nothing changed.
  private func refusal(_ bench: Bench, _ body: () throws -> Void) throws -> ForgeError {
    let changes = bench.cluster.state.changes
    let error = try #require(throws: ForgeError.self, performing: body)
    #expect(error.category == .refused && bench.cluster.state.changes == changes)
    return error
  }

  @Test func removedAgentRejoinsWithItsOldDisksWhenAddedBack() throws {
    var bench = try running(1)
    let disk = try bench.node("lxb001").disk
    bench.spec.nodes.removeAll { $0.name == Self.agent }
    let delegate = UnattendedDelegate()
    let report = try run(bench) {
      try await Workflow(Request(), $0, context: $1).run(delegate: delegate)
    }
    #expect(report.status == .success && delegate.shown.withLock(\.self) == report.plan.losses)
    #expect(Set(report.plan.losses.map(\.key.kind)) == [.detach, .powerOff, .interrupt])
    #expect(RunSummary(bench.spec, report).lines.contains("Gone:"))
    #expect(try kept(bench).map(\.purpose) == ["system disk", "data disk /dcos/volume0"])
    #expect(
      PlanResult(bench.spec, try bench.plan()).lines.contains { $0.hasPrefix("2 kept disks") })

    bench.spec = Self.spec
    let back = try bench.up()
    #expect(back.status == .success && !back.plan.steps.contains { $0.id.kind == .installAgent })
    #expect(try bench.node("lxb001").disk == disk && kept(bench).isEmpty)
  }

  @Test func deletingARemovedVMsDisksIsRefusedWhileAnotherDomainUsesThem() throws {
    var bench = try running(2)
    bench.spec.nodes.removeAll { $0.name == Self.agent }
    try bench.up(yes: true)
    let delete = {
      try run(bench) {
        try await KeptDisks($0.spec, context: $1).delete(
          ["lxb001"], keys: $0.keys, delegate: UnattendedDelegate())
      }
    }
    var rescue = DomainRecord(name: "rescue", uuid: "f", state: .shutoff, metadata: nil)
    rescue.extraDevices = ["/mnt/\(try #require(try kept(bench).first).id.name)"]
    bench.cluster.plantForeign(domain: rescue)
    #expect(try refusal(bench, delete).subject == "domain rescue")
    bench.cluster.change { $0.domains["f"] = nil }
    try delete()
    #expect(!bench.volumes.contains { $0.hasPrefix("lxb001") })
  }

  /// A second workstation's state directory may not know that a node was wiped and then removed.
  /// Without the refusal, the node would start with empty disks although the disks of its removed
  /// VM still exist.
  @Test func upRefusesToRecreateANodeFromAStateDirectoryThatMissedTheNodesLastWipe() throws {
    var bench = try running(11)
    #expect(try bench.wipe(["lxb001"], rejoins: true).status == .success)
    bench.spec.nodes.removeAll { $0.name == Self.agent }
    try bench.up(yes: true)
    let late = Bench(bench.cluster, spec: Self.spec)
    #expect(try refusal(late) { try late.up() }.summary.hasPrefix("has kept disks of a later"))
  }

  @Test func repairAndWipeOfOtherNodesLeaveAnAgentRemovedFromTheClusterFileRunning() throws {
    var bench = try running(3)
    bench.spec.nodes.removeAll { $0.name == Self.agent }
    #expect(try run(bench) { try await Repair($0, context: $1).problems() } == [])
    #expect(try bench.wipe(["lxb002"], rejoins: true).status == .success)
    #expect(try bench.node("lxb001").isUp)
  }

  @Test func upRefusesWhenThePoolIsUnmountedOrADataDiskIsMissing() throws {
    let cases: [(Accident, String)] = [
      (.unmountedPool, "has none of its VMs' disks"),
      (.missingVolume(Self.agent), "data disk /dcos/volume0 is missing"),
    ]
    for (accident, summary) in cases {
      let bench = try running(4)
      _ = bench.cluster.applyAccident(accident)
      #expect(try refusal(bench) { try bench.up() }.summary.hasPrefix(summary))
      if accident == .unmountedPool { _ = try refusal(bench) { try bench.destroy() } }
    }
  }

  @Test func upRefusesAWipeThatIsPendingInTheStateDirectoryButNotInTheVMMetadata() throws {
    let bench = try running(5)
    bench.ring.renew([Self.agent: 1])
    #expect(try refusal(bench) { try bench.up() }.summary.contains("the VM does not record"))
  }

  @Test func wipeAndDestroyRefuseToEraseAVolumeThatAnotherDomainUses() throws {
    let bench = try running(6)
    _ = bench.cluster.applyAccident(.sharedDisk(Self.agent))
    #expect(try refusal(bench) { _ = try bench.wipe(["lxb001"]) }.subject == "domain rescue")
    #expect(try refusal(bench) { try bench.destroy() }.subject == "domain rescue")
  }

  @Test func upKeepsTheDataDiskWhenItReplacesAVMWhoseSystemDiskIsLost() throws {
    let bench = try running(7)
    bench.cluster.powerOff(Self.agent)
    let ring = bench.ring
    let identity = ClusterIdentity(bench.spec)
    let disk = identity.volumes(of: Self.agent, generation: 1).disk
    bench.cluster.change { $0.pools[identity.poolUUID]?.volumes[disk] = nil }
    let report = try run(bench) {
      try await Workflow(Request(), $0, context: $1).run(delegate: UnattendedDelegate(ring: ring))
    }
    #expect(report.status == .success && !report.losses.contains { $0.key.kind == .erase })
    #expect(try kept(bench).isEmpty && bench.metadata("\(Self.agent)").generation == 1)
    #expect(report.plan.needsConfirmation)
  }

  @Test func resizeKeepsADiskThatWasAttachedWithVirsh() throws {
    var bench = try running(8)
    _ = bench.cluster.applyAccident(.attachedDisk(Self.agent))
    bench.spec.nodes[2].size.memory = .gibibytes(9)
    #expect(try bench.up().status == .success && bench.metadata("lxb001").parts[.memory] == "9GiB")
    let domain = bench.cluster.state.domains.named("\(bench.spec.name)-lxb001")
    #expect(domain?.record.extraDevices == ["/srv/by-hand.qcow2"])
  }

  @Test func resizeLeavesTheSecondAgentRunningUntilTheFirstRegistersAgain() throws {
    var bench = try running(8)
    for index in 2...3 { bench.spec.nodes[index].size.memory = .gibibytes(9) }
    bench.cluster.plant(.neverRegisters(Self.agent))
    for _ in 1...2 { #expect(try bench.up().status == .timeout) }
    #expect(try bench.node("lxb002").boots == 1)
    bench.cluster.removeFaults()
    bench.cluster.reboot(Self.agent)
    #expect(try bench.up().status == .success && bench.metadata("lxb002").parts[.memory] == "9GiB")
  }

  @Test func defaultClusterWithoutAFileRefusesToManageVMsCreatedFromAClusterFile() {
    var wanted = Samples.wanted()
    let identity = ClusterIdentity(wanted.spec)
    #expect(identity.builtInRefusal(among: Samples.complete(wanted).domains) == nil)
    wanted.isFromFile = true
    #expect(identity.builtInRefusal(among: Samples.complete(wanted).domains)?.category == .refused)
  }

  // MARK: consent

  /// An operator who confirms every plan, and calls `meanwhile` while the prompt is open.
  private struct Operator: RunDelegate {
    let meanwhile: @Sendable () -> Void
    let questions = Locked(0)

    var isAttended: Bool { true }

    var isPreapproved: Bool { false }

    func showRefusals(of plan: Plan) {}

    func show(_ losses: [Loss]) {}

    func confirm(_ plan: Plan) -> Approval {
      questions.withLock { $0 += 1 }
      meanwhile()
      return .confirmedAtPrompt
    }

    func commitNextGenerations(past generations: [NodeName: Int]) {}

    func nextKeys(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
      throw ForgeError(.internalFault, "no keys to renew")
    }

    func restoreKeys(of generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
      throw ForgeError(.internalFault, "no keys to restore")
    }

    func supervise(_ run: @escaping Run) async throws -> RunReport { try await run { _ in } }
  }

  @Test func upPromptsOnlyForDestructiveStepsAndRefusesIfMoreWouldBeLostThanThePromptShowed() throws
  {
    var bench = try running(9)
    let uuid = ClusterIdentity(bench.spec).domainUUID(Self.agent)
    let delegate = Operator { [cluster = bench.cluster] in
      cluster.change { $0.domains[uuid]?.record.extraDevices = ["/srv/new.qcow2"] }
    }
    let up = {
      _ = try run(bench) { try await Workflow(Request(), $0, context: $1).run(delegate: delegate) }
    }
    try up()
    #expect(delegate.questions.withLock(\.self) == 0)
    bench.spec.nodes.removeAll { $0.name == Self.agent }
    #expect(try refusal(bench, up).observed == "detach /srv/new.qcow2 on lxb001")
    #expect(delegate.questions.withLock(\.self) == 1)
  }

  @Test func upAtATerminalPromptsForALossThatAnUnattendedRunAccepts() throws {
    var bench = try running(9)
    bench.spec.nodes[2].size.memory = .gibibytes(9)
    let plan = try bench.plan(Request())
    try #require(!plan.needsConfirmation && !plan.losses.isEmpty)
    let delegate = Operator {}
    _ = try run(bench) { try await Workflow(Request(), $0, context: $1).run(delegate: delegate) }
    #expect(delegate.questions.withLock(\.self) == 1)
  }

  @Test func generalConsentCanCoverPowerOffDetachAndMarkGoneButNeverErasingData() {
    let losses = [
      Loss(.powerOff, .vm, of: Self.agent, ""), Loss(.detach, .data, of: Self.agent, ""),
      Loss(.markGone, .agent, of: Self.agent, ""), Loss(.erase, .vm, of: Self.agent, ""),
    ]
    func covered(_ scope: Consent.Scope) -> [Bool] {
      losses.map { Consent(to: [], and: scope).covers([$0]) }
    }
    #expect(covered(.nothingElse) == [false, false, false, false])
    #expect(covered(.allButData) == [true, false, false, false])
    #expect(covered(.allButErasures) == [true, true, true, false])
  }

  @Test func destructiveHypervisorCallsAreRefusedUnlessThePlanAnnouncedThem() throws {
    let bench = try running(10)
    let identity = ClusterIdentity(bench.spec)
    let vm = try #require(
      identity.domain(of: Self.agent, among: bench.cluster.state.domainRecords(on: "")))
    let disk = identity.disks(of: vm)[1].id
    let calls: [@Sendable (LossGate) async throws -> Void] = [
      { try await $0.shutDown(vm.record) }, { try await $0.powerOff(vm.record) },
      { try await $0.undefine(vm.record) }, { try await $0.discardDisk(of: vm.record) },
      { try await $0.erase(disk) }, { try await $0.revert(vm.record, to: "a") },
      { try await $0.delete(snapshot: "a", of: vm.record) },
    ]
    for call in calls {
      let error = try refusal(bench) {
        try run(bench) { try await call(LossGate([], identity: identity, context: $1)) }
      }
      #expect(error.summary.hasPrefix("this loss is not part of the plan"))
    }
    // The plan declares that the disk will be erased, but the disk is still attached to its VM, so
    // erasing it must be refused.
    let declared = [Loss(.erase, .disk(disk), of: Self.agent, "")]
    let error = try refusal(bench) {
      try run(bench) { try await LossGate(declared, identity: identity, context: $1).erase(disk) }
    }
    #expect(error.summary == "uses a volume that would be erased")
  }
}
