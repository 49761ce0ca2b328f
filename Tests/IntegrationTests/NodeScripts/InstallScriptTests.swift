import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the scripts that run DC/OS's preflight checks and install DC/OS on a node.
@Suite(.limited(.io), .needs(.sandbox)) struct InstallScriptTests {
  private static let installer = """
    #!/bin/bash
    \(InstallSandbox.installerURLs)
    echo "run $*" >>/var/stub/runs
    echo 'Starting DC/OS Install Process'
    . /var/stub/behaviour
    """
  private static let good = """
    mkdir -p /opt/mesosphere/active/dcos-config
    : >/etc/mesosphere/roles/master
    """
  /// An installer that gets as far as enabling dcos-setup, and whose download then fails.
  private static let failing = """
    : >/etc/mesosphere/roles/master
    : >/etc/systemd/system/multi-user.target.wants/dcos-setup.service
    echo 'A dependency job for dcos-setup.service failed.' >&2
    exit 1
    """

  private let sandbox: InstallSandbox
  private let installation: Installation

  init() throws {
    sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/served/dcos_install.sh", Self.installer)
    try InstallSandbox.publish(["mesos--1"], in: "var/stub/served", of: sandbox.node)
    try sandbox.setStubBehavior(Self.good)
    installation = Installation(
      role: .master, version: DCOSVersion(1, 11, 2), bootstrapURL: InstallSandbox.url,
      files: try InstallSandbox.checksums(of: sandbox.node), inputs: "version 1\nx 'y' $z")
  }

  private func install(
    _ installation: Installation? = nil, before: String = ""
  ) async throws -> (state: String, result: CommandResult) {
    let wanted = installation ?? self.installation
    let result = try await sandbox.node.run(
      InstallRequest(wanted).script,
      before: InstallSandbox.serve("/var/stub/served") + "\n" + before)
    let record: InstallReport.Record = try NodeReport(result, of: "installing")
      .record("install-result")
    return (record.state, result)
  }

  private func read(_ result: CommandResult) throws -> InstallReport {
    try InstallRequest(installation).report(of: result, on: Samples.name("lxzk01"))
  }

  @Test func installerRunsOnceAndSecondRunChangesNothing() async throws {
    let first = try await install()
    #expect(first.state == "installed")
    #expect(try read(first.result).changed)
    #expect(first.result.standardError.contains("Starting DC/OS Install Process"))
    #expect(sandbox.node.read("var/lib/dcosforge/installed") == installation.inputs + "\n")
    let second = try await install()
    #expect(second.state == "unchanged")
    #expect(try !read(second.result).changed)
    #expect(sandbox.runs == ["run --disable-preflight master"])
  }

  /// A node that was off while DC/OS changed on the others must not count as up to date.
  @Test func installationMadeFromDifferentConfigurationIsReportedAsOutdated() async throws {
    _ = try await install()
    var other = installation
    other.inputs = "version 2"
    let (state, result) = try await install(other)
    #expect(state == "outdated")
    expectError(.step, "was down while DC/OS was upgraded on other nodes") { try read(result) }
    #expect(sandbox.node.read("var/lib/dcosforge/installed") == installation.inputs + "\n")
    #expect(sandbox.runs == ["run --disable-preflight master"])
  }

  @Test func failedInstallationIsReportedAndSucceedsOnRetry() async throws {
    try sandbox.setStubBehavior(Self.failing)
    let (state, result) = try await install()
    #expect(state == "failed")
    let error = try #require(throws: ForgeError.self) { try read(result) }
    #expect(error.observed.contains("dependency job"))
    #expect(error.observed.contains("the last words of the journal"))
    #expect(error.disposition == .retry)
    try sandbox.setStubBehavior(Self.good)
    #expect(try await install().state == "installed")
    #expect(sandbox.runs.count == 2)
  }

  /// The bootstrap archive contains `active/` and the `bootstrap` marker file in any order, and
  /// systemd skips dcos-download once `active/` exists.
  @Test(arguments: [false, true])
  func retriedInstallUnpacksAPartiallyUnpackedDCOSBootstrapArchiveAgain(hasMarker: Bool)
    async throws
  {
    try sandbox.setStubBehavior(Self.failing)
    _ = try await install()
    try sandbox.node.write("opt/mesosphere/active/pkgpanda", "")
    if hasMarker { try sandbox.node.write("opt/mesosphere/bootstrap", "") }
    try sandbox.setStubBehavior("[ ! -e /opt/mesosphere/active ] || exit 1\n" + Self.good)
    #expect(try await install().state == "installed")
    #expect(sandbox.runs.count == 2)
  }

  /// Once setup has activated the packages, services may be running from them.
  @Test func retriedInstallKeepsPackagesThatDCOSSetupAlreadyActivated() async throws {
    try sandbox.setStubBehavior(Self.failing)
    _ = try await install()
    try sandbox.node.write("opt/mesosphere/active/dcos-config/kept", "x")
    try sandbox.node.write("opt/mesosphere/bootstrap", "")
    try sandbox.setStubBehavior("rm /opt/mesosphere/bootstrap")
    #expect(try await install().state == "installed")
    #expect(sandbox.node.read("opt/mesosphere/active/dcos-config/kept") == "x")
  }

  @Test func installFailsIfInstallerExitsZeroBeforeSetupFinishes() async throws {
    try sandbox.setStubBehavior(Self.good + "\n: >/opt/mesosphere/bootstrap")
    let (state, result) = try await install()
    #expect(state == "failed")
    let error = try #require(throws: ForgeError.self) { try read(result) }
    #expect(error.summary.contains("succeeded, but setup has not finished"))
  }

  @Test func installationSurvivesLostConnectionAndNextRunWaitsForItsResult() async throws {
    try sandbox.setStubBehavior(InstallSandbox.waitUntilLogIsFollowed + Self.good)
    let lost = try sandbox.simulateLostConnection(
      InstallRequest(installation).script, unit: "dcosforge-install")
    let (state, result) = try await install(before: lost)
    #expect(state == "joined")
    #expect(try read(result).changed)
    #expect(sandbox.runs.count == 1)
  }

  @Test(arguments: ["dcos-setup", "dcos-download"])
  func installWaitsForDCOSSetupUnitThatResumedAfterReboot(running unit: String) async throws {
    try sandbox.node.write("etc/systemd/system/multi-user.target.wants/dcos-setup.service", "")
    try sandbox.node.write("etc/mesosphere/roles/master", "")
    try sandbox.node.write("var/stub/units/\(unit).state", "activating\n")
    try sandbox.node.write(
      "var/stub/start",
      "mkdir -p /opt/mesosphere/active/dcos-config; rm /var/stub/units/\(unit).state\n")
    #expect(try await install().state == "joined")
    #expect(sandbox.runs.isEmpty)
    #expect(try sandbox.node.takeCalls().contains("systemctl start dcos-setup.service"))
  }

  @Test func installRefusesNodeWithLeftoverDCOSFilesOrDifferentRole() async throws {
    try sandbox.node.makeDirectory("opt/mesosphere/packages")
    let broken = try await install()
    #expect(broken.state == "broken")
    let error = try #require(throws: ForgeError.self) { try read(broken.result) }
    #expect(error.disposition == .final && error.observed.contains("/opt/mesosphere"))
    try sandbox.node.write("etc/mesosphere/roles/slave", "")
    try sandbox.node.makeDirectory("opt/mesosphere/active/dcos-config")
    #expect(try await install().state == "other-role")
    #expect(sandbox.runs.isEmpty)
  }

  @Test func installationWhoseSystemdUnitWasKilledIsReportedAsInterrupted() async throws {
    try sandbox.setStubBehavior("kill -9 $PPID; sleep 0.5")
    let (state, result) = try await install()
    #expect(state == "torn")
    expectError(.step, "dcos_install.sh was killed") { try read(result) }
  }

  @Test func installFailsWithAdviceWhenBootstrapServerIsDown() async throws {
    let result = try await sandbox.node.run(InstallRequest(installation).script)
    let error = try #require(throws: ForgeError.self) { try read(result) }
    #expect(error.observed.contains("connection refused") && error.disposition == .retry)
    #expect(error.advice.contains("dcosforge-serve"))
    #expect(sandbox.node.read("var/lib/dcosforge/installed") == nil)
  }

  // MARK: installer with the wrong checksum

  /// Expects that a download with the wrong checksum was neither run nor kept on the node.
  private func expectRefusal(_ error: ForgeError?) throws {
    let error = try #require(error)
    #expect(error.category == .step && error.disposition == .afterFix)
    #expect(error.observed.contains("10.1.1.49:8000/dcos_install.sh"))
    #expect(error.observed.contains(installation.files.installer.description))
    #expect(sandbox.runs.isEmpty)
    #expect(sandbox.node.read("var/lib/dcosforge/installer/dcos_install.sh") == nil)
  }

  @Test(arguments: [installer + "\n", "echo other >>/var/stub/runs\n", ""])
  func installRejectsInstallerWithWrongChecksum(_ text: String) async throws {
    try sandbox.node.write("var/stub/served/dcos_install.sh", text)
    let result = try await sandbox.node.run(
      InstallRequest(installation).script, before: InstallSandbox.serve("/var/stub/served"))
    try expectRefusal(#expect(throws: ForgeError.self) { try read(result) })
    #expect(sandbox.node.read("var/lib/dcosforge/installed") == nil)
    #expect(try !sandbox.node.takeCalls().contains { $0.hasPrefix("systemd-run") })
  }

  @Test(arguments: [
    "packages/mesos/mesos--1.tar.xz", "package_lists/1f.package_list.json",
    "bootstrap/b.bootstrap.tar.xz",
  ])
  func installerDoesNotRunIfAnyServedFileIsAltered(_ path: String) async throws {
    try sandbox.node.write("var/stub/served/\(path)", "altered")
    let result = try await sandbox.node.run(
      InstallRequest(installation).script, before: InstallSandbox.serve("/var/stub/served"))
    let error = try #require(throws: ForgeError.self) { try read(result) }
    #expect(error.summary.hasPrefix("checksum mismatch") && error.observed == path)
    #expect(sandbox.runs.isEmpty && sandbox.node.read("var/lib/dcosforge/installed") == nil)
  }

  /// A server could answer a second request differently.
  @Test func setupReadsOnlyTheVerifiedCopiesWhichAreDeletedAfterward() async throws {
    let setup = """
      echo altered | tee /var/stub/served/{bootstrap,packages/*}/* >/dev/null
      url=$(cat /etc/mesosphere/setup-flags/repository-url)
      curl -q -s --noproxy '*' $archive $url/packages/mesos/mesos--1.tar.xz >/var/stub/read

      """
    try sandbox.setStubBehavior(setup + Self.good)
    #expect(try await install().state == "installed")
    #expect(sandbox.node.read("var/stub/read") == "bmesos--1")
    let left = try await sandbox.node.run("ls /var/lib/dcosforge/installer")
    #expect(left.standardOutput == "dcos_install.sh\n")
  }

  @Test func installerWhoseDownloadsCannotBeRedirectedIsNotRun() async throws {
    try sandbox.node.write("var/stub/served/dcos_install.sh", "echo other >>/var/stub/runs\n")
    var unknown = installation
    unknown.files = try InstallSandbox.checksums(of: sandbox.node)
    let error = await #expect(throws: ForgeError.self) { try await install(unknown) }
    #expect(error?.observed.contains("unknown format") == true && sandbox.runs.isEmpty)
  }

  @Test func resumedInstallRejectsInstallerWithWrongChecksum() async throws {
    try sandbox.node.write("etc/systemd/system/multi-user.target.wants/dcos-setup.service", "")
    try sandbox.node.write("var/stub/served/dcos_install.sh", "echo other >>/var/stub/runs\n")
    let result = try await sandbox.node.run(
      InstallRequest(installation).script, before: InstallSandbox.serve("/var/stub/served"))
    try expectRefusal(#expect(throws: ForgeError.self) { try read(result) })
  }

  @Test func preflightRejectsInstallerWithWrongChecksum() async throws {
    try sandbox.node.write("var/stub/served/dcos_install.sh", Self.installer + "\n")
    let result = try await sandbox.node.run(
      PreflightRequest(installation).script, before: InstallSandbox.serve("/var/stub/served"))
    try expectRefusal(
      #expect(throws: ForgeError.self) {
        try PreflightRequest(installation).report(of: result, on: Samples.name("lxzk01"))
      })
  }

  /// The script avoids `/tmp/dcos`, which any user could create beforehand.
  @Test func installerIsDownloadedToDirectoryThatOnlyRootCanAccess() async throws {
    try sandbox.node.write("tmp/dcos/dcos_install.sh", "echo other >>/var/stub/runs\n")
    try sandbox.node.makeDirectory("var/lib/dcosforge/installer")
    #expect(try await install().state == "installed")
    let directory = sandbox.node.root.appendingPathComponent("var/lib/dcosforge/installer").path
    let attributes = try FileManager.default.attributesOfItem(atPath: directory)
    #expect(attributes[.posixPermissions] as? Int == 0o700)
    #expect(sandbox.node.read("var/lib/dcosforge/installer/dcos_install.sh") == Self.installer)
    #expect(sandbox.node.read("tmp/dcos/dcos_install.sh") == "echo other >>/var/stub/runs\n")
  }

  @Test func installWritesMesosAttributesAndFaultDomain() async throws {
    var placed = installation
    placed.attributes = ["host:hv1"]
    placed.region = "dc1"
    placed.zone = "hv1"
    try sandbox.node.write("var/lib/dcos/mesos-slave-common", "OWN=1")
    #expect(try await install(placed).state == "installed")
    #expect(
      sandbox.node.read("var/lib/dcos/mesos-slave-common") == "OWN=1\nMESOS_ATTRIBUTES='host:hv1'\n"
    )
    let domain = #"{"fault_domain":{"region":{"name":"dc1"},"zone":{"name":"hv1"}}}"#
    #expect(
      sandbox.node.read("etc/systemd/system/dcos-mesos-master.service.d/fault-domain.conf")
        == "[Service]\nEnvironment='MESOS_DOMAIN=\(domain)'\n")
  }

  // MARK: preflight

  private func preflight(
    _ installation: Installation? = nil, before: String = ""
  ) async throws -> PreflightReport {
    let wanted = installation ?? self.installation
    let result = try await sandbox.node.run(
      PreflightRequest(wanted).script,
      before: InstallSandbox.serve("/var/stub/served") + "\n" + before)
    return try PreflightRequest(wanted).report(of: result, on: Samples.name("lxzk01"))
  }

  private func check(_ text: String, status: Int = 0) throws {
    try sandbox.node.write("var/stub/text", text)
    try sandbox.setStubBehavior("[ ! -t 1 ] || exit 3; cat /var/stub/text; exit \(status)")
  }

  @Test func preflightRejectsNetworkManagerOnlyOnDCOSVersionsAndKernelsWhereItBreaksDCOSNet()
    async throws
  {
    try check(SampleOutput.preflight)
    func codes(_ version: DCOSVersion, on kernel: String = "4.18.0-553.el8_10.x86_64")
      async throws -> [FaultCode?]
    {
      var wanted = installation
      wanted.version = version
      try sandbox.node.program("usr/local/sbin/uname", "echo \(kernel)")
      return try await preflight(wanted).failures.map(\.code)
    }
    let failing = DCOSVersion(2, 2, 1)
    #expect(try await codes(failing) == [])
    try sandbox.node.write("etc/systemd/system/NetworkManager.service", "")
    #expect(try await codes(failing) == [.netNetworkManager])
    #expect(try await codes(DCOSVersion(2, 1, 3)) == [])
    #expect(try await codes(failing, on: "6.1.0-28-amd64") == [])
    try sandbox.node.write("etc/systemd/system/dcos-net.service.d/a.conf", "ExecStartPre=\n")
    #expect(try await codes(failing) == [])
  }

  @Test(arguments: [false, true])
  func filesWrittenByUserScriptDoNotCountAsLeftoversOfEarlierInstallation(hadLeftovers: Bool)
    async throws
  {
    func hasLeftovers() async throws -> Bool {
      try check(SampleOutput.preflight)
      let facts = try await PrepareFixtures.facts(sandbox.node)
      let isFound = facts.prerequisites.contains { $0.item == "leftovers" && $0.needsFix }
      #expect(try await preflight().failures.map(\.code) == (isFound ? [.leftovers] : []))
      return isFound
    }
    try sandbox.node.write("var/lib/dcos/mesos-slave-common", "A=b\n")
    if hadLeftovers { try sandbox.node.write("var/lib/dcos/exhibitor/myid", "1\n") }
    #expect(try await hasLeftovers() == hadLeftovers)
    let script = Samples.script("echo A=b >/var/lib/dcos/mesos-resources")
    #expect(try await sandbox.node.run(script.script).succeeded)
    #expect(try await hasLeftovers() == hadLeftovers)
    try sandbox.node.write("var/lib/dcos/mesos/master/replicated_log/LOG", "")
    #expect(try await hasLeftovers(), "a script may mount a disk with another cluster's state")
    try sandbox.node.remove("var/lib/dcos/mesos")

    try sandbox.setStubBehavior(Self.good)
    #expect(try await install().state == "installed")
    #expect(sandbox.node.read("var/lib/dcos/mesos-resources") == "A=b\n")
    try sandbox.node.remove("opt/mesosphere")
    #expect(try await hasLeftovers(), "after an installation, it may be that one's")
  }

  @Test func preflightPassesOnCleanNode() async throws {
    try check(SampleOutput.preflight)
    let report = try await preflight()
    #expect(report.failures.isEmpty && !report.isInstalled)
    #expect(report.findings.count == 11)
    #expect(sandbox.runs == ["run --preflight-only master"])
    // Preflight must not start an installation.
    #expect(sandbox.node.read("var/lib/dcosforge/dcosforge-install.log") == nil)
  }

  @Test func preflightReportsBusyPortsThatInstallerMisses() async throws {
    try check(SampleOutput.preflight)
    let listen = [3888, 5050].map { InstallSandbox.serve("/tmp", port: $0) }
    let report = try await preflight(before: listen.joined(separator: "\n"))
    #expect(
      report.failures.map(\.check) == [
        "port 5050 (mesos-master)", "port 3888 (zookeeper (election))",
      ])
    #expect(report.failures[0].detail.contains("python3"))
  }

  @Test func preflightReportsFailedChecksLeftoverDCOSFilesAndEmptyOutput() async throws {
    try check(
      SampleOutput.preflight + "Checking if xz is installed and in PATH: FAIL \n", status: 1)
    try sandbox.node.write("var/lib/dcos/exhibitor/myid", "2\n")
    let report = try await preflight()
    #expect(report.failures.map(\.check) == ["xz is installed and in PATH", "/var/lib/dcos"])
    try sandbox.node.remove("var/lib/dcos")
    try check("", status: 0)
    #expect(try await preflight().failures.map(\.check) == ["preflight"])
  }

  @Test func preflightIsSkippedOnNodeInstalledWithSameRole() async throws {
    _ = try await install()
    #expect(try await preflight().isInstalled)
    #expect(sandbox.runs.count == 1)
    var agent = installation
    agent.role = .agent
    #expect(try await !preflight(agent).isInstalled)
  }

  @Test func preflightThrowsWhenInstallerCannotBeDownloaded() async throws {
    try sandbox.node.remove("var/stub/served/dcos_install.sh")
    await expectError(.step, "could not fetch dcos_install.sh") { try await preflight() }
  }
}
