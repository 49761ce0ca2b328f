import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgeSupport

package struct BackupResult: PrintedResult {
  private let cluster: String
  private let backups: [StoredBackup]
  private let now: Int64

  /// Creates the text at `now`, in Unix milliseconds.
  package init(cluster: String, _ backups: [StoredBackup], at now: Int64) {
    self.cluster = cluster
    self.backups = backups
    self.now = now
  }

  package var record: BackupsRecord { BackupsRecord(cluster: cluster, backups, at: now) }

  package var lines: [String] {
    guard !backups.isEmpty else { return ["\(cluster): no backups"] }
    var table = Table(
      header: ["AGE", "SIZE", "KIND", "DC/OS", "PARTS", "PATH"], rightAligned: 0..<2)
    for backup in backups {
      let seconds = now / 1000 - backup.time / 1000
      let age =
        seconds < 2 * 86400 ? Duration.seconds(max(seconds, 0)).brief : "\(seconds / 86400)d"
      table.add([
        backup.time > now ? "future" : age,
        "\(ByteCount(bytes: backup.bytes).rounded)", backup.kind.rawValue,
        backup.contents?.release ?? "", backup.contents.map(Self.parts) ?? "unreadable",
        backup.path,
      ])
    }
    return table.lines
  }

  private static func parts(of contents: StoredBackup.Contents) -> String {
    let lacking = contents.missingDatabases.map { "lacks \($0.rawValue)" }
    let flaws = lacking + (contents.isVerified ? [] : ["unverified"])
    return contents.parts.map(\.rawValue).joined(separator: ",")
      + (flaws.isEmpty ? "" : " (\(flaws.joined(separator: ", ")))")
  }
}
