import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests in which libvirt has lost all its definitions, but the pool's directory is intact.
@Suite(.limited(.cpu)) struct ReinstalledHostTests {
  private static let identity = ClusterIdentity(Samples.spec)
  private static let oldDefault = "/var/lib/libvirt/images/dcosforge-dcos_gsi"

  private func reinstalled(_ spec: ClusterSpec = Samples.spec) throws -> Bench {
    let bench = try Bench.installed(spec)
    bench.cluster.reinstallHypervisor(spec.hypervisors[0].name)
    return bench
  }

  private func expectUpRestoresCluster(_ bench: Bench) throws {
    let before = bench.cluster.state
    let plan = try bench.plan()
    #expect(plan.refusals.isEmpty && plan.losses.isEmpty)
    #expect(bench.cluster.state.changes == before.changes)
    #expect(try bench.up().status == .success)
    #expect(Set(bench.cluster.state.machines.keys) == Set(before.machines.keys))
    #expect(try !bench.plan().hasChanges)
  }

  private func addFile(_ name: String, backing: String? = nil, to bench: Bench) {
    let file = VolumeDefinition(
      name: name, capacity: .gibibytes(60), format: .qcow2, backing: backing)
    bench.cluster.change { world in
      for key in world.undefinedPools.keys {
        world.undefinedPools[key]?.volumes[name] = .init(definition: file)
      }
    }
  }

  @Test(arguments: TestSize.sample([Samples.spec, Samples.spec(on: 2), Samples.spec(on: 3)]))
  func upRestoresTheClusterFromItsExistingDisks(_ spec: ClusterSpec) throws {
    let bench = try reinstalled(spec)
    addFile("debian-12.qcow2", to: bench)
    try expectUpRestoresCluster(bench)
    bench.cluster.undefinePool(on: spec.hypervisors[0].name)
    try expectUpRestoresCluster(bench)
  }

  @Test(arguments: ["dcosforge-dcos_gsi", "by-hand"])
  func planAdvisesUndefiningAManuallyDefinedPoolAtTheOldDefaultPath(_ name: String) throws {
    var spec = Samples.spec
    spec.hypervisors[0].poolPath = Self.oldDefault
    var bench = try reinstalled(spec)
    bench.spec = Samples.spec
    bench.cluster.plantForeign(pool: PoolDefinition(name: name, uuid: "f", path: Self.oldDefault))
    #expect(try bench.plan().refusals.first?.next.first?.line.contains("pool-undefine") == true)
    bench.cluster.change { $0.pools["f"] = nil }
    try expectUpRestoresCluster(bench)
  }

  @Test func planAdvisesRedefiningAnUndefinedDataDiskPool() throws {
    var spec = Samples.spec
    var disk = DataDisk(mount: "/dcos/volume0", size: .gibibytes(1))
    disk.pool = "ssd"
    spec.nodes[4].size.dataDisks = [disk]
    let bench = Bench(seed: 2, spec: spec)
    bench.cluster.plantForeign(pool: PoolDefinition(name: "ssd", uuid: "f", path: "/ssd"))
    try bench.up()
    bench.cluster.reinstallHypervisor("")
    bench.cluster.change { $0.undefinePool("f") }
    #expect(try bench.plan().refusals.first?.next.first?.line.contains("pool-define-as") == true)
    bench.cluster.change { $0.pools["f"] = $0.undefinedPools.removeValue(forKey: "/ssd") }
    try expectUpRestoresCluster(bench)
  }

  @Test func planReportsAMissingPoolBeforeItAdvisesAWipeForANewDataDisk() throws {
    var bench = Bench(seed: 2)
    try bench.up()
    var disk = DataDisk(mount: "/var/lib/mesos", size: .gibibytes(1))
    disk.pool = "ssd"
    bench.spec.nodes[4].size.dataDisks = [disk]
    let first = try #require(try bench.plan().refusals.first)
    #expect(first.subject == "pool ssd")
    #expect(first.next.contains { $0.line.contains("pool-start ssd --build") })
  }

  @Test func planRefusesANodeWhoseDiskBacksAQcow2OverlayInThePoolDirectory() throws {
    let bench = try reinstalled()
    let disk = Self.identity.volumes(of: Samples.name("lxb001"), generation: 1).disk
    addFile("later.qcow2", backing: disk, to: bench)
    #expect(try bench.plan().refusals.map(\.subject) == ["lxb001"])
  }

  @Test func planRefusesAPoolDirectoryThatBelongsToAnotherCluster() throws {
    var spec = Samples.spec
    spec.hypervisors[0].poolPath = "/data/pool"
    var bench = try reinstalled(spec)
    bench.spec.name = "other"
    let failure = try bench.plan().refusals.first
    #expect(failure?.next.map(\.action) == [.edit, .revert] && bench.cluster.state.pools.isEmpty)
  }

  @Test func diskWithOldNamingSchemeIsRecognizedOnlyTogetherWithItsSeedImage() {
    let names = ["lxb001-1.qcow2", "lxb001-1-seed.iso"]
    #expect(Self.identity.hasNodeVolumes(among: names, domains: []))
    #expect(!Self.identity.hasNodeVolumes(among: [names[0]], domains: []))
    #expect(Self.identity.metadataVolumes(among: names) == [names[1]])
  }

  @Test func destroyDeletesTheDisksOfAnUndefinedPool() throws {
    let bench = try reinstalled()
    try bench.destroy()
    #expect(bench.cluster.state.undefinedPools.isEmpty && bench.volumes.isEmpty)
  }
}
