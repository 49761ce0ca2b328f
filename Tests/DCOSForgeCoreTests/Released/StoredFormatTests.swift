import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeGenconf
@testable import ForgeHealth
@testable import ForgeKeys
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// A cluster that an earlier dcosforge release created, loaded into the simulation exactly as it
/// was stored. Commits 96dbb5d and 52b4c04 created their clusters in the lab, and later releases in
/// their own simulation. The keys are throwaway keys. The stored metadata says `disk` where the lab
/// used a direct kernel boot.
private struct StoredCluster: Sendable {
  typealias Record = Release.Stored

  let cluster = SimulatedCluster(seed: 33)
  let scratch: Scratch
  let record: Record
  let directory: StateDirectory
  var spec: ClusterSpec
  private let genconf: GenconfFiles

  init(_ release: Release) throws {
    scratch = try Scratch()
    record = try JSONDecoder().decode(Record.self, from: Data(try release.bytes("stored.json")))
    (spec, genconf) = try release.inputs()
    directory = try StateDirectory(root: scratch.file("state"), cluster: spec.name)
    try release.fill(directory, keys: record.keys, journal: "journal.ndjson")
    try makeMachines()
    try #require(try up() == .success)
    let installer = "installer \(Blueprint.short(try wanted().installer.sum.description))"
    let installed = record.installed.map { $0.hasPrefix("installer ") ? installer : $0 }
    cluster.change { world in
      for (disk, node) in world.machines where node.installedFrom != nil {
        world.machines[disk]?.installedFrom = installed.joined(separator: "\n")
      }
    }
  }

  func wanted() throws -> WantedCluster {
    var wanted = Samples.wanted(spec)
    wanted.keys = try directory.keys(for: spec).all
    wanted.image.sum = try #require(SHA256Sum(record.base.dropFirst("base-".count).prefix(64)))
    wanted.genconf = genconf
    wanted.isFromFile = true
    return wanted
  }

  @discardableResult
  func run<Value: Sendable>(
    killAtChanges: Int? = nil,
    _ body: @escaping @Sendable (WantedCluster, ForgeContext) async throws -> Value
  ) throws -> Value {
    let wanted = try wanted()
    return try Simulation.run(on: cluster, killAtChanges: killAtChanges) {
      try await body(wanted, $0.context())
    }.value
  }

  private func makeMachines() throws {
    let record = record
    let cluster = cluster
    for pool in record.dataPools ?? [] {
      cluster.plantForeign(pool: PoolDefinition(name: pool.name, uuid: pool.uuid, path: pool.path))
    }
    try run { wanted, _ in
      let hypervisor = cluster.hypervisor
      let blueprint = Blueprint(wanted)
      let pool = record.pool.name
      var network = try #require(blueprint.network)
      network.uuid = record.network
      try await hypervisor.ensureNetwork(network)
      try await hypervisor.ensurePool(
        PoolDefinition(name: pool, uuid: record.pool.uuid, path: record.pool.path))
      try await hypervisor.createVolume(Self.volume(record.base), in: pool)
      for (name, lines) in record.metadata ?? [:] {
        try await hypervisor.uploadVolume(
          Self.volume(name), in: pool, from: .bytes(Array(lines.joined(separator: "\n").utf8))
        ) { _ in }
      }
      for stored in record.domains {
        let metadata = try #require(DomainXML.metadata(in: stored.mark.joined(separator: "\n")))
        let node = try #require(wanted.spec.node(metadata.node))
        var domain = blueprint.domain(node, on: HypervisorSpec(), usesKVM: true)
        domain.name = stored.name
        domain.uuid = stored.uuid
        domain.metadata = metadata
        domain.diskVolume = stored.disk
        domain.seedVolume = stored.seed
        domain.consoleVolume = stored.console
        for data in stored.data ?? [] {
          try await hypervisor.createVolume(Self.volume(data.name), in: data.pool)
        }
        let files = try CloudInit(wanted.spec, keys: wanted.keys).files(for: node)
        try await hypervisor.createVolume(Self.volume(stored.disk), in: pool)
        try await hypervisor.uploadVolume(
          Self.volume(stored.seed), in: pool,
          from: .bytes(try await SimulatedCluster.buildSeed(files))
        ) { _ in }
        try await hypervisor.defineDomain(domain)
        try await hypervisor.startDomain(uuid: stored.uuid)
      }
    }
  }

