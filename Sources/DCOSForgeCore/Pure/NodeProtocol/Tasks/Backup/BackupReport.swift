package import ForgeModel
import ForgeSupport

/// What ``NodeTask/backUp(_:)`` must know.
package struct BackupRequest: Hashable, Sendable {
  /// The address of a master, which is asked for apps, jobs and agents; nil on agents.
  package var master: IPv4Address?
  /// Whether ZooKeeper's data, the IAM database and etcd belong to it.
  package var includesData: Bool
  /// The cluster's name, for the manifest.
  package var cluster: String
  /// The other masters, which are asked when a service of this one does not answer.
  package var peers: [IPv4Address] = []
  /// Whether a database that cannot be dumped is left out, instead of failing the backup.
  package var isPartial = false
  /// Whether the services are stopped: Mesos's logs are saved, and the IAM database cannot be.
  package var isOffline = false
  /// Whether the snapshots that ZooKeeper falls back on belong to it, with their logs.
  package var includesOlderSnapshots = false
  /// Whether the archive of an earlier request is only removed from the node.
  package var removes = false

  package init(of cluster: String, master: IPv4Address? = nil, includesData: Bool = false) {
    self.cluster = cluster
    self.master = master
    self.includesData = includesData
  }
}

/// The archive that a node has made.
package struct BackupReport: Hashable, Sendable {
  /// What the script prints (`backup`).
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "backup"

    /// The exit status; nil when it did not come to its end.
    package var status: Int?
    package var path: String
    /// The SHA-256 of the archive; empty without one.
    package var sum: String
    /// In bytes.
    @InRange<NodeNumbers.Size> package var size: Int64
    /// The files that a scheduler or database did not provide.
    package var missing = ""
    package var hasOlderSnapshots = false
    /// What went wrong.
    package var log: String

    package init(status: Int?, path: String, sum: String, size: Int64, log: String = "") {
      self.size = size
      self.status = status
      self.path = path
      self.sum = sum
      self.log = log
    }
  }

  /// The script's status when a database could not be dumped.
  private static let databaseDown = 69

  /// Where the archive is on the node.
  package var path: String
  package var sum: SHA256Sum
  package var size: ByteCount
  /// The files that a scheduler or database did not provide; empty if it is complete.
  package var missing: String
  /// Whether ZooKeeper has more than one complete snapshot on the node.
  package var hasOlderSnapshots: Bool

  /// Reads the output; throws category `step` when there is no archive.
  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "creating the backup"
    let report = try NodeReport(result, of: action, on: node.description)
    let record: Record = try report.record(Record.kind, of: action, on: node.description)
    guard record.status == 0, let sum = SHA256Sum(record.sum) else {
      throw ForgeError(
        .step, "backup failed", on: node.description,
        observed: ReportText.tail(record.log),
        advice: "nothing was changed; fix the cause and run the command again",
        disposition: .retry, code: record.status == Self.databaseDown ? .databaseDown : nil)
    }
    path = record.path
    self.sum = sum
    size = ByteCount(bytes: record.size)
    missing = record.missing.shortened(to: 200)
    hasOlderSnapshots = record.hasOlderSnapshots
  }

  /// The output of a script that prints this record.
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
        ("cluster", .text(request.cluster)), ("removes", .text(request.removes ? "1" : "0")),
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
