package import ForgeModel
import FoundationEssentials

/// The configuration that DC/OS runs with on a node, and what dcosforge has recorded there.
package struct ActiveConfiguration: Hashable, Sendable {
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "active"
    /// As `dcos-version.json` has it, such as `2.3.0-dev`.
    package var release = ""
    /// The ID of the package `dcos-config`.
    package var id = ""
    /// The recorded inputs; empty without a record.
    package var inputs = ""
    /// The ID that was active when they were recorded; releases up to f3c29dd noted none.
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
  /// `config`, the detect scripts by their names in `/opt/mesosphere/bin`, and their entries in
  /// `expanded.config.json` as `generated`.
  package var files: [String: [UInt8]] = [:]
  /// The checksums of the programs that came from `genconf/check_bins`, by file name.
  package var checkPrograms: [String: SHA256Sum] = [:]
  /// Whether `genconf/check_bins` existed: even an empty one changes the configuration's ID
  /// (`calculate_custom_check_bins_provided` in `gen/build_deploy/bash.py`).
  package var hasCheckDirectory = false

  /// The file that DC/OS adds to the programs.
  private static let packageFile = "pkginfo.json"

  package static let checkProgramDirectory = "/opt/mesosphere/active/custom-check-bins"
  /// The largest check program in bytes, as for every file of `genconf/`.
  package static let checkProgramLimit = 16 << 20

  /// The first three numbers of the release.
  package var version: DCOSVersion? {
    let numbers = record.release.prefix { $0 != "-" }.split(separator: ".").map { String($0) }
    return DCOSVersion((numbers + ["0"]).prefix(3).joined(separator: "."))
  }

  package init() {}

  /// Nil where the node has printed none.
  init?(_ report: NodeReport) {
    guard let record = report.records(Record.kind, as: Record.self).last else { return nil }
    self.record = record
    for file in report.records(FileRecord.kind, as: FileRecord.self) {
      files[file.name] = Array(file.base64)
    }
    let programs = report.records(ProgramRecord.kind, as: ProgramRecord.self)
    hasCheckDirectory = !programs.isEmpty
    // The names become those of local files.
    for program in programs
    where !["", ".", "..", Self.packageFile].contains(program.name)
      && !program.name.utf8.contains(where: { $0 < 0x20 || $0 == UInt8(ascii: "/") })
    {
      checkPrograms[program.name] = SHA256Sum(program.sum)
    }
  }

  /// The lines of a script that found this.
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
