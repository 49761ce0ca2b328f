@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeSupport
@testable import ForgeWorld

/// The random operator's backups, which are kept in memory.
final class OperatorBackups: Sendable {
  private let cluster: SimulatedCluster
  private let archives = Locked<[BackupArchive]>([])

  /// Begins with one backup of the cluster as it is.
  init(of cluster: SimulatedCluster, _ spec: ClusterSpec) {
    self.cluster = cluster
    add(LocalArtifact(bytes: Array((cluster.state.marathonData?.content ?? "").utf8)), spec)
  }

  /// Returns the archive at `/backups/NUMBER`, or the latest one for any other path.
  func archive(at path: String) -> BackupArchive {
    archives.withLock { all in all.first { $0.path == path } ?? all[all.count - 1] }
  }

  /// The data that the latest archive holds.
  var latest: SimulatedData { Self.data(in: archive(at: "").file) }

  /// Takes the first archive that `backup` would call complete. An archive of the simulation has no
  /// files to read its last zxid from, so that comes from the master's disk.
  func take(_ wanted: WantedCluster, _ context: ForgeContext) async throws {
    let connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    let backup = NodeBackup(wanted.spec, connections: connections)
    let file = try await connections.closing {
      for master in try await backup.sources() {
        let zxid = String(cluster.state.marathonData?.zxid ?? 0, radix: 16)
        let committed = CommittedZxid([.serving(.leader, zxid: zxid)])
        let file = try await backup.saveOffline(master, to: nil).file
        let last = UInt64(cluster.state.node(master.name)?.dataOnDisk.zxid ?? 0)
        if committed.shortfall(ofDataEndingAt: last) == nil { return file }
      }
      throw ForgeError(.step, "the backup is incomplete")
    }
    add(file, wanted.spec)
  }

  private static func data(in file: LocalArtifact) -> SimulatedData {
    guard case .bytes(let bytes) = file.content else { return SimulatedData() }
    return SimulatedData(content: String(decoding: bytes, as: UTF8.self))
  }

  private func add(_ file: LocalArtifact, _ spec: ClusterSpec) {
    let agents = cluster.state.agentList(only: nil)
    archives.withLock { all in
      var archive = BackupArchive(
        path: "/backups/\(all.count)", file: file, clusterID: "simulated",
        release: "\(spec.dcos.version)")
      let listings = ["slaves.json": agents, "weights.json": #"{"get_weights":{}}"#]
      archive.listings = listings.mapValues { Array($0.utf8) }
      archive.uuids = Set(Self.data(in: file).volumes.compactMap(PersistentVolume.uuid))
      all.append(archive)
    }
  }
}
