import ForgeSupport
import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of `recover-installer` with the real node script, tar and xz, and of its result.
@Suite(.limited(.io), .needs(.sandbox, .xz)) struct RecoverInstallerTests {
  private let cluster: PackagedCluster

  init() async throws { cluster = try await PackagedCluster() }

  private func refusal(from node: String? = nil) async throws -> ForgeError {
    let error = try await #require(throws: ForgeError.self) {
      try await cluster.recover(from: node)
    }
    #expect(error.category == .refused, "\(error)")
    #expect(try FileManager.default.contentsOfDirectory(atPath: cluster.scratch.path) == [])
    return error
  }

  @Test func recoveredInstallerRunsConfigGeneratorAsOriginalInstallersContainerDoes() async throws {
    let inventory = "find /opt /tmp /var/lib /etc -printf '%p %s %T@\\n'"
    let before = try await cluster.on("lxb001", inventory)
    try await cluster.recover()
    #expect(try await cluster.on("lxb001", inventory) == before)
    let artifact = try await Artifacts(cache: cluster.scratch.file("cache"))
      .fetch(ArtifactSource(cluster.path), as: .installer)
    #expect(artifact.recoveredVersion == Samples.spec.dcos.version)
    let result = try await cluster.runLocally(
      """
      mkdir site; cd site; ../dcos_generate_config.sh --generate-node-upgrade-script 'a b'
      tar -xJf genconf/serve/bootstrap/b007.bootstrap.tar.xz
      echo active/* packages/* bootstrap*; readlink bin/python3; tail -n 1 environment.export
      ls genconf/serve/packages/*/*; grep -ac 'from node lxb001 of cluster' ../dcos_gen*.sh
      """)
    #expect(
      result.standardOutput == """
        c0ffee b007 /opt/mesosphere/lib/site --generate-node-upgrade-script a b
        {"bootstrap": "b007", "packages": ["python--1", "mesos--1", "dcos-image--1"]}
        active/dcos-image active/python packages/dcos-image--1 packages/python--1 bootstrap
        /opt/mesosphere/packages/python--1/bin/python3
        export PYTHONPATH=/opt/mesosphere/lib/site
        genconf/serve/packages/dcos-image/dcos-image--1.tar.xz
        genconf/serve/packages/mesos/mesos--1.tar.xz
        genconf/serve/packages/python/python--1.tar.xz
        1

        """, "\(result.standardError)")
  }

  @Test func recoveredInstallerContainsNoSecretsFromNodes() async throws {
    let secret = PackagedCluster.secret
    for node in ["lxb001", "lxb002"] {
      try await cluster.on(
        node,
        "write mesos--1/logs/error.log \(secret); write mesos--1/erl_crash.dump \(secret)\n"
          + "write python--1/lib/site/__pycache__/b.pyc \(secret)"
      )
    }
    try await cluster.on(
      "lxb001", "write 'mesos--1/etc/[k]ey' \(secret); write $'mesos--1/a\\nb' \(secret)")
    let warnings = try await cluster.recover()
    #expect(warnings.contains("mesos/etc/[k]ey") && warnings.contains("mesos/logs/error.log"))
    let result = try await cluster.runLocally(
      "unpack; grep -rl \(secret) . || true\n"
        + "cd all; find mesos python/lib ! -type d -o -empty | sort"
    )
    #expect(
      result.standardOutput == """
        mesos/etc/flags
        mesos/link
        mesos/logs
        mesos/odd\\ näme
        mesos/pkginfo.json
        python/lib/site/__pycache__/a.pyc

        """, "\(result.standardError)")
  }

  @Test(arguments: [
    "write mesos--1/etc/flags b", "rm mesos--1/etc/flags", "chmod 600 mesos--1/etc/flags",
    "echo b >mesos--1/etc/flags; touch -d 2020-01-01 mesos--1/etc/flags",
  ])
  func recoveryRefusesAndNamesFileModifiedOnSourceNode(_ change: String) async throws {
    try await cluster.on("lxb001", change)
    #expect(try await refusal().observed == "mesos/etc/flags")
    #expect(try await cluster.recover(acceptingRisk: true).contains("mesos/etc/flags"))
  }

  /// `cp -a` keeps old timestamps, which makes added files and logs look like part of the package.
  @Test func recoveryDetectsAddedFilesWithOldTimestamps() async throws {
    try await cluster.on(
      "lxb001",
      "cp -a mesos--1/etc/flags mesos--1/flags.bak; cp -a mesos--1/etc/flags mesos--1/logs/a")
    #expect(try await refusal().observed == "mesos/flags.bak")
    #expect(try await cluster.recover(acceptingRisk: true).contains("left out:\n  mesos/logs/a"))
  }

  @Test func installerRecoveryRefusesAndNamesAFileAddedToAPackageOnBothNodes() async throws {
    for node in ["lxb001", "lxb002"] { try await cluster.on(node, "write mesos--1/key k") }
    #expect(try await refusal().observed == "mesos/key")
  }

  @Test(arguments: [(["lxb001"], "2020-03-01"), (["lxb001", "lxb002"], "tomorrow")])
  func recoveryRefusesAndNamesSymlinkWithChangedTarget(nodes: [String], date: String) async throws {
    for node in nodes {
      try await cluster.on(node, "ln -sfn other mesos--1/link; touch -h -d \(date) mesos--1/link")
    }
    #expect(try await refusal().observed == "mesos/link")
  }

  @Test func recoveryWithAcceptRiskOptionListsEverySuspectFileWithoutTruncation() async throws {
    try await cluster.on("lxb001", "touch -d 2020-01-01 mesos--1/key{10..39}")
    #expect(try await refusal().observed.hasSuffix("and 10 more"))
    #expect(try await cluster.recover(acceptingRisk: true).contains("mesos/key39"))
  }

  @Test func installerRecoveredFromTheNodeThatARefusalSuggestsHasTheUnmodifiedFile() async throws {
    try await cluster.on("lxb001", "write mesos--1/etc/flags b")
    #expect(try await refusal().advice.contains("--node lxb002"))
    #expect(try await cluster.recover(from: "lxb002").contains("mesos/etc/flags"))
    #expect(try await cluster.runLocally("unpack; cat all/mesos/etc/flags").standardOutput == "a\n")
  }

  @Test(arguments: [
    ("lxb001", "rm -r mesos--1", "the package mesos is missing"),
    (
      "lxb001", "sed -i 's/dcos-image--1/a--1/' ../etc/exp*; cp -a mesos--0 a--1",
      "dcos-image is missing"
    ),
    (
      "lxb001", "echo '{\"requires\": [\"six\"]}' >python--1/pkginfo.json", "package six is missing"
    ),
    ("lxb001", ": >../install_progress", "an upgrade is unfinished"),
    ("lxb002", "sed -i 's/n\": \"1/n\": \"2/' ../etc/dcos-v*", "an upgrade is unfinished"),
    ("lxb002", "echo '\"bootstrap_variant\":\"ee\"' >>../etc/exp*", "Enterprise"),
    ("lxb002", "rm -r ../active", "no second node"),
  ])
  func refusedInstallerRecoveryStatesReasonAndLeavesNoFiles(
    _ node: String, _ change: String, _ summary: String
  ) async throws {
    try await cluster.on(node, change)
    let error = try await refusal()
    #expect(error.summary.contains(summary), "\(error)")
  }

  @Test func mixedVersionClusterIsRecoveredOnlyFromNodeWithConfiguredVersion() async throws {
    try await cluster.on("lxb002", "sed -i 's/n\": \"1/n\": \"2/' ../etc/dcos-v*")
    #expect(
      try await refusal(from: "lxb002").summary == "only the running version can be recovered")
    try await cluster.recover(from: "lxb001")
  }

  @Test func packageIDRejectsPathsAndMalformedNames() {
    for text in ["../a--1", "a--1/b", "a", "-a--1", "a--1--2", "a--1\n", "a--$(b)"] {
      #expect(PackageID(text) == nil, "\(text)")
    }
  }

  @Test func interruptedRecoveryResumesWithoutRecopyingIntactPackages() async throws {
    cluster.disconnectsAtPackage.withLock { $0 = "dcos-image" }
    let error = try await #require(throws: ForgeError.self) { try await cluster.recover() }
    #expect(error.advice.contains("again") && !FileManager.default.fileExists(atPath: cluster.path))
    // A package that was copied but has been truncated since must be copied again.
    _ = try await cluster.runLocally("truncate -s 10 *partial/packages/mesos/*.xz")
    cluster.disconnectsAtPackage.withLock { $0 = nil }
    try await cluster.recover()
    #expect(cluster.copied.withLock { $0 } == ["python", "mesos", "mesos", "dcos-image"])
    let result = try await cluster.runLocally("ls; unpack; sha256sum -c --quiet SHA256SUMS")
    #expect(result.succeeded && result.standardOutput == "dcos_generate_config.sh\n")
  }

  @Test func recoveryDoesNotOverwriteExistingInstaller() async throws {
    _ = try await cluster.runLocally("echo vendor >dcos_generate_config.sh")
    let error = try await #require(throws: ForgeError.self) { try await cluster.recover() }
    #expect(error.summary == "already exists")
    #expect(try await cluster.runLocally("cat *").standardOutput == "vendor\n")
  }

  @Test func insufficientDiskSpaceIsDetectedBeforeCopying() throws {
    let id = try #require(PackageID("a--1"))
    let entries = (0..<2000).map { "0 f 644 \(1 << 36)\0\($0)\0\0" }.joined()
    let record = ["info": Data("{}".utf8), "entries": Data(entries.utf8), "sums": Data()]
    let result = CommandResult(
      status: .exited(0), standardOutput: NodeReport.line("package", record) + NodeReport.end)
    let listing = try ListingRequest(of: id).report(of: result, on: Samples.name("lxb001"))
    let packages = [ComparedPackage(id, source: listing, second: listing)]
    let error = try #require(throws: ForgeError.self) {
      try InstallerParts(for: cluster.path).checkSpace(for: packages, of: packages)
    }
    #expect(error.summary == "not enough space for the installer")
  }

  @Test(arguments: [
    ("truncate -s -8500 dcos_generate_config.sh", "truncated"),
    ("sed -i 's/7zXZ/7zXY/' dcos_generate_config.sh", "checksum mismatch"),
  ])
  func recoveredInstallerReportsItsOwnTruncationOrCorruption(_ damage: String, _ message: String)
    async throws
  {
    try await cluster.recover()
    let result = try await cluster.runLocally("\(damage); bash dcos_generate_config.sh")
    #expect(!result.succeeded && result.standardError.contains(message), "\(result)")
  }
}
