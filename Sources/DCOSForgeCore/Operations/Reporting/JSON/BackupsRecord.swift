import ForgeEvents
import ForgeNodeProtocol
package import ForgePlanning

package struct BackupsRecord: Encodable, Sendable {
  struct Backup: Encodable, Sendable {
    var path: String
    var kind: StoredBackup.Kind
    /// When the backup began, in ISO 8601 format in UTC.
    var created: String
    var seconds: Int64
    var bytes: Int64
    var version: String?
    var parts: [BackupStore]
    var missing: [String]
    var verified: Bool

    enum CodingKeys: String, CodingKey {
      case path, kind, created, bytes, version, parts, missing, verified
      case seconds = "age_seconds"
    }
  }

  var schema = 1
  var cluster: String
  /// The backups, oldest first.
  var backups: [Backup]

  /// Creates the record at `now`, in Unix milliseconds.
  package init(cluster: String, _ backups: [StoredBackup], at now: Int64) {
    self.cluster = cluster
    self.backups = backups.map {
      Backup(
        path: $0.path, kind: $0.kind, created: EventRecord.iso($0.time),
        seconds: now / 1000 - $0.time / 1000, bytes: $0.bytes, version: $0.contents?.release,
        parts: $0.contents?.parts ?? [], missing: $0.contents?.missing ?? [],
        verified: $0.contents?.isVerified ?? false)
    }
  }
}
