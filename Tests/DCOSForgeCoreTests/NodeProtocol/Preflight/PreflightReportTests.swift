import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct PreflightReportTests {
  private static let url = "http://10.1.1.8:8080/dcos_install.sh"

  private func output(
    text: String = SampleOutput.preflight, status: Int = 0, error: String = "",
    sockets: String = "",
    traces: InstallationRecord = InstallationRecord(state: "absent"),
    installer: FetchedInstaller = FetchedInstaller(url: url, sum: Samples.sum.description),
    paths: [PreflightReport.PathRecord] = []
  ) -> CommandResult {
    var lines = NodeReport.line("installation", traces) + NodeReport.line("installer", installer)
    lines += NodeReport.line(
      "preflight", PreflightReport.RunRecord(status: status, text: text, error: error))
    lines += NodeReport.line("sockets", PreflightReport.SocketsRecord(text: sockets))
    for path in paths { lines += NodeReport.line("path", path) }
    return CommandResult(status: .exited(0), standardOutput: lines + NodeReport.end)
  }

  private func read(
    _ result: CommandResult, _ installation: Installation = Samples.installation()
  ) throws -> PreflightReport {
    try PreflightRequest(installation).report(of: result, on: Samples.name("lxzk01"))
  }

  private func failures(
    of text: String, status: Int, error: String = "", version: DCOSVersion = DCOSVersion(1, 11, 2)
  ) throws -> [PreflightFinding] {
    try read(output(text: text, status: status, error: error), Samples.installation(version))
      .failures
  }

  @Test func passingPreflightOutputIsParsedWithoutFailures() throws {
    let report = try read(output())
    #expect(report.failures.isEmpty && !report.isInstalled)
    #expect(report.findings.count == 11)
    #expect(
      report.findings[4] == PreflightFinding("curl is installed and in PATH", .passed))
    #expect(
      report.findings[3]
        == PreflightFinding("docker version requirement (>= 1.6)", .passed, detail: "18.09.9"))
    #expect(report.findings[1].check == "Is SELinux disabled?")
    #expect(report.findings[8].check == "port 53 (dcos-net)")
  }

  @Test func parserIgnoresColorEscapeSequencesInPreflightOutput() throws {
    let text = SampleOutput.preflight.replacing("PASS", with: "\u{1b}[1mPASS") + "\u{1b}[0m\r\n"
    #expect(try read(output(text: text)).findings.map(\.check).count == 11)
    #expect(try read(output(text: text)).failures.isEmpty)
  }

  @Test(arguments: [
    ("Checking if ipset is installed and in PATH: FAIL ", "install the package ipset"),
    ("Checking if ping is installed and in PATH: FAIL ", "install the package iputils"),
    ("Checking if ifconfig is installed and in PATH: FAIL ", "install the package net-tools"),
    ("Checking if group 'nogroup' exists: FAIL ", "`groupadd nogroup`"),
    ("FAIL Is SELinux disabled?", "setenforce 0"),
    ("Checking if Docker is running: FAIL ", "systemctl start docker"),
    ("Checking docker version requirement (>= 1.6): FAIL (0.18.0)", "pin Docker to 18.09"),
    ("Checking docker version requirement (>= 1.6): FAIL (0)", "systemctl start docker"),
    ("Checking systemd version requirement (>= 200): FAIL (197)", "CentOS 7.2"),
    ("Checking if port 9990 (required by cosmos) is in use: FAIL ", "ss -lntup"),
    (#"Checking if /var/lib is mounted with "ftype=1": FAIL (ftype=0)"#, "mkfs.xfs -n ftype=1"),
  ])
  func failedPreflightCheckIsReportedWithAFixSpecificToThatCheck(_ line: String, _ fix: String)
    throws
  {
    let found = try failures(of: SampleOutput.preflight + line + "\n", status: 1)
    #expect(found.count == 1)
    #expect(found.first?.fix.contains(fix) == true, "\(found)")
  }

  @Test func storageDriverFailureIsReportedWithOverlay2Fix() throws {
    let line = "production storage driver: FAIL (devicemapper, /dev/loop0)"
    let text = SampleOutput.preflight.replacing(
      "production storage driver: PASS (overlay2)", with: line)
    let found = try failures(of: text + "Docker is configured to use\n[0] http://x\n", status: 1)
    #expect(found.map(\.detail) == ["devicemapper, /dev/loop0"])
    #expect(found.first?.fix.contains("overlay2") == true)
  }

  @Test func oldDockerVersionFailureOnDCOS1Dot11Dot12SuggestsInstallingDocker18Dot09() throws {
    let line = "Checking docker version requirement (>= 1.6): FAIL (0.19.0)\n"
    let found = try failures(
      of: SampleOutput.preflight + line, status: 1, version: DCOSVersion(1, 11, 12))
    #expect(found.first?.fix == "install Docker 18.09")
  }

  @Test func selinuxFailureOnDCOS1Dot12SuggestsTheTargetedPolicy() throws {
    let line =
      "FAIL Is SELinux in disabled mode, permissive mode or "
      + "in enforcing mode with the targeted policy loaded?\n"
    let found = try failures(
      of: SampleOutput.preflight + line, status: 1, version: DCOSVersion(1, 12, 0))
    #expect(found.first?.fix.contains("targeted") == true)
  }

  @Test func warningIsReportedButIsNotAFailure() throws {
    let line =
      "Checking if kernel module raid1 is loaded: "
      + "WARNING Kernel module raid1 is not loaded. DSS needs it.\n"
    let report = try read(output(text: SampleOutput.preflight + line))
    #expect(report.failures.isEmpty)
    #expect(report.findings.last?.state == .warning)
    #expect(report.findings.last?.check == "kernel module raid1 is loaded")
  }

  @Test func installersInvalidRoleMessageIsReportedAsAFailedCheck() throws {
    let found = try failures(
      of: SampleOutput.preflight + "FAIL Invalid role slave master. Role must\n", status: 1)
    #expect(found.map(\.check) == ["Invalid role slave master. Role must"])
  }

  /// In DC/OS releases that call `docker version --format`, `dcos_install.sh` aborts on an unset
  /// variable if the Docker daemon is not running.
  @Test func preflightScriptThatExitsEarlyIsAFailure() throws {
    let text = """
      Running preflight checks
      Checking if DC/OS is already installed: PASS (Not installed)
      Checking if docker is installed and in PATH: PASS
      Checking docker version requirement (>= 1.6):\(" ")
      """
    let error = "dcos_install.sh: line 127: docker_version: unbound variable"
    let found = try failures(of: text, status: 1, error: error)
    #expect(found.map(\.check) == ["docker version requirement (>= 1.6)", "preflight"])
    #expect(found.last?.detail.contains("unbound variable") == true)
    #expect(found.last?.fix == PreflightFinding.startDocker)
    // Incomplete output of DC/OS's preflight is a failure, even if no line says FAIL and the exit
    // status is 0.
    let short = "Running preflight checks\nPASS Is SELinux disabled?\n"
    #expect(try failures(of: short, status: 0).map(\.check) == ["preflight"])
    #expect(try failures(of: "", status: 0).map(\.check) == ["preflight"])
    #expect(try failures(of: SampleOutput.preflight, status: 3).map(\.check) == ["preflight"])
    #expect(try failures(of: SampleOutput.preflight, status: 124).first?.detail == "timed out")
  }

  @Test func dcosforgesPortCheckFindsConflictsThatTheInstallerMisses() throws {
    let sockets = """
      Netid State  Recv-Q Send-Q Local Address:Port Peer Address:Port
      tcp   LISTEN 0      128    *:5050             *:*    users:(("nc",pid=7,fd=3))
      udp   UNCONN 0      0      127.0.0.1:53       *:*    users:(("dnsmasq",pid=8,fd=4))
      tcp   LISTEN 0      128    *:3888             *:*
      tcp   LISTEN 0      128    *:22               *:*    users:(("sshd",pid=9,fd=3))
      tcp   LISTEN 0      128    *:5051             *:*
      """
    let found = try read(output(sockets: sockets)).failures
    #expect(
      found.map(\.check) == [
        "port 53 (dcos-net)", "port 5050 (mesos-master)", "port 3888 (zookeeper (election))",
      ])
    #expect(found[0].detail == "in use: udp 127.0.0.1:53 by dnsmasq")
    #expect(found[0].fix == "stop and disable dnsmasq; dcos-net serves DNS on every node")
    // The number of findings stays the same, because dcosforge's finding about a port in use
    // replaces the installer's PASS line for that port.
    #expect(try read(output(sockets: sockets)).findings.count == 12)
    let agent = try read(
      output(sockets: sockets), Samples.installation(DCOSVersion(1, 11, 2), .agent))
    #expect(agent.failures.map(\.check) == ["port 53 (dcos-net)", "port 5051 (mesos-agent)"])
  }

  @Test func existingInstallationIsAcceptedOnlyWithTheSameRole() throws {
    for traces in [
      InstallationRecord(state: "installed", roles: "master"),
      InstallationRecord(state: "installing", roles: "master"),
      InstallationRecord(state: "installing"),
    ] {
      let lines = NodeReport.line("installation", traces) + NodeReport.end
      let report = try read(CommandResult(status: .exited(0), standardOutput: lines))
      #expect(report.isInstalled && report.failures.isEmpty)
    }
    let other = NodeReport.line(
      "installation", InstallationRecord(state: "installed", roles: "slave"))
    let report = try read(
      CommandResult(status: .exited(0), standardOutput: other + NodeReport.end))
    #expect(!report.isInstalled)
    #expect(report.failures.map(\.fix) == [PreflightFinding.wipe])
  }

  @Test func earlierInstallationWrongRoleAndNoexecMountEachFailThePreflight() throws {
    let text =
      "Checking if DC/OS is already installed: FAIL (Currently installed)\n\nFound an existing\n"
    let traces = InstallationRecord(state: "broken", detail: "left over: /opt/mesosphere")
    let found = try read(output(text: text, status: 1, traces: traces)).failures
    #expect(found.map(\.check) == ["DC/OS"])
    #expect(found.first?.detail == "left over: /opt/mesosphere")
    let roles = try read(output(traces: InstallationRecord(state: "absent", roles: "slave")))
      .failures
    #expect(roles.map(\.detail) == ["contains slave, expected master"])
    let paths = try read(
      output(paths: [
        .init(path: "/var/lib/dcos", fault: "leftover"), .init(path: "/tmp", fault: "noexec"),
      ])
    ).failures
    #expect(paths.map(\.check) == ["/var/lib/dcos", "mount of /tmp"])
  }

  /// A node's `dcos_install.sh` must match the bootstrap node's, even if its preflight checks ran.
  @Test func installerChecksumMismatchIsAnError() throws {
    let other = SHA256Sum(hashing: [1])
    let installer = FetchedInstaller(url: Self.url, sum: other.description)
    let error = try #require(throws: ForgeError.self) { try read(output(installer: installer)) }
    #expect(error.category == .step && error.disposition == .afterFix)
    for part in [Self.url, other.description, Samples.sum.description] {
      #expect(error.observed.contains(part))
    }
    #expect(error.advice.contains("modified in transit"))
  }

  @Test func failedInstallerDownloadOrTruncatedPreflightOutputIsAnError() throws {
    let installer = FetchedInstaller(url: Self.url, sum: "", status: 7, http: 0)
    let error = try #require(throws: ForgeError.self) { try read(output(installer: installer)) }
    #expect(error.disposition == .retry)
    #expect(error.description.contains("connection refused"))
    let torn = CommandResult(
      status: .exited(0),
      standardOutput: output().standardOutput.replacing(NodeReport.end, with: ""))
    expectError(.step, "the preflight was interrupted") { try read(torn) }
  }
}
