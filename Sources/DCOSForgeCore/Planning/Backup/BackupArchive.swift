package import ForgeModel
package import ForgeNodeProtocol

/// A verified backup on this host; `docs/formats.md` lists its files.
package struct BackupArchive: Hashable, Sendable {
  package var path: String
  package var file: LocalArtifact
  package var clusterID: String
  package var release: String
  package var unpackedSize = ByteCount(bytes: 0)
  /// ISO 8601; nil without a manifest.
  package var created: String?
  /// Whether it holds the IAM database.
  package var hasUsers = false
  package var hasEtcd = false
  package var workloads = Workloads(apps: nil, pods: nil, groups: nil, jobs: nil)

  package init(path: String, file: LocalArtifact, clusterID: String, release: String) {
    self.path = path
    self.file = file
    self.clusterID = clusterID
    self.release = release
  }

  /// The data that a restore replaces.
  package var stores: [String] {
    ["ZooKeeper"] + (hasUsers ? ["the IAM database"] : []) + (hasEtcd ? ["etcd"] : [])
  }
}
