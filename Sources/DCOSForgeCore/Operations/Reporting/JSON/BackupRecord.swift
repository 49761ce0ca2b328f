import ForgeModel
package import ForgePlanning

package struct BackupRecord: Encodable, Sendable {
  var schema = 1
  var cluster: String
  var path: String
  var bytes: Int64
  var sha256: String
  var version: String
  /// The creation time, in ISO 8601 format in UTC.
  var created: String?
  /// The files that the archive lacks, because a scheduler or database did not provide them.
  var missing: [String]
  /// Whether the archive's database files have a known format and were read back successfully.
  var verified: Bool
  /// The paths of the archives that `--keep` deleted.
  var deleted: [String]

  package init(cluster: String, _ archive: BackupArchive, deleted: [String]) {
    self.cluster = cluster
    path = archive.path
    bytes = archive.file.content.count
    sha256 = "\(archive.file.sum)"
    version = archive.release
    created = archive.created
    verified = archive.unverified.isEmpty
    missing = StoredBackup.Contents(archive).missing
    self.deleted = deleted
  }
}
