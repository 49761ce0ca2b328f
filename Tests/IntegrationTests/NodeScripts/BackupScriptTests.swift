import FoundationEssentials
import Testing

@testable import ForgeClusterAccess
@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the node script of `backup`, and of the verification of its archive.
@Suite(.limited(.io), .needs(.sandbox)) struct BackupScriptTests {
  private let box: BackupSandbox
  private var node: NodeSandbox { box.node }

  init() async throws { box = try await BackupSandbox() }

  @Test(.needs(.openssl), arguments: [[], ["openssl"]])
  func backupProducesValidArchiveWithoutTouchingServices(tools: [String]) async throws {
    try node.link(tools)
    try node.write(#"etc/mesosphere/a\b *c"#, "escaped by sha256sum")
    try node.write("etc/mesosphere/SHA256SUMS", "not the archive's own list")
    let report = try BackupReport(try await box.backUp(), on: box.master.name)
    #expect(report.missing == "jobs.json")
    #expect(try node.takeCalls().allSatisfy { $0.hasPrefix("etcdctl") })
    let archive = try await BackupArchive.read(node.root.path + report.path)
    #expect(archive.file.sum == report.sum && archive.file.content.count == report.size.bytes)
    #expect(archive.release == "2.2.1" && archive.clusterID == "c" && archive.created != nil)
    #expect(archive.stores == [.zooKeeper, .users, .etcd] && archive.unverified.isEmpty)
    let live = Definitions(apps: Array(#"{"apps":[]}"#.utf8), pods: nil, groups: nil, jobs: nil)
    #expect(live.differences(from: archive.definitions).contains("app /web: restored"))

    _ = try await box.backUp { $0.onlyRemovesArchive = true }
    #expect(try !box.names(in: "var/lib").contains("dcosforge"))
  }

  @Test func cleanupRemovesOnlyFilesThatBackupScriptCreated() async throws {
    for name in ["backup/a", "backup-scratch.Ab3dE9/a", "backup.before/a", "backup.tar.xz"] {
      try node.write("var/lib/dcosforge/\(name)", "data")
    }
    _ = try await box.backUp { $0.onlyRemovesArchive = true }
    #expect(try box.names(in: "var/lib/dcosforge").sorted() == ["backup.before", "backup.tar.xz"])
  }

  @Test(arguments: [
    ("true", "log.200000001 log.200000014 snapshot.200000012"),
    // In this case, ZooKeeper is still writing the newest snapshot and has just created an empty
    // transaction log.
    (
      "truncate -s 999 $s/snapshot.200000012; : >$l/log.200000020",
      "log.100000013 log.200000001 log.200000014 snapshot.10000001a"
    ),
    // In this case, there is no snapshot, and the first log starts in epoch 2, as when a second
    // leader election follows the first before anything is written.
    ("rm $s/snapshot.* $l/log.1*", "log.200000001 log.200000014"),
    ("rm $s/snapshot.*", "log.100000001 log.100000013 log.200000001 log.200000014"),
  ])
  func backupContainsOnlySnapshotAndLogsThatZooKeeperWouldLoad(change: String, files: String)
    async throws
  {
    try await box.shell(change)
    let path = try await box.archive()
    #expect(try await BackupArchive.read(path).unverified.isEmpty)
    let listing = try await LocalProgram.run(["/bin/tar", "-tzf", path]).standardOutput
    let names = listing.matches(of: /(log|snapshot)\.[0-9a-f]+/).map(\.0).sorted()
    #expect(names.joined(separator: " ") == files)
  }

  /// If ZooKeeper's writes overtake the backup's copying of a transaction log, the copy has a run
  /// of zeros followed by more data.
  @Test func backupIsValidWhenTransactionLogGrowsDuringCopy() async throws {
    try node.program(
      "usr/local/sbin/dd",
      """
      /usr/bin/dd "$@" || exit
      case $1 in *log.*) /usr/bin/dd if=/dev/zero $1 bs=1 seek=150 count=60 conv=notrunc ;; esac
      """)
    #expect(try await BackupArchive.read(try await box.archive()).unverified.isEmpty)
  }

  @Test(arguments: [
    ("df", "printf 'head\\nfs 9 9 1024 9%% /\\n'", "256 MiB needed, 1 MiB free"),
    ("dd", #"head -c 100 >"${1#of=}"; echo Input/output error >&2; exit 1"#, "Input/output error"),
  ])
  func backupLeavesNoArchiveAfterFullDiskOrIOError(program: String, text: String, cause: String)
    async throws
  {
    try node.program("usr/local/sbin/\(program)", text)
    let result = try await box.backUp()
    let error = #expect(throws: ForgeError.self) { try BackupReport(result, on: box.master.name) }
    #expect(error?.observed.contains(cause) == true)
    #expect(try !box.names(in: "var/lib").contains("dcosforge"))
  }

  @Test func backupNeedsNoRoomForTheSnapshotsAndLogsThatItDoesNotCopy() async throws {
    try node.program(
      "usr/local/sbin/df",
      """
      case $1$2 in -Pk/run*) free=0 ;; *) free=\((256 + 4) << 10) ;; esac
      printf 'head\\nfs 9999 9 %s 9%% /\\n' $free
      """)
    try await box.shell("fallocate -l 3M $l/log.100000001")
    #expect(try await BackupArchive.read(try await box.archive()).unverified.isEmpty)
    try await box.shell("fallocate -l 3M $l/log.200000001")
    await expectError(.step, "not enough space for the backup") { try await box.archive() }
  }

  @Test func backupOmitsEtcdWhenItsUnitConditionIsFalse() async throws {
    try node.write("var/stub/down", "10.1.1.49:2379")
    await expectError(.step, "no etcd member is in a quorum") { try await box.archive() }
    try box.skipEtcd()
    let path = try await box.archive()
    #expect(try await BackupArchive.read(path).stores == [.zooKeeper, .users])
  }

  @Test func backupTriesAnotherMasterForUnavailableDatabaseOrReportsItMissing() async throws {
    func report(down: String, isPartial: Bool = false) async throws -> BackupReport {
      try node.write("var/stub/down", down)
      let result = try await box.backUp {
        $0.peers = [Samples.address("10.1.1.50")]
        $0.isPartial = isPartial
      }
      return try BackupReport(result, on: box.master.name)
    }
    #expect(try await report(down: "10.1.1.49:2379").missing == "jobs.json")
    #expect(try node.takeCalls().first?.contains("10.1.1.50") == true)
    let error = await #expect(throws: ForgeError.self) { try await report(down: "cockroach") }
    #expect(error?.code == .databaseDown)
    let partial = try await report(down: "cockroach 10.1.1.49:2379 10.1.1.50:2379", isPartial: true)
    #expect(partial.missing == "iam.sql, etcd.db, jobs.json")
    #expect(try await BackupArchive.read(node.root.path + partial.path).stores == [.zooKeeper])
  }

  /// Damages a new archive with shell commands, and returns the error from reading it. `keep`
  /// repacks it with its old checksums. `pack` recomputes them, as a master would after a bad copy.
  private func refusal(after damage: String) async throws -> ForgeError? {
    let path = try await box.archive()
    try await box.shell(
      """
      a=\(path); mkdir x; cd x; tar -xzf $a
      keep() { tar -czf $a "$@" .; }
      pack() { find . -type f ! -name SHA256SUMS -exec sha256sum {} + >SHA256SUMS; keep; }
      \(damage)
      """)
    return await #expect(throws: ForgeError.self) { try await BackupArchive.read(path) }
  }

  @Test(arguments: [
    ("truncate -s 400 $a", "end of file"), ("echo text >$a", "not in gzip format"),
    ("echo other >iam.sql; keep", "checksum mismatch: iam.sql"),
    ("rm etcd.db; keep", "checksum mismatch: etcd.db"), ("rm SHA256SUMS; keep", "is missing"),
    ("ln apps.json $s/snapshot.9; keep", "is not a regular file"),
    ("mkfifo $s/snapshot.9; keep", "is not a regular file"),
    ("ln -s x etc/link; keep", "is a symbolic link"),
    ("keep -P --hard-dereference $PWD/iam.sql", "is outside the archive"),
    ("keep -P --hard-dereference ../x/iam.sql", "contains '..'"),
    ("keep --listed-incremental=../index", "unexpected member: d"),
    ("keep --hard-dereference ./iam.sql", "is in it twice"), ("rm -r $l; pack", "is missing"),
    (": >iam.sql; pack", "is empty"), ("flip etcd.db 9000; pack", "hash mismatch"),
    ("truncate -s 4096 etcd.db; pack", "hash mismatch"),
    ("flip $s/snapshot.* 999; pack", "snapshot.200000012 is truncated or"),
    ("truncate -s 999 $s/snapshot.*; pack", "snapshot.200000012 is truncated or"),
    ("truncate -s 999 $s/snap*; seal $s/snap*; pack", "no other one loads"),
    (
      "sed -i s,r/quota,x/quota, $s/snap*; truncate -s -46 $s/snap*; seal $s/snap*; pack",
      "no other one loads"
    ),
    ("truncate -s 16384 etcd.db; sign etcd.db; pack", "only 4 of 5 pages"),
    ("truncate -s 8192 etcd.db; truncate -s 20480 etcd.db; sign etcd.db; pack", "is invalid"),
    ("printf 'INSERT INTO' >>iam.sql; pack", "iam.sql is truncated"),
    (#"echo '{"node":{"key":"}"}' >etcd-v2.json; pack"#, "etcd-v2.json is truncated"),
    ("truncate -s 0 $s/snapshot.* $l/log.*; pack", "has no header"),
    ("flip $l/log.200000014 50; pack", "log.200000014 has a checksum mismatch"),
    ("flip $l/log.200000014 27; pack", "log.200000014 has a checksum mismatch"),
    ("flip $l/log.200000014 25; pack", "log.200000014 has a checksum mismatch"),
    ("truncate -s 300 $l/log.200000001; pack", "0x200000012 and 0x200000014 are missing"),
    ("printf 1 >$s/currentEpoch; pack", "currentEpoch is invalid, or older"),
  ])
  func readingDamagedArchiveFailsAndNamesCause(damage: String, cause: String) async throws {
    let error = try await refusal(after: "mkdir -p etc; " + damage)
    #expect(
      error?.code == .backupCorrupt && error?.observed.contains(cause) == true,
      "\(error?.observed ?? "")")
  }

  @Test(arguments: ["truncate -s 17G big; keep -S", "seq 10001 | xargs touch; keep"])
  func archiveWithTooLargeOrTooManyEntriesIsRejected(change: String) async throws {
    #expect(try await refusal(after: change)?.summary == "exceeds the limits of a backup")
  }

  @Test func membersStayApartEvenIfTheirContentLooksLikeTheListing() async throws {
    let line = #"-rw------- 0/0 3 2026-01-01 00:00 "./other""# + "\n"
    let path = try await box.archive()
    try await box.shell(
      """
      mkdir x x/d; cd x; printf %s '\(line)' >line; : >empty; printf end >open; seq 100000 >long
      : >last; tar -czf \(path) line empty d open long last
      """)
    var sizes: [String: Int] = [:]
    var ended: [String] = []
    try await Tarball(path: path).read { _ in
    } _: { member, piece, isLast in
      sizes[member.name, default: 0] += piece.count
      if isLast { ended.append(member.name) }
    }
    #expect(ended == ["line", "empty", "open", "long", "last"])
    #expect(ended.map { sizes[$0] } == [line.count, 0, 3, 588_895, 0])
  }

  @Test func intactDatabasesInDamagedArchiveCanStillBeRead() async throws {
    let path = try #require(try await refusal(after: "printf INSERT >>iam.sql; pack")).subject
    #expect(try await BackupArchive.read(path, only: [.zooKeeper]).unverified == [])
    await expectError(.configuration, "the backup is truncated or corrupt") {
      try await BackupArchive.read(path, only: [.users])
    }
  }

  @Test func corruptBackupDownloadIsKeptUnderNameWithCorruptSuffix() async throws {
    try await box.shell("flip $l/log.200000014 50")
    let path = try await box.archive()
    let error = await #expect(throws: ForgeError.self) {
      try await NodeBackup.verify(path, of: box.master.name)
    }
    #expect(error?.category == .step)
    #expect(try box.names(in: "var/lib/dcosforge") == ["backup.tar.gz.lxzk01.corrupt"])
  }

  @Test(arguments: [30, 999])
  func backupIncludesOlderSnapshotsWhenNewestDoesNotLoad(length: Int) async throws {
    try await box.shell("f=$s/snapshot.200000012; truncate -s \(length) $f; seal $f")
    let archive = try await NodeBackup.verified(
      BackupRequest(of: "dcos", includesData: true),
      at: node.root.path + "/var/lib/dcosforge/backup.tar.gz", of: box.master.name
    ) { (request) async throws(ForgeError) in
      guard let result = try? await box.backUp({ $0 = request }) else { throw .stopped }
      return try BackupReport(result, on: box.master.name)
    }
    #expect(archive.unverified.isEmpty)
    #expect(try box.names(in: "var/lib/dcosforge") == ["backup.tar.gz"])
  }

  @Test func zooKeeperTransactionIsValidOnlyIfItsFieldsMatchItsType() {
    func loads(_ words: UInt8...) -> Bool {
      let fields: [UInt8] = words.flatMap { [0, 0, 0, $0] }
      return JuteReader.writes(in: ArraySlice(repeating: 0, count: 28) + fields) != nil
    }
    #expect(loads(5, 0, 0, 1) && loads(14, 1, 2, 4, 0))
    #expect(!loads(5, 0, 9, 1) && !loads(14, 1, 5, 4, 0) && !loads(99))
    #expect(loads(14, 1, 13, 8, 0, 1) && !loads(13, 0, 1))
  }

  @Test func readingDirectoryWithTwoBackupsFails() async throws {
    let path = try await box.archive()
    try await box.shell("mkdir b; cp \(path) b/january.tar.gz; cp \(path) b/december.tar.gz")
    let error = await #expect(throws: ForgeError.self) {
      try await BackupArchive.read(node.root.path + "/b")
    }
    #expect(error?.summary == "holds several backups")
  }
}
