package import ForgeModel
import ForgeSupport

package struct BackupRequest: Hashable, Sendable {
  /// This is the address of the master that is queried for the apps, jobs and agents to back up. It
  /// is nil when backing up an agent.
  package var master: IPv4Address?
  /// If true, the backup includes ZooKeeper's data, the IAM database and etcd.
  package var includesData: Bool
  /// The cluster's name is written to the backup's manifest.
  package var cluster: String
  /// These other masters are queried if a service on this master does not respond.
  package var peers: [IPv4Address] = []
  /// If true, a database that cannot be dumped is omitted from the backup instead of failing it.
  package var isPartial = false
  /// If true, DC/OS's services are stopped during the backup, so Mesos's replicated logs are saved
  /// but the IAM database cannot be dumped.
  package var isOffline = false
  /// If true, the backup also includes the older snapshots that ZooKeeper can fall back on, with
  /// their transaction logs.
  package var includesOlderSnapshots = false
  /// If true, the task only deletes the archive that an earlier request left on the node.
  package var onlyRemovesArchive = false

  package init(of cluster: String, master: IPv4Address? = nil, includesData: Bool = false) {
    self.cluster = cluster
    self.master = master
    self.includesData = includesData
  }
}

/// Describes the backup archive that a node created.
package struct BackupReport: Hashable, Sendable {
  /// The result that a node prints after trying to create a backup archive.
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "backup"

    /// This is the exit status of the backup on the node, or nil if it did not finish.
    package var status: Int?
    package var path: String
    /// This is the archive's SHA-256, or empty if there is no archive.
    package var sum: String
    /// This is the backup archive's size in bytes.
    @InRange<NodeNumbers.Size> package var size: Int64
    /// This names the files that the backup lacks because a scheduler or database failed to provide
    /// them.
    package var missing = ""
    package var hasOlderSnapshots = false
    package var log: String

    package init(status: Int?, path: String, sum: String, size: Int64, log: String = "") {
      self.size = size
      self.status = status
      self.path = path
      self.sum = sum
      self.log = log
    }
  }

  /// The script exits with this status if a database could not be dumped.
  private static let databaseDown = 69

  package var path: String
  package var sum: SHA256Sum
  package var size: ByteCount
  /// This names the files that the backup lacks because a scheduler or database failed to provide
  /// them, and is empty if the backup is complete.
  package var missing: String
  /// This is true if ZooKeeper has more than one complete snapshot on the node.
  package var hasOlderSnapshots: Bool

  /// Parses a node's output from creating a backup archive. Throws a `step` error if the node
  /// created no archive.
  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "creating the backup"
    let report = try NodeReport(result, of: action, on: node.description)
    let record: Record = try report.record(Record.kind, of: action, on: node.description)
    guard record.status == 0, let sum = SHA256Sum(record.sum) else {
      throw ForgeError(
        .step, "backup failed", on: node.description,
        observed: ReportText.tail(record.log),
        next: [.external(.fixNode, "nothing was changed; fix the cause and run the command again")],
        disposition: .retry, code: record.status == Self.databaseDown ? .databaseDown : nil)
    }
    path = record.path
    self.sum = sum
    size = ByteCount(bytes: record.size)
    missing = record.missing.shortened(to: 200)
    hasOlderSnapshots = record.hasOlderSnapshots
  }

  /// Returns the output that the backup script on a node would print for this result.
  package static func text(_ record: Record) -> String {
    NodeReport.line(Record.kind, record) + NodeReport.end
  }
}

extension NodeScript {
  static func backUp(_ request: BackupRequest) -> NodeScript {
    NodeScript(
      [
        ("address", .text(request.master?.description ?? "")),
        ("with_data", .text(request.includesData ? "1" : "0")),
        ("cluster", .text(request.cluster)),
        ("removes", .text(request.onlyRemovesArchive ? "1" : "0")),
        ("peers", .list(request.peers.map(\.description))),
        ("is_offline", .text(request.isOffline ? "1" : "0")),
        ("with_older", .text(request.includesOlderSnapshots ? "1" : "0")),
        ("is_partial", .text(request.isPartial ? "1" : "0")),
      ],
      files: [
        PackageResources.capture_sh, PackageResources.dcos_sh, PackageResources.mesos_sh,
        PackageResources.back_up_sh,
      ])
  }
}
