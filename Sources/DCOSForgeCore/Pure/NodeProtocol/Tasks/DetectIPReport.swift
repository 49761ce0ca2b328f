import ForgeDCOS
package import ForgeModel
import ForgeSupport

/// Up to three runs of an ip-detect script, for at most 10 s each, until one is fast enough for
/// DC/OS. Like DC/OS, it gives the script an empty environment.
package struct DetectIPRequest: NodeTask {
  package typealias Report = DetectIPReport
  package static let name = "detect-ip"
  package var action: String { "running ip-detect" }

  package let detector: String

  package init(_ detector: String) { self.detector = detector }

  package var variables: ScriptVariables {
    ["detect_script": detector, "detect_runs": 3, "detect_limit": 10]
  }
}

/// The result of running an ip-detect script on a node.
///
/// Every DC/OS unit runs the script each time it starts. To satisfy all of them, the script must
/// have a shebang and LF line endings, and exit with 0 within a second. It must print exactly one
/// strict dotted quad, always the same, and nothing on standard error. See
/// `parse_ipv4strict_address` in dcos-net and `cmd/checks/ip` in dcos-checks.
package struct DetectIPReport: Hashable, TaskReport {
  /// One run of the script with an empty environment.
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "run"

    /// The exit status: 124 if the script timed out, and 137 if it then had to be killed.
    @InRange<NodeNumbers.ExitStatus> package var status: Int
    @InRange<NodeNumbers.Milliseconds> package var milliseconds: Int
    /// The first 4096 bytes of standard output, in hexadecimal.
    package var stdout: String
    /// The first 4096 bytes of standard error.
    package var stderr: String

    package var isTimedOut: Bool { status == 124 || status == 137 }

    package init(status: Int, milliseconds: Int, stdout: [UInt8], stderr: String = "") {
      self.status = status
      self.milliseconds = milliseconds
      self.stderr = stderr
      self.stdout = stdout.hexadecimal
    }

    package var output: [UInt8] {
      let digits = stdout.utf8.map { UInt8(Character(Unicode.Scalar($0)).hexDigitValue ?? 0) }
      return stride(from: 0, to: digits.count - 1, by: 2).map { digits[$0] << 4 | digits[$0 + 1] }
    }
  }

  /// The time that DC/OS's own health check gives the script.
  package static let limitMilliseconds = 1000

  package var runs: [Record]

  package init(runs: [Record]) {
    self.runs = runs
  }

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    runs = report.records(Record.kind)
    guard !runs.isEmpty else {
      throw ForgeError(.step, "ip-detect was not run", on: node.description, disposition: .retry)
    }
  }

  package static func text(_ runs: [Record]) -> String {
    runs.map { NodeReport.line(Record.kind, $0) }.joined() + NodeReport.end
  }

  package func findings(planned: IPv4Address, isMaster: Bool = false) -> [String] {
    guard let last = runs.last else { return ["the script was not run"] }
    var findings: [String] = []
    switch last.status {
    case 0: break
    case 124, 137:
      findings.append("the script timed out after \(last.milliseconds) ms")
    case 126, 127: findings.append("the script could not be started (status \(last.status))")
    default: findings.append("the script exited with status \(last.status)")
    }
    let answered = runs.filter { !$0.isTimedOut }
    if let bad = (last.isTimedOut ? runs : answered).first(where: { !$0.stderr.isEmpty }) {
      findings.append("the script wrote to standard error: \(Self.shown(Array(bad.stderr.utf8)))")
    }
    if last.status == 0 { findings += Self.answerFindings(last.output, planned, isMaster) }
    if Set(answered.map(\.stdout)).count > 1 {
      let answers = answered.map { Self.shown($0.output) }.joined(separator: ", then ")
      findings.append("the output differs between runs: \(answers)")
    }
    return findings
  }

  /// Returns an error if DC/OS could not use the script. A busy node's timeout is retryable.
  package func failure(
    of script: String, on node: NodeSpec, genconf: String
  ) -> ForgeError? {
    let faults =
      IPDetectScript.findings(Array(script.utf8))
      + findings(planned: node.address, isMaster: node.role == .master)
    guard !faults.isEmpty else { return nil }
    let isTimedOut = runs.last?.isTimedOut == true
    return ForgeError(
      .step, "ip-detect does not return the expected address \(node.address)",
      on: node.name.description, observed: faults.joined(separator: "\n"),
      next: [
        .edit(
          isTimedOut
            ? "check the load on the node, and whether ip-detect in \(genconf) blocks"
            : "fix ip-detect in the genconf directory \(genconf)")
      ],
      disposition: isTimedOut ? .retry : .afterFix, code: .detectIPWrong)
  }

  /// A warning if the script is too slow for DC/OS's own check. Slowness is not an error, because
  /// that check only reports it, and an emulated or busy node is slow at everything.
  package var slownessWarning: String? {
    guard let fastest = runs.map(\.milliseconds).min(), fastest > Self.limitMilliseconds else {
      return nil
    }
    return "took \(fastest) ms, but the DC/OS ip-detect check allows \(Self.limitMilliseconds) ms"
  }

  private static func answerFindings(
    _ output: [UInt8], _ planned: IPv4Address, _ isMaster: Bool
  ) -> [String] {
    var answer = output[...]
    // Only one trailing newline is allowed: a shell's $() strips all of them, but dcos-net strips
    // only one.
    if answer.last == UInt8(ascii: "\n") { answer = answer.dropLast() }
    guard !answer.isEmpty else { return ["the script printed nothing"] }
    let text = String(decoding: answer, as: UTF8.self)
    if let address = IPv4Address(text) {
      guard address != planned else { return [] }
      let consequence = isMaster ? "; Exhibitor would not find itself in master_list" : ""
      return ["the script printed \(address), but the node's address is \(planned)\(consequence)"]
    }
    if answer.contains(UInt8(ascii: "\r")) {
      return ["the output ends in a carriage return: \(shown(output))"]
    }
    let words = text.split(whereSeparator: \.isWhitespace)
    if words.count > 1, words.allSatisfy({ IPv4Address($0) != nil }) {
      return ["the script printed \(words.count) addresses: \(words.joined(separator: " "))"]
    }
    if words.count == 1, IPv4Address(words[0]) != nil {
      return ["the output has whitespace around the address: \(shown(output))"]
    }
    return ["the output is not a valid IPv4 address: \(shown(output))"]
  }

  private static func shown(_ bytes: [UInt8]) -> String {
    let text = String(decoding: bytes.prefix(200), as: UTF8.self).debugDescription
    return bytes.count > 200 ? text + "…" : text
  }
}
