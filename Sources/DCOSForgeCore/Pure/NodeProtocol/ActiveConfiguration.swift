package import ForgeModel
import FoundationEssentials

/// The active DC/OS configuration of a node, with dcosforge's note of what it was generated from.
package struct ActiveConfiguration: Hashable, Sendable {
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "active"
    /// The version as `dcos-version.json` spells it, such as `2.3.0-dev`.
    package var release = ""
    /// The ID of the `dcos-config` package.
    package var id = ""
    /// The values from which the configuration was generated, if dcosforge recorded any.
    package var inputs = ""
    /// The ID that was active when ``inputs`` was recorded. dcosforge before 0.1.0 may omit it.
    package var recordedID = ""

    package init() {}
  }

  private struct FileRecord: Codable {
    static let kind = "file"
    var name: String
    var base64: Data
  }

  private struct ProgramRecord: Codable {
    static let kind = "check-program"
    var name: String
    var sum: String
  }

  package var record = Record()
  /// The files by name: `config`, each detect script in `/opt/mesosphere/bin`, and `generated` for
  /// the detect scripts' entries in `expanded.config.json`.
  package var files: [String: [UInt8]] = [:]
  /// The checksum of each program from `genconf/check_bins`, by file name.
  package var checkPrograms: [String: SHA256Sum] = [:]
  /// Whether `genconf/check_bins` existed. Even an empty directory changes the configuration ID
  /// (`calculate_custom_check_bins_provided` in `gen/build_deploy/bash.py`).
  package var hasCheckDirectory = false

  /// The file that DC/OS adds to the directory of check programs.
  private static let packageFile = "pkginfo.json"

  package static let checkProgramDirectory = "/opt/mesosphere/active/custom-check-bins"
  /// The maximum size of a check program in bytes, as for every other file in `genconf/`.
  package static let checkProgramLimit = 16 << 20

  package var version: DCOSVersion? {
    let numbers = record.release.prefix { $0 != "-" }.split(separator: ".").map { String($0) }
    return DCOSVersion((numbers + ["0"]).prefix(3).joined(separator: "."))
  }

  package init() {}

  init?(_ report: NodeReport) {
    guard let record = report.records(Record.kind, as: Record.self).last else { return nil }
    self.record = record
    for file in report.records(FileRecord.kind, as: FileRecord.self) {
      files[file.name] = Array(file.base64)
    }
    let programs = report.records(ProgramRecord.kind, as: ProgramRecord.self)
    hasCheckDirectory = !programs.isEmpty
    // A check program whose name is not a safe file name is skipped, because the names are later
    // used for local files.
    for program in programs
    where !["", ".", "..", Self.packageFile].contains(program.name)
      && !program.name.utf8.contains(where: { $0 < 0x20 || $0 == UInt8(ascii: "/") })
    {
      checkPrograms[program.name] = SHA256Sum(program.sum)
    }
  }

  package var text: String {
    let files: [String] = files.sorted { $0.key < $1.key }.map {
      NodeReport.line(FileRecord.kind, FileRecord(name: $0.key, base64: Data($0.value)))
    }
    let programs: [String] = checkPrograms.sorted { $0.key < $1.key }.map {
      NodeReport.line(ProgramRecord.kind, ProgramRecord(name: $0.key, sum: "\($0.value)"))
    }
    return NodeReport.line(Record.kind, record) + (programs + files).joined()
  }
}
