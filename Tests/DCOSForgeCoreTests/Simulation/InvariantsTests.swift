import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that each invariant of the simulation detects its violation.
@Suite(.limited(.cpu)) struct InvariantsTests {
  private static let secret = "SAMPLE PRIVATE KEY"
  private static let spec = Samples.spec
  private static let blueprint = Blueprint(Samples.wanted())

  private struct Stage {
    var cluster: SimulatedCluster
    var invariants: Invariants
  }

  private func empty(_ seed: UInt64 = 1, _ spec: ClusterSpec = spec) -> Stage {
    let cluster = SimulatedCluster(seed: seed)
    let invariants = Invariants(spec, secret: Self.secret)
    ForeignObjects.plant(beside: spec, on: cluster)
    invariants.watch(cluster)
    return Stage(cluster: cluster, invariants: invariants)
  }

  private static let installed = Result {
    let tests = InvariantsTests()
    let stage = tests.empty()
    try #require(try tests.violation(on: stage) { try await tests.up(stage) } == nil)
    return (world: stage.cluster.state, knowledge: stage.invariants.knowledge)
  }

  /// Returns a fresh copy of an installed cluster, with the invariants attached.
  private func complete() throws -> Stage {
    let (world, knowledge) = try Self.installed.get()
    let cluster = SimulatedCluster(beginningWith: world, seed: 1, faults: .none)
    let invariants = Invariants(knowing: knowledge)
    invariants.evaluate(cluster)
    return Stage(cluster: cluster, invariants: invariants)
  }

  private func up(
    _ stage: Stage, wanted: WantedCluster = Samples.wanted(),
    receiving: @escaping @Sendable (Event) -> Bool = { _ in true }
  ) async throws {
    let cluster = stage.cluster
    let invariants = stage.invariants
    let context = ForgeContext(
      hypervisors: Hypervisors(cluster.hypervisor), shell: cluster.shell, clock: cluster.clock,
      buildSeed: SimulatedCluster.buildSeed,
      sink: { if receiving($0) { invariants.receive($0, on: cluster) } }, jitterSeed: 1)
    let report = try await Workflow(Request(), wanted, context: context).run()
    #expect(report.status == .success || Task.isCancelled)
  }

  private func violation(
    on stage: Stage, _ act: Invariants.Act = .up(changing: nil), isAgreed: Bool = true,
    _ body: @escaping @Sendable () async throws -> Void
  ) throws -> String? {
    stage.invariants.begin(act)
    for record in stage.cluster.state.domainRecords(on: "") where isAgreed {
      stage.invariants.agreeToLose(record, of: Self.spec)
    }
    do {
      _ = try Simulation.run(on: stage.cluster) { _ in try await body() }
      return nil
    } catch let failure as Simulation.Failure {
      guard case .violation(let text) = failure.reason else { throw failure }
      return text
    }
  }

  private func uuid(_ node: String) throws -> String {
    let node = try #require(Self.spec.nodes.first { $0.name == Samples.name(node) })
    return Self.blueprint.identity.domainUUID(node)
  }

  private func report(_ stage: Stage, _ kind: Event.Kind, after elapsed: Duration = .zero) {
    stage.invariants.receive(
      Event(elapsed: elapsed, wallMilliseconds: 0, kind: kind), on: stage.cluster)
  }

  // MARK: gate

  @Test func installingAnAgentBeforeTheQuorumCheckPassesIsAViolation() throws {
    let stage = empty()
    let text = try violation(on: stage) {
      try await up(stage) { if case .gateOpened = $0.kind { false } else { true } }
    }
    #expect(text?.contains("gate: DC/OS is installed on lxb00") == true)
    #expect(text?.contains("before this run's quorum gate opened") == true)
  }

  @Test func passingTheQuorumCheckBeforeAllMastersServeIsAViolation() throws {
    let stage = empty()
    let text = try violation(on: stage) {
      report(stage, .gateOpened(StepID(.quorum), evidence: ["all well"]))
      try await stage.cluster.clock.sleep(for: .seconds(1))
    }
    #expect(text == "gate: the quorum gate opened although not every master was serving")
  }

  @Test func reportingTheQuorumAsVerifiedWithoutAnyZooKeeperResponsesIsAViolation() throws {
    let stage = try complete()
    let text = try violation(on: stage) {
      report(stage, .gateOpened(StepID(.quorum), evidence: []))
    }
    #expect(text == "gate: the quorum gate opened without evidence")
  }

  /// Returns the event that starts the first agent's installation with the served installer.
  private static func agentInstallation(_ world: SimulatedWorld) throws -> WorldEvent {
    let node = try #require(spec.nodes(.agent).first)
    let files = SimulatedCluster.servedFiles(of: blueprint.generation.inputs)
    let installation = blueprint.installation(node, files: files)
    return WorldEvent(
      moment: world.now, kind: .taskStarted(node.name, InstallRequest(installation)))
  }

  @Test func installingAnAgentIfAMasterWasReplacedSinceTheQuorumCheckIsAViolation() throws {
    let world = try complete().cluster.state
    var state = InvariantState(Self.spec, secret: Self.secret)
    let event = try Self.agentInstallation(world)
    #expect(state.open(["seen"], world) == nil)
    #expect(state.evaluate(event, world) == nil)
    state.proof?.disks[1] = "pool/of-another-generation"
    #expect(state.evaluate(event, world)?.hasPrefix("gate: ") == true)
    state.proof = nil
    #expect(state.evaluate(event, world)?.hasPrefix("gate: ") == true)
  }

  @Test func downgradingAfterAMasterWithANewerVersionWasLeaderIsAViolation() throws {
    var world = try complete().cluster.state
    let state = InvariantState(Self.spec, secret: Self.secret)
    let master = try #require(Self.spec.nodes(.master).first)
    let disk = try #require(world.node(master.name)?.disk)
    let upgrade = Upgrade(bootstrapURL: "", inputs: "version 1.11.0", scripts: [])
    world.machines[disk]?.upgrade = (upgrade, world.now)
    #expect(
      state.checkUpgradeOrder(master.name, world)
        == "upgrade: lxzk01 gets DC/OS 1.11.0 although a master has led with 1.11.2")
  }

  @Test func leavingAnAgentDrainedIsAViolation() throws {
    var world = try complete().cluster.state
    let state = InvariantState(Self.spec, secret: Self.secret)
    #expect(state.checkNodesUniform(world) == nil)
    world.ensemble.drained = [try #require(Self.spec.nodes(.agent).first?.address)]
    #expect(state.checkNodesUniform(world)?.hasSuffix(" is drained") == true)
  }

  @Test func usingAnInstallerThatTheBootstrapNodeDoesNotServeIsAViolation() throws {
    let world = try complete().cluster.state
    var state = InvariantState(Self.spec, secret: Self.secret)
    let node = try #require(Self.spec.nodes(.master).first)
    func violation(_ files: ServedFiles) -> String? {
      let installation = Self.blueprint.installation(node, files: files)
      let started = WorldEvent.Kind.taskStarted(node.name, PreflightRequest(installation))
      return state.evaluate(WorldEvent(moment: world.now, kind: started), world)
    }
    #expect(
      violation(SimulatedCluster.servedFiles(of: Self.blueprint.generation.inputs)) == nil)
    #expect(violation(Samples.served)?.hasPrefix("unchecked: ") == true)
  }

  @Test func installingAnAgentWhileAMasterAwaitsQuorumVerificationIsAViolation() throws {
    var world = try complete().cluster.state
    var state = InvariantState(Self.spec, secret: Self.secret)
    let event = try Self.agentInstallation(world)
    #expect(state.open(["seen"], world) == nil)
    let second = try uuid("lxzk02")
    world.domains[second]?.record.metadata?.reset(marks: [.quorum])
    #expect(state.evaluate(event, world)?.hasSuffix("lxzk02 is marked as unverified") == true)
  }

  // MARK: ownership

  @Test func stoppingAVMOfAnotherClusterIsAViolation() throws {
    let stage = try complete()
    let foreign = try #require(
      stage.cluster.state.domainRecords(on: "").first { $0.name == "other-cluster" })
    let text = try violation(on: stage, .destroy) {
      try await stage.cluster.hypervisor.destroyDomain(uuid: foreign.uuid)
    }
    #expect(
      text?.hasSuffix("mark: destroy-domain of other-cluster, which is not managed by this cluster")
        == true)
  }

  @Test func deletingAVolumeFromAPoolThatTheClusterDoesNotOwnIsAViolation() throws {
    let stage = empty()
    let text = try violation(on: stage) {
      try await stage.cluster.hypervisor.deleteVolume("disk.raw", in: "foreign-pool")
    }
    #expect(text?.contains("mark: delete-volume of foreign-pool/disk.raw") == true)
  }

  @Test func changeToAnotherOwnersVMIsAViolationEvenWithoutAHypervisorCall() {
    let stage = empty()
    #expect(stage.invariants.inspect(stage.cluster) == nil)
    stage.cluster.change { world in
      let first = world.domains.values.map(\.record.uuid).min() ?? ""
      world.domains[first]?.record.state = .crashed
    }
    #expect(stage.invariants.inspect(stage.cluster)?.hasPrefix("foreign: domain ") == true)
  }

  @Test func lossOfAnotherOwnersVolumeIsAViolationEvenWithoutAHypervisorCall() throws {
    let stage = empty()
    stage.cluster.change { world in
      for uuid in world.pools.keys { world.pools[uuid]?.volumes["disk.raw"] = nil }
    }
    #expect(stage.invariants.inspect(stage.cluster) == "foreign: pool foreign-pool was changed")
  }

  @Test func creatingResourcesMarkedWithAnotherClustersNameIsAViolation() throws {
    let stage = empty()
    var spec = Self.spec
    spec.name = "other"
    let wanted = Samples.wanted(spec)
    #expect(
      try violation(on: stage) { try await up(stage, wanted: wanted) }?.contains("mark: ") == true)
  }

  @Test func modifyingAVMThatTheClusterDoesNotOwnIsAViolation() throws {
    let stage = try complete()
    var world = stage.cluster.state
    var state = InvariantState(Self.spec, secret: Self.secret)
    let event = WorldEvent(moment: world.now, kind: .changed(Samples.name("lxb001"), "docker"))
    state.changes = world.changes
    #expect(state.evaluate(event, world) == nil)
    let uuid = try uuid("lxb001")
    world.domains[uuid]?.record.metadata = nil
    #expect(
      state.evaluate(event, world) == "mark: lxb001 is modified, but is not a VM of this cluster")
  }

  // MARK: actions that may happen only once

  @Test func definingADomainTwiceIsAViolation() throws {
    let stage = try complete()
    let node = try #require(Self.spec.nodes.last)
    let text = try violation(on: stage) {
      try await stage.cluster.hypervisor.defineDomain(
        Self.blueprint.domain(node, on: HypervisorSpec(), usesKVM: true))
    }
    #expect(text?.contains("once: generation 1 of dcos_gsi-lxb003 is defined again") == true)
  }

  @Test func recreatingADiskThatHasAlreadyBootedIsAViolation() throws {
    let stage = try complete()
    let node = try #require(Self.spec.nodes.last)
    let uuid = try uuid("lxb003")
    let text = try violation(on: stage, .wipe([node.name])) {
      let hypervisor = stage.cluster.hypervisor
      let disk = Self.blueprint.diskVolume(node)
      try await hypervisor.destroyDomain(uuid: uuid)
      try await hypervisor.undefineDomain(uuid: uuid)
      try await hypervisor.deleteVolume(
        disk.name, in: Self.blueprint.identity.pool(on: HypervisorSpec()).name)
      try await hypervisor.createVolume(
        disk, in: Self.blueprint.identity.pool(on: HypervisorSpec()).name)
    }
    #expect(text?.contains("is recreated although its VM has already booted") == true)
  }

  @Test func startingTheDCOSInstallerTwiceOnANodeIsAViolation() throws {
    let world = try complete().cluster.state
    var state = InvariantState(Self.spec, secret: Self.secret)
    let name = Samples.name("lxb001")
    func event(_ kind: WorldEvent.Kind) -> WorldEvent { WorldEvent(moment: world.now, kind: kind) }
    #expect(state.evaluate(event(.dcos(name, .installing)), world) == nil)
    #expect(state.evaluate(event(.fault(.installFails(name))), world) == nil)
    #expect(state.evaluate(event(.dcos(name, .installing)), world) == nil)
    #expect(state.evaluate(event(.dcos(name, .absent)), world) == nil)
    #expect(state.evaluate(event(.dcos(name, .installing)), world) == nil)
    #expect(state.evaluate(event(.dcos(name, .installing)), world)?.hasPrefix("once: ") == true)
  }

  // MARK: backing volumes

  @Test func usingAVMsOwnDiskAsABackingVolumeIsAViolation() throws {
    let stage = try complete()
    let own = Self.blueprint.diskVolume(Self.spec.nodes[5])
    let text = try violation(on: stage) {
      try await stage.cluster.hypervisor.createVolume(
        VolumeDefinition(
          name: "lxb003-2.qcow2", capacity: own.capacity, format: .qcow2, backing: own.name),
        in: Self.blueprint.identity.pool(on: HypervisorSpec()).name)
    }
    #expect(text?.contains("layer: ") == true && text?.contains("not a sealed layer") == true)
  }

  @Test func deletingABackingVolumeInUseIsAViolation() throws {
    let stage = try complete()
    let text = try violation(on: stage) {
      try await stage.cluster.hypervisor.deleteVolume(
        Self.blueprint.baseVolume.name, in: Self.blueprint.identity.pool(on: HypervisorSpec()).name)
    }
    #expect(text?.contains("is deleted while it backs lxb001-1-") == true)
  }

  @Test func bootingFromABackingVolumeIsAViolation() throws {
    let stage = try complete()
    let node = Self.spec.nodes[5]
    let uuid = try uuid(Self.spec.nodes[5].name.description)
    var over = Self.blueprint.diskVolume(node)
    over.backing = over.name
    over.name = "lxb003-2.qcow2"
    stage.cluster.powerOff(node.name)
    let made = over
    stage.cluster.change { world in
      world.pools[Self.blueprint.identity.pool(on: HypervisorSpec()).uuid]?.volumes[made.name] =
        .init(definition: made)
    }
    let text = try violation(on: stage) {
      try await stage.cluster.hypervisor.startDomain(uuid: uuid)
    }
    #expect(text?.contains("boots from the backing volume of lxb003-2.qcow2") == true)
  }

  @Test func powerOffOrErasureThatWasNotShownToTheOperatorIsAViolation() throws {
    let uuid = try uuid("lxb003")
    let first = try complete()
    let stop = try violation(on: first, isAgreed: false) {
      try await first.cluster.hypervisor.destroyDomain(uuid: uuid)
    }
    #expect(stop?.hasSuffix("loss: power-off vm of lxb003 was not shown") == true)
    let second = try complete()
    let erasure = try violation(on: second) {
      try await second.cluster.hypervisor.destroyDomain(uuid: uuid)
      try await second.cluster.hypervisor.deleteVolume(
        Samples.volumes("lxb003")[0], in: Self.blueprint.identity.poolName)
    }
    #expect(erasure?.hasSuffix("is erased, but this run does not wipe its node") == true)
  }

  // MARK: quorum

  @Test func stoppingASecondMasterBeforeTheFirstRejoinsIsAViolation() throws {
    let stage = try complete()
    let first = try uuid("lxzk01")
    let second = try uuid("lxzk02")
    let nodes = Set(["lxzk01", "lxzk02"].map { Samples.name($0) })
    let text = try violation(on: stage, .wipe(nodes)) {
      try await stage.cluster.hypervisor.destroyDomain(uuid: first)
      try await stage.cluster.hypervisor.destroyDomain(uuid: second)
    }
    #expect(
      text?.contains("quorum: lxzk02 is removed from an ensemble of 2 running masters") == true)
  }

  @Test(arguments: ["ZooKeeper", "Mesos's log"])
  func erasingTheLastReplicaOfTheMastersDataIsAViolation(store: String) throws {
    let stage = try complete()
    let masters = Self.spec.nodes(.master)
    for name in masters.dropFirst().map(\.name) {
      stage.cluster.plant(store == "ZooKeeper" ? .zooKeeperCorrupt(name) : .replicaLost(name))
    }
    stage.cluster.powerOff(masters[0].name)
    let text = try violation(on: stage, .wipe([masters[0].name])) {
      try await stage.cluster.hypervisor.deleteVolume(
        Self.blueprint.diskVolume(masters[0]).name,
        in: Self.blueprint.identity.pool(on: HypervisorSpec()).name)
    }
    #expect(text?.contains("replica: \(store) has none left without lxzk01") == true)
  }

  @Test func wipingAllMastersTogetherIsNotAViolation() throws {
    let stage = try complete()
    let masters = Self.spec.nodes(.master)
    let uuids = try masters.map { try uuid($0.name.description) }
    #expect(
      try violation(on: stage, .wipe(Set(masters.map(\.name)))) {
        for uuid in uuids { try await stage.cluster.hypervisor.destroyDomain(uuid: uuid) }
      } == nil)
  }

  @Test func stoppingAMajorityOfMastersIsAViolationOnlyAfterTheQuorumCheckHasPassed() throws {
    let stage = try complete()
    stage.cluster.powerOff(Samples.name("lxzk01"))
    let world = stage.cluster.state
    var state = InvariantState(Self.spec, secret: Self.secret)
    #expect(state.quorum("destroy-domain", "dcos_gsi-lxzk02", world) == nil)
    _ = state.open(["seen"], world)
    #expect(state.quorum("destroy-domain", "dcos_gsi-lxzk02", world)?.hasPrefix("quorum: ") == true)
  }

  @Test func deletingTheDiskOfARunningMasterIsAViolation() throws {
    let stage = try complete()
    let node = try #require(Self.spec.nodes(.master).first)
    let text = try violation(on: stage, .wipe([node.name])) {
      try await stage.cluster.hypervisor.deleteVolume(
        Self.blueprint.diskVolume(node).name,
        in: Self.blueprint.identity.pool(on: HypervisorSpec()).name)
    }
    #expect(text?.contains("quorum: ") == true, "\(text ?? "")")
  }

  @Test func removingAPoolWhileItsVMsRunIsAViolation() throws {
    let stage = try complete()
    let text = try violation(on: stage, .destroy) {
      try await stage.cluster.hypervisor.removePool(
        uuid: Self.blueprint.identity.pool(on: HypervisorSpec()).uuid
      ) { _ in true }
    }
    #expect(text?.contains("quorum: ") == true, "\(text ?? "")")
  }
}
