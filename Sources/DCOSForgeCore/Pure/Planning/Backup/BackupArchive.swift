package import ForgeModel
package import ForgeNodeProtocol

/// A verified backup archive on the workstation. `docs/formats.md` lists the files in it.
package struct BackupArchive: Hashable, Sendable {
  package var path: String
  package var file: LocalArtifact
  package var clusterID: String
  /// This is the DC/OS version that the backup was taken from. It is empty in an archive written by
  /// dcosforge commit 52b4c04, which contains only a link to `dcos-version.json`.
  package var release: String
  /// This text lists the DC/OS packages that were active when the backup was taken, in the format
  /// in which a node reports its own (``NodeDescription/Record/packages``).
  package var packages = ""
  package var unpackedSize = ByteCount(bytes: 0)
  /// The creation time is in ISO 8601 format, and is nil if the archive has no manifest.
  package var created: String?
  /// This is true if the archive contains the IAM database.
  package var hasUsers = false
  package var hasEtcd = false
  /// This is true if the archive contains the overlay network's replicated log, which dcosforge
  /// 0.2.0 and earlier did not save.
  package var hasOverlay = false
  /// These parts of the backup could not be verified, because their files are in an unknown format.
  package var unverified: [BackupStore] = []
  /// This text from the backup's manifest names the files that could not be saved.
  package var missing = ""
  /// These are the saved API responses of the schedulers and Mesos, keyed by file name.
  package var listings: [String: [UInt8]] = [:]

  package init(path: String, file: LocalArtifact, clusterID: String, release: String) {
    self.path = path
    self.file = file
    self.clusterID = clusterID
    self.release = release
  }

  /// Returns whether a node runs the DC/OS version that the backup was taken from.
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
