package import ForgeModel
import ForgeSupport

/// One error that `dcos_generate_config.sh` reported or ran into.
package struct GenerationFinding: Hashable, Sendable {
  /// The DC/OS parameter in error, or empty if the error is not about a single one.
  package var parameter: String
  package var message: String
  /// The way to fix the error, or empty if the message already gives it.
  package var advice: String

  package init(parameter: String = "", _ message: String, advice: String = "") {
    self.parameter = parameter
    self.message = message
    self.advice = advice
  }
}

/// The result of running `dcos_generate_config.sh`.
package struct GenerateReport: Hashable, TaskReport {
  /// Whether `genconf/serve` was generated anew, rather than found current.
  package var changed: Bool
  package var findings: [GenerationFinding]
  /// One node upgrade script for each DC/OS version to upgrade from.
  package var scripts: [UpgradeScript] = []
  /// The end of the installer's output, if it failed ``GenerateRequest/proof``.
  package var verificationFailure: String?

  package struct Record: Codable, Hashable, Sendable {
    static let kind = "generation"

    /// One of `current`, `generated`, `joined`, `failed`, `unproved`, `torn` and `corrupt`.
    /// `joined` means that the node waited for a run in progress, `unproved` that the installer did
    /// not reproduce a running node's configuration, `torn` that the run was killed, and `corrupt`
    /// that the installer is missing or has the wrong checksum.
    package var state: String
    /// The installer's exit status, or nil if it did not finish.
    package var status: Int?
    /// Whether `genconf/serve/dcos_install.sh` exists after the run.
    package var installer: Bool
    /// The end of the installer's output.
    package var log: String

    package init(state: String, status: Int? = nil, installer: Bool, log: String = "") {
      self.state = state
      self.status = status
      self.installer = installer
      self.log = log
    }
  }

  package init(changed: Bool, findings: [GenerationFinding] = []) {
    self.changed = changed
    self.findings = findings
  }

  /// Stores the errors that DC/OS reports in ``findings``, instead of throwing them.
  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    let record: Record = try report.record(Record.kind)
    switch record.state {
    case "current": self.init(changed: false)
    case "generated", "joined": self.init(changed: true)
    case "unproved":
      self.init(changed: false)
      let log = record.log.cleaned
      let id = ReportText.lines(log).last { $0.hasPrefix("generated: ") }
      verificationFailure = id?.shortened(to: 200) ?? ReportText.tail(log)
    case "torn":
      throw ForgeError(
        .step, "dcos_generate_config.sh was killed", on: node.description,
        observed: ReportText.tail(record.log),
        next: [.readLogs(of: "generate", on: node)],
        note: "the usual cause is running out of memory",
        disposition: .retry, code: .installationTorn)
    case "corrupt":
      throw ForgeError(
        .step, "dcos_generate_config.sh on the node failed verification", on: node.description,
        observed: "SHA-256 mismatch, or the file is missing",
        next: [.run("up", to: "upload it again")], disposition: .retry)
    default: self.init(changed: true, findings: Self.findings(record))
    }
    scripts = report.records(UpgradeScript.kind, as: UpgradeScript.self)
  }

  package static func text(_ record: Record, scripts: [UpgradeScript] = []) -> String {
    scripts.map { NodeReport.line(UpgradeScript.kind, $0) }.joined()
      + NodeReport.line(Record.kind, record) + NodeReport.end
  }

  package func failure(on node: NodeName) -> ForgeError? {
    guard !findings.isEmpty else { return nil }
    let lines = findings.map { finding in
      finding.parameter.isEmpty ? finding.message : "\(finding.parameter): \(finding.message)"
    }
    let log = AdvisedCommand.exec("cat /var/lib/dcosforge/dcosforge-generate.log", on: node)
    let fallback: Remedy =
      findings.contains { !$0.parameter.isEmpty }
      ? .edit(
        "fix the DC/OS configuration in the genconf directory and run \(dcosforge: "up") again")
      : .run(log, to: "see the full output")
    let advised = findings.first { !$0.advice.isEmpty }
    let remedy: Remedy =
      advised.map {
        $0.parameter.isEmpty ? .external(.fixNode, $0.advice) : .edit($0.advice)
      } ?? fallback
    return ForgeError(
      .step, "dcos_generate_config.sh failed", on: node.description,
      observed: lines.joined(separator: "\n"),
      next: [remedy],
      code: .generationRejected)
  }

  /// Returns at least one error for a failed run, even if its output explains nothing.
  static func findings(_ record: Record) -> [GenerationFinding] {
    let found = parse(log: record.log)
    guard found.isEmpty else { return found }
    let tail = ReportText.tail(record.log)
    guard record.status == 0 else {
      return [
        GenerationFinding(
          "exited with status \(record.status.map(String.init) ?? "unknown"):\n\(tail)")
      ]
    }
    let missing = record.installer ? "bootstrap.latest" : "dcos_install.sh"
    return [
      GenerationFinding(
        "exited with status 0 but did not create genconf/serve/\(missing):\n\(tail)",
        advice: "the installer and its container may not match; download it again")
    ]
  }
}

