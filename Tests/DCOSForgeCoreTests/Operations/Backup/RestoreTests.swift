@testable import ForgePorts
@testable import DCOSForgeCore
@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeSimulation
@testable import ForgeTestSupport
import ForgeNodeProtocol
import ForgeSupport
import Testing

@Suite struct RestoreTests {
  private static let masters = Samples.spec.nodes(.master).map(\.name)

  /// A healthy cluster whose ZooKeeper has changed since the backup.
  private static let world: SimulatedWorld = {
    let cluster = SimulatedCluster(seed: 3)
    _ = try? Simulated.up(on: cluster)
    cluster.change { world in
      for disk in world.machines.keys { world.machines[disk]?.data.content = "newer" }
    }
    return cluster.state
  }()

  private var backup: BackupArchive

  init() {
    backup = BackupArchive(
      path: "backup.tar.gz", file: LocalArtifact(bytes: Array("saved".utf8)),
      clusterID: "simulated", release: "1.11.2")
    backup.hasUsers = true
  }

  /// It ends the run if servers with and without the backup's data ever run together.
  private func cluster(seed: UInt64 = 1, faults: FaultPlan = .none) -> SimulatedCluster {
    let cluster = SimulatedCluster(beginningWith: Self.world, seed: seed, faults: faults)
    cluster.observe { _, world in
      let running = Self.masters.compactMap(world.node).filter(\.runsZooKeeper)
      return Set(running.map(\.data.content)).count > 1 ? "old and restored data run together" : nil
    }
    return cluster
  }

  private func restore(
    on cluster: SimulatedCluster, force: Bool = false, killAtChanges: Int? = nil
  ) throws -> RunReport {
    try Simulation.run(on: cluster, killAtChanges: killAtChanges) { cluster in
      let restore = Restore(
        backup, onto: Samples.spec, keys: Samples.wanted().keys, context: cluster.context())
      _ = try await restore.check(force: force)
      return try await restore.run()
    }.value
  }

  private func expectRestored(_ cluster: SimulatedCluster, _ comment: Comment? = nil) {
    let masters = Self.masters.compactMap(cluster.state.node)
    #expect(masters.map(\.data.content) == ["saved", "saved", "saved"], comment)
    #expect(masters.map(\.replacedData.first) == ["newer", "newer", "newer"], comment)
  }

  @Test(arguments: [false, true])
  func killedAtEveryChangeItFinishesWhenRunAgain(rebooting: Bool) throws {
    let whole = cluster()
    #expect(try restore(on: whole).status == .success)
    expectRestored(whole)
    let count = whole.state.changes - Self.world.changes
    #expect(count == 13)
    for change in 1...count {
      let cluster = cluster(seed: UInt64(change))
      #expect(throws: Simulation.Failure.self) {
        try restore(on: cluster, killAtChanges: Self.world.changes + change)
      }
      if rebooting {
        for master in Self.masters { cluster.reboot(master) }
        _ = try Simulation.run(on: cluster) { try await $0.clock.sleep(for: .seconds(600)) }
      }
      #expect(try restore(on: cluster).status == .success, "change \(change)")
      expectRestored(cluster, "change \(change)")
    }
  }

  @Test(arguments: 1...12)
  func aDroppedConnectionIsRetried(command: Int) throws {
    let cluster = cluster(faults: [.connectionDropped(Self.masters[1], atCommand: command + 2)])
    let report = try restore(on: cluster)
    #expect(report.status == .success)
    let replaced = try #require(
      report.records.filter { $0.step.id.kind == .replaceData }.map(\.ended).max())
    #expect(
      report.records.allSatisfy { $0.step.id.kind != .resumeServices || $0.started >= replaced })
    expectRestored(cluster)
  }

  @Test func whatDoesNotFitIsRefusedBeforeAnythingStops() throws {
    var (version, foreign) = (self, self)
    (version.backup.release, foreign.backup.clusterID) = ("1.13.7", "another")
    let cluster = cluster()
    let errors = [
      #expect(throws: ForgeError.self) { try version.restore(on: cluster, force: true) },
      #expect(throws: ForgeError.self) { try foreign.restore(on: cluster) },
    ]
    #expect(
      errors.map { $0?.summary }
        == ["the backup is from another DC/OS version", "the backup is from another cluster"])
    #expect(cluster.state.changes == Self.world.changes)
    #expect(try foreign.restore(on: cluster, force: true).status == .success)
  }

  @Test func withAMasterDownABackupWorksAndARestoreIsRefused() throws {
    let cluster = cluster()
    cluster.powerOff(Self.masters[0])
    let report = try Simulation.run(on: cluster) { cluster in
      try await cluster.clock.sleep(for: .seconds(120))
      let connections = NodeConnections(
        Samples.spec, keys: Samples.wanted().keys, shell: cluster.shell)
      let backup = NodeBackup(Samples.spec, connections: connections)
      return try await backup.save(try await backup.source(), includingData: true, to: nil)
    }.value
    #expect(report.sum == SHA256Sum(hashing: Array("newer".utf8)))
    let error = #expect(throws: ForgeError.self) { try restore(on: cluster) }
    #expect(error?.category == .unreachable)
    #expect(cluster.state.ensemble.serving.count == 2)
  }
}
