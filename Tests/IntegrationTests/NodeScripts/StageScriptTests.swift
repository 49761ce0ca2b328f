import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of staging DC/OS's packages on a node, and of installing from the staged files.
@Suite(.limited(.io), .needs(.sandbox)) struct StageScriptTests {
  private static let bootstrapID = id(of: "b")
  private static let listID = id(of: "c")
  private static let stage = "opt/.dcosforge-stage"
  private static let manifest = "\(stage)/.dcosforge-stage"
  private static let packages = ["java--1", "mesos--2", "pkgpanda--3"]
  private static let configuration = ["custom-check-bins--4", "dcos-config--setup_5"]

  private static let installer = """
    #!/bin/bash
    \(InstallSandbox.installerURLs)
    echo "found $(cat /opt/mesosphere/packages/*/file 2>/dev/null | tr '\\n' ' ')" >>/var/stub/runs
    . /var/stub/behaviour
    """
  private static let good = """
    mkdir -p /opt/mesosphere/active/dcos-config
    rm -f /opt/mesosphere/bootstrap
    : >/etc/mesosphere/roles/master
    """
  private static let archives = """
    set -e
    cd /var/stub/served
    mkdir -p bootstrap /tmp/b/active /tmp/b/packages
    for id in \((packages + configuration).joined(separator: " ")); do
      mkdir -p packages/${id%%--*} /tmp/$id
      echo {} >/tmp/$id/pkginfo.json
      echo $id >/tmp/$id/file
      tar -cJf packages/${id%%--*}/$id.tar.xz -C /tmp/$id .
    done
    # pkgpanda accepts any format that tar detects.
    tar -cf packages/java/java--1.tar.xz -C /tmp/java--1 .
    mv /tmp/pkgpanda--3 /tmp/b/packages
    : >/tmp/b/bootstrap
    tar -cJf bootstrap/\(bootstrapID).bootstrap.tar.xz -C /tmp/b .
    echo '["pkgpanda--3"]' >bootstrap/\(bootstrapID).active.json
    """

  private static func id(of digit: String) -> String { String(repeating: digit, count: 40) }

  private let sandbox: InstallSandbox
  private var files = Samples.served
  private var node: NodeSandbox { sandbox.node }

  init() async throws {
    sandbox = try InstallSandbox()
    try node.link(["sync", "xz"])
    try node.makeDirectory("etc/mesosphere/setup-flags")
    try node.write("var/stub/served/dcos_install.sh", Self.installer)
    try list(Self.packages + Self.configuration)
    try sandbox.setStubBehavior(Self.good)
    try #require(try await node.run(Self.archives).succeeded)
    files = try InstallSandbox.checksums(of: node)
  }

  private func list(_ ids: [String]) throws {
    try node.write("var/stub/served/package_lists/\(Self.listID).package_list.json", "\(ids)")
  }

  private func run(_ task: any NodeTask, before: String = "") async throws -> CommandResult {
    try await node.run(
      task.script, before: InstallSandbox.serve("/var/stub/served") + "\n" + before)
  }

  private func stage(before: String = "") async throws -> StageReport {
    let task = StageRequest(url: InstallSandbox.url, files)
    return try task.report(of: await run(task, before: before), on: Samples.name("lxzk01"))
  }

  private func install(usesStagedPackages: Bool = true) async throws -> InstallReport.Record {
    var installation = Installation(
      role: .master, version: DCOSVersion(1, 11, 2), bootstrapURL: InstallSandbox.url,
      files: try InstallSandbox.checksums(of: node), inputs: "version 1")
    installation.usesStagedPackages = usesStagedPackages
    return try NodeReport(try await run(InstallRequest(installation)), of: "installing")
      .record("install-result")
  }

  private func entries(_ path: String) -> [String]? {
    try? FileManager.default.contentsOfDirectory(
      atPath: node.root.appendingPathComponent(path).path
    ).sorted()
  }

  @Test func preUnpackingCoversAllDCOSPackagesExceptConfigurationPackages() async throws {
    #expect(try await stage() == StageReport(.staged, detail: "3 packages"))
    #expect(entries("\(Self.stage)/packages") == Self.packages)
    #expect(entries("opt") == [".dcosforge-stage"] && entries("etc/mesosphere/roles") == [])
    #expect(try await PrepareFixtures.facts(node).dcos == .absent)
    #expect(try await stage().state == .present)
    #expect(sandbox.runs.isEmpty)
  }

  @Test func installerUsesPreUnpackedPackages() async throws {
    _ = try await stage()
    #expect(try await install().state == "installed")
    #expect(sandbox.runs == ["found java--1 mesos--2 pkgpanda--3 "])
    #expect(entries("opt") == ["mesosphere"])
    #expect(entries("opt/mesosphere") == ["active", "packages"])
    #expect(try await stage() == StageReport(.skipped, detail: "DC/OS is installed"))
  }

  enum Mismatch: CaseIterable { case noManifest, earlierRelease, otherPackages, turnedOff, link }

  @Test(arguments: Mismatch.allCases)
  func installDiscardsPreUnpackedPackagesThatAreIncompleteOrUnusable(_ mismatch: Mismatch)
    async throws
  {
    try #require(try await stage().state == .staged)
    switch mismatch {
    case .noManifest: try node.remove(Self.manifest)
    // dcosforge up to 0.5.0 staged packages without verifying them.
    case .earlierRelease:
      try node.write(Self.manifest, ([Self.bootstrapID] + Self.packages).joined(separator: "\n"))
    case .otherPackages: try node.write("var/stub/served/packages/mesos/mesos--2.tar.xz", "other")
    case .turnedOff: break
    case .link: _ = try await node.run("mkdir /var/dcos && ln -s /var/dcos /opt/mesosphere")
    }
    #expect(try await install(usesStagedPackages: mismatch != .turnedOff).state == "installed")
    #expect(sandbox.runs == ["found "])
    #expect(entries("opt") == ["mesosphere"])
  }

  @Test func interruptedPreUnpackingOfPackagesIsRedoneOnNextRun() async throws {
    await expectError(.step, "staging packages failed with status 137") {
      try await stage(before: "sync() { exit 137; }")
    }
    #expect(entries("\(Self.stage)/packages") == Self.packages && node.read(Self.manifest) == nil)
    #expect(try await PrepareFixtures.facts(node).dcos == .absent)
    try node.write("\(Self.stage)/packages/java--1/file", "")
    #expect(try await stage().state == .staged)
    #expect(node.read("\(Self.stage)/packages/java--1/file") == "java--1\n")
  }

  /// At the kill, `/opt/mesosphere` has the staged packages, but dcos-setup is not enabled yet.
  @Test func installKilledAfterMovingPreUnpackedPackagesSucceedsWhenRunAgain() async throws {
    _ = try await stage()
    try sandbox.setStubBehavior("kill -9 $PPID; sleep 0.5")
    let torn = try await install()
    #expect(torn.state == "torn" && torn.dcos == "installing")
    try sandbox.setStubBehavior(Self.good)
    #expect(try await install().state == "installed")
    #expect(sandbox.runs.last == "found ")
    #expect(entries("opt/mesosphere") == ["active"])
  }

  @Test func manifestOfPreUnpackedPackagesIsRemovedIfSetupFinishesDespiteInstallerError()
    async throws
  {
    _ = try await stage()
    try sandbox.setStubBehavior(Self.good + "\nexit 1")
    #expect(try await install().dcos == "installed")
    #expect(entries("opt/mesosphere") == ["active", "packages"])
  }

  @Test func alteredPackageFailsPreUnpackingAndLeavesNoFiles() async throws {
    let archive = "/var/stub/served/packages/mesos/mesos--2.tar.xz"
    let report = try await stage(before: "cp /var/stub/served/packages/java/* \(archive)")
    #expect(report.state == .failed && report.detail.contains("checksum mismatch"), "\(report)")
    #expect(entries("opt") == [])
  }

  @Test(arguments: [
    ("mkdir /opt/mesosphere; mount -t tmpfs none /opt/mesosphere", "already exists"),
    ("ln -s /nowhere /opt/mesosphere", "already exists"),
    ("mount -t tmpfs -o size=4k none /opt; echo >/opt/full", "MiB free"),
    ("rm /var/stub/served/bootstrap/*.json", "sizes of the archives"),
  ])
  func preUnpackingPackagesIsSkippedWithReasonWhenPreconditionIsNotMet(
    before: String, reason: String
  )
    async throws
  {
    let report = try await stage(before: before)
    #expect(report.state == .skipped && report.detail.contains(reason), "\(report)")
    #expect(entries(Self.stage) == nil)
  }
}
