package import ForgeModel
import ForgeSupport

/// The archiving of a node's settings, and optionally a master's data, in a file on the node.
package struct BackupRequest: Hashable, Sendable {
  /// The master to query for apps, jobs and agents, or nil for the backup of an agent.
  package var master: IPv4Address?
  /// Whether the backup includes ZooKeeper's data, the IAM database and etcd.
  package var includesData: Bool
  /// The cluster's name, for the manifest.
  package var cluster: String
  /// The other masters, which are queried if a service on this one does not respond.
  package var peers: [IPv4Address] = []
  /// Whether a database that cannot be dumped is omitted instead of failing the backup.
  package var isPartial = false
  /// Whether DC/OS's services are stopped during the backup, so that Mesos's replicated logs are
  /// saved but the IAM database cannot be dumped.
  package var isOffline = false
  /// Whether to include the older snapshots that ZooKeeper can fall back on, with their logs.
  package var includesOlderSnapshots = false
  /// Whether ZooKeeper is first made to write a snapshot of the data in its memory.
  package var needsNewSnapshot = false
  /// Whether the task only deletes the archive that an earlier request left on the node.
  package var onlyRemovesArchive = false

  package init(of cluster: String, master: IPv4Address? = nil, includesData: Bool = false) {
    self.cluster = cluster
    self.master = master
    self.includesData = includesData
  }
}

/// The backup archive that a node created.
package struct BackupReport: Hashable, TaskReport {
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "backup"

    /// The exit status, or nil if the backup did not finish.
    package var status: Int?
    package var path: String
    /// The archive's SHA-256, or an empty string if there is no archive.
    package var sum: String
    /// The archive's size in bytes.
    @InRange<NodeNumbers.Size> package var size: Int64
    package var missing = ""
    package var hasOlderSnapshots = false
    package var hasDeletedLog = false
    package var log: String

    package init(status: Int?, path: String, sum: String, size: Int64, log: String = "") {
      self.size = size
      self.status = status
      self.path = path
      self.sum = sum
      self.log = log
    }
  }

  /// The script's exit statuses if ZooKeeper has no files, and if a database could not be dumped.
  private static let codes: [Int?: FaultCode] = [65: .backupCorrupt, 69: .databaseDown]

  package var path: String
  package var sum: SHA256Sum
  package var size: ByteCount
  /// The names of the files, if any, that a scheduler or database failed to provide.
  package var missing: String
  /// Whether ZooKeeper has more than one complete snapshot on the node.
  package var hasOlderSnapshots: Bool
  /// Whether ZooKeeper writes to a transaction log that was deleted. The archive contains that log.
  package var hasDeletedLog: Bool

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    let record: Record = try report.record(Record.kind)
    guard record.status == 0, let sum = SHA256Sum(record.sum) else {
      throw ForgeError(
        .step, "backup failed", on: node.description,
        observed: ReportText.tail(record.log),
        next: [.external(.fixNode, "nothing was changed; fix the cause and run the command again")],
        disposition: .retry, code: Self.codes[record.status])
    }
    path = record.path
    self.sum = sum
    size = ByteCount(bytes: record.size)
    missing = record.missing.shortened(to: 200)
    hasOlderSnapshots = record.hasOlderSnapshots
    hasDeletedLog = record.hasDeletedLog
  }

  package static func text(_ record: Record) -> String {
    NodeReport.line(Record.kind, record) + NodeReport.end
  }
}

extension BackupRequest: NodeTask {
  package typealias Report = BackupReport
  package static let name = "back-up"
  package var action: String { "creating the backup" }

  package var variables: ScriptVariables {
    [
      "address": master, "with_data": includesData, "cluster": cluster, "peers": peers,
      "removes": onlyRemovesArchive, "is_offline": isOffline, "with_older": includesOlderSnapshots,
      "is_partial": isPartial,
      "snapshot_program": needsNewSnapshot ? NodeScript.file("prompt_snapshot.py") : "",
    ]
  }
}
