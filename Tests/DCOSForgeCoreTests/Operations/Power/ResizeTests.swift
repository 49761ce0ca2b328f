import ForgeSupport
import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of how `up` applies changed VM sizes and data disks.
@Suite(.limited(.cpu)) struct ResizeTests {
  private static let mesos = DataDisk(mount: "/var/lib/mesos", size: .gibibytes(100))
  private static let volume = DataDisk(
    mount: "/dcos/volume0", size: .gibibytes(10), fileSystem: .xfs, pool: "ssd")

  private func bench(_ disks: [DataDisk] = [], seed: UInt64 = 1) throws -> Bench {
    var spec = Samples.spec
    spec.nodes[4].size.dataDisks = disks
    let foreignPool = InstalledWorlds.Setup(name: "pool with a volume of the same name") {
      $0.plantForeign(
        pool: PoolDefinition(
          name: "ssd", uuid: "f0f0f0f0-0000-4000-8000-000000000009", path: "/ssd"),
        volumes: [VolumeDefinition(name: "lxb001-1.qcow2", capacity: .gibibytes(1), format: .qcow2)]
      )
    }
    return try .installed(spec, seed: seed, after: foreignPool)
  }

  private func volumes(_ bench: Bench, _ text: String) -> [VolumeDefinition] {
    bench.cluster.state.pools.values.flatMap(\.volumes.values).map(\.definition)
      .filter { $0.name.contains(text) }
  }

  @Test func planShowsEachResizeWithItsDowntimeAndUpAppliesIt() throws {
    var bench = try bench()
    bench.spec.nodes[1].size.vcpus = 4
    bench.spec.nodes[4].size.disk = .gibibytes(80)
    bench.spec.nodes[5].size.memory = .gibibytes(4)
    let reasons = try bench.plan().steps.filter { $0.id.kind == .restart }.map(\.reason)
    try #require(reasons.count == 3)
    #expect(reasons[0] == "vcpus: 2 → 4; one reboot, the other masters keep the quorum")
    #expect(reasons[1].hasPrefix("disk: 60GiB → 80GiB; one reboot, drains 1 task: "))
    #expect(reasons[2].hasPrefix("memory: 8GiB → 4GiB; one reboot, drains 1 task: "))
    #expect(try bench.plan().warnings.contains { $0.hasSuffix("persistent volumes stay") })
    #expect(try bench.up().status == .success)
    #expect(bench.objects(of: "shut-down-domain") == ["lxzk01", "lxb001", "lxb002"])
    #expect(volumes(bench, "lxb001-1-").map(\.capacity).max() == .gibibytes(80))
    #expect(try !bench.plan().hasChanges)
  }

  @Test func resizeKilledAfterAnyChangeToTheClusterEndsWithTheSameResultOnTheNextUp() throws {
    var whole = try bench([Self.mesos])
    let world = whole.cluster.state
    whole.spec.nodes[2].size.memory = .gibibytes(9)
    whole.spec.nodes[4].size.disk = .gibibytes(61)
    whole.spec.nodes[4].size.dataDisks = [
      Self.volume, DataDisk(mount: Self.mesos.mount, size: .gibibytes(200)),
    ]
    try whole.up()
    let count = whole.cluster.state.changes - world.changes
    #expect(count == 16)
    for change in TestSize.sample(1...count) {
      let cluster = SimulatedCluster(beginningWith: world, seed: UInt64(change), faults: .none)
      let bench = Bench(cluster, spec: whole.spec)
      #expect(throws: Simulation.Failure.self) {
        try Simulated.up(on: cluster, wanted: bench.wanted, killAtChanges: world.changes + change)
      }
      #expect(try bench.up().status == .success, "change \(change)")
      #expect(try bench.metadata("lxb001") == whole.metadata("lxb001"), "change \(change)")
      #expect(try bench.node("lxb001").mounted == whole.spec.nodes[4].size.dataDisks)
      #expect(
        volumes(bench, ".data-").map(\.capacity).sorted() == [.gibibytes(10), .gibibytes(200)])
      #expect(bench.objects(of: "delete-volume").allSatisfy { $0.hasSuffix(".xml") })
    }
  }

  @Test func planRefusesResizesThatWouldLoseOrHideDataOrExceedWhatTheHypervisorHas() throws {
    let bench = try bench([Self.mesos])
    let changes: [(inout MachineSize) -> Void] = [
      { $0.disk = .gibibytes(59) }, { $0.dataDisks[0].size = .gibibytes(99) },
      { $0.dataDisks = [] },
      { $0.dataDisks[0].fileSystem = .xfs }, { $0.dataDisks[0].pool = "ssd" },
      { $0.dataDisks.append(DataDisk(mount: "/var/lib/docker", size: .gibibytes(9))) },
      { $0.dataDisks.append(DataDisk(mount: "/dcos/volume1", size: .gibibytes(9), pool: "none")) },
      { $0.memory = .gibibytes(128) },
    ]
    for (index, change) in changes.enumerated() {
      var changed = bench
      change(&changed.spec.nodes[4].size)
      #expect(try changed.plan().refusals.map(\.category) == [.refused], "change \(index)")
    }
  }

  @Test(arguments: [("DYNAMIC", 5000, true), ("DYNAMIC", 3000, false), ("STATIC", 7000, false)])
  func planRefusesToShrinkAgentMemoryBelowItsDynamicReservations(
    type: String, mem: Int, isRefused: Bool
  ) throws {
    var bench = try bench()
    bench.spec.nodes[4].size.memory = .gibibytes(4)
    let agent = bench.spec.nodes[4]
    let wanted = bench.wanted
    let state = """
      {"id": "S0", "frameworks": [], "resources": {"cpus": 2, "mem": 7168},
       "reserved_resources_full": {"kafka": [{"name": "mem", "scalar": {"value": \(mem)},
         "reservations": [{"type": "\(type)", "role": "kafka"}]}]}}
      """
    let output = ClusterQuery.text([(.agent, HTTPResult(url: "/state", text: state))])
    var observed = try Simulation.run(on: bench.cluster) { cluster in
      let context = cluster.context()
      let connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
      return try await Observer(
        blueprint: Blueprint(wanted), context: context, connections: connections
      ).observe()
    }.value
    observed.agents[agent.name] = try AgentStateReport(
      CommandResult(status: .exited(0), standardOutput: output), on: agent)
    let refusals = Planner(wanted, observed: observed).plan().refusals
    #expect(refusals.map(\.observed) == (isRefused ? ["memory: 8GiB → 4GiB"] : []))
  }

  @Test func wipeRefusesWhileTheDataDisksPoolIsMissing() throws {
    var bench = try bench()
    bench.spec.nodes[4].size.dataDisks = [DataDisk(mount: "/a", size: .gibibytes(1), pool: "none")]
    let error = #expect(throws: ForgeError.self) { try bench.wipe(["lxb001"]) }
    #expect(error?.subject == "pool none")
    #expect(bench.ring.all.hosts[Samples.name("lxb001")]?.generation == 1)
  }

  @Test func nodeWithoutDCOSIsResizedBeforeItsPrerequisitesAreInstalled() throws {
    var bench = try Bench.installed(until: .machines)
    bench.spec.nodes[1].size.disk = .gibibytes(70)
    let report = try bench.up()
    #expect(report.status == .success)
    let kinds = report.records.filter { $0.step.id.node == Samples.name("lxzk01") }.map(
      \.step.id.kind)
    let expected: [StepKind] = [.machine, .disks, .prerequisites]
    #expect(kinds.filter { expected.contains($0) || $0 == .restart } == expected)
  }

  @Test func wipeAndDestroyDeleteDataDisksInEveryPoolAndNothingElse() throws {
    var bench = try bench([Self.volume, Self.mesos])
    let old = volumes(bench, ".data-").map(\.name)
    #expect(old.count == 2)
    let report = try bench.wipe(["lxb001"], rejoins: true)
    #expect(report.status == .success)
    let erase = try #require(report.plan.steps.first { $0.id.kind == .eraseDisks })
    #expect(Set(erase.erasedDisks.map(\.name)).isSuperset(of: old))
    #expect(volumes(bench, ".data-").map { old.contains($0.name) } == [false, false])
    #expect(!report.plan.steps.contains { $0.id.kind == .preparedLayer })
    // With the disks removed from the cluster file, only the VM's metadata names their pool.
    bench.spec.nodes[4].size.dataDisks = []
    let spec = bench.spec
    let listed = try Simulation.run(on: bench.cluster) {
      try await Destroy(spec, context: $0.context()).inventory()
    }.value.filter { $0.hasPrefix("data disk") }
    #expect(listed.count == 2 && listed.contains("data disk /var/lib/mesos (100GiB) of lxb001"))
    try bench.destroy()
    #expect(bench.volumes == ["lxb001-1.qcow2"])
  }
}
