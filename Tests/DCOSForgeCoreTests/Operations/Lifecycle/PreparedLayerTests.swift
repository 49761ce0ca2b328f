import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of prepared layers, which `wipe` builds, as does an `up` that can set up only a few nodes
/// at a time.
@Suite(.limited(.cpu)) struct PreparedLayerTests {
  private static let agent = Samples.name("lxb001")

  private func layers(_ bench: Bench) -> [String] {
    bench.volumes.filter(PreparedLayer.owns)
  }

  private func backingVolume(_ bench: Bench, _ name: String) throws -> String? {
    let node = try #require(bench.spec.nodes.first { $0.name == Samples.name(name) })
    let disk = Blueprint(bench.wanted).diskVolume(node).name
    return bench.cluster.state.pools.values.first { $0.volumes[disk] != nil }?
      .volumes[disk]?.definition.backing
  }

  private func outcome(_ report: RunReport, _ kind: StepKind) -> StepOutcome? {
    report.records.first { $0.step.id.kind == kind }?.outcome
  }

  // MARK: layer names

  @Test func preparedLayerNameChangesWithItsContentsButNotWithNodeIdentity() throws {
    let wanted = Samples.wanted()
    let nodes = wanted.spec.nodes
    func key(_ wanted: WantedCluster, _ index: Int = 4) -> String {
      Blueprint(wanted).layer(wanted.spec.nodes[index]).disk.name
    }
    #expect(PreparedLayer.owns(key(wanted)))
    // Masters and agents have the same prerequisites, but the bootstrap node has different ones.
    #expect(nodes[1].role == .master && nodes[4].role == .agent)
    #expect(key(wanted, 1) == key(wanted, 4) && key(wanted, 5) == key(wanted, 4))
    #expect(key(wanted, 0) != key(wanted, 4))
    let changes: [(inout WantedCluster) -> Void] = [
      { $0.image.sum = SHA256Sum(hashing: [1]) }, { $0.spec.packages.dockerVersion = "17.06.2.ce" },
      { $0.spec.dcos.version = DCOSVersion(1, 12, 0) },
      { $0.spec.nodes[4].size.disk = .gibibytes(99) }, { $0.spec.ssh.user = "centos" },
      { $0.keys.userPublicLine = "ssh-ed25519 other" },
      { $0.spec.network.resolvers = [Samples.address("9.9.9.9")] },
    ]
    var keys = [key(wanted)]
    for change in changes {
      var other = wanted
      change(&other)
      keys.append(key(other))
    }
    #expect(Set(keys).count == changes.count + 1)
    // A node's address and generation do not affect the name of its prepared layer.
    var same = wanted
    same.spec.nodes[4].address = Samples.address("10.1.1.77")
    same.keys.hosts[Self.agent]?.generation = 7
    #expect(key(same) == key(wanted))
  }

  @Test(arguments: [
    ("prepared-0123456789abcdef.qcow2", true), ("prepared-0123456789abcdef.sealed", true),
    ("prepared-0123456789abcdef", false), ("prepared-1.qcow2", false),
    ("prepared-0123456789abcdeg.qcow2", false), ("0123456789abcdef.qcow2", false),
  ])
  func preparedLayersAreDistinguishedFromOtherVolumesByName(_ name: String, _ isLayer: Bool) {
    #expect(PreparedLayer.owns(name) == isLayer)
  }

  // MARK: planning

  private func plan(
    wiping names: [String], uses: Bool = true, volumes: [String] = [],
    _ change: (inout ObservedCluster) -> Void = { _ in }
  ) -> [StepID] {
    var wanted = Samples.wanted()
    var observed = Samples.complete(wanted).recordingWipe(of: names.map(Samples.name))
    observed.only.poolContents?.volumes += volumes
    change(&observed)
    for name in names { wanted.keys.hosts[Samples.name(name)]?.generation = 2 }
    return Planner(
      wanted, observed: observed, wiped: names.map(Samples.name), rejoins: false,
      usesPreparedLayer: uses
    ).plan().steps.map(\.id)
      .filter { $0.kind == .preparedLayer }
  }

  @Test func wipePlansToBuildEachMissingOrIncompletePreparedLayerOnce() {
    let blueprint = Blueprint(Samples.wanted())
    let layer = blueprint.layer(blueprint.wanted.spec.nodes[4])
    let first = StepID(.preparedLayer, Self.agent)
    #expect(plan(wiping: ["lxb001", "lxb002"]) == [first])
    #expect(
      plan(wiping: ["lxcm02", "lxb001"]) == [StepID(.preparedLayer, Samples.name("lxcm02")), first])
    #expect(plan(wiping: ["lxb001"], uses: false) == [])
    #expect(plan(wiping: ["lxb001"], volumes: [layer.disk.name, layer.seal.name]) == [])
    for half in [layer.disk.name, layer.seal.name] {
      #expect(plan(wiping: ["lxb001"], volumes: [half]) == [first])
    }
  }

  /// The VM that began the layer may still run on the disk that a new build would recreate.
  @Test func preparedLayerIsNotBuiltWhileAnotherVMsBuildOfItIsUnfinished() {
    for (node, steps) in [(6, []), (4, [StepID(.preparedLayer, Self.agent)])] {
      #expect(
        plan(wiping: ["lxb001"]) { observed in
          observed.only.domains[node].metadata?.reset(to: .buildingLayer)
        } == steps)
    }
  }

  /// The layer keeps the keys of its builder, so it must not outlive the revocation of one.
  @Test func layerThatAcceptsAnotherOperatorIsNotUsedWithoutThatOperator() {
    var wanted = Samples.wanted()
    let alone = Blueprint(wanted).layer(wanted.spec.nodes[4])
    wanted.otherUserKeys = [Samples.publicLine(200)]
    #expect(Blueprint(wanted).layer(wanted.spec.nodes[4]) != alone)
  }

  @Test func upBuildsNoPreparedLayerWhenTheDCOSInstallerIsSmall() {
    let planner = Planner(Samples.wanted(), observed: Samples.empty)
    #expect(!planner.plan().steps.contains { $0.id.kind == .preparedLayer })
  }

  // MARK: simulated runs

  @Test func secondWipeReusesThePreparedLayerThatTheFirstWipeBuilt() throws {
    let bench = try Bench.installed()
    #expect(layers(bench) == [])
    #expect(try bench.wipe(["lxb001"]).status == .success)
    #expect(layers(bench).count == 2)
    let layer = try #require(layers(bench).first)
    #expect(try backingVolume(bench, "lxb001") == layer)
    try bench.up()
    let second = try bench.wipe(["lxzk02"], rejoins: true)
    #expect(second.status == .success)
    #expect(!second.plan.steps.contains { $0.id.kind == .preparedLayer })
    #expect(try backingVolume(bench, "lxzk02") == layer)
    guard case .unchanged? = outcome(second, .prerequisites) else {
      Issue.record("\(String(describing: outcome(second, .prerequisites)))")
      return
    }
    #expect(try !bench.up().plan.hasChanges)
    #expect(layers(bench).count == 2)
  }

  @Test func wipeIsFasterOnceThePreparedLayerExists() throws {
    var bench = try Bench.installed()
    bench.usesLayer = false
    func prepared(_ report: RunReport) throws -> Duration {
      let record = try #require(report.records.first { $0.step.id.kind == .prerequisites })
      return record.ended - record.started
    }
    let without = try bench.wipe(["lxb001"], rejoins: true)
    #expect(layers(bench) == [])
    bench.usesLayer = true
    let making = try bench.wipe(["lxb002"], rejoins: true)
    let with = try bench.wipe(["lxb003"], rejoins: true)
    #expect(making.status == .success && with.status == .success)
    print("wiped \(without.elapsed), with a layer \(making.elapsed), then \(with.elapsed)")
    #expect(try prepared(without) > .seconds(30))
    #expect(try prepared(making) < .seconds(2) && prepared(with) < .seconds(2))
    #expect(making.elapsed > with.elapsed)
  }

  /// Emulated VMs are set up only a few at a time, so a shared layer makes them all ready sooner.
  @Test func upBuildsAPreparedLayerAndIsFasterWhenFewNodesCanBeSetUpAtOnce() throws {
    var spec = Samples.spec
    spec.parallel.preparations = 2
    var times: [Bool: Duration] = [:]
    // Times are summed over several seeds to even out chance. A simulated VM's speed is derived
    // from its disk's name, and a prepared layer's name changes with the inputs from which it is
    // built.
    for (seed, usesLayer) in TestSize.every(5, of: 211...230).flatMap({ [($0, false), ($0, true)] })
    {
      var bench = Bench(seed: UInt64(seed), spec: spec)
      bench.usesLayer = usesLayer
      let report = try bench.up()
      #expect(report.status == .success)
      #expect(layers(bench).count == (usesLayer ? 2 : 0))
      let image = Blueprint(bench.wanted).baseVolume.name
      for node in spec.nodes {
        let wanted = usesLayer && node.role != .bootstrap ? layers(bench).first : image
        #expect(try backingVolume(bench, node.name.description) == wanted)
      }
      times[usesLayer, default: .zero] += report.elapsed
    }
    let with = try #require(times[true])
    let without = try #require(times[false])
    #expect(with < without * 0.95, "\(with / without)")
  }

  @Test func wipeUsesTheBaseImageWhenPreparedLayersAreDisabled() throws {
    var bench = try Bench.installed()
    try #require(try bench.wipe(["lxb001"]).status == .success)
    bench.usesLayer = false
    #expect(try bench.wipe(["lxb002"]).status == .success)
    #expect(try backingVolume(bench, "lxb002") == Blueprint(bench.wanted).baseVolume.name)
  }

  /// Other disks may already use the layer as their backing volume.
  @Test func preparedLayerThatAnotherRunBuiltAfterPlanningIsNotBuiltAgain() throws {
    let bench = try Bench.installed()
    let wanted = bench.wanted
    let ring = bench.ring
    let report = try Simulation.run(on: bench.cluster) { cluster in
      @Sendable func wipe(_ node: NodeName) -> Workflow {
        Workflow(Request(.wipe([node], .machines(of: [node]))), wanted, context: cluster.context())
      }
      let slow = UnattendedDelegate(
        ring: ring,
        beforeRun: {
          try await wipe(Samples.name("lxb002")).run(delegate: UnattendedDelegate(ring: ring))
            .check()
        })
      return try await wipe(Self.agent).run(delegate: slow)
    }.value
    #expect(report.status == .success)
    let there = try #require(layers(bench).first)
    #expect(outcome(report, .preparedLayer) == .unchanged("\(there) already exists"))
    #expect(try backingVolume(bench, "lxb001") == there && backingVolume(bench, "lxb002") == there)
  }

  @Test func upCreatesANewAgentFromAnExistingPreparedLayer() throws {
    var spec = Samples.spec
    let last = spec.nodes.removeLast()
    var bench = try Bench.installed(spec)
    #expect(try bench.wipe(["lxb001"], rejoins: true).status == .success)
    bench.spec.nodes.append(last)
    #expect(try bench.up().status == .success)
    #expect(try backingVolume(bench, "lxb003") == layers(bench).first)
  }

  @Test func wipingAllNodesBuildsOnePreparedLayerPerKindOfNode() throws {
    let bench = try Bench.installed()
    #expect(try bench.wipe([], rejoins: true).status == .success)
    #expect(layers(bench).count == 4)
    try bench.destroy(keepingImage: true)
    #expect(layers(bench).count == 4 && bench.volumes.count == 5)
  }

  @Test func failedBuildOfAPreparedLayerIsReportedAndTheNodeUsesTheBaseImage() throws {
    let bench = try Bench.installed()
    bench.cluster.plant(.prerequisiteFails(Self.agent, times: nil))
    let report = try bench.wipe(["lxb001"])
    #expect(report.status == .step)
    let failure = try #require(report.records.compactMap(\.failure).first)
    #expect(failure.advice.contains("--no-prepared-layer"))
    #expect(report.records.filter { $0.failure != nil }.map(\.step.id.kind) == [.preparedLayer])
    #expect(layers(bench) == [])
    #expect(try backingVolume(bench, "lxb001") == Blueprint(bench.wanted).baseVolume.name)
    bench.cluster.removeFaults()
    #expect(try bench.up().status == .success)
  }

  @Test func buildingAPreparedLayerTimesOutIfTheVMNeverPowersOff() throws {
    let bench = try Bench.installed()
    bench.cluster.plant(.neverPowersOff(Self.agent))
    let report = try bench.wipe(["lxb001"])
    #expect(report.status == .timeout)
    #expect(report.records.filter { $0.failure != nil }.map(\.step.id.kind) == [.preparedLayer])
    #expect(layers(bench) == [])
    #expect(try bench.up().status == .success)
  }

  @Test func fullDiskLeavesNoIncompletePreparedLayerBehind() throws {
    let bench = try Bench.installed()
    // The disk fills up at the third volume that the wipe creates, because the first two are copies
    // of the old VM's metadata.
    bench.cluster.plant(.diskFull(atVolume: bench.cluster.state.volumesMade + 3))
    #expect(try bench.wipe(["lxb001"]).status == .hypervisor)
    #expect(layers(bench) == [])
    #expect(try bench.up().status == .success)
    #expect(try bench.wipe(["lxb002"]).status == .success)
    #expect(layers(bench).count == 2)
  }

  /// A VM that only builds a layer must never be mistaken for the node's real VM.
  @Test func vmLeftFromAnUnfinishedDiskImageBuildIsReportedByRepairAndFixedByUp() throws {
    let bench = try Bench.installed()
    var metadata = try bench.metadata("lxb001")
    metadata.reset(to: .buildingLayer)
    let changed = metadata
    let uuid = ClusterIdentity(bench.spec).domainUUID(Self.agent)
    bench.cluster.change { $0.domains[uuid]?.record.metadata = changed }
    let wanted = bench.wanted
    let problems = try Simulation.run(on: bench.cluster) { cluster in
      try await Repair(wanted, context: cluster.context()).problems() ?? []
    }.value
    #expect(problems.map(\.resolution) == [.make])
    #expect(problems.first?.seen.contains("prepared layer") == true)
    #expect(try bench.up().status == .success)
    #expect(try !bench.metadata("lxb001").isLayerBuilder)
  }
}
