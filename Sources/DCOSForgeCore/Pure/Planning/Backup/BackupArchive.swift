package import ForgeModel
package import ForgeNodeProtocol

/// A verified backup archive on the workstation. `docs/formats.md` lists the files in it.
package struct BackupArchive: Hashable, Sendable {
  package var path: String
  package var file: LocalArtifact
  package var clusterID: String
  /// The DC/OS version that the backup was taken from. It is empty in an archive written by
  /// dcosforge commit 52b4c04, which contains only a link to `dcos-version.json`.
  package var release: String
  /// The active DC/OS packages: the targets of the links in `/opt/mesosphere/active`, one per line.
  package var packages = ""
  package var unpackedSize = ByteCount(bytes: 0)
  /// The creation time in ISO 8601, or nil if the archive has no manifest.
  package var created: String?
  /// The number of ZooKeeper's last transaction in the archive.
  package var lastZxid: UInt64 = 0
  /// Whether the archive contains the IAM database.
  package var hasUsers = false
  package var hasEtcd = false
  /// Whether the overlay network's replicated log is included. dcosforge up to 0.2.0 omits it.
  package var hasOverlay = false
  /// The parts that could not be verified, because their files have an unknown format.
  package var unverified: [BackupStore] = []
  /// The manifest's text about the files that could not be saved.
  package var missing = ""
  /// The saved API responses of the schedulers and Mesos, by file name.
  package var listings: [String: [UInt8]] = [:]
  /// The UUIDs in the ZooKeeper data that a restore would load.
  package var uuids: Set<String> = []

  package init(path: String, file: LocalArtifact, clusterID: String, release: String) {
    self.path = path
    self.file = file
    self.clusterID = clusterID
    self.release = release
  }

  package func hasVersion(of node: NodeDescription) -> Bool {
    guard release.isEmpty else { return release == node.release }
    // Without a recorded version, the package IDs are compared instead. The DC/OS version
    // determines all of them except those of the configuration packages.
    let ids = [packages, node.about.packages].map { links in
      Set(
        links.split(separator: "\n").compactMap { $0.split(separator: "/").last }
          .filter { !$0.contains("--setup_") })
    }
    return !ids[0].isEmpty && ids[0] == ids[1]
  }

  package var stores: [BackupStore] {
    [.zooKeeper] + (hasUsers ? [.users] : []) + (hasEtcd ? [.etcd] : [])
      + (settings == nil ? [] : [.mesos])
  }

  package var unverifiedWarning: String {
    "warning: cannot verify that \(unverified.names) will load: the files have an unknown format"
  }

  package var definitions: Definitions {
    Definitions(
      apps: listings["apps.json"], pods: listings["pods.json"], groups: nil,
      jobs: listings["jobs.json"])
  }

  package var state: SavedState {
    SavedState(state: listings["state.json"], slaves: listings["slaves.json"])
  }

  /// Returns those of the persistent volumes that the restored schedulers would know. What Mesos
  /// listed counts only for an ID without a UUID, whose framework keeps its state in its own way.
  package func knownVolumes(among ids: Set<String>) -> Set<String> {
    let listed = Set(state.volumes?.map(\.id) ?? [])
    return ids.filter { PersistentVolume.uuid(in: $0).map(uuids.contains) ?? listed.contains($0) }
  }

  package var settings: MesosSettings? {
    MesosSettings(
      quota: listings["quota.json"], weights: listings["weights.json"],
      maintenance: listings["maintenance.json"])
  }
}
