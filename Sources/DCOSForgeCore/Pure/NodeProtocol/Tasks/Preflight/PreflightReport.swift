import ForgeDCOS
package import ForgeModel

package struct PreflightFinding: Hashable, Sendable {
  package enum State: String, Sendable {
    case passed
    /// A finding worth knowing that does not stop the installation.
    case warning
    /// A finding that would make the installation fail or leave a broken node.
    case failed
  }

  /// The check's name, such as `port 53 (dcos-net)` or `docker is installed and in PATH`.
  package var check: String
  package var state: State
  package var detail: String
  /// The way to fix the problem, or empty if none is needed or known.
  package var fix: String
  /// The known fault, normally set only for dcosforge's own checks. The installer's failures are
  /// recognized by their text.
  package var code: FaultCode?

  package init(
    _ check: String, _ state: State, detail: String = "", fix: String = "", code: FaultCode? = nil
  ) {
    self.check = check
    self.state = state
    self.detail = detail
    self.fix = fix
    self.code = code
  }
}

/// The results of DC/OS's preflight and of dcosforge's own checks on one node.
package struct PreflightReport: Hashable, Sendable {
  /// The installer's findings in its order, followed by dcosforge's own.
  package var findings: [PreflightFinding]
  /// Whether DC/OS is installed or being installed with the wanted role, so no checks apply.
  package var isInstalled: Bool

  package var failures: [PreflightFinding] { findings.filter { $0.state == .failed } }

  /// The result of `dcos_install.sh --preflight-only`.
  package struct RunRecord: Codable, Hashable, Sendable {
    static let kind = "preflight"

    /// The exit status: the number of failed checks, or 1 if a check aborted the preflight.
    @InRange<NodeNumbers.ExitStatus> package var status: Int
    package var text: String
    package var error: String

    package init(status: Int, text: String, error: String = "") {
      self.status = status
      self.text = text
      self.error = error
    }
  }

  /// The output of `ss -lntup`.
  package struct SocketsRecord: Codable, Hashable, Sendable {
    static let kind = "sockets"

    package var text: String

    package init(text: String) { self.text = text }
  }

  /// A path that would break the installation.
  package struct PathRecord: Codable, Hashable, Sendable {
    static let kind = "path"

    package var path: String
    /// The problem: `leftover` for files of an earlier installation, `noexec` for a mount that
    /// forbids execution, or `network-manager` for NetworkManager's unit file.
    package var fault: String
  }

  private static let installation = "installation"

  /// Lists failed checks in ``findings``, instead of throwing them.
  package init(_ report: NodeReport, for installation: Installation, on node: NodeName)
    throws(ForgeError)
  {
    let state: InstallationRecord = try report.record(Self.installation)
    let role = installation.role.installerArgument ?? ""
    if state.state == "installed" || state.state == "installing" {
      let isInstallingWithoutRole = state.state == "installing" && state.roles.isEmpty
      let isOurs = state.roles == role || isInstallingWithoutRole
      let detail = "\(state.state) as \(state.roles.isEmpty ? role : state.roles): \(state.detail)"
      self.init(
        findings: [
          isOurs
            ? PreflightFinding("DC/OS", .passed, detail: detail)
            : PreflightFinding(
              "DC/OS", .failed, detail: detail, fix: PreflightFinding.wipe, code: .leftovers)
        ], isInstalled: isOurs)
      return
    }
    let installer: FetchedInstaller = try report.record(FetchedInstaller.kind)
    try installer.check(installation, on: node)
    let run: RunRecord = try report.record(RunRecord.kind)
    let sockets: SocketsRecord = try report.record(SocketsRecord.kind)
    var findings = Self.parse(run, for: installation)
    if state.state != "absent" {
      // Replace the installer's finding that DC/OS is already installed, because that finding does
      // not say what was found.
      findings.removeAll { $0.check == PreflightFinding.installedAlready }
      findings.append(
        PreflightFinding(
          "DC/OS", .failed, detail: state.detail, fix: PreflightFinding.wipe, code: .leftovers))
    } else if !state.roles.isEmpty, state.roles != role {
      // The installer would add its role to the existing ones, instead of replacing them.
      findings.append(
        PreflightFinding(
          "/etc/mesosphere/roles", .failed, detail: "contains \(state.roles), expected \(role)",
          fix: PreflightFinding.wipe, code: .leftovers))
    }
    let paths = report.records(PathRecord.kind, as: PathRecord.self)
    findings += paths.map(PreflightFinding.init(path:))
    findings = Self.merge(
      findings, ports: ListeningSocket.parse(sockets.text), for: installation)
    self.init(findings: findings, isInstalled: false)
  }

  package init(findings: [PreflightFinding], isInstalled: Bool) {
    self.findings = findings
    self.isInstalled = isInstalled
  }

  /// Returns the output that a node would print for these results. A real node prints only `state`
  /// if DC/OS is installed, and runs no checks if the download of `dcos_install.sh` failed.
  package static func text(
    _ state: InstallationRecord, installer: FetchedInstaller? = nil, run: RunRecord? = nil,
    sockets: SocketsRecord? = nil, paths: [PathRecord] = []
  ) -> String {
    var text = NodeReport.line(installation, state)
    if let installer { text += NodeReport.line(FetchedInstaller.kind, installer) }
    if let run { text += NodeReport.line(RunRecord.kind, run) }
    if let sockets { text += NodeReport.line(SocketsRecord.kind, sockets) }
    return text + paths.map { NodeReport.line(PathRecord.kind, $0) }.joined() + NodeReport.end
  }

  /// Replaces the installer's findings about ports in use with ones that name the process.
  private static func merge(
    _ findings: [PreflightFinding], ports: [ListeningSocket], for installation: Installation
  ) -> [PreflightFinding] {
    var findings = findings
    for port in RequiredPort.list(for: installation.role, installation.version) {
      let holders = ports.filter {
        $0.port == port.number && port.transports.contains($0.transport)
      }
      guard !holders.isEmpty else { continue }
      let finding = PreflightFinding(port: port, holders: holders)
      if let index = findings.firstIndex(where: { $0.check == finding.check }) {
        findings[index] = finding
      } else {
        findings.append(finding)
      }
    }
    return findings
  }
}
