package import ForgeModel
package import ForgeNodeProtocol

/// A verified backup on this host; `docs/formats.md` lists its files.
package struct BackupArchive: Hashable, Sendable {
  package var path: String
  package var file: LocalArtifact
  package var clusterID: String
  /// Empty in an archive of 52b4c04, which holds only a link to `dcos-version.json`.
  package var release: String
  /// As ``NodeDescription/Record/packages``.
  package var packages = ""
  package var unpackedSize = ByteCount(bytes: 0)
  /// ISO 8601; nil without a manifest.
  package var created: String?
  /// Whether it holds the IAM database.
  package var hasUsers = false
  package var hasEtcd = false
  /// Whether it holds the overlay network's replicated log, as none up to 0.2.0 does.
  package var hasOverlay = false
  /// The stores whose files are in a format that cannot be read back here.
  package var unverified: [BackupStore] = []
  /// The files that could not be saved, as its manifest names them.
  package var missing = ""
  /// What the schedulers and Mesos listed, by file name.
  package var listings: [String: [UInt8]] = [:]

  package init(path: String, file: LocalArtifact, clusterID: String, release: String) {
    self.path = path
    self.file = file
    self.clusterID = clusterID
    self.release = release
  }

  /// Whether a node runs the DC/OS version that the backup was taken from.
  package func hasVersion(of node: NodeDescription) -> Bool {
    guard release.isEmpty else { return release == node.release }
    // The IDs of all packages but those of the configuration follow from the version.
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

  package var workloads: Workloads {
    Workloads(
      apps: listings["apps.json"], pods: listings["pods.json"], groups: nil,
      jobs: listings["jobs.json"])
  }

  package var state: SavedState {
    SavedState(state: listings["state.json"], slaves: listings["slaves.json"])
  }

  package var settings: MesosSettings? {
    MesosSettings(
      quota: listings["quota.json"], weights: listings["weights.json"],
      maintenance: listings["maintenance.json"])
  }
}
