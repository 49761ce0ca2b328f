import FoundationEssentials
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the scripts that upgrade DC/OS on a node, with a stub in place of pkgpanda.
@Suite(.limited(.io), .needs(.sandbox)) struct UpgradeScriptTests {
  private static let script = """
    #!/bin/bash
    set -e
    . /opt/mesosphere/environment.export
    echo "run $*" >>/var/stub/runs

    . /var/stub/behaviour
    pkgpanda fetch --repository-url=\(InstallSandbox.url) dcos-metadata--2 mesos--2 >/dev/null
    pkgpanda activate --no-block dcos-metadata--2 mesos--2 >/dev/null
    """
  /// A pkgpanda stub that keeps packages as directories and activates them by symbolic links.
  private static let packageManager = """
    cd /opt/mesosphere
    echo "pkgpanda $*" >>/var/stub/calls
    command=$1; shift
    for id; do
      [[ $id != -* ]] || continue
      if [ $command = fetch ]; then
        [ ! -e /var/stub/no-packages ] || { echo "ERROR: Unable to fetch package $id" >&2; exit 1; }
        url=${1#*=}/packages/${id%%--*}/$id.tar.xz
        [ -d packages/$id ] || curl -q -fs --noproxy '*' --create-dirs -o packages/$id/file $url
      else
        ln -sfn ../packages/$id active/${id%%--*}
      fi
    done
    [ $command = fetch ] || { echo '{"version": "1.12.5"}' >etc/dcos-version.json
      rm -f install_progress; }
    """

  private let sandbox: InstallSandbox
  private var upgrade = Upgrade(
    bootstrapURL: InstallSandbox.url, inputs: "version 1.12.5\nx y",
    scripts: [
      UpgradeScript(
        release: "1.11.13", target: "1.13.7", path: "/upgrade/7/dcos_node_upgrade.sh",
        sum: SHA256Sum(hashing: Array(script.utf8)).description)
    ])

  init() throws {
    sandbox = try InstallSandbox()
    let node = sandbox.node
    try node.link(["du", "find", "rmdir", "stat", "sync"])
    try node.write("var/stub/served/upgrade/7/dcos_node_upgrade.sh", Self.script)
    try sandbox.setStubBehavior("")
    for directory in ["active", "packages/dcos-metadata--1", "packages/mesos--1", "bin", "etc"] {
      try node.makeDirectory("opt/mesosphere/\(directory)")
    }
    try node.program("opt/mesosphere/bin/pkgpanda", Self.packageManager)
    try node.write(
      "opt/mesosphere/environment.export", "export PATH=/opt/mesosphere/bin:$PATH\n")
    try node.write("opt/mesosphere/etc/dcos-version.json", #"{"version": "1.11.13"}"#)
    try node.write("etc/mesosphere/roles/master", "")
    try node.write("var/lib/dcosforge/installed", "version 1.11.13\nx y\n")
    try node.write("var/stub/start", "")
    try InstallSandbox.publish(["dcos-metadata--2", "mesos--2"], in: "var/stub/served", of: node)
    upgrade.files = try InstallSandbox.checksums(of: node)
  }

  private static let activateOldPackages =
    "cd /opt/mesosphere/active; ln -s ../packages/mesos--1 mesos; "
    + "ln -s ../packages/dcos-metadata--1 dcos-metadata; cd /\n"

  private func run(
    _ task: (any NodeTask)? = nil, before: String = activateOldPackages
  ) async throws -> Result<UpgradeReport, ForgeError> {
    let result = try await sandbox.node.run(
      (task ?? upgrade).script,
      before: InstallSandbox.serve("/var/stub/served") + "\n" + before)
    return Result { () throws(ForgeError) in
      try upgrade.report(of: result, on: Samples.name("lxzk01"))
    }
  }

  private var noted: String? { sandbox.node.read("var/lib/dcosforge/installed") }
  private var unfinished: String {
    "version 1.11.13\nx y\nunfinished \(Upgrade.note(for: upgrade.inputs))\n"
  }

  @Test(arguments: [("2.1.3", "2.2.1", true), ("2.1.1", "2.1.3", false), ("2.2.1", "2.2.1", false)])
  func upgradeToVersionIncompatibleWithNetworkManagerIsRefused(
    _ release: String, _ target: String, _ isRefused: Bool
  ) async throws {
    var upgrade = upgrade
    upgrade.scripts[0].target = target
    try sandbox.node.write("opt/mesosphere/etc/dcos-version.json", #"{"version": "\#(release)"}"#)
    try sandbox.node.program("usr/local/sbin/uname", "echo 3.10.0-1160.el7.x86_64")
    try sandbox.node.write("etc/systemd/system/NetworkManager.service", "")
    switch try await run(FetchPackagesRequest(for: upgrade)) {
    case .success(let report): #expect(!isRefused && report.changed)
    case .failure(let error): #expect(isRefused && error.code == .netNetworkManager, "\(error)")
    }
  }

  private func end() async throws {
    var end = upgrade
    end.part = .end
    #expect(try await !run(end, before: "").get().changed)
  }

  @Test func fetchDownloadsNewPackagesOnceWithoutActivatingThem() async throws {
    #expect(try await run(FetchPackagesRequest(for: upgrade)).get().changed)
    #expect(try sandbox.node.takeCalls().contains { $0.hasPrefix("pkgpanda fetch") })
    #expect(sandbox.node.read("opt/mesosphere/etc/dcos-version.json")?.contains("1.11.13") == true)
    #expect(try await !run(FetchPackagesRequest(for: upgrade), before: "").get().changed)
    #expect(sandbox.runs.isEmpty)
  }

  @Test func fetchingUpgradePackagesFailsWithAnErrorIfADownloadFails() async throws {
    try sandbox.node.write("var/stub/no-packages", "")
    let error = await #expect(throws: ForgeError.self) {
      try await run(FetchPackagesRequest(for: upgrade)).get()
    }
    #expect(error?.observed.contains("Unable to fetch package") == true)
  }

  @Test func upgradeRevertsEditedDetectIPEvenIfItsPackageIsUnchanged() async throws {
    _ = try await run().get()
    let edit = """
      cd /opt/mesosphere; p=packages/dcos-config--1 s=/var/stub/served/packages/dcos-config
      mkdir -p $p/bin $s; ln -s ../$p active/dcos-config; ln -s ../$p/bin/detect_ip bin
      echo original >$p/bin/detect_ip; tar -cf $s/dcos-config--1.tar.xz -C $p .
      touch -d yesterday etc/expanded.config.json; echo edited >bin/detect_ip; cd /
      """
    _ = try await sandbox.node.run(edit)
    await expectError(.step, "upgrading DC/OS failed") { try await run(before: "").get() }
    var upgrade = upgrade
    upgrade.files = try InstallSandbox.checksums(of: sandbox.node)
    _ = try await run(upgrade, before: "").get()
    #expect(sandbox.node.read("opt/mesosphere/bin/detect_ip") == "original\n")
    #expect(sandbox.node.read("var/lib/dcosforge/detect_ip.edited") == "edited\n")
  }

  @Test func upgradeScriptRunsOnceAndSecondRunChangesNothing() async throws {
    let first = try await run().get()
    #expect(first.changed && first.summary.contains("1.12.5"))
    #expect(sandbox.runs == ["run --skip-checks --verbose"])
    #expect(try await !run(before: "").get().changed)
    #expect(sandbox.runs.count == 1)
  }

  /// Until the upgrade is verified, the node must not count as up to date with any cluster file.
  @Test func installationRecordSaysUnfinishedUntilUpgradeEnds() async throws {
    var begin = upgrade
    begin.part = .begin
    #expect(try await !run(begin).get().changed)
    #expect(noted == unfinished && sandbox.runs.isEmpty)
    #expect(try await run(before: "").get().changed)
    #expect(noted == unfinished)
    try await end()
    #expect(noted == upgrade.inputs + "\n")
  }

  /// The tasks stay recorded until the upgrade ends or they have been reported.
  @Test func retriedAgentUpgradeKeepsListOfTasksRecordedByFirstAttempt() async throws {
    var begin = upgrade
    begin.part = .begin
    begin.tasks = "S1\nweb.1\nweb.2"
    #expect(try await run(begin).get().noted == "S1\nweb.1\nweb.2\n")
    begin.tasks = ""
    #expect(try await run(begin, before: "").get().noted == "S1\nweb.1\nweb.2\n")
    begin.part = .reported
    #expect(try await run(begin, before: "").get().noted == "")
    begin.part = .begin
    begin.tasks = "S2"
    #expect(try await run(begin, before: "").get().noted == "S2\n")
    try await end()
    let file = "var/lib/dcosforge/tasks"
    #expect(sandbox.node.read(file) == nil)
  }

  @Test func failedUpgradeIsRecordedAsUnfinishedAndSucceedsOnRetry() async throws {
    try sandbox.setStubBehavior("echo 'no space left' >&2; exit 1")
    let error = await #expect(throws: ForgeError.self) { try await run().get() }
    #expect(error?.observed.contains("no space left") == true)
    #expect(noted == unfinished)
    try sandbox.setStubBehavior("")
    #expect(try await run(before: "").get().changed)
  }

  /// The power cut falls between two renames. `bin` and `environment.export` are missing, and half
  /// of the active packages are new.
  @Test func upgradeFinishesAPackageActivationThatAPowerCutInterrupted() async throws {
    let cut = """
      cd /opt/mesosphere; mv bin bin.old; mv environment.export environment.export.old
      mv etc etc.old; mkdir packages/mesos--2; ln -sfn ../packages/mesos--2 active/mesos
      echo '{"stage": "archive"}' >install_progress; mkdir packages/dcos-metadata--2; cd /
      """
    #expect(try await run(before: Self.activateOldPackages + cut).get().changed)
    #expect(sandbox.runs.isEmpty)
  }

  private static let activateNewPackages = """
    cd /opt/mesosphere; mkdir packages/{mesos,dcos-metadata}--2
    ln -sfn ../packages/mesos--2 active/mesos
    ln -sfn ../packages/dcos-metadata--2 active/dcos-metadata
    echo '{"version": "1.12.5"}' >etc/dcos-version.json; cd /

    """

  /// After a power cut at this point, DC/OS's upgrade script would refuse the new version.
  @Test func upgradeWhosePackagesAreAlreadyActiveStartsServicesAndChangesNothingElse() async throws
  {
    #expect(
      try await !run(before: Self.activateOldPackages + Self.activateNewPackages).get().changed)
    #expect(sandbox.runs.isEmpty)
    #expect(try sandbox.node.takeCalls().contains("systemctl start --no-block"))
  }

  /// The power cut comes before the activated or fetched packages were flushed to disk.
  @Test func packageActivationAndFetchAreRepeatedIfPowerCutMayHaveLostData() async throws {
    let torn = "rm -f /var/lib/dcosforge/*.status; touch /var/lib/dcosforge/dcosforge-"
    let before = Self.activateOldPackages + Self.activateNewPackages + torn + "upgrade.key\n"
    #expect(try await run(before: before).get().changed)
    #expect(try sandbox.node.takeCalls().contains { $0.hasPrefix("pkgpanda activate") })

    let other = Upgrade(
      bootstrapURL: upgrade.bootstrapURL, inputs: upgrade.inputs,
      scripts: upgrade.scripts.map {
        UpgradeScript(release: "1.12.5", target: "1.13.7", path: $0.path, sum: $0.sum)
      }, files: upgrade.files)
    let fetched = "ln -sfn ../packages/mesos--1 /opt/mesosphere/active/mesos\n"
    #expect(try await !run(FetchPackagesRequest(for: other), before: fetched).get().changed)
    #expect(
      try await run(FetchPackagesRequest(for: other), before: torn + "fetch.key\n").get().changed)
  }

  @Test(arguments: [false, true]) func alteredPackageIsNeitherFetchedNorActivated(swaps: Bool)
    async throws
  {
    try sandbox.node.write("var/stub/served/packages/mesos/mesos--2.tar.xz", "altered")
    await expectError(.step, "checksum mismatch") {
      try await run(swaps ? upgrade : FetchPackagesRequest(for: upgrade)).get()
    }
    #expect(try !sandbox.node.takeCalls().contains { $0.hasPrefix("pkgpanda") })
    #expect(noted == "version 1.11.13\nx y\n")
  }

  @Test func upgradeScriptFindsEveryPackageInPlaceAndDownloadsNone() async throws {
    try sandbox.setStubBehavior("echo altered >/var/stub/served/packages/mesos/mesos--2.tar.xz")
    #expect(try await run().get().changed)
    #expect(sandbox.node.read("opt/mesosphere/packages/mesos--2/file") == "mesos--2")
  }

  @Test func upgradeScriptWithWrongChecksumIsNotRun() async throws {
    try sandbox.node.write("var/stub/served/upgrade/7/dcos_node_upgrade.sh", "echo other")
    let error = await #expect(throws: ForgeError.self) { try await run().get() }
    #expect(error?.summary.contains("checksum mismatch") == true)
    #expect(sandbox.runs.isEmpty)
  }

  @Test func upgradeFailsOnNodeWithUnexpectedVersion() async throws {
    try sandbox.node.write("opt/mesosphere/etc/dcos-version.json", #"{"version": "1.10.0"}"#)
    let error = await #expect(throws: ForgeError.self) { try await run().get() }
    #expect(error?.observed == "1.10.0" && sandbox.runs.isEmpty)
  }
}
