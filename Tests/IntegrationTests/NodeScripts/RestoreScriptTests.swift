import FoundationEssentials
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes
@testable import ForgeTestSimulated

/// Tests of the node script of `restore`, which `lab/run drill` runs on real ZooKeeper and etcd.
@Suite(.limited(.io), .needs(.sandbox)) struct RestoreScriptTests {
  private static let fence = "etc/systemd/system/dcos-exhibitor.service.d/dcosforge-restore.conf"
  private static let later = BackupSandbox.logs + "/log.900000001"
  private static let accepted = BackupSandbox.snapshots + "/acceptedEpoch"

  private let box: BackupSandbox
  private var node: NodeSandbox { box.node }

  /// Uploads a backup and then changes every data store, so that a restore has a visible effect.
  init() async throws {
    box = try await BackupSandbox()
    try await box.shell("mv \(try await box.archive()) .\(RestoreRequest.archivePath)")
    try node.write(Self.later, "new")
    try node.write(Self.accepted, "9")
    try node.write("var/stub/users", "new")
    try node.write("var/stub/keys", #""key" new"#)
    _ = try node.takeCalls()
  }

  private var stores: [String?] { [Self.later, "var/stub/users", "var/stub/keys"].map(node.read) }

  @Test func restoreKeepsCopyOfReplacedDataAndEachPhaseCanSafelyRunTwice() async throws {
    try await box.restore(.stage, .stage)
    #expect(stores == ["new", "new", #""key" new"#])
    let calls = try node.takeCalls()
    #expect(calls.allSatisfy { $0.hasPrefix("etcdctl snapshot restore") })
    #expect(calls.last?.contains(",etcd-10.1.1.51=https://10.1.1.51:2380 ") == true)

    try await box.restore(.replace, .replace)
    #expect(node.read(Self.fence)?.contains("exit 1") == true)
    #expect(
      try node.takeCalls().contains(
        "systemctl stop dcos-marathon.service dcos-exhibitor.service dcos-etcd.service"))

    try await box.restore(.resume, .resume, .keys, .keys, .users, .users)
    #expect(stores == [nil, "CREATE old;", #"{"key":"old"}"#] && node.read(Self.fence) == nil)
    #expect(node.read("\(BackupSandbox.zooKeeper)/snapshot/myid") == "1")
    let directory = "\(BackupSandbox.zooKeeper)/transactions"
    let kept = try box.names(in: directory).filter { $0.contains("replaced") }
    #expect(kept.map { node.read("\(directory)/\($0)/log.900000001") } == ["new"])

    try node.write("run/dcos/dcos-bouncer/bouncer_private.key", "of the replaced database")
    _ = try node.takeCalls()
    try await box.restore(.clients)
    #expect(node.read("run/dcos/dcos-bouncer/bouncer_private.key") == nil)
    #expect(
      try node.takeCalls().map { $0.split(separator: " ").last } == [
        "dcos-bouncer.service", "dcos-adminrouter.service", "dcos-calico-felix.service",
      ])
    try await box.restore(.finish, .finish)
    let left = try box.names(in: "var/lib/dcosforge")
    #expect(left.map { node.read("var/lib/dcosforge/\($0)") } == ["new"], "\(left)")
  }

  private func unfinishedRestore() async throws -> UnfinishedRestore? {
    let script = NodeScript.libraries(["dcos"]) + "\nprint_restoring"
    return UnfinishedRestore(NodeReport(reading: try await node.run(script).standardOutput))
  }

  @Test func masterReportsARestoreFromItsFirstPhaseToItsLast() async throws {
    #expect(try await unfinishedRestore() == UnfinishedRestore(.staged, nil), "as 0.5.0 leaves it")
    let mark = RestoreMark(archive: "/a b/\\\"ü\n.tar", checksum: "1", stores: [.users], epoch: 7)
    let phases: [(RestoreRequest.Part, UnfinishedRestore.Phase?)] = [
      (.begin, .staged), (.stage, .staged), (.stop, .stopped), (.replace, .stopped),
      (.resume, .resumed), (.clients, .resumed), (.finish, nil),
    ]
    for (part, phase) in phases {
      try await box.restore(part) { $0.mark = part == .begin ? mark : nil }
      #expect(try await unfinishedRestore() == phase.map { UnfinishedRestore($0, mark) }, "\(part)")
    }
  }

  @Test func canceledRestoreStartsTheServicesOnTheirOwnDataAndLeavesNothing() async throws {
    try await box.restore(.begin, .stage, .stop, .cancel, .cancel)
    #expect(stores == ["new", "new", #""key" new"#] && node.read(Self.fence) == nil)
    #expect(try node.takeCalls().last?.hasPrefix("systemctl start") == true)
    #expect(try box.names(in: "var/lib/dcosforge").isEmpty)
    try await box.shell(#"test -z "$(find var -name '*.restore')""#)
  }

  @Test func uncompressedBackupIsRestoredOnlyIfItHasChecksums() async throws {
    try await box.shell("a=.\(RestoreRequest.archivePath); mkdir b; zcat $a >b/m.tar; cp b/* $a")
    #expect(try await BackupArchive.read(node.root.path + "/b").unverified.isEmpty)
    try await box.restore(.stage, .replace)
    #expect(node.read(Self.later) == nil)
    try await box.shell("tar -cf b/m.tar \(BackupSandbox.zooKeeper)")
    let error = await #expect(throws: ForgeError.self) {
      try await BackupArchive.read(node.root.path + "/b")
    }
    #expect(error?.summary == "is uncompressed and has no checksums")
  }

  private func rebuild(_ parts: RestoreRequest.Part...) async throws {
    for part in parts { try await box.restore(part) { $0.rebuilds = true } }
  }

  @Test func reinstalledMasterCannotStartZooKeeperUntilItHasTheSurvivingMastersData() async throws {
    let logs = ["", "overlay_"].map { "var/lib/dcos/mesos/master/\($0)replicated_log/1.log" }
    for log in logs { try node.write(log, "replica") }
    try await box.shell("rm \(Self.later)")
    let position = try await box.restore(.fenceSource) { $0.rebuilds = true }
    #expect(Int64(position?.note ?? "") ?? 0 > 1 << 32)
    let saved = try BackupReport(try await box.backUp { $0.isOffline = true }, on: box.master.name)
    _ = try await BackupArchive.read(node.root.path + saved.path)

    try await box.shell("rm -r var/lib/dcos/mesos \(BackupSandbox.zooKeeper) \(Self.fence)")
    try node.write("var/lib/dcos/cockroach/store", "no quorum")
    try await rebuild(.fenceTarget, .space)
    #expect(node.read(Self.fence)?.contains("exit 1") == true)
    await expectError(.step, "no copy of the survivor's data") { try await rebuild(.replace) }
    await expectError(.step, "a rebuild of the masters is unfinished") {
      try await box.restore(.resume)
    }
    try await box.shell("mv .\(saved.path) .\(RestoreRequest.archivePath)")
    try await rebuild(.stage, .replace, .resume, .replace, .resume, .finish, .replace)
    #expect(logs.map(node.read) == ["replica", "replica"] && node.read(Self.accepted) == "9")
    #expect(try box.names(in: "var/lib/dcos/cockroach").isEmpty && node.read(Self.fence) == nil)
    try await box.shell(#"grep -aq 'cockroach/nodes.*"nodes": ..}' $l/log.*"#)
  }

  /// Uploads a ZooKeeper 3.4.14 backup that comes from different masters and has no manifest. The
  /// data has three open sessions, one ephemeral node in the snapshot and another in the log. With
  /// `expected.log` added, ZooKeeper 3.4.14 and 3.8.0 were verified to serve neither ephemeral node
  /// and to list the sample cluster's masters in `/etcd/nodes`.
  private func uploadForeignData(after change: String) async throws {
    let recorded = ProjectTree.root + "/Tests/DCOSForgeCoreTests/NodeProtocol/Recorded/backup"
    try await box.shell(
      """
      mkdir foreign; cd foreign; tar -xzf '\(recorded)/sessions.tar.gz' --no-same-owner
      \(change)
      tar -czf ..\(RestoreRequest.archivePath) var
      """)
  }

  @Test(arguments: [
    "true", "rm $s/snapshot.*", "head -c 99 $s/snapshot.100000013 >$s/snapshot.10000001f",
    "head -c 999 $s/snapshot.100000013 >$s/snapshot.10000001f; seal $s/snapshot.10000001f",
    "head -c 40 $l/log.100000015 >$l/log.100000020",
  ])
  func restoreClosesBackedUpZooKeeperSessionsAndRewritesEtcdMembersBeforeZooKeeperStarts(
    change: String
  ) async throws {
    try await uploadForeignData(after: change)
    try await box.restore(.stage, .stage, .replace) { $0.stores = [.zooKeeper] }
    try await box.shell("cmp foreign/expected.log $l/log.100000020")
    // This ZooKeeper snapshot is truncated but has a valid trailer, so it is removed before the
    // next backup. Otherwise that backup would take it for complete, and fail verification on its
    // first attempt.
    if change.contains("seal") { try await box.shell("rm $s/snapshot.10000001f") }
    let next = try await BackupArchive.read(try await box.archive())
    #expect(!next.unverified.contains(.zooKeeper))
  }

  @Test func unpackingBackupFailsWhenItsZooKeeperLogIsCorrupt() async throws {
    try await uploadForeignData(after: "flip $l/log.100000015 40")
    await expectError(.step, "checksum mismatch") {
      try await box.restore(.stage) { $0.stores = [.zooKeeper] }
    }
    #expect(try box.names(in: "\(BackupSandbox.zooKeeper)/transactions") == ["version-2"])
  }

  private func stageCalicoNodes(ofMastersIn subnet: String) async throws {
    let members = (49...51).map { #"{"name":"etcd-\#(subnet).\#($0)"}"# }.joined()
    try node.write("etcd.db", members + "/calico/resources/v3/projectcalico.org/nodes/a")
    try node.program("opt/mesosphere/bin/etcd", "true")
    try await box.shell("tar -czf .\(RestoreRequest.archivePath) etcd.db")
    try await box.restore(.stage) { $0.stores = [.etcd] }
  }

  @Test(arguments: [("10.1.1", false), ("10.2.2", true)])
  func calicoNodesAreDeletedOnlyWhenBackupComesFromOtherMasters(subnet: String, isEdited: Bool)
    async throws
  {
    try await stageCalicoNodes(ofMastersIn: subnet)
    let staged = node.read("var/lib/dcos/etcd/default.etcd.restore/db")
    #expect(staged == (isEdited ? "edited\n" : node.read("etcd.db")))
  }

  @Test func unpackingBackupFailsAndLeavesNoTemporaryEtcdDataIfCalicoNodesCannotBeDeleted()
    async throws
  {
    try node.write("var/stub/down", "the temporary etcd")
    await expectError(.step, "cannot delete Calico's node records") {
      try await stageCalicoNodes(ofMastersIn: "10.2.2")
    }
    #expect(try box.names(in: "var/lib/dcos/etcd") == ["default.etcd"])
  }

  @Test func restoringEtcdFailsOnClusterWhereEtcdIsDisabled() async throws {
    try box.skipEtcd()
    let error = await #expect(throws: ForgeError.self) { try await box.restore(.space) }
    #expect(error?.description.contains("etcd is disabled") == true)
    try await box.restore(.space) { $0.stores = [.zooKeeper] }
  }

  @Test func restoreRequiresExtraDiskSpaceForARetryUnlessItResumesAnInterruptedRestore()
    async throws
  {
    try node.program("usr/local/sbin/df", "printf 'head\\nfs 9 9 1800000 9%% /\\n'")
    await expectError(.step, "not enough space") {
      try await box.restore(.space) { $0.unpacked = .gibibytes(1) }
    }
    try node.write(Self.fence, "of an interrupted restore")
    try await box.restore(.space) { $0.unpacked = .gibibytes(1) }
  }

  @Test(arguments: [(Int64(5), "9"), (30_000_000, "30000000")])
  func restoreNeverLowersZooKeeperAcceptedEpoch(least: Int64, expected: String) async throws {
    try await box.restore(.stage, .replace) { $0.epoch = least }
    #expect(node.read(Self.accepted) == expected)
  }

  /// After an interrupted restore, ZooKeeper must stay blocked from starting, because the other
  /// masters may not have received their data yet.
  @Test func restoringOnlyEtcdChangesNoOtherDatabaseAndDoesNotRestartAStoppedZooKeeper()
    async throws
  {
    try node.write(Self.fence, "of an interrupted restore")
    try await box.restore(.stage, .replace, .resume, .keys, .users, .clients) {
      $0.stores = [.etcd]
    }
    #expect(stores == ["new", "new", #"{"key":"old"}"#] && node.read(Self.fence) != nil)
    #expect(try !node.takeCalls().contains { $0.contains("exhibitor") || $0.contains("bouncer") })
  }

  @Test func restoreReplacesUserDatabaseOnlyWithForceIfTheCurrentOneCannotBeSavedFirst()
    async throws
  {
    try await box.restore(.stage)
    try node.remove("var/stub/users")
    await expectError(.step, "cannot save the current IAM") { try await box.restore(.users) }
    #expect(node.read("var/stub/users") == nil)
    let report = try await box.restore(.users) { $0.force = true }
    #expect(report?.kept == "" && report?.note == "the previous database could not be saved")
    #expect(node.read("var/stub/users") == "CREATE old;")
  }

  /// A backup from release f3c29dd has no etcd v2 keys. A second run must not replace the cluster's
  /// with keys that clients wrote to the restored etcd.
  @Test func restoringOldBackupWithoutEtcdV2KeysKeepsTheClustersCurrentV2Keys() async throws {
    let recorded = ProjectTree.root + "/Tests/DCOSForgeCoreTests/Released/Recorded/f3c29dd"
    try await box.shell("cp '\(recorded)/backup.tar.gz' .\(RestoreRequest.archivePath)")
    try node.write("var/stub/down", "10.1.1.49:2379 10.1.1.50:2379 10.1.1.51:2379")
    await expectError(.step, "the backup lacks etcd's v2 keys") { try await box.restore(.stage) }
    try node.write("var/stub/down", "10.1.1.49:2379")
    try await box.restore(.stage, .replace, .resume)
    try node.write("var/stub/keys", #""key" of a client"#)
    try await box.restore(.stage, .replace, .resume, .keys, .users)
    #expect(stores == [nil, "-- users\n", #""key" new"#])
    #expect(node.read(BackupSandbox.logs + "/log.1") == "live\n")
    #expect(node.read("var/lib/dcos/etcd/default.etcd/db") == "etcd\n")
  }

  /// Verifies the directory that a release's upgrade saved, and uploads the archive with the data.
  /// The release's own node script wrote each archive, in that release's test sandbox and from the
  /// databases of ``BackupSandbox``. They are named as its upgrade names them.
  private func uploadPreUpgradeBackup(of release: Release) async throws -> BackupArchive {
    let backups = release.url("backups").path
    let time = try #require(try FileManager.default.contentsOfDirectory(atPath: backups).first)
    let archive = try await BackupArchive.read("\(backups)/\(time)")
    #expect(archive.path.hasSuffix("/lxzk02.tar.gz") && archive.clusterID == "c")
    #expect(archive.unverified.isEmpty)
    try await box.shell("cp '\(archive.path)' .\(RestoreRequest.archivePath)")
    return archive
  }

  /// Returns the checksums of the files in ZooKeeper's directories, apart from the epochs.
  private func zooKeeperFiles() throws -> [String: SHA256Sum] {
    var sums: [String: SHA256Sum] = [:]
    for directory in [BackupSandbox.snapshots, BackupSandbox.logs] {
      for name in try box.names(in: directory) where name.contains(".") {
        let file = node.root.appending(path: "\(directory)/\(name)")
        sums[name] = SHA256Sum(hashing: Array(try Data(contentsOf: file)))
      }
    }
    return sums
  }

  @Test func preUpgradeBackupOfRelease050IsRestored() async throws {
    let archive = try await uploadPreUpgradeBackup(of: .v050)
    #expect(archive.release == "2.2.1" && archive.hasOverlay)
    #expect(archive.stores == [.zooKeeper, .users, .etcd])
    let original = try zooKeeperFiles()
    try await box.restore(.stage, .replace, .resume, .keys, .users)
    #expect(stores == [nil, "CREATE old;", #"{"key":"old"}"#])
    let restored = try zooKeeperFiles()
    for name in ["snapshot.200000012", "log.200000001", "log.200000014"] {
      #expect(original[name] != nil && restored[name] == original[name])
    }
  }

  /// The archives of 52b4c04 have no manifest, and their dcos-version.json is a symbolic link.
  @Test func backupInOldPerNodeFormatIsRestored() async throws {
    let archive = try await uploadPreUpgradeBackup(of: Release(description: "52b4c04"))
    #expect(archive.stores == [.zooKeeper])
    var about = NodeDescription.Record(hostname: "", address: "")
    for (packages, fits) in [("mesos--1\ndcos-config--setup_2", true), ("mesos--2", false)] {
      about.packages = packages
      let text = NodeDescription.text(
        about, InstallationRecord(state: "absent"), ActiveConfiguration())
      let own = try NodeDescription(
        CommandResult(status: .exited(0), standardOutput: text), on: Samples.name("n"))
      #expect(archive.hasVersion(of: own) == fits)
    }

    let original = try zooKeeperFiles().filter { !Self.later.hasSuffix($0.key) }
    try await box.restore(.stage, .replace, .resume) { $0.stores = archive.stores }
    #expect(stores == [nil, "new", #""key" new"#])
    #expect(try zooKeeperFiles().filter { original[$0.key] != nil } == original)
  }

  @Test(arguments: [
    ("", true, "saved"), ("newer", false, "newer"), ("of new masters", true, "saved"),
  ])
  func restoreReplacesOverlayNetworkLogOnlyIfTheCurrentOneIsLost(
    current: String, isLost: Bool, expected: String
  )
    async throws
  {
    let log = "var/lib/dcos/mesos/master/overlay_replicated_log/1.log"
    try node.write(log, "saved")
    try node.remove(Self.later)
    let path = try await box.archive()
    #expect(try await BackupArchive.read(path).hasOverlay)
    try await box.shell("mv \(path) .\(RestoreRequest.archivePath)")
    try node.write(log, current)
    try await box.restore(.stage, .replace) { $0.replacesOverlay = isLost }
    #expect(node.read(log) == expected)
  }

  @Test func rebuildingMasterKeepsCopyOfOldCockroachDBDataEvenIfItIsAMountPoint() async throws {
    try node.link(["mountpoint"])
    try node.write("var/lib/dcos/cockroach/store", "no quorum")
    try await rebuild(.fenceSource, .stage)
    var request = RestoreRequest(.replace, on: box.master, of: Samples.spec)
    request.rebuilds = true
    for _ in 1...2 {
      let result = try await node.run(
        "mount --bind /var/lib/dcos/cockroach{,} || exit\n" + request.script)
      #expect(result.succeeded, "\(result.standardError)")
    }
    let kept = try box.names(in: "var/lib/dcos/cockroach")
    #expect(kept.map { node.read("var/lib/dcos/cockroach/\($0)/store") } == ["no quorum"])
  }
}