extension GenerateReport {
  /// The programs whose errors look like DC/OS's `<parameter>: <message>` lines.
  private static let programs: Set<String> = [
    "awk", "bash", "cat", "cp", "docker", "mkdir", "mv", "rm", "sed", "tail", "tar", "warning",
  ]

  /// Extracts rejected parameters, generator crashes and Docker errors from the installer's output.
  static func parse(log: String) -> [GenerationFinding] {
    var findings: [GenerationFinding] = []
    var seen: Set<GenerationFinding> = []
    var traceback = false
    var lastOfTraceback = ""
    for raw in ReportText.lines(log.cleaned) {
      let line = raw.trimmed
      if line.hasPrefix("Traceback (most recent call last)") {
        traceback = true
      } else if traceback, raw.first?.isWhitespace != true {
        lastOfTraceback = line
      }
      // Indented lines continue something longer, such as the code in a traceback.
      let isUnindented = raw.first?.isWhitespace == false
      guard let finding = known(line) ?? (isUnindented ? parameter(line) : nil),
        seen.insert(finding).inserted
      else { continue }
      findings.append(finding)
    }
    if traceback, !findings.contains(where: { !$0.parameter.isEmpty }) {
      findings.append(crash(lastOfTraceback))
    }
    return findings
  }

  /// Parses an error such as `master_list: Must be …`, but not Docker's or bash's of that shape.
  private static func parameter(_ line: String) -> GenerationFinding? {
    guard let colon = line.firstIndex(of: ":") else { return nil }
    let name = line[..<colon]
    let message = line[line.index(after: colon)...].trimmed
    guard let first = name.utf8.first, (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(first),
      name.utf8.allSatisfy({
        (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0) || $0 == UInt8(ascii: "_")
          || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0)
      }),
      !programs.contains(String(name)), !message.isEmpty,
      line[line.index(after: colon)...].first == " "
    else { return nil }
    return GenerationFinding(
      parameter: String(name), message, advice: advice(String(name), message))
  }

  private static func advice(_ parameter: String, _ message: String) -> String {
    if message.hasPrefix("Must set ") { return "add \(parameter) to the DC/OS configuration" }
    if message.contains("must be calculated, but was explicitly set") {
      return "remove \(parameter) from the DC/OS configuration; DC/OS calculates it"
    }
    return ""
  }

  /// Explains the last line of the Python traceback that an unexpected value causes.
  private static func crash(_ line: String) -> GenerationFinding {
    let value = "a value that is null, a floating-point number, or a date"
    if line.contains("Invalid type for value of ") {
      let rest = line.split(separator: "Invalid type for value of ", maxSplits: 1).last ?? ""
      let name = rest.prefix { $0.isLetter || $0.isNumber || $0 == "_" }
      return GenerationFinding(
        parameter: String(name), line, advice: "give it a value: DC/OS crashes on \(value)")
    }
    if line.hasPrefix("NotImplementedError") {
      return GenerationFinding(
        "the generator crashed: \(line)",
        advice: "the DC/OS configuration must be a non-empty mapping of parameters")
    }
    if line.contains("UnicodeDecodeError") || line.contains("UnicodeEncodeError") {
      return GenerationFinding(
        "the generator crashed: \(line)",
        advice: "use only ASCII in the DC/OS configuration and ip-detect, including comments")
    }
    return GenerationFinding(
      "the generator crashed: \(line)", advice: "look for \(value) in the DC/OS configuration")
  }

  private static func known(_ line: String) -> GenerationFinding? {
    if line.hasPrefix("Must set "), let end = line.firstIndex(of: ",") {
      let name = String(line[..<end].dropFirst("Must set ".count))
      return GenerationFinding(parameter: name, line, advice: advice(name, line))
    }
    if line.contains("No config file found at") {
      return GenerationFinding(line, advice: "the file must exist as genconf/config.yaml")
    }
    if line.contains("Unable to load configuration file") {
      return GenerationFinding(line, advice: "fix the YAML syntax of the DC/OS configuration")
    }
    if line.contains("docker should be installed and running") {
      return GenerationFinding(line, advice: PreflightFinding.startDocker)
    }
    if line.contains("port is already allocated") || line.contains("address already in use") {
      return GenerationFinding(
        line,
        advice: "up to 1.13 the generator publishes port 9000 of the bootstrap node: "
          + "stop the process that listens on it (`ss -lntp 'sport = :9000'`)")
    }
    if line.contains("is already in use by container") {
      return GenerationFinding(
        line,
        advice:
          "the container that the message names is left from an earlier run: `docker rm -f NAME` "
          + "deletes it with its files")
    }
    if line.contains("no space left on device") {
      return GenerationFinding(
        line, advice: "free up disk space: the generator needs about three times its own size")
    }
    if line.contains("Error response from daemon") || line.contains("OCI runtime") {
      return GenerationFinding(
        line,
        advice: "Docker cannot start the generator's container; see its journal: "
          + "\(dcosforge: "logs --role bootstrap --component docker")")
    }
    return nil
  }
}
