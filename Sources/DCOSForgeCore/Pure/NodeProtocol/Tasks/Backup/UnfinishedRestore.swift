package import ForgeModel
import FoundationEssentials

/// The description of a restore that a master keeps from its first step to its last.
package struct RestoreMark: Codable, Hashable, Sendable {
  /// The archive's absolute path on the workstation.
  package var archive: String
  package var checksum: String
  package var stores: [BackupStore]
  /// The run's ``RestoreRequest/epoch``, which tells two runs with the same archive apart.
  package var epoch: Int64
  /// Whether the archive holds more than `stores`.
  package var isPartial = false
  package var force = false
  package var destroysVolumes = false

  package init(archive: String, checksum: String, stores: [BackupStore], epoch: Int64) {
    self.archive = archive
    self.checksum = checksum
    self.stores = stores
    self.epoch = epoch
  }

  var json: String { String(decoding: (try? JSONEncoder().encode(self)) ?? Data(), as: UTF8.self) }
}

package struct UnfinishedRestore: Hashable, Sendable {
  package enum Phase: String, Codable, Sendable {
    /// The phase in which no service has stopped.
    case staged
    /// The phase in which the master's databases are kept from starting.
    case stopped
    /// The phase in which all masters have the backup's data, and their services may run on it.
    case resumed
  }

  private struct Record: Codable {
    static let kind = "restoring"

    var phase: Phase
    var mark: String
  }

  package var phase: Phase
  /// The mark, or nil after a restore by dcosforge 0.5.0 or earlier.
  package var mark: RestoreMark?

  package init(_ phase: Phase, _ mark: RestoreMark?) {
    self.phase = phase
    self.mark = mark
  }

  init?(_ report: NodeReport) {
    guard let record = report.records(Record.kind, as: Record.self).last else { return nil }
    self.init(record.phase, ReportText.decode(RestoreMark.self, from: record.mark))
  }

  /// Returns the masters' restore that matters most: one that keeps services stopped.
  package init?(among masters: [UnfinishedRestore]) {
    guard let found = masters.first(where: { $0.phase == .stopped }) ?? masters.first else {
      return nil
    }
    self = found
  }

  package var text: String {
    NodeReport.line(Record.kind, Record(phase: phase, mark: mark?.json ?? ""))
  }

  package var remedy: Remedy {
    guard let mark else {
      return .fix(
        "restore-interrupted", "repeat the restore; \(dcosforge: "history") shows its command")
    }
    let destroysVolumes = mark.destroysVolumes && phase != .resumed
    let options =
      (mark.isPartial ? mark.stores.flatMap { ["--only", $0.rawValue] } : [])
      + (mark.force ? ["--force"] : []) + (destroysVolumes ? ["--destroy-volumes"] : [])
    return .run(
      ["restore", mark.archive, options], to: "finish it",
      erasing: destroysVolumes ? "the persistent volumes that the backup lacks" : "")
  }

  package func error(on cluster: String) -> ForgeError {
    let observed =
      switch phase {
      case .staged: "the backup is not in place yet"
      case .stopped: "it keeps the masters' services stopped"
      case .resumed: "the masters run on the backup's data, but its last steps have not run"
      }
    return ForgeError(
      .refused, "a restore is unfinished", on: cluster, observed: observed, next: [remedy],
      disposition: .final)
  }
}