  static func volume(_ name: String) -> VolumeDefinition {
    VolumeDefinition(name: name, capacity: .gibibytes(8), format: .qcow2)
  }

  var agent: Record.Domain { record.domains[0] }
  var volumes: Set<String> { Set(cluster.state.pools.values.flatMap(\.volumes.keys)) }

  func onHypervisor(_ body: @escaping @Sendable (any Hypervisor) async throws -> Void) throws {
    try run { [cluster] _, _ in try await body(cluster.hypervisor) }
  }

  func cutPower() throws {
    try onHypervisor { [record] in
      for domain in record.domains { try await $0.destroyDomain(uuid: domain.uuid) }
    }
  }

  func plan() throws -> Plan {
    try run { try await Workflow(Request(), $0, context: $1).plan() }
  }

  func up() throws -> ForgeModel.ExitStatus {
    try run { try await Workflow(Request(), $0, context: $1).run(delegate: UnattendedDelegate()) }
      .status
  }

  func destroy(killAtChanges: Int? = nil) throws {
    try run(killAtChanges: killAtChanges) { try await Destroy($0.spec, context: $1).run() }
  }
}

@Suite(.limited(.cpu)) struct StoredFormatTests {
  /// The releases whose clusters are changed. The oldest one needs every migration.
  private static let releases = TestSize.only([Release.all[0]], of: Release.all)

  @Test(arguments: Release.all)
  func clusterFromAnEarlierReleaseNeedsNoChangesAndItsJournalIsReadable(_ release: Release) throws {
    let stored = try StoredCluster(release)
    let plan = try stored.plan()
    #expect(plan.refusals == [] && !plan.hasChanges && plan.warnings == [])
    var reader = JournalReader(path: stored.directory.journalPath)
    #expect(try reader.next().count > 50 && reader.unreadable == 0)
    #expect(try stored.run { try await Repair($0, context: $1).problems() } == [])
  }

  @Test(arguments: releases)
  func clusterFromAnEarlierReleaseStartsFromTheSameDisksAfterAPowerCut(_ release: Release) throws {
    var stored = try StoredCluster(release)
    let volumes = stored.volumes
    try stored.cutPower()
    #expect(try stored.plan().refusals == [])
    let problems = try stored.run { try await Repair($0, context: $1).problems() }
    #expect(problems?.map(\.resolution) == [.start, .start, .start])
    // A changed size makes `up` redefine the domain, and a deleted seed image makes it create a new
    // one.
    stored.spec.nodes[2].size.memory = .gibibytes(2)
    try stored.onHypervisor { [stored] in
      try await $0.deleteVolume(stored.agent.seed, in: stored.record.pool.name)
    }
    #expect(try stored.up() == .success)
    #expect(stored.volumes == volumes)
  }

  @Test(arguments: releases)
  func upChangesSSHKeysAndResolversInPlaceOnAClusterFromAnEarlierRelease(_ release: Release) throws
  {
    var stored = try StoredCluster(release)
    stored.spec.ssh.authorizedKeys = [Samples.publicLine(200)]
    stored.spec.network.resolvers = [Samples.address("9.9.9.9")]
    #expect(try stored.up() == .success)
    let own = try stored.wanted().keys.userPublicLine
    #expect(stored.cluster.state.staleSetting(of: stored.spec, userKey: own) == nil)
    #expect(try !stored.plan().hasChanges)
  }

  @Test(arguments: releases)
  func planNamesTheMissingDiskOfAClusterFromAnEarlierRelease(_ release: Release) throws {
    let stored = try StoredCluster(release)
    try stored.cutPower()
    try stored.onHypervisor {
      try await $0.deleteVolume(stored.agent.disk, in: stored.record.pool.name)
    }
    let plan = try stored.plan()
    guard stored.spec.nodes(.agent).allSatisfy(\.size.dataDisks.isEmpty) else {
      #expect(
        plan.needsConfirmation && plan.steps.contains { $0.reason.contains(stored.agent.disk) })
      return
    }
    #expect(plan.refusals.map { $0.observed.contains(stored.agent.disk) } == [true])
    #expect(PlanResult(stored.spec, plan).summary.hasPrefix("Refused: 1 problem"))
  }

  @Test(arguments: releases)
  func upRedefinesAnUndefinedDomainFromAnEarlierReleaseWithItsDisk(_ release: Release) throws {
    let stored = try StoredCluster(release)
    let volumes = stored.volumes
    try stored.cutPower()
    // This acts like `virsh undefine`, which leaves the console log in place.
    stored.cluster.change { $0.domains[stored.agent.uuid] = nil }
    #expect(try stored.up() == .success)
    #expect(stored.volumes == volumes)
  }

  /// The seed image is the agent's, as 0.5.0 built it with xorriso from the recorded keys.
  @Test func seedImageFromAnEarlierReleaseIdentifiesDisksThatHaveNoMetadata() async throws {
    var stored = try StoredCluster(.v050)
    let (path, agent, node) = (stored.scratch.file("seed.iso"), stored.agent, stored.spec.nodes[2])
    let packed = Release.v050.url("seed.iso.gz").path
    _ = try await LocalProgram.run(["/bin/sh", "-c", #"gzip -dc "$0" >"$1""#, packed, path])
    let image = Array(try Data(contentsOf: URL(filePath: path)))
    let seed = try #require(SeedIdentity(image: image))
    let keys = try stored.wanted().keys
    #expect(seed.address == node.address && seed.mac == "02:dc:0a:01:01:0d")
    #expect(seed.hostKey == keys.hosts[node.name]?.key.publicBytes)
    #expect(seed.userPublicLine == keys.userPublicLine)

    try stored.cutPower()
    stored.cluster.change { [pool = stored.record.pool.uuid] in
      $0.domains[agent.uuid] = nil
      $0.pools[pool]?.volumes[agent.disk.replacing(".qcow2", with: ".xml")] = nil
      $0.pools[pool]?.volumes[agent.seed]?.content = image
    }
    stored.spec.nodes[2].address = Samples.address("10.1.1.99")
    #expect(try stored.plan().refusals.map { $0.observed.contains("\(node.address)") } == [true])
    stored.spec.nodes[2] = node
    #expect(try stored.up() == .success)
    #expect(stored.cluster.state.domains[agent.uuid]?.definition?.diskVolume == agent.disk)
  }

  /// The guest identifies each disk by its serial number, which must not change.
  @Test(arguments: TestSize.sample(Release.sinceFormat3))
  func redefinedDomainFromAnEarlierReleaseKeepsItsDataDisks(_ release: Release) throws {
    let stored = try StoredCluster(release)
    try stored.cutPower()
    stored.cluster.change { $0.domains[stored.agent.uuid] = nil }
    #expect(try stored.up() == .success)
    let attached = stored.cluster.state.domains[stored.agent.uuid]?.definition?.dataVolumes.map {
      StoredCluster.Record.DataVolume(name: $0.volume.name, pool: $0.pool, serial: $0.serial)
    }
    #expect(attached == stored.agent.data && Set(attached?.map(\.pool) ?? []).count == 2)
  }

  @Test(arguments: releases)
  func clusterFromAnEarlierReleaseCanBeSnapshottedRestoredAndDiagnosed(_ release: Release) throws {
    let stored = try StoredCluster(release)
    try stored.run {
      try await Snapshots($0.spec, keys: $0.keys, context: $1).create("one")
      try await Snapshots($0.spec, keys: $0.keys, context: $1).restore("one")
    }
    #expect(try stored.up() == .success)
    try stored.cutPower()
    let diagnosis = try stored.run {
      await Diagnose($0.spec, keys: $0.keys, context: $1, redaction: Redaction()).run()
    }
    #expect(diagnosis.fault?.id == "machine-off")
  }

  @Test(arguments: releases)
  func wipeInAClusterFromAnEarlierReleaseDeletesOnlyTheWipedNodesVolumes(_ release: Release) throws
  {
    let stored = try StoredCluster(release)
    let foreign = ["debian-12.qcow2", "debian-12-seed.iso", "lxb001-12.qcow2", "lxb001-0.qcow2"]
    try stored.onHypervisor {
      for name in foreign {
        try await $0.createVolume(StoredCluster.volume(name), in: stored.record.pool.name)
      }
    }
    let before = stored.volumes
    let report = try stored.run { wanted, context in
      let delegate = UnattendedDelegate(ring: StoredKeys(stored.directory, wanted.spec))
      let request = Request(.wipe([wanted.spec.nodes[2].name], .cluster(until: .health)))
      return try await Workflow(request, wanted, context: context).run(delegate: delegate)
    }
    #expect(report.status == .success)
    let agent = stored.agent
    let own = [agent.disk, agent.seed, agent.console] + (agent.data ?? []).map(\.name)
    #expect(before.subtracting(stored.volumes).filter { !$0.hasSuffix(".xml") } == Set(own))
    let refusal = #expect(throws: ForgeError.self) { try stored.destroy() }
    #expect(refusal?.observed == foreign.sorted().joined(separator: ", "))
  }

  @Test(arguments: releases)
  func removedAgentFromAnEarlierReleaseReusesItsOldDisksWhenAddedBack(_ release: Release) throws {
    var stored = try StoredCluster(release)
    let agent = stored.agent
    let line = stored.spec.nodes.removeLast()
    #expect(try stored.up() == .success && stored.cluster.state.domains[agent.uuid] == nil)
    let kept = try stored.run { try await KeptDisks($0.spec, context: $1).list().disks }
    #expect(Set(kept.map(\.id.name)) == Set([agent.disk] + (agent.data ?? []).map(\.name)))
    stored.spec.nodes.append(line)
    #expect(try stored.up() == .success)
    #expect(stored.cluster.state.domains[agent.uuid]?.definition?.diskVolume == agent.disk)
    #expect(try stored.run { try await KeptDisks($0.spec, context: $1).list().disks } == [])
  }

  /// The agent is not in the cluster file, so only its domain ties its volumes to the cluster.
  @Test(arguments: releases)
  func destroyOfAClusterFromAnEarlierReleaseResumesAfterEveryKill(_ release: Release) throws {
    var stored = try StoredCluster(release)
    stored.spec.nodes.removeLast()
    var kills = 0
    while kills < 50, (try? stored.destroy(killAtChanges: 1)) == nil { kills += 1 }
    #expect((5..<50).contains(kills))
    let pools = stored.cluster.state.pools.values.map(\.definition.name)
    #expect(pools == (stored.record.dataPools ?? []).map(\.name))
    #expect(stored.volumes == [] && stored.cluster.state.domainRecords(on: "") == [])
  }

  @Test(arguments: Release.sinceFormat3)
  func backupFromAnEarlierReleaseIsReadWithAllItsDatabases(_ release: Release) async throws {
    let archive = try await BackupArchive.read(release.url("backup.tar.gz").path)
    #expect(archive.stores == [.zooKeeper, .users, .etcd])
  }

  @Test(arguments: Release.withOverlayLog)
  func overlayNetworkLogIsFoundInABackupFromAnEarlierRelease(_ release: Release) async throws {
    #expect(try await BackupArchive.read(release.url("backup.tar.gz").path).hasOverlay)
  }

  /// Each pair is a `config.yaml` and the generator inputs that commit 96dbb5d recorded for it.
  @Test(arguments: [
    ("rexray_config: {a: b}\n", "rexray_config {a: b}"),
    ("\"cluster_name\": x\n", "\"cluster_name\" x"),
    (
      "ui_banner_header_title: |\n  one\n\n  # two\n  three\n", "ui_banner_header_title | one three"
    ),
    ("{cluster_name: x, dns_search: y}\n", "{cluster_name x, dns_search: y}"),
  ])
  func genconfInputsRecordedInTheOldestFormatAreNotMistakenForAConfigurationChange(
    _ config: String, _ lines: String
  ) {
    var wanted = Samples.wanted()
    let script = String(decoding: ShippedGenconf.files[1].bytes, as: UTF8.self)
    wanted.genconf = GenconfFiles(config: Array(config.utf8), ipDetect: script)
    let head = Blueprint(wanted).generation.inputs.split(separator: "\n").prefix(2)
    let recorded = (head + ["genconf/ip-detect c3f94f7a8ebbbc3b", lines[...]]).joined(
      separator: "\n")
    let observed = Samples.complete(wanted) { .facts(Samples.goodFacts($0, generated: recorded)) }
    let plan = Planner(wanted, observed: observed).plan()
    #expect(plan.refusals == [] && !plan.hasChanges)
    wanted.genconf.ipDetect += "#"
    #expect(Planner(wanted, observed: observed).plan().refusals.count == 1)
  }
}
