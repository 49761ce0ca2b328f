import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that dcosforge handles a change made with virsh, or refuses before it changes anything.
@Suite(.limited(.cpu)) struct VirshTests {
  private static let agent = Samples.name("a1")
  private static let identity = ClusterIdentity(Samples.spec)
  private static let volumes = identity.volumes(of: agent, generation: 1)

  /// Returns a cluster in which `nodes[2]` is the first agent and alone has a data disk.
  private func running(hosts: Int = 1, agents: Int = 1) throws -> Bench {
    var spec = Samples.cluster(masters: 1, agents: agents, publicAgents: 0)
    spec.nodes[2].size.dataDisks = [DataDisk(mount: "/dcos/volume0", size: .gibibytes(1))]
    spec.spread(over: hosts)
    return try Bench.installed(spec)
  }

  @discardableResult
  private func virsh(_ action: VirshAction, _ bench: Bench) -> @Sendable () -> Void {
    bench.cluster.applyAccident(.virsh(action, Self.agent))
  }

  private func delete(_ names: [String], _ bench: Bench) {
    bench.cluster.change { world in
      for name in names { world.pools[Self.identity.poolUUID]?.volumes[name] = nil }
    }
  }

  private func run(_ bench: Bench, _ body: @escaping @Sendable (ForgeContext) async throws -> Void)
    throws
  {
    _ = try Simulation.run(on: bench.cluster) { try await body($0.context()) }
  }

  private func expectRefusal(
    _ text: String, _ bench: Bench, at location: SourceLocation = #_sourceLocation,
    _ body: () throws -> Void
  ) throws {
    let changes = bench.cluster.state.changes
    let error = try #require(throws: ForgeError.self, sourceLocation: location, performing: body)
    let message = "\(error.summary) \(error.observed) \(error.advice)"
    #expect(
      error.category == .refused && message.contains(text), "\(message)", sourceLocation: location)
    #expect(bench.cluster.state.changes == changes, sourceLocation: location)
  }

  @Test(arguments: [false, true]) func upRefusesARenamedClusterInsteadOfDuplicatingItsVMs(
    isStopped: Bool
  ) throws {
    var bench = try running(hosts: 2)
    if isStopped { try bench.power(.stop) }
    bench.spec.name = "prod"
    try expectRefusal("set `cluster: dcos_gsi`", bench) { try bench.up() }
  }

  @Test(arguments: [
    (VirshAction.clone, "is in use by another domain"), (.migrate, "has more than one VM"),
    (.migrateAndUndefine, "more than one copy"), (.snapshotAndUndefine, "qemu-img commit"),
  ])
  func upRefusesToStartADuplicatedVMOrAnOutdatedDisk(_ action: VirshAction, _ text: String) throws {
    let bench = try running(hosts: 2)
    let disk = try bench.node("a1").disk
    let followAdvice = virsh(action, bench)
    try expectRefusal(text, bench) { try bench.up() }
    if [.clone, .migrate].contains(action) {
      try expectRefusal(text, bench) { try bench.power(.start) }
    }
    followAdvice()
    #expect(try bench.up().status == .success && bench.node("a1").disk == disk)
  }

  /// The test also checks that the simulation would flag such a start if it were allowed.
  @Test(arguments: [(VirshAction.clone, "twin: "), (.snapshotAndUndefine, "rollback: ")])
  func vmStartIsRefusedIfVirshClonedTheVMOrPutAnOverlayOnItsDiskAfterPlanning(
    _ action: VirshAction, _ violation: String
  ) throws {
    let bench = try running()
    let vm = try #require(bench.cluster.state.domains.named("dcos_gsi-a1"))
    let definition = try #require(vm.definition)
    virsh(action, bench)
    var record = vm.record
    record.state = .shutoff
    let calls: [@Sendable (LossGate) async throws -> Void] = [
      { try await $0.define(definition, on: "") }, { [record] in try await $0.start(record) },
    ]
    for call in calls {
      try expectRefusal("another", bench) {
        try run(bench) { try await call(LossGate([], identity: Self.identity, context: $0)) }
      }
    }
    var world = bench.cluster.state
    world.domains[vm.record.uuid] = vm
    let seen = InvariantState(bench.spec, secret: "secret").start(
      "start-domain", vm.record.name, world)
    #expect(seen?.hasPrefix(violation) == true)
  }

  @Test(arguments: [true, false]) func planRefusesAVMIfANewerCopyOfItsDiskExists(isCopyNewer: Bool)
    throws
  {
    let bench = try running(hosts: 2)
    virsh(.migrate, bench)
    bench.cluster.change { world in
      world.migrationLeftovers = []
      for (key, pool) in world.pools {
        let isCopy = pool.volumes[Self.volumes.disk]?.isOutdated
        world.pools[key]?.volumes[Self.volumes.disk]?.modified = isCopy == isCopyNewer ? 2 : 1
      }
    }
    #expect(
      try bench.plan().refusals.map(\.summary)
        == (isCopyNewer ? ["has a newer copy of its disk"] : []))
  }

  @Test func upRefusesToGrowADiskThatHasAnExternalSnapshot() throws {
    var bench = try running()
    virsh(.snapshot, bench)
    bench.spec.nodes[2].size.dataDisks[0].size = .gibibytes(2)
    try expectRefusal("virsh -c qemu:///system blockcommit dcos_gsi-a1 vdc --base", bench) {
      try bench.up()
    }
  }

  @Test(arguments: [false, true]) func wipeAndDestroyEraseExternalSnapshotsWithTheirVM(
    destroys: Bool
  ) throws {
    let bench = try running()
    virsh(.snapshot, bench)
    if destroys {
      try bench.destroy()
    } else {
      #expect(try bench.wipe(["a1"]).losses.count { $0.detail.hasPrefix("external snapshot") } == 2)
    }
    #expect(!bench.volumes.contains { $0.hasPrefix("a1-1-") })
  }

  @Test func wipeRefusesToEraseARemovedVMsDiskThatBacksAQcow2Overlay() throws {
    let bench = try running()
    virsh(.snapshotAndUndefine, bench)
    try expectRefusal("is backed by a volume", bench) { _ = try bench.wipe(["a1"]) }
  }

  @Test func upRefusesToRetireAVMWithAQcow2OverlayOutsideThePool() throws {
    var bench = try running(agents: 2)
    bench.changeDomain("a1") {
      $0.disks[0].backing = $0.disks[0].chain
      $0.disks[0].path = "/srv/top"
    }
    bench.spec.nodes.remove(at: 2)
    try expectRefusal("writes to /srv/top", bench) { try bench.up() }
  }

  @Test(arguments: [(1, false), (3, true)])
  func qcow2OverlayBlocksAVMStartOnlyIfItIsNewerThanItsBackingDisk(written: Int64, isRefused: Bool)
  {
    let size = ByteCount.mebibytes(1)
    var vm = DomainRecord(name: "vm", uuid: "u", state: .shutoff, metadata: nil)
    vm.disks = [.init("/p/disk", target: "vda")]
    var files = ["/p/disk": 2, "/p/top": written].mapValues {
      VolumeRecord(name: "", capacity: size, allocation: size, modified: $0)
    }
    files["/p/top"]?.backing = "/p//disk"
    files["/p//disk"] = files["/p/disk"]
    let usage = DiskUsage(Self.identity, on: "", domains: [vm], pools: [], files: files)
    #expect((usage.refusal(writing: "/p/disk", by: "u", of: nil) != nil) == isRefused)
  }

  @Test(arguments: [(1, "commit -b /p/disk /p/top"), (9, "is newer: move mid, top out")])
  func adviceIsToCommitQcow2OverlaysOnlyIfTheyAreNewerThanTheDisk(written: Int64, advice: String) {
    let size = ByteCount.mebibytes(1)
    var files = ["/p/disk": written, "/p/mid": 2, "/p/top": 3].mapValues {
      VolumeRecord(name: "", capacity: size, allocation: size, modified: $0)
    }
    files["/p/mid"]?.backing = "/p/disk"
    files["/p/top"]?.backing = "/p/mid"
    let usage = DiskUsage(Self.identity, on: "", domains: [], pools: [], files: files)
    #expect(usage.refusal(writing: "/p/disk", by: "u", of: nil)?.advice.contains(advice) == true)
  }

  @Test func qcow2OverlayIsDetectedEvenIfItsBackingPathGoesThroughASymbolicLink() {
    let size = ByteCount.mebibytes(1)
    var top = VolumeRecord(name: "top", capacity: size, allocation: size, modified: 1)
    top.backing = "/link/" + Self.volumes.disk
    let usage = DiskUsage(Self.identity, on: "", domains: [], pools: [], files: ["/p/top": top])
    #expect(usage.overlays(of: "/p/" + Self.volumes.disk) == ["/p/top"])
  }

  @Test(arguments: [".sealed", ".qcow2"])
  func sharedPreparedLayerThatVMsStillUseIsNeitherRebuiltNorErased(
    deleted: String
  ) throws {
    let bench = try running(agents: 3)
    _ = try bench.wipe(["a2"], rejoins: true)
    let layer = Blueprint(bench.wanted).layer(bench.spec.nodes[3]).disk.name
    delete(bench.volumes.filter { PreparedLayer.owns($0) && $0.hasSuffix(deleted) }, bench)
    #expect(try bench.wipe(["a3"]).status == .success)
    #expect(bench.objects(of: "create-volume").count { $0.hasSuffix(layer) } == 1)
    try expectRefusal("would be erased", bench) {
      try run(bench) {
        try await LossGate([], identity: Self.identity, context: $0).erase(
          VolumeID(layer, in: Self.identity.poolName, on: ""))
      }
    }
  }

  @Test func upRebootsASavedVMToApplyItsNewSize() throws {
    var bench = try running()
    virsh(.save, bench)
    bench.spec.nodes[2].size.memory = .gibibytes(9)
    #expect(try bench.up().status == .success)
    #expect(try bench.node("a1").boots == 2 && bench.metadata("a1").parts[.memory] == "9GiB")
  }

  @Test func snapshotCreateAndRestoreSucceedAfterVirshSaveOfAVM() throws {
    let bench = try running()
    let spec = bench.spec
    let keys = bench.wanted.keys
    virsh(.save, bench)
    try run(bench) { try await Snapshots(spec, keys: keys, context: $0).create("a") }
    #expect(
      try bench.up().status == .success && bench.objects(of: "shut-down-domain").contains("a1"))
    virsh(.save, bench)
    try run(bench) { try await Snapshots(spec, keys: keys, context: $0).restore("a") }
    #expect(try bench.up().status == .success && bench.node("a1").boots == 3)
  }

  /// dcosforge 0.1.0 stored no metadata volume next to a VM's disks. Without that volume, the old
  /// settings are read from the seed image and the other volumes.
  @Test(arguments: [true, false]) func upRefusesAnUndefinedNodeWhoseAddressOrDataDisksChanged(
    hasMetadata: Bool
  ) throws {
    let bench = try running()
    _ = bench.cluster.applyAccident(.undefined(Self.agent))
    delete([hasMetadata ? Self.volumes.seed : Self.volumes.metadataVolume], bench)
    var shifted = bench
    var bare = bench
    shifted.spec.nodes[2].address = Samples.address("10.1.1.20")
    try expectRefusal("10.1.1.13 → 10.1.1.20", bench) { try shifted.up() }
    bare.spec.nodes[2].size.dataDisks = []
    try expectRefusal("/dcos/volume0", bench) { try bare.up() }
    #expect(try bench.up().status == .success && !bench.plan().hasChanges)
  }

  /// The volume that stores a copy of the VM's metadata is not written while the VM records a
  /// pending wipe, so `up` must cancel the wipe to recreate it.
  @Test func upCancelsAWipeRecordedOnlyOnTheVMAndRecreatesItsDeletedMetadataVolume() throws {
    let bench = try running()
    delete([Self.volumes.metadataVolume], bench)
    bench.cluster.recordWipe(of: [Self.agent])
    #expect(try bench.up().status == .success && !bench.metadata("a1").isPendingReplacement)
    #expect(bench.volumes.contains(Self.volumes.metadataVolume))
  }

  @Test func upKeepsAnUndefinedVMsHostKeyAndAdvisesAdoptIfTheLocalKeyDiffers() throws {
    let bench = try running()
    let key = try bench.metadata("a1").parts[.hostKey]
    _ = bench.cluster.applyAccident(.undefined(Self.agent))
    var wanted = bench.wanted
    wanted.keys.hosts[Self.agent]?.key.publicBytes[0] = 99
    let report = try Simulated.up(on: bench.cluster, wanted: wanted).report
    #expect(report.status == .success && report.plan.warnings.joined().contains("adopt"))
    #expect(try bench.metadata("a1").parts[.hostKey] == key && bench.node("a1").isUp)
  }

  @Test func wrongAddressForARedefinedVMCanBeCorrectedWithoutLosingItsDisk() throws {
    let bench = try running()
    let disk = try bench.node("a1").disk
    _ = bench.cluster.applyAccident(.undefined(Self.agent))
    delete([Self.volumes.metadataVolume], bench)
    // Corrupt the seed image so that dcosforge cannot read the address, although the guest still
    // can.
    bench.cluster.change {
      $0.pools[Self.identity.poolUUID]?.volumes[Self.volumes.seed]?.content.insert(
        contentsOf: "\"address\" \"\"\n".utf8, at: 0)
    }
    var shifted = bench
    shifted.spec.nodes[2].address = Samples.address("10.1.1.20")
    #expect(try shifted.up().status != .success && bench.metadata("a1").parts[.hostKey] == nil)
    #expect(try bench.up().status == .success && bench.node("a1").disk == disk)
    #expect(try !bench.plan().hasChanges && bench.metadata("a1").parts[.hostKey] != nil)
  }

  @Test(arguments: ["a1", "m1"]) func planListsDataLossWhenAnUndefinedNodesDiskIsMissing(
    _ name: String
  ) throws {
    let bench = try running()
    let node = Samples.name(name)
    _ = bench.cluster.applyAccident(.undefined(node))
    #expect(try !bench.plan().losses.contains { $0.key.object == .data })
    delete(name == "m1" ? bench.volumes.filter { $0.hasPrefix("m1-") } : [Self.volumes.disk], bench)
    #expect(try bench.plan().losses.map(\.key).contains(.init(.detach, .data, of: node)))
  }
}
