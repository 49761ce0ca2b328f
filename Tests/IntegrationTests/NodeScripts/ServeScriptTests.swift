import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the bootstrap node's container that serves DC/OS's files, and of fetching them.
@Suite(.limited(.io), .needs(.sandbox)) struct ServeScriptTests {
  private static let served = "root/dcos/genconf/serve"
  private static let packages = ["dcos-config--setup_2", "mesos--2"]
  private let sandbox: InstallSandbox

  init() throws {
    sandbox = try InstallSandbox()
    try sandbox.node.write("root/dcos/genconf/serve/dcos_install.sh", "echo install\n")
    try InstallSandbox.publish(Self.packages, in: Self.served, of: sandbox.node)
    try sandbox.node.write("root/nginx.tar", "sha256:11\n")
  }

  private func serving(port: Int = 8000, archive: String? = "/root/nginx.tar") -> NginxSettings {
    NginxSettings(
      directory: "/root/dcos", image: "nginx:1.25", archive: archive,
      address: Samples.address("10.1.1.49"), port: port)
  }

  private func script(port: Int = 8000, archive: String? = "/root/nginx.tar") -> String {
    ServeRequest(serving(port: port, archive: archive)).script
  }

  private func read(_ result: CommandResult) throws -> ServeReport {
    try ServeRequest(serving()).report(of: result, on: Samples.name("lxcm02"))
  }

  /// Returns shell code that runs `script` as a setup step, so that the nginx container that it
  /// starts still exists when the script under test runs.
  private func first(_ script: String) throws -> String {
    try sandbox.node.write("var/stub/first", script)
    return "bash /var/stub/first </dev/null >/var/stub/first.out 2>&1 || exit 96\n"
  }

  @Test func startingNginxLoadsItsImageFromTheArchiveAndRunsTheContainer() async throws {
    let report = try read(await sandbox.node.run(script()))
    #expect(report.reason == "the container does not exist")
    #expect(try report.files == InstallSandbox.checksums(in: Self.served, of: sandbox.node))
    let calls = try sandbox.node.takeCalls()
    #expect(calls.contains("docker load -i") && calls.contains("docker run -d"))
  }

  @Test func earlierConfigurationIsWithdrawnAndOtherPackagesStay() async throws {
    let old = ["dcos-config--setup_1", "custom-check-bins--1", "mesos--1"]
    try InstallSandbox.publish(old, in: Self.served, of: sandbox.node)
    try InstallSandbox.publish(Self.packages, in: Self.served, of: sandbox.node)
    #expect(try !read(await sandbox.node.run(script())).files.listing.contains("1.tar.xz"))
    let left = try await sandbox.node.run("cat /\(Self.served)/packages/*/*").standardOutput
    #expect(left == "dcos-config--setup_2mesos--1mesos--2")
  }

  @Test func packageThatChangesOnTheBootstrapNodeKeepsItsRecordedChecksum() async throws {
    let generated = try read(await sandbox.node.run(script())).files
    try sandbox.node.write("\(Self.served)/packages/mesos/mesos--2.tar.xz", "altered")
    #expect(try read(await sandbox.node.run(script())).files == generated)
  }

  @Test func installationThatLacksAPackageIsNotServed() async throws {
    try sandbox.node.remove("\(Self.served)/packages/mesos")
    let result = try await sandbox.node.run(script())
    expectError(.step, "genconf/serve lacks a file") { try read(result) }
  }

  /// DC/OS's installation files must not be reachable through the bootstrap node's other networks.
  @Test func nginxContainerListensOnlyOnTheBootstrapNodesClusterAddress() async throws {
    let result = try await sandbox.node.run(
      """
      for address in 10.1.1.49 127.0.0.1; do
        curl -q -s --noproxy '*' http://$address:8000/dcos_install.sh || echo "status $?"
      done
      """, before: first(script()))
    #expect(result.standardOutput == "echo install\nstatus 7\n")
  }

  @Test func startingNginxAgainLeavesAWorkingContainerUnchanged() async throws {
    let result = try await sandbox.node.run(
      script(), before: first(script()) + ": >/var/stub/calls")
    #expect(try !read(result).changed)
    let calls = try sandbox.node.takeCalls()
    #expect(!calls.contains { $0.hasPrefix("docker run") || $0.hasPrefix("docker load") })
  }

  @Test(arguments: [
    (
      "cd /root/dcos/genconf; mv serve old; cp -r old serve; rm -r old",
      "the served directory was replaced after the container started"
    ),
    ("echo sha256:22 >/var/stub/image", "the container uses a different image"),
    (
      "sed -i 's/ 10.1.1.49:/ :/' /var/stub/container",
      "the container is published at all addresses, port 8000"
    ),
    ("sed -i 's/ always / no /' /var/stub/container", "the container restart policy is not always"),
    (
      "sed -i 's,/root/dcos/,/root/old/,' /var/stub/container",
      "the container serves /root/old/genconf/serve"
    ),
    (
      "read -r a b c d pid e </var/stub/container; kill -9 $pid; "
        + "for i in {1..600}; do [ -e /proc/$pid ] || break; sleep 0.1; done",
      "the container is not running"
    ),
  ])
  func stoppedOrMisconfiguredNginxContainerIsRecreatedAndTheReasonIsReported(
    _ change: String, _ reason: String
  ) async throws {
    let result = try await sandbox.node.run(script(), before: first(script()) + change)
    #expect(try read(result).reason == reason)
  }

  @Test func nginxContainerIsRecreatedWhenItsPortChanges() async throws {
    let result = try await sandbox.node.run(script(port: 8001), before: first(script()))
    #expect(try read(result).reason == "the container is published at 10.1.1.49:8000")
  }

  @Test func startingNginxReportsAMissingImageABusyPortAndMissingDCOSFiles() async throws {
    func fault(_ script: String, before: String = "") async throws -> ForgeError {
      let result = try await sandbox.node.run(script, before: before)
      return try #require(throws: ForgeError.self) { try read(result) }
    }
    let noImage = try await fault(script(archive: nil))
    #expect(noImage.summary.contains("nginx:1.25") && noImage.observed.contains("no such host"))
    try sandbox.node.write(
      "var/stub/docker-fault", "Bind for 0.0.0.0:8000 failed: port is already allocated\n")
    let busy = try await fault(script(), before: InstallSandbox.serve("/tmp"))
    #expect(busy.summary == "port 8000 is already in use")
    // The error also names the process that is using the port.
    #expect(busy.observed.contains("python3"))
    try sandbox.node.remove("var/stub/docker-fault")
    try sandbox.node.remove("root/dcos/genconf/serve")
    #expect(try await fault(script()).summary == "no generated DC/OS files to serve")
  }

  /// Another web server may respond on the port, so a successful HTTP status proves nothing.
  @Test func startingNginxFailsWhenItsPortServesADifferentDCOSInstallScript() async throws {
    try sandbox.node.write("tmp/other/dcos_install.sh", "echo other\n")
    let result = try await sandbox.node.run(
      script(),
      before: first(script(port: 8001)) + InstallSandbox.serve("/tmp/other")
        + "\nsed -i 's/:8001 /:8000 /' /var/stub/container")
    let error = try #require(throws: ForgeError.self) { try read(result) }
    #expect(error.observed.contains("a dcos_install.sh that differs"))
  }

  // MARK: fetching

  private func fetch(
    from url: String = InstallSandbox.url, before: String
  ) async throws -> FetchReport {
    let result = try await sandbox.node.run(
      FetchRequest(url: url).script, before: before)
    return try FetchRequest(url: url).report(of: result, on: Samples.name("lxzk01"))
  }

  private func release(embeddedURL url: String = InstallSandbox.url) throws {
    try sandbox.node.write("var/stub/served/bootstrap.latest", "7120a\n")
    try sandbox.node.write(
      "var/stub/served/dcos_install.sh", "curl \(url)/bootstrap/7120a.bootstrap.tar.xz\n")
    try sandbox.node.write("var/stub/served/bootstrap/7120a.bootstrap.tar.xz", "archive")
  }

  @Test func bootstrapURLCheckReportsTheBootstrapIDAndTheSizesOfTheServedFiles() async throws {
    try release()
    let report = try await fetch(before: InstallSandbox.serve("/var/stub/served"))
    #expect(report.bootstrapID == "7120a" && report.archiveBytes == 7)
    #expect(report.installerBytes == 60)
  }

  @Test func bootstrapURLCheckExplainsWrongDocumentRootStoppedServerMissingArchiveAndWrongURL()
    async throws
  {
    try release()
    let wrong = try await #require(throws: ForgeError.self) {
      try await fetch(before: InstallSandbox.serve("/var/stub"))
    }
    #expect(wrong.advice.contains("root of genconf/serve"))
    let silent = try await #require(throws: ForgeError.self) { try await fetch(before: "") }
    #expect(silent.observed == "connection refused" && silent.disposition == .retry)
    try sandbox.node.remove("var/stub/served/bootstrap")
    let half = try await #require(throws: ForgeError.self) {
      try await fetch(before: InstallSandbox.serve("/var/stub/served"))
    }
    #expect(half.summary.contains("7120a.bootstrap.tar.xz") && half.observed == "HTTP 404")
    try release(embeddedURL: "http://10.1.1.8:8080")
    let other = try await #require(throws: ForgeError.self) {
      try await fetch(before: InstallSandbox.serve("/var/stub/served"))
    }
    #expect(other.summary.contains("a different bootstrap_url"))
  }
}
