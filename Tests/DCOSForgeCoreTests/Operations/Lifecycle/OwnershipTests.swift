import ForgeHealth
import ForgePorts
import ForgeRedaction
import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of commands with other keys, with another cluster file, or before the installation.
@Suite(.limited(.cpu)) struct OwnershipTests {
  private func bench(until stage: Stage = .machines) throws -> Bench {
    try Bench.installed(until: stage)
  }

  private func stranger(of bench: Bench, keys: Bool = true, addresses: Bool) -> WantedCluster {
    var wanted = bench.wanted
    if keys { wanted.keys.userPublicLine = Samples.publicLine(250) }
    for (index, node) in wanted.spec.nodes.enumerated() {
      if keys { wanted.keys.hosts[node.name]?.key.publicBytes = Array(repeating: 251, count: 32) }
      if addresses { wanted.spec.nodes[index].address = Samples.address("10.1.1.\(200 + index)") }
    }
    return wanted
  }

  private func diagnose(_ wanted: WantedCluster, on bench: Bench, isBuiltIn: Bool = false) throws
    -> Diagnosis
  {
    try Simulation.run(on: bench.cluster) {
      await Diagnose(
        wanted.spec, keys: wanted.keys, context: $0.context(), redaction: Redaction(),
        isBuiltIn: isBuiltIn
      ).run()
    }.value
  }

  private func ownership(_ wanted: WantedCluster, on bench: Bench) throws -> ClusterOwnership {
    try Simulation.run(on: bench.cluster) {
      try await ClusterOwnership.read(wanted.spec, keys: wanted.keys, context: $0.context())
    }.value
  }

  @Test(arguments: [false, true], [false, true])
  func vmsBelongToAnotherClusterIfTheFileHasNoClusterIDAndNoAddressMatches(
    keys: Bool, addresses: Bool
  ) throws {
    let bench = try bench()
    let wanted = stranger(of: bench, keys: keys, addresses: addresses)
    let expected: FaultCode? = addresses ? .otherCluster : nil
    #expect(try ownership(wanted, on: bench).refusal?.code == expected)
    _ = try Simulation.run(on: bench.cluster) {
      let hypervisor = try $0.context().hypervisors.named(nil)
      for domain in try await hypervisor.domains() {
        try await hypervisor.destroyDomain(uuid: domain.uuid)
        try await hypervisor.undefineDomain(uuid: domain.uuid)
      }
    }
    #expect(try ownership(wanted, on: bench).refusal?.code == expected)
  }

  @Test(
    arguments: [
      ("a", "a", true), ("a", "b", false), ("a", nil, false), (nil, "b", false), (nil, nil, true),
    ] as [(String?, String?, Bool)])
  func vmsWithUnknownSSHKeysAreAcceptedOrRefusedAccordingToTheClusterID(
    ofVMs: String?, inFile: String?, isOwn: Bool
  )
    throws
  {
    var spec = Samples.spec
    spec.id = ofVMs
    let domains = Samples.complete(Samples.wanted(spec)).domains
    spec.id = inFile
    let stranger = ClusterOwnership(
      spec, keys: ClusterKeys(userPublicLine: "other", hosts: [:]), domains: domains)
    #expect((stranger.refusal == nil) == isOwn)
    #expect(stranger.refusal(comparingIDs: false) == nil)
    #expect(stranger.refusal?.next.allSatisfy(\.erases.isEmpty) != false)
    #expect(ClusterOwnership(spec, keys: Samples.wanted().keys, domains: domains).refusal == nil)
  }

  @Test(arguments: [nil, "a"] as [String?])
  func advisedIDIdentifiesOnlyVMsThatRecordNone(ofVMs: String?) {
    var spec = Samples.spec
    spec.id = ofVMs
    let domains = Samples.complete(Samples.wanted(spec)).domains
    spec.id = nil
    let own = ClusterOwnership(spec, keys: Samples.wanted().keys, domains: domains)
    #expect(own.unidentifiedRefusal == nil)
    let keys = ClusterKeys(userPublicLine: "other", hosts: [:])
    let stranger = ClusterOwnership(spec, keys: keys, domains: domains)
    #expect(stranger.unidentifiedRefusal?.advice.contains("id: \(own.substituteID)") == true)
    spec.id = own.substituteID
    let owner = ClusterOwnership(spec, keys: keys, domains: domains)
    #expect(owner.unidentifiedRefusal == nil && (owner.refusal == nil) == (ofVMs == nil))
  }

  @Test func upRecordsAClusterIDAddedToTheClusterFileInVMMetadata() throws {
    var bench = try bench(until: .health)
    bench.spec.id = "north"
    #expect(try !bench.up().plan.hasChanges)
    #expect(try bench.metadata("lxzk01").clusterID == "north")
  }

  @Test(arguments: [FaultCode.keysMissing, .otherCluster])
  func adviceForMissingKeysOrAnotherClusterNeverErasesData(_ code: FaultCode) throws {
    let bench = try bench()
    let wanted = stranger(of: bench, addresses: code == .otherCluster)
    let (plan, problems) = try Simulation.run(on: bench.cluster) {
      (
        try await Workflow(Request(), wanted, context: $0.context()).plan(),
        try await Repair(wanted, context: $0.context()).problems() ?? []
      )
    }.value
    let diagnosis = try diagnose(wanted, on: bench)
    #expect(Set(plan.refusals.map(\.code)) == [code] && diagnosis.fault?.code == code)
    for remedies in [plan.refusals.flatMap(\.next), problems.flatMap(\.next), diagnosis.next] {
      #expect(remedies.contains(.renameCluster) && remedies.allSatisfy { $0.erases.isEmpty })
    }
    let lines = StatusText(wanted.spec, diagnosis.health).lines
    #expect(lines.count < 9 && !lines.joined().contains("host key"), "\(lines)")
  }

  @Test func vmsAreRefusedAsAnotherClustersIfEvenOneHasOtherKeysAndAnotherAddress() throws {
    let bench = try bench()
    bench.changeDomain("lxcm02") { domain in
      domain.metadata?.parts.merge([.userKey: "other", .hostKey: "other"]) { $1 }
      domain.metadata?.address = Samples.address("10.2.0.8")
    }
    #expect(try ownership(bench.wanted, on: bench).refusal?.code == .otherCluster)
  }

  @Test func oneNodeWithTheWrongHostKeyMakesTheClusterDegradedNotDown() throws {
    let bench = try bench(until: .health)
    var wanted = bench.wanted
    wanted.keys.hosts[Samples.name("lxb001")]?.key.publicBytes = Array(repeating: 251, count: 32)
    let diagnosis = try diagnose(wanted, on: bench)
    #expect(diagnosis.health.verdict == .degraded && diagnosis.health.obstacle == nil)
    #expect(diagnosis.fault?.code == .keysMissing)
  }

  @Test func diagnoseAdvisesUpWhenTheClusterDoesNotExistYet() throws {
    let bench = Bench(seed: 74)
    let diagnosis = try diagnose(bench.wanted, on: bench)
    #expect(diagnosis.health.verdict == .down && diagnosis.next.map(\.line) == ["dcosforge up"])
    #expect(StatusText(bench.spec, diagnosis.health).lines.count == 2)
  }

  @Test(arguments: [(0, "is being created"), (60_000, "installation is unfinished")])
  func statusTellsARunningUpFromAKilledOneByTheAgeOfItsLockOnTheHypervisor(age: Int, text: String)
    throws
  {
    let bench = try bench()
    let name = bench.spec.name
    _ = try Simulation.run(on: bench.cluster) {
      let context = $0.context()
      let time = context.clock.wallMilliseconds - Int64(age)
      let holder = LockHolder(user: "ops", host: "desk", pid: 1, command: "up", since: time)
      try await context.hypervisors.named(nil).createLease(
        Lease(
          cluster: name, uuid: ClusterIdentity.uuid("lease"), holder: holder, origin: "",
          renewalCount: 1,
          renewed: time))
    }
    let lines = StatusText(bench.spec, try diagnose(bench.wanted, on: bench).health).lines
    #expect(lines.joined().contains(text) && (lines.count == 3) == (age == 0), "\(lines)")
  }

  @Test func healthIsUnknownRatherThanDownIfTheOperatorOmitsTheClusterFile() throws {
    var bench = Bench(seed: 74)
    let builtIn = bench.wanted
    bench.spec.nodes.removeSubrange(2...3)
    try bench.up(until: .machines)
    bench.changeDomain("lxzk01") { $0.metadata?.isFromFile = true }
    let diagnosis = try diagnose(builtIn, on: bench, isBuiltIn: true)
    #expect(diagnosis.health.verdict == .unknown && diagnosis.next.text.contains("-c"))
  }

  @Test func upAdvisesStoppingAVMThatNeverAcceptedALoginAndThenRecreatesIt() throws {
    let bench = try bench()
    let disk = try bench.node("lxzk01").disk
    bench.changeDomain("lxzk01") { $0.metadata?.reset(to: .firstBoot) }
    bench.cluster.change { $0.machines[disk]?.isListening = false }
    let remedy = Remedy.discardFirstBoot("lxzk01")
    #expect(try bench.up().records.contains { $0.failure?.next.contains(remedy) == true })
    #expect(try diagnose(bench.wanted, on: bench).next.contains(remedy))
    try bench.power(.stop, ["lxzk01"], force: true)
    #expect(try bench.up().status == .success)
  }

  @Test(arguments: [false, true]) func planRefusesToDuplicateBridgedVMsThatRunOnAnotherHypervisor(
    withOtherKeys: Bool
  ) throws {
    var bench = Bench(seed: 74)
    bench.spec.network.mode = .bridge
    try bench.up(until: .machines)
    let wanted = stranger(of: bench, keys: withOtherKeys, addresses: false)
    let plan = try Simulation.run(on: bench.cluster) {
      var context = $0.context()
      var moved = wanted.spec
      moved.hypervisors[0].name = "new"
      context.hypervisors = Hypervisors(try $0.context(of: moved).hypervisors.named("new"))
      return try await Workflow(Request(), wanted, context: context).plan()
    }.value
    #expect(plan.refusals.count { $0.summary.contains("is running on another") } == 7)
  }

  @Test func planShowsOverviewOnlyForANewClusterAndSizeWarningsOnlyForNewOrResizedNodes() throws {
    var bench = Bench(seed: 74)
    bench.spec.nodes[4].size.vcpus = 1
    func text() throws -> String { PlanResult(bench.spec, try bench.plan()).lines.joined() }
    #expect(try text().hasPrefix("New cluster \(bench.spec.name): DC/OS "))
    #expect(try text().contains("56.0 GiB of memory") && text().contains("lxb001: dcos-net"))
    try bench.up(until: .machines)
    #expect(try !text().contains("New cluster") && !text().contains("dcos-net"))
    bench.spec.nodes[5].size.vcpus = 1
    #expect(try text().contains("warning: lxb002: dcos-net") && !text().contains("not running"))
  }

  @Test func wipeDeletesACloudInitSeedImageLeftByAKilledRun() throws {
    var bench = Bench(seed: 74)
    let wanted = bench.wanted
    let seed = Blueprint(bench.wanted).volumes(bench.spec.nodes[4]).seed
    bench.spec.nodes.remove(at: 4)
    try bench.up(until: .machines)
    bench.spec = wanted.spec
    _ = try Simulation.run(on: bench.cluster) {
      try await $0.context().hypervisors.named(nil).createVolume(
        VolumeDefinition(name: seed, capacity: ByteCount(bytes: 1), format: .raw),
        in: ClusterIdentity(wanted.spec).poolName)
    }
    #expect(try bench.wipe(["lxb001"]).status == .success && !bench.volumes.contains(seed))
  }
}
