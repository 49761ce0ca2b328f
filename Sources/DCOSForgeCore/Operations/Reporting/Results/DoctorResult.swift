import ForgeHealth
import ForgeModel
import ForgeSupport
package import ForgeWorkflows

/// The results of `doctor` as a report or a shell script.
package struct DoctorResult: PrintedResult {
  private let cluster: String
  private let checks: [DoctorCheck]
  private let asScript: Bool

  package init(cluster: String, _ checks: [DoctorCheck], asScript: Bool = false) {
    self.asScript = asScript
    self.cluster = cluster
    self.checks = checks
  }

  package var record: DoctorRecord { DoctorRecord(cluster: cluster, checks) }

  package var lines: [String] {
    guard !asScript else { return script }
    let width = checks.map(\.name.count).max() ?? 0
    var lines: [String] = []
    var subject = ""
    for check in checks {
      if check.subject != subject { lines.append(check.subject.printable) }
      subject = check.subject
      let fixes = Self.fixes(of: check)
      let known =
        check.knownFault.map { ["known fault: \(AdvisedCommand.dcosforge(["explain", $0]))"] } ?? []
      let seen = ([check.evidence] + fixes + known).flatMap {
        $0.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
      }
      var start = "  " + check.state.rawValue.padded(to: 9) + check.name.padded(to: width + 2)
      for line in seen {
        lines.append(start + String(line).printable)
        start = String(repeating: " ", count: start.count)
      }
    }
    return lines + ["", summary]
  }

  private static func fixes(of check: DoctorCheck) -> [String] {
    check.remedies.map(\.text).alternatives(after: "→ ", note: check.note)
  }

  private var summary: String {
    let count = { (state: HealthState) in checks.count { $0.state == state } }
    let rest = [(count(.warn), "WARN"), (count(.unknown), "UNKNOWN")]
      .filter { $0.0 > 0 }.map { ", \($0) \($1)" }.joined()
    let blocking = count(.fail)
    return "\(cluster): "
      + (blocking == 0
        ? "no blocking problems found"
        : "\(blocking.of("blocking problem")) found") + rest
  }

  /// The commands that fix the problems. A fix that needs a decision appears as a comment.
  package var script: [String] {
    checks.filter { !$0.fix.isEmpty }.flatMap { check -> [String] in
      let text = "\(check.name) on \(check.subject): \(check.evidence)"
      let comments = [text] + (check.command == nil ? Self.fixes(of: check) : [])
      let lines = comments.flatMap { $0.split(whereSeparator: \.isNewline) }
        .map { "# \(String($0).printable)" }
      guard let command = check.command else { return lines }
      return lines + [command.description.printable]
    }
  }
}
