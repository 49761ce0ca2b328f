import ForgeDCOS
import ForgeModel
import ForgeSupport

extension PreflightReport {
  private static let runManuallyAdvice =
    "run `bash /var/lib/dcosforge/installer/dcos_install.sh --preflight-only` on the node"

  private static let verdicts: [(word: String, state: PreflightFinding.State)] = [
    ("PASS", .passed), ("FAIL", .failed), ("WARNING", .warning),
  ]

  /// Parses the output of `dcos_install.sh --preflight-only`.
  static func parse(_ run: RunRecord, for installation: Installation) -> [PreflightFinding] {
    var findings: [PreflightFinding] = []
    for line in ReportText.lines(run.text.cleaned) {
      guard let finding = parse(line: line.trimmed, of: run) else { continue }
      findings.append(finding)
    }
    findings += ending(run, findings)
    return findings.map { $0.withFix(for: installation) }
  }

  private static func ending(
    _ run: RunRecord, _ findings: [PreflightFinding]
  ) -> [PreflightFinding] {
    let words = ReportText.tail(run.error.isEmpty ? run.text : run.error, lines: 1)
    let isFatal = findings.contains {
      $0.check == PreflightFinding.installedAlready && $0.state == .failed
    }
    let detail: String
    if run.status == 124 || run.status == 137 {
      detail = "timed out"
    } else if !isFatal, !findings.contains(where: { $0.check.contains("storage driver") }) {
      // The storage driver is the last preflight check in every DC/OS version, so if its result is
      // missing, `dcos_install.sh` exited early.
      detail = "exited early with status \(run.status), later checks did not run: \(words)"
    } else if run.status != 0, !findings.contains(where: { $0.state == .failed }) {
      detail = "exited with status \(run.status) but reported no failed check: \(words)"
    } else {
      return []
    }
    return [
      PreflightFinding(
        "preflight", .failed, detail: detail,
        fix: diedOnDocker(run) ? PreflightFinding.startDocker : runManuallyAdvice)
    ]
  }

  private static func parse(line: String, of run: RunRecord) -> PreflightFinding? {
    for (word, state) in verdicts where line == word || line.hasPrefix(word + " ") {
      // Some lines start with the verdict, as in "PASS Is SELinux disabled?" or "FAIL Invalid role
      // x".
      return PreflightFinding(line.dropFirst(word.count).trimmed, state)
    }
    guard line.hasPrefix("Checking ") else { return nil }
    let body = line.dropFirst("Checking ".count)
    for (word, state) in verdicts {
      // Other lines put the verdict after the check, as in "Checking if port 80 (required by
      // adminrouter) is in use: PASS".
      guard let range = lastRange(of: ": \(word)", in: body) else { continue }
      return PreflightFinding(
        name(body[..<range.lowerBound]), state, detail: detail(body[range.upperBound...]))
    }
    // `dcos_install.sh` died during this preflight check, before it printed a verdict.
    return PreflightFinding(
      name(body), .failed, detail: "preflight aborted during this check",
      fix: diedOnDocker(run) ? PreflightFinding.startDocker : "")
  }

  /// Detects a stopped Docker, which leaves `docker_version` unset in later DC/OS versions.
  private static func diedOnDocker(_ run: RunRecord) -> Bool {
    run.error.contains("docker_version: unbound variable")
  }

  private static func lastRange(of word: String, in text: Substring) -> Range<String.Index>? {
    var position = text.endIndex
    while position > text.startIndex {
      position = text.index(before: position)
      guard text[position...].hasPrefix(word) else { continue }
      let end = text.index(position, offsetBy: word.count)
      if end == text.endIndex || text[end] == " " { return position..<end }
    }
    return nil
  }

  /// Normalizes a check's name, and spells ports as dcosforge's own checks do.
  private static func name(_ text: Substring) -> String {
    var name = text.trimmed
    while name.hasSuffix(":") { name.removeLast() }
    if name.hasPrefix("if ") { name.removeFirst(3) }
    if name.hasPrefix("port "), name.hasSuffix(" is in use") {
      name = name.replacing("required by ", with: "")
      name.removeLast(" is in use".count)
    }
    return name
  }

  private static func detail(_ text: Substring) -> String {
    let detail = text.trimmed
    guard detail.hasPrefix("("), detail.hasSuffix(")") else { return detail }
    return detail.dropFirst().dropLast().trimmed
  }
}

