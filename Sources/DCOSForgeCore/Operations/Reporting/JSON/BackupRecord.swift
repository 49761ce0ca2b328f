import ForgeModel
package import ForgePlanning

/// The archive that `backup` wrote as a JSON value, schema 1.
package struct BackupRecord: Encodable, Sendable {
  var schema = 1
  var cluster: String
  var path: String
  var bytes: Int64
  var sha256: String
  var version: String
  /// ISO 8601 in UTC.
  var created: String?
  /// The files that a scheduler or database did not provide.
  var missing: [String]
  /// Whether the databases' files have a known format, and were read back.
  var verified: Bool

  package init(cluster: String, _ archive: BackupArchive, missing: String) {
    self.cluster = cluster
    path = archive.path
    bytes = archive.file.content.count
    sha256 = "\(archive.file.sum)"
    version = archive.release
    created = archive.created
    verified = archive.unverified.isEmpty
    self.missing = missing.split(separator: ", ").map(String.init)
  }
}
