package import ForgeModel

/// What ``NodeTask/backUp(_:)`` must know.
package struct BackupRequest: Hashable, Sendable {
  /// The address of a master, which is asked for apps, jobs and agents; nil on agents.
  package var master: IPv4Address?
  /// Whether ZooKeeper's data belong to it; ZooKeeper stops meanwhile.
  package var keepsZooKeeper: Bool

  package init(master: IPv4Address? = nil, keepsZooKeeper: Bool = false) {
    self.master = master
    self.keepsZooKeeper = keepsZooKeeper
  }
}

/// The archive that a node made of what an upgrade could lose.
package struct BackupReport: Hashable, Sendable {
  /// What the script prints (`backup`).
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "backup"

    /// The exit status; nil when it did not come to its end.
    package var status: Int?
    package var path: String
    /// The SHA-256 of the archive; empty without one.
    package var sum: String
    /// What went wrong.
    package var log: String

    package init(status: Int?, path: String, sum: String, log: String = "") {
      self.status = status
      self.path = path
      self.sum = sum
      self.log = log
    }
  }

  /// Where the archive is on the node.
  package var path: String
  package var sum: SHA256Sum

  /// Reads the output; throws category `step` when there is no archive.
  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "creating the backup"
    let report = try NodeReport(result, of: action, on: node.description)
    let record: Record = try report.record(Record.kind, of: action, on: node.description)
    guard record.status == 0, let sum = SHA256Sum(record.sum) else {
      throw ForgeError(
        .step, "backup failed", on: node.description,
        observed: ReportText.tail(record.log),
        advice: "nothing was changed; run `dcosforge up` again",
        disposition: .retry)
    }
    (path, self.sum) = (record.path, sum)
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
        ("with_zookeeper", .text(request.keepsZooKeeper ? "1" : "0")),
      ],
      files: [
        PackageResources.capture_sh, PackageResources.dcos_sh, PackageResources.detached_sh,
        PackageResources.back_up_sh,
      ])
  }
}