extension PreflightFinding {
  static let installedAlready = "DC/OS is already installed"
  static let wipe =
    "wipe the node: DC/OS has no uninstaller, and old state breaks a new installation"
  static var avoidNetworkManager: String {
    "use another DC/OS version, or nodes without NetworkManager: see "
      + "\(dcosforge: "explain net-network-manager")"
  }
  static let startDocker =
    "start Docker (`systemctl start docker`) and see `journalctl -u docker` if it does not stay up"

  /// The CentOS 7 package of each command that the preflight requires.
  private static let packages = [
    "bash": "bash", "curl": "curl", "docker": "docker-ce", "ifconfig": "net-tools",
    "ipset": "ipset", "ping": "iputils", "systemd": "systemd", "systemd-notify": "systemd",
    "tar": "tar", "unzip": "unzip", "xz": "xz",
  ]

  init(port: RequiredPort, holders: [ListeningSocket]) {
    let names = holders.map(\.program).filter { !$0.isEmpty }
    let sockets = holders.map { "\($0.transport.rawValue) \($0.address):\($0.port)" }
    let holder = names.first ?? "the listening process"
    self.init(
      "port \(port.number) (\(port.component))", .failed,
      detail: "in use: " + sockets.joined(separator: ", ")
        + (names.isEmpty ? "" : " by \(names[0])"),
      fix: port.number == 53
        ? "stop and disable \(holder); dcos-net serves DNS on every node"
        : "stop and disable \(holder), or move it to another port",
      code: port.number == 53 ? .port53Taken : nil)
  }

  init(path: PreflightReport.PathRecord) {
    switch path.fault {
    case "noexec":
      self.init(
        "mount of \(path.path)", .failed, detail: "noexec",
        fix: "mount \(path.path) without noexec: Exhibitor runs code from there",
        code: .exhibitorNoexec)
    case "network-manager":
      self.init(
        path.path, .failed, detail: "installed, so dcos-net of this DC/OS version cannot start",
        fix: Self.avoidNetworkManager, code: .netNetworkManager)
    default:
      self.init(
        path.path, .failed, detail: "left over from an earlier installation",
        fix: Self.wipe, code: .leftovers)
    }
  }

  func withFix(for installation: Installation) -> PreflightFinding {
    guard state != .passed, fix.isEmpty else { return self }
    var finding = self
    finding.fix = Self.fix(for: self, installation)
    if check.contains("docker version"), detail.hasPrefix("0."),
      installation.version.misreadsDockerVersion
    {
      finding.code = .dockerMisread
    }
    return finding
  }

  private static func fix(for finding: PreflightFinding, _ installation: Installation) -> String {
    let check = finding.check
    if check.hasSuffix(" is installed and in PATH") {
      let command = String(check.dropLast(" is installed and in PATH".count))
      return packages[command].map { "install the package \($0)" } ?? "install \(command)"
    }
    if check.contains("SELinux") { return selinuxFix(installation.version) }
    if check.contains("docker version") {
      return dockerFix(seen: finding.detail, installation.version)
    }
    if check.hasPrefix("Docker is running") { return startDocker }
    if check.contains("systemd version") { return "use CentOS 7.2 or newer, with systemd 200" }
    if check.hasPrefix("group '") { return "`groupadd nogroup`" }
    if check.hasPrefix("port ") { return "stop and disable the listening process (`ss -lntup`)" }
    if check.contains("ftype=1") {
      return "recreate that file system with `mkfs.xfs -n ftype=1`, which erases its files; "
        + "Docker's overlay2 needs it"
    }
    if check.contains("storage driver") {
      return "set \"storage-driver\": \"overlay2\" in /etc/docker/daemon.json and restart Docker, "
        + "which stops its containers and hides those and the images of the old driver"
    }
    if check.hasPrefix("kernel module") {
      return "only DC/OS's storage service needs it; `modprobe` it if you use that"
    }
    return ""
  }

  private static func selinuxFix(_ version: DCOSVersion) -> String {
    let permissive =
      "`setenforce 0`, and SELINUX=permissive in /etc/selinux/config so that it survives a "
      + "reboot"
    return version.allowsEnforcingSELinux
      ? "\(permissive); or load the policy `targeted`" : permissive
  }

  private static func dockerFix(seen: String, _ version: DCOSVersion) -> String {
    if seen == "0" || seen.isEmpty { return startDocker }
    // No current Docker is older than 1.6, so a version of 0.x must be that of docker-init, whose
    // versions start at 0.13.
    if seen.hasPrefix("0."), version.misreadsDockerVersion {
      return "pin Docker to 18.09: the preflight of \(version) mistakes docker-init's version "
        + "for Docker's and rejects Docker 19.03 and later"
    }
    return "install Docker 18.09"
  }
}
