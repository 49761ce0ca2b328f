import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the script that runs `dcos_generate_config.sh` in a detached systemd unit.
@Suite(.limited(.io), .needs(.sandbox)) struct GenerateScriptTests {
  /// A stand-in for DC/OS's installer that records each run, then runs the test's commands.
  private static let installer = """
    #!/bin/bash
    echo "run $*" >>/var/stub/runs
    echo "Generating configuration files..."
    . /var/stub/behaviour
    """
  private static let good = """
    mkdir -p genconf/serve
    echo 'echo install' >genconf/serve/dcos_install.sh
    echo 7120a >genconf/serve/bootstrap.latest
    """

  private let sandbox: InstallSandbox
  private let sum: SHA256Sum

  init() throws {
    sandbox = try InstallSandbox()
    try sandbox.node.write("root/dcos/dcos_generate_config.sh", Self.installer)
    try sandbox.setStubBehavior(Self.good)
    sum = SHA256Sum(hashing: Array(Self.installer.utf8))
  }

  private func script(_ inputs: String = "one", sum other: SHA256Sum? = nil) -> String {
    let generation = GenerateRequest(
      directory: "/root/dcos", installer: other ?? sum, inputs: inputs)
    return generation.script
  }

  private func run(
    _ inputs: String = "one", before: String = ""
  ) async throws -> (record: GenerateReport.Record, result: CommandResult) {
    let result = try await sandbox.node.run(script(inputs), before: before)
    let report = try NodeReport(result, of: "generating")
    return (try report.record("generation"), result)
  }

  private var recorded: String? { sandbox.node.read("var/lib/dcosforge/generated") }

  @Test func installerRunsOnlyOnceForSameInputs() async throws {
    let first = try await run()
    #expect(first.record.state == "generated" && first.record.status == 0)
    #expect(first.result.standardError.contains("Generating configuration files..."))
    #expect(recorded == "one\n")
    #expect(try await run().record.state == "current")
    #expect(sandbox.runs.count == 1)
  }

  @Test func generatorsOutputReachesTheJournalAndTheLog() async throws {
    try sandbox.setStubBehavior(Self.good + "\necho the end >&2")
    let output = "Generating configuration files...\nthe end\n"
    #expect(try await run().record.log.hasPrefix(output))
    #expect(sandbox.node.read("var/stub/journal")?.hasPrefix(output) == true)
  }

  @Test func rebuiltInstallerMayGenerateFilesOnlyIfItReproducesTheExpectedConfigurationID()
    async throws
  {
    _ = try await run()
    try sandbox.setStubBehavior(
      Self.good + "\ngrep -h setup_ genconf/config.yaml >genconf/cluster_packages.json || true")
    func prove(_ id: String, giving result: String) async throws -> GenerateReport {
      var request = GenerateRequest(directory: "/root/dcos", installer: sum, inputs: id)
      let proof = GenerateRequest.Proof(
        id: try #require(PackageID(id)), directory: "genconf/checks")
      request.proof = proof
      try sandbox.node.write("root/dcos/\(proof.root)/genconf/config.yaml", result)
      let output = try await sandbox.node.run(request.script)
      return try GenerateReport(output, on: Samples.name("lxcm02"))
    }
    let one = "dcos-config--setup_1"
    let two = "dcos-config--setup_2"
    #expect(try await prove(one, giving: two).verificationFailure == "generated: \(two)")
    #expect(recorded == "one\n" && sandbox.runs.count == 2)
    #expect(try await prove(one, giving: one).verificationFailure == nil)
    #expect(recorded == one + "\n" && sandbox.runs.count == 4)
    #expect(sandbox.node.read("root/dcos/proof/\(one)/genconf/config.yaml") == nil)
    // A rebuilt installer that has reproduced the cluster's configuration ID once is not verified
    // again.
    #expect(try await prove(two, giving: one).verificationFailure == nil && sandbox.runs.count == 5)
  }

  @Test func checkProgramRemovedFromConfigurationIsMovedOutOfCheckBinsDirectory() async throws {
    for name in ["a b", "a"] {
      try sandbox.node.write("root/dcos/genconf/check_bins/\(name)", name)
    }
    #expect(try await run("genconf/check_bins/a b 0123456789abcdef").record.state == "generated")
    #expect(sandbox.node.read("root/dcos/genconf/check_bins/a b") == "a b")
    #expect(sandbox.node.read("root/dcos/genconf/check_bins.a") == "a")
  }

  @Test func changedInputsMakeInstallerRunAgainWithEmptiedServeDirectory() async throws {
    _ = try await run()
    try sandbox.node.write("root/dcos/genconf/serve/stale", "of the first run")
    #expect(try await run("two").record.state == "generated")
    #expect(sandbox.node.read("root/dcos/genconf/serve/stale") == nil)
    #expect(recorded == "two\n" && sandbox.runs.count == 2)
  }

  /// The packages that nodes currently run must stay available next to the new ones. The upgrade
  /// script's path comes from the installer's output, and its checksum comes from the file.
  @Test func generatingUpgradeScriptsKeepsExistingPackages() async throws {
    _ = try await run()
    try sandbox.node.write("root/dcos/genconf/serve/packages/old", "of the first run")
    try sandbox.setStubBehavior(
      Self.good + """

        mkdir -p genconf/serve/upgrade/$2
        echo "for $2" >genconf/serve/upgrade/$2/dcos_node_upgrade.sh
        printf '\\033[1mNode upgrade script URL: %s\\033[0m\\n' \
          http://10.1.1.8:8080/upgrade/$2/dcos_node_upgrade.sh; echo done
        """)
    var wanted = GenerateRequest(directory: "/root/dcos", installer: sum, inputs: "two")
    wanted.releases = [DCOSVersion(1, 11, 2), DCOSVersion(1, 11, 4)]
    for state in ["generated", "current"] {
      let result = try await sandbox.node.run(wanted.script)
      let report = try GenerateReport(result, on: Samples.name("lxcm02"))
      #expect(report.changed == (state == "generated"))
      #expect(report.scripts.map(\.release) == ["1.11.2", "1.11.4"])
      #expect(report.scripts.first?.path == "/upgrade/1.11.2/dcos_node_upgrade.sh")
      #expect(
        report.scripts.first?.sum == SHA256Sum(hashing: Array("for 1.11.2\n".utf8)).description)
    }
    #expect(sandbox.node.read("root/dcos/genconf/serve/packages/old") != nil)
    #expect(sandbox.runs.dropFirst().count == 2)
  }

  @Test func installerRunsAgainWhenGeneratedFileIsMissing() async throws {
    _ = try await run()
    try sandbox.node.remove("root/dcos/genconf/serve/dcos_install.sh")
    #expect(try await run().record.state == "generated")
    #expect(sandbox.runs.count == 2)
  }

  @Test func rejectedConfigurationIsReportedAndNotRecordedAsGenerated() async throws {
    _ = try await run()
    try sandbox.setStubBehavior(
      "printf '\\033[31mmaster_list: Must be IPv4\\033[0m\\n' >&2; exit 1")
    let (record, result) = try await run("two")
    #expect(record.state == "failed" && record.status == 1 && !record.installer)
    #expect(recorded == nil)
    let report = try GenerateReport(result, on: Samples.name("lxcm02"))
    #expect(report.findings == [GenerationFinding(parameter: "master_list", "Must be IPv4")])
    // The next run must not treat the output of the failed `--genconf` run as up to date.
    try sandbox.setStubBehavior(Self.good)
    #expect(try await run("two").record.state == "generated")
  }

  @Test func genconfFailsIfInstallerExitsZeroWithoutWritingFiles() async throws {
    try sandbox.setStubBehavior("exit 0")
    let (record, result) = try await run()
    #expect(record.state == "failed" && record.status == 0)
    #expect(recorded == nil)
    #expect(try !GenerateReport(result, on: Samples.name("lxcm02")).findings.isEmpty)
  }

  @Test func installerWithWrongChecksumIsNotRun() async throws {
    let result = try await sandbox.node.run(script(sum: Samples.sum))
    let error = try #require(throws: ForgeError.self) {
      try GenerateReport(result, on: Samples.name("lxcm02"))
    }
    #expect(error.summary.contains("failed verification") && sandbox.runs.isEmpty)
  }

  @Test func genconfSurvivesLostConnectionAndNextRunWaitsForItsResult() async throws {
    try sandbox.setStubBehavior(InstallSandbox.waitUntilLogIsFollowed + Self.good)
    let before = try sandbox.simulateLostConnection(script(), unit: "dcosforge-generate")
    let (record, result) = try await run(before: before)
    #expect(record.state == "joined" && record.status == 0)
    #expect(result.standardError.contains("Generating configuration files..."))
    #expect(sandbox.runs.count == 1 && recorded == "one\n")
  }

  @Test func scriptWaitsForRunningGenconfWithOldInputsThenRunsItWithNewOnes() async throws {
    try sandbox.setStubBehavior(InstallSandbox.waitUntilLogIsFollowed + Self.good)
    let before = try sandbox.simulateLostConnection(script("old"), unit: "dcosforge-generate")
    #expect(try await run(before: before).record.state == "generated")
    #expect(sandbox.runs.count == 2 && recorded == "one\n")
  }

  @Test func killedGenconfSystemdUnitIsReportedAsInterrupted() async throws {
    try sandbox.setStubBehavior("kill -9 $PPID; sleep 0.5; exit 0")
    let (record, result) = try await run()
    #expect(record.state == "torn" && record.status == nil)
    expectError(.step, "dcos_generate_config.sh was killed") {
      try GenerateReport(result, on: Samples.name("lxcm02"))
    }
    #expect(recorded == nil)
  }

  @Test func genconfScriptFailsWhenInstallerDirectoryIsMissing() async throws {
    try sandbox.node.remove("root/dcos")
    let result = try await sandbox.node.run(script())
    #expect(result.status == .exited(1))
    #expect(result.standardError.contains("directory /root/dcos does not exist"))
  }
}
