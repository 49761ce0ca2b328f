package import ForgeModel

package struct InstallReport: Hashable, Sendable {
  /// Whether the run installed DC/OS or waited for an installation in progress.
  package var changed: Bool
  package var summary: String

  package struct Record: Codable, Hashable, Sendable {
    static let kind = "install-result"

    /// One of `unchanged`, `installed`, `joined`, `failed`, `torn`, `broken`, `outdated` and
    /// `other-role`. `joined` means that the node waited for an installation in progress, `torn`
    /// that the installer was killed, and `outdated` that DC/OS was installed from other inputs.
    package var state: String
    /// The installer's exit status, or nil if it did not finish.
    package var status: Int?
    /// The state of DC/OS after the run: `absent`, `installing`, `installed` or `broken`.
    package var dcos: String
    /// The node's role files, separated by spaces.
    package var roles: String
    /// The reason for the state in ``dcos``.
    package var detail: String
    /// The end of the installer's output.
    package var log: String
    /// The end of the journal of dcos-download and dcos-setup, set only after a failure.
    package var journal: String

    package init(
      state: String, status: Int? = nil, dcos: String = "installed", roles: String,
      detail: String = "", log: String = "", journal: String = ""
    ) {
      self.state = state
      self.status = status
      self.dcos = dcos
      self.roles = roles
      self.detail = detail
      self.log = log
      self.journal = journal
    }
  }

  /// Throws unless DC/OS's setup finished for the node's role. The error is retryable if the
  /// installation can resume, and final if the node must be reimaged.
  package init(_ report: NodeReport, for installation: Installation, on node: NodeName)
    throws(ForgeError)
  {
    for installer in report.records(FetchedInstaller.kind, as: FetchedInstaller.self) {
      try installer.check(installation, on: node)
    }
    try FailedDownload.check(report, on: node)
    let record: Record = try report.record(Record.kind)
    let role = installation.role.installerArgument ?? ""
    let isDone = record.dcos == "installed" && record.roles == role
    switch record.state {
    case "unchanged" where isDone:
      self.init(changed: false, summary: "already installed as \(role)")
    case "joined" where isDone:
      self.init(changed: true, summary: "attached to the installation in progress")
    case "installed" where isDone: self.init(changed: true, summary: "installed as \(role)")
    default: throw Self.failure(record, role: role, on: node)
    }
  }

  package static func text(
    _ record: Record? = nil, installer: FetchedInstaller? = nil
  ) -> String {
    (installer.map { NodeReport.line(FetchedInstaller.kind, $0) } ?? "")
      + (record.map { NodeReport.line(Record.kind, $0) } ?? "") + NodeReport.end
  }

  package init(changed: Bool, summary: String) {
    self.changed = changed
    self.summary = summary
  }

  private static func failure(_ record: Record, role: String, on node: NodeName) -> ForgeError {
    let reinstall = [Remedy.replaceVM, .wipe("\(node)")]
    switch record.state {
    case "other-role":
      return ForgeError(
        .step, "DC/OS is installed with a different role", on: node.description,
        observed: "\(record.roles), expected \(role)", next: reinstall, disposition: .final,
        code: .leftovers)
    case "outdated":
      return ForgeError(
        .step, "was down while DC/OS was upgraded on other nodes", on: node.description,
        next: [.run("up", to: "upgrade this node too")], disposition: .replan)
    case "broken":
      return ForgeError(
        .step, "has leftovers of an earlier DC/OS installation", on: node.description,
        observed: record.detail, next: reinstall, disposition: .final, code: .leftovers)
    case "torn":
      return ForgeError(
        .step, "dcos_install.sh was killed", on: node.description,
        observed: evidence(record), next: [.readLogs(of: "install", on: node)],
        disposition: .retry, code: .installationTorn)
    default:
      return ForgeError(
        .step,
        record.status == 0
          ? "dcos_install.sh succeeded, but setup has not finished"
          : "dcos_install.sh failed with status \(record.status.map(String.init) ?? "unknown")",
        on: node.description, observed: evidence(record),
        next: [remedy(for: record, on: node)],
        disposition: record.dcos == "installing" ? .retry : .afterFix, code: .installationFailed)
    }
  }

  /// Returns the end of the installer's output and of the journal, which has DC/OS's setup errors.
  private static func evidence(_ record: Record) -> String {
    [ReportText.tail(record.log, lines: 4), ReportText.tail(record.journal, lines: 8)]
      .filter { !$0.isEmpty }.joined(separator: "\n")
  }

  private static func remedy(for record: Record, on node: NodeName) -> Remedy {
    let text = record.log + record.journal
    if text.contains("curl:") {
      return .external(
        .fixNode, "check that the dcosforge-serve container is running on the bootstrap node")
    }
    if text.contains("No space left") { return .external(.fixNode, "give the node a larger disk") }
    return .external(
      .fixNode, "fix the cause that the journal shows",
      command: .dcosforge(["logs", node, "--component", "install"]))
  }
}
