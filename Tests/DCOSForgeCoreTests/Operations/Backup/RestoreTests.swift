import ForgeDCOS
import ForgeSupport
import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeHealth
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

@Suite(.limited(.cpu)) struct RestoreTests {
  private static let masters = Samples.spec.nodes(.master).map(\.name)

  /// A healthy cluster whose ZooKeeper data has changed since the backup.
  private let world: SimulatedWorld
  private var backup: BackupArchive

  init() throws {
    var world = try InstalledWorlds.world()
    for disk in world.machines.keys { world.machines[disk]?.data.content = "newer" }
    self.world = world
    backup = BackupArchive(
      path: "backup.tar.gz", file: LocalArtifact(bytes: Array("saved".utf8)),
      clusterID: "simulated", release: "1.11.2")
    backup.hasUsers = true
  }

  /// Returns a cluster that aborts if ZooKeeper servers with old and restored data run at once.
  private func cluster(seed: UInt64 = 1, faults: FaultPlan = .none) -> SimulatedCluster {
    let cluster = SimulatedCluster(beginningWith: world, seed: seed, faults: faults)
    cluster.observe { _, world in
      let running = Self.masters.compactMap(world.node).filter(\.runsZooKeeper)
      return Set(running.map(\.data.content)).count > 1 ? "old and restored data run together" : nil
    }
    return cluster
  }

  private func restore(
    on cluster: SimulatedCluster, force: Bool = false, destroysVolumes: Bool = false,
    only stores: [BackupStore]? = nil, killAtChanges: Int? = nil
  ) throws -> RunReport {
    var wanted = Restoration(backup)
    wanted.force = force
    wanted.destroysVolumes = destroysVolumes
    wanted.stores = stores ?? wanted.stores
    return try Simulation.run(on: cluster, killAtChanges: killAtChanges) { [wanted] cluster in
      let restore = Restore(
        wanted, onto: Samples.spec, keys: Samples.wanted().keys, context: cluster.context())
      return try await restore.run()
    }.value
  }

  private func expectRestored(_ cluster: SimulatedCluster, _ comment: Comment? = nil) {
    let masters = Self.masters.compactMap(cluster.state.node)
    #expect(masters.map(\.data.content) == ["saved", "saved", "saved"], comment)
    #expect(masters.map(\.replacedData.first) == ["newer", "newer", "newer"], comment)
    let addresses = Samples.spec.nodes(.master).map(\.address)
    #expect(masters.allSatisfy { $0.data.members == addresses }, comment)
  }

  @Test(arguments: [BackupStore.zooKeeper, .users])
  func confirmationWarnsThatAppsWillStartOnlyWhenZooKeeperIsRestored(store: BackupStore) throws {
    var wanted = Restoration(backup)
    wanted.stores = [store]
    let lines = try Simulation.run(on: cluster()) { [wanted] cluster in
      var lines: [String] = []
      _ = try await Restore(
        wanted, onto: Samples.spec, keys: Samples.wanted().keys, context: cluster.context()
      ).run(delegate: UnattendedDelegate()) { lines = $0 }
      return lines
    }.value
    let isAnnounced = lines.contains { $0.hasPrefix("the backup's apps and jobs will start on") }
    #expect(isAnnounced == (store == .zooKeeper))
  }

  @Test(arguments: TestSize.sample([false, true]))
  func restoreResumesAfterDcosforgeIsKilledAtAnyChangeToTheCluster(rebooting: Bool) throws {
    let whole = cluster()
    #expect(try restore(on: whole).status == .success)
    expectRestored(whole)
    let count = whole.state.changes - world.changes
    #expect(count == 25)
    for change in TestSize.sample(1...count) {
      let cluster = cluster(seed: UInt64(change))
      #expect(throws: Simulation.Failure.self) {
        try restore(on: cluster, killAtChanges: world.changes + change)
      }
      if rebooting {
        for master in Self.masters { cluster.reboot(master) }
        _ = try Simulation.run(on: cluster) { try await $0.clock.sleep(for: .seconds(600)) }
      }
      #expect(try restore(on: cluster).status == .success, "change \(change)")
      expectRestored(cluster, "change \(change)")
    }
  }

  @Test(arguments: TestSize.sample(1...12))
  func restoreRetriesAfterADroppedConnection(command: Int) throws {
    let cluster = cluster(faults: [.connectionDropped(Self.masters[1], atCommand: command + 2)])
    let report = try restore(on: cluster)
    #expect(report.status == .success)
    let replaced = try #require(
      report.records.filter { $0.step.id.kind == .replaceData }.map(\.ended).max())
    #expect(
      report.records.allSatisfy { $0.step.id.kind != .resumeServices || $0.started >= replaced })
    expectRestored(cluster)
  }

  @Test func restoreRefusesBackupOfAnotherVersionOrClusterBeforeAnyChange() throws {
    var version = self
    var foreign = self
    version.backup.release = "1.13.7"
    foreign.backup.clusterID = "another"
    let cluster = cluster()
    let errors = [
      #expect(throws: ForgeError.self) { try version.restore(on: cluster, force: true) },
      #expect(throws: ForgeError.self) { try foreign.restore(on: cluster) },
    ]
    #expect(
      errors.map { $0?.summary }
        == ["the backup is from another DC/OS version", "the backup is from another cluster"])
    #expect(cluster.state.changes == world.changes)
    #expect(try foreign.restore(on: cluster, force: true).status == .success)
  }

  @Test(arguments: [(1, "will stay down"), (2, "will stay short"), (0, nil)])
  mutating func planNamesAnAppOfTheBackupWhoseVolumesNoAgentHas(replicas: Int, outage: String?)
    throws
  {
    let cluster = cluster()
    if replicas == 2 {
      _ = cluster.change { $0.startResidentApp("db", on: Samples.name("lxb001"), writing: "") }
      let volume = try #require(cluster.state.marathon.residents["db"]?.volume)
      backup.uuids = [try #require(PersistentVolume.uuid(in: volume))]
    }
    let app = #"{"id":"/db","instances":\#(replicas),"container":{"volumes":[{"persistent":{}}]}}"#
    backup.listings["apps.json"] = Array(#"{"apps":[\#(app)]}"#.utf8)
    let outlooks = try restore(on: cluster, force: true).plan.outlooks.filter { $0.staysDown > 0 }
    #expect(
      outlooks.map { $0.gap?.prefix { $0 != ":" }.description } == (outage.map { [$0] } ?? []))
  }

  /// Lists the persistent volume `old` on lxb001 and the task on lxb002 in the backup.
  private mutating func listVolumesAndTasks(of cluster: SimulatedCluster) throws {
    let volume = #"{"name":"disk","disk":{"persistence":{"id":"old"}}}"#
    let agent =
      #"{"id":"S0","hostname":"name","pid":"slave(1)@10.1.1.13:5051","active":true,"#
      + #""reserved_resources_full":{"db":[\#(volume)]}}"#
    let number = try #require(cluster.state.node(Samples.name("lxb002"))).taskNumber
    backup.listings = [
      "slaves.json": Array(#"{"slaves":[\#(agent)]}"#.utf8),
      "state.json": Array(#"{"frameworks":[{"tasks":[{"id":"task-\#(number)-of-lxb002"}]}]}"#.utf8),
    ]
  }

  /// The restore asks the agents directly, because Mesos has no leader when ZooKeeper is lost.
  @Test(arguments: [false, true])
  mutating func restoreRefusesToDestroyAPersistentVolumeNewerThanTheBackupEvenWithForce(
    isMesosDown: Bool
  )
    throws
  {
    let agent = Samples.name("lxb001")
    let cluster = cluster(faults: [.hasVolume(agent, "old"), .hasVolume(agent, "new")])
    try listVolumesAndTasks(of: cluster)
    let outage = isMesosDown ? Self.masters.map { Fault.componentFails($0, .mesosMaster) } : []
    for fault in outage { cluster.plant(fault) }
    let test = self
    let error = #expect(throws: ForgeError.self) { try test.restore(on: cluster, force: true) }
    #expect(error?.category == .refused && error?.observed == "lxb001: persistent volume new")
    #expect(cluster.state.changes == world.changes)

    cluster.change { $0.faults.removeAll(where: outage.contains) }
    #expect(try restore(on: cluster, only: [.users]).status == .success)
    #expect(Self.masters.allSatisfy { cluster.state.node($0)?.data.content == "newer" })
    let report = try restore(on: cluster, destroysVolumes: true)
    #expect(report.status == .success)
    #expect(report.losses.contains { $0.key == Loss.Key(.erase, .volume("new"), of: agent) })
    let killed = report.plan.losses.filter { $0.key.object == .tasks }
    #expect(killed.map { "\($0.key.node?.description ?? "")" } == ["lxb001", "lxb003"])
    #expect(killed.allSatisfy { $0.detail.hasPrefix("1 task started since the backup (task-") })
  }

  @Test func restoreTreatsAllVolumesAsAtRiskWhenTheBackupListsNone() throws {
    let cluster = cluster(faults: [.hasVolume(Samples.name("lxb001"), "old")])
    let error = #expect(throws: ForgeError.self) { try restore(on: cluster) }
    #expect(error?.summary.hasPrefix("the restore would destroy 1 persistent volume") == true)
  }

  @Test func restoreRefusesAnAgentThatCannotBeAskedForItsVolumes() {
    var observed = Samples.complete()
    observed.checkpointedVolumes[Samples.name("lxb003")] = nil
    let plan = Samples.plan(.restore(Restoration(backup)), on: observed)
    let unknown = plan.losses.filter { $0.detail.hasPrefix("any persistent volumes") }
    #expect(unknown.map(\.key) == [Loss.Key(.erase, .data, of: Samples.name("lxb003"))])
    #expect(unknown.allSatisfy { $0.awaitsReturn })
    #expect(plan.refusals.first?.next.first?.command == .dcosforge("start"))
  }

  @Test func restoreRefusesAnAgentThatOnlyMesosKnows() {
    var observed = Samples.complete()
    let agents = ["10.1.1.13", "10.1.1.99"].map {
      AgentsReport.Agent(hostname: $0, id: "S-\($0)", isActive: true, cpus: 1, memory: 1)
    }
    observed.listedAgents = AgentsReport(agents: agents, source: "")
    let plan = Samples.plan(.restore(Restoration(backup)), on: observed)
    #expect(plan.refusals.first?.observed.hasSuffix("lacks the agents at 10.1.1.99") == true)
  }

  @Test mutating func volumeWithAUUIDIsKnownOnlyIfZooKeepersDataHasIt() {
    let ids = [1, 2].map { ResidentApp.volume(of: "db", number: $0) } + ["plain"]
    let volumes = ids.map { #"{"name":"disk","disk":{"persistence":{"id":"\#($0)"}}}"# }
    let agent =
      #"{"id":"S0","hostname":"h","active":true,"#
      + #""reserved_resources_full":{"db":[\#(volumes.joined(separator: ","))]}}"#
    backup.listings["slaves.json"] = Array(#"{"slaves":[\#(agent)]}"#.utf8)
    backup.uuids = [String(ids[0].suffix(36))]
    #expect(backup.knownVolumes(among: Set(ids + ["other"])) == [ids[0], "plain"])
  }

  @Test func unfinishedRestoreDegradesTheClusterAndKeepsEveryArchive() throws {
    let cluster = cluster()
    func read() throws -> (verdict: ClusterHealth.Verdict, reason: String?) {
      try Simulation.run(on: cluster) { cluster in
        let (keys, context) = (Samples.wanted().keys, cluster.context())
        return (
          await Status(Samples.spec, keys: keys, context: context).read().verdict,
          await Backup(Samples.spec, keys: keys, context: context).reasonToKeepAll()?.summary
        )
      }.value
    }
    #expect(try read() == (.healthy, nil))
    cluster.change { world in
      guard let disk = world.node(Self.masters[2])?.disk else { return }
      world.machines[disk]?.restoreMark = UnfinishedRestore(.resumed, nil)
    }
    #expect(try read() == (.degraded, "a restore is unfinished"))
  }

  @Test func backupSucceedsButRestoreFailsWhenOneMasterIsDown() throws {
    let cluster = cluster()
    cluster.powerOff(Self.masters[0])
    let report = try Simulation.run(on: cluster) { cluster in
      try await cluster.clock.sleep(for: .seconds(120))
      let connections = NodeConnections(
        Samples.spec, keys: Samples.wanted().keys, shell: cluster.shell)
      let backup = NodeBackup(Samples.spec, connections: connections)
      return try await backup.save(try await backup.sources()[0], includingData: true, to: nil)
    }.value
    #expect(report.sum == SHA256Sum(hashing: Array("newer".utf8)))
    let error = #expect(throws: ForgeError.self) { try restore(on: cluster) }
    #expect(error?.category == .unreachable)
    #expect(cluster.state.ensemble.serving.count == 2)
  }

  @Test(arguments: [
    ("simulated", true, "S-10.1.1.13", false), ("lost", true, "S-10.1.1.13", true),
    ("lost", true, "of another cluster", false), ("lost", false, "S-10.1.1.13", false),
  ])
  mutating func overlayNetworkStateIsRestoredOnlyWhenMastersWereReplacedButTheAgentsWereKept(
    id: String, hasOverlay: Bool, agent: String, isRestored: Bool
  ) throws {
    backup.clusterID = id
    backup.hasOverlay = hasOverlay
    backup.listings["slaves.json"] = Array(
      #"{"slaves":[{"id":"\#(agent)","hostname":"10.1.1.13","active":true}]}"#.utf8)
    let plan = try restore(on: cluster(), force: true).plan
    #expect(
      plan.steps.contains {
        $0.action == .stageBackup(Samples.name("lxzk01"), replacesOverlay: true)
      } == isRestored)
    #expect(plan.warnings.contains { $0.contains("docker network rm") } == (id == "lost"))
  }
}
