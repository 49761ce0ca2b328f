package import ForgeModel
import FoundationEssentials

/// The DC/OS configuration that is active on a node, together with dcosforge's note on that node of
/// what the configuration was generated from.
package struct ActiveConfiguration: Hashable, Sendable {
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "active"
    /// The version is spelled as in `dcos-version.json`, such as `2.3.0-dev`.
    package var release = ""
    /// This is the ID of the `dcos-config` package.
    package var id = ""
    /// These are the values that the DC/OS configuration was generated from, as dcosforge recorded
    /// them on the node. The text is empty if it recorded none.
    package var inputs = ""
    /// This configuration ID was active when ``inputs`` was recorded. dcosforge up to commit
    /// f3c29dd did not record it.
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
  /// This maps a name to a file's content. The names are `config`, each detect script's name in
  /// `/opt/mesosphere/bin`, and `generated` for the detect scripts' entries in
  /// `expanded.config.json`.
  package var files: [String: [UInt8]] = [:]
  /// This maps the file name of each program from `genconf/check_bins` to its checksum.
  package var checkPrograms: [String: SHA256Sum] = [:]
  /// This is true if `genconf/check_bins` existed. Even an empty directory changes the
  /// configuration ID (`calculate_custom_check_bins_provided` in `gen/build_deploy/bash.py`).
  package var hasCheckDirectory = false

  /// DC/OS adds this file to the directory of check programs.
  private static let packageFile = "pkginfo.json"

  package static let checkProgramDirectory = "/opt/mesosphere/active/custom-check-bins"
  /// A check program may have at most this many bytes, like every other file in `genconf/`.
  package static let checkProgramLimit = 16 << 20

  /// The version is the first three numbers of the active release, ignoring a suffix such as
  /// `-dev`.
  package var version: DCOSVersion? {
    let numbers = record.release.prefix { $0 != "-" }.split(separator: ".").map { String($0) }
    return DCOSVersion((numbers + ["0"]).prefix(3).joined(separator: "."))
  }

  package init() {}

  /// Parses the output of the script that reports a node's active DC/OS configuration. Returns nil
  /// if the output describes none.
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

  /// This is the output that dcosforge's script on a node would print to report this configuration.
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
