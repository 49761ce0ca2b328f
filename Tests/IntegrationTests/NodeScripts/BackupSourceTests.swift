import FoundationEssentials
import Testing

@testable import ForgeClusterAccess
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests that a backup holds all that ZooKeeper has committed, although files have vanished under
/// the running server. The three masters' recorded data end with the transaction 0x20000001a.
@Suite(.limited(.io), .needs(.sandbox)) struct BackupSourceTests {
  /// A sandboxed master, which reports that the last master leads.
  private final class Master: NodeConnection, @unchecked Sendable {
    let box: BackupSandbox
    /// Shell code that runs before each script, and so stands for the running server.
    var server = ""

    init() async throws { box = try await BackupSandbox() }

    func run(
      _ task: any NodeTask, timeout: Duration, output: (@Sendable (OutputChunk) -> Void)?
    ) async throws(ForgeError) -> CommandResult {
      guard let request = task as? BackupRequest else {
        let states = [("follower", "19"), ("follower", "19"), ("leader", "1a")]
        let servers = zip(Samples.spec.nodes(.master), states).map {
          ZooKeeperResponse.Record(
            server: "\($0.address)", text: "Zxid: 0x2000000\($1.1)\nMode: \($1.0)\n")
        }
        let text = QuorumReport.text(.init(address: ""), servers: servers, exhibitor: nil)
        return CommandResult(status: .exited(0), standardOutput: text)
      }
      let before = request.onlyRemovesArchive ? "" : server
      guard let result = try? await box.node.run(task.script, before: before) else {
        throw .stopped
      }
      return result
    }

    func download(
      _ path: String, timeout: Duration,
      receive: @escaping @Sendable (RemoteFile, [UInt8]) throws(ForgeError) -> Void
    ) async throws(ForgeError) -> RemoteFile {
      let bytes = Array(FileManager.default.contents(atPath: box.node.root.path + path) ?? Data())
      let file = RemoteFile(size: Int64(bytes.count), mode: 0o600)
      try receive(file, bytes)
      return file
    }

    func stream(
      _ task: any NodeTask, input: CommandInput?, timeout: Duration,
      output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
    ) async throws(ForgeError) -> CommandResult.Status { throw .stopped }

    func upload(
      _ content: ByteSource, to path: String, mode: UInt16, timeout: Duration,
      progress: (@Sendable (Int64) -> Void)?
    ) async throws(ForgeError) { throw .stopped }

    func close() async {}
  }

  private struct Shell: RemoteShell {
    let masters: [Master]

    func connect(
      to endpoint: NodeEndpoint, timeout: Duration
    ) async throws(ForgeError) -> any NodeConnection {
      masters[Samples.spec.nodes(.master).firstIndex { $0.name == endpoint.node } ?? 0]
    }
  }

  private static let newestLog = "/\(BackupSandbox.logs)/log.200000014"

  private let masters: [Master]
  private let scratch: Scratch

  init() async throws {
    masters = [try await Master(), try await Master(), try await Master()]
    scratch = try Scratch()
  }

  private func backUp(needsNewSnapshot: Bool = false) async throws(ForgeError) -> NodeBackup.Saved {
    let connections = NodeConnections(
      Samples.spec, keys: Samples.wanted().keys, shell: Shell(masters: masters))
    return try await NodeBackup(Samples.spec, connections: connections).saveVerified(
      to: { scratch.file("\($0).tar.gz") }, needsNewSnapshot: needsNewSnapshot, progress: { _ in })
  }

  private func files() throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: scratch.path).sorted()
  }

  @Test func backupOfIntactMastersComesFromAFollowerWithoutAWarning() async throws {
    let saved = try await backUp()
    #expect(try files() == ["lxzk01.tar.gz"] && saved.danger == nil)
  }

  @Test func backupReplacesNeitherAnArchiveNorARejectedOneOfAnotherRun() async throws {
    let others = ["lxzk01.tar.gz.lxzk01.corrupt", "lxzk02.tar.gz"]
    for name in others { try Data("other".utf8).write(to: URL(filePath: scratch.file(name))) }
    try await masters[0].box.shell("rm $l/log.200000014")
    await expectError(.refused, "already exists") { try await backUp() }
    for name in others {
      #expect(FileManager.default.contents(atPath: scratch.file(name)) == Data("other".utf8))
    }
  }

  @Test func backupPassesOverMastersWhoseFilesEndBeforeTheCommittedTransaction() async throws {
    try await masters[0].box.shell("rm $l/log.200000014")
    try await masters[1].box.shell("rm -r $s $l")
    let saved = try await backUp()
    #expect(saved.archive.lastZxid == 0x2_0000_001a && saved.danger?.subject == "lxzk01")
    #expect(try files() == ["lxzk03.tar.gz"])
  }

  @Test(arguments: [
    ("rm $l/log.200000014", "end at transaction 0x200000013, but it had committed 0x20000001a"),
    ("rm $l/log.200000001", "between 0x200000012 and 0x200000014 are missing"),
    ("rm $s/snapshot.* $l/log.1* $l/log.200000001", "between 0x0 and 0x200000014 are missing"),
  ])
  func backupFailsAndAdvisesAgainstARestartIfEveryMasterLacksAFile(change: String, cause: String)
    async throws
  {
    for master in masters { try await master.box.shell(change) }
    let error = try #require(await #expect(throws: ForgeError.self) { try await backUp() })
    #expect(error.category == .step && error.observed.contains(cause), "\(error.observed)")
    #expect(error.next.text.contains("backup --new-snapshot") && error.note.contains("not restart"))
    #expect(try files().allSatisfy { $0.hasSuffix(".corrupt") })
  }

  @Test(arguments: [(">>", "lxzk01"), ("<", "lxzk02")])
  func deletedLogIsSavedOnlyFromAProcessThatWritesIt(redirection: String, source: String)
    async throws
  {
    masters[0].server = "exec 7\(redirection)\(Self.newestLog); rm \(Self.newestLog)"
    let saved = try await backUp()
    #expect("\(saved.master.name)" == source && saved.archive.lastZxid == 0x2_0000_001a)
    #expect(saved.danger?.summary.contains("was deleted") == (source == "lxzk01"))
  }

  /// A server that saves its memory, the files in `/var/stub`, after every 1,000 requests.
  private static let zooKeeper = """
    import os, shutil, socket
    listener = socket.create_server(("", 2181))
    if os.fork() == 0:
        client = listener.accept()[0].makefile("rwb")
        for count in range(1, 9999):
            if not client.read(int.from_bytes(client.read(4), "big")):
                break
            if count in (1000, 2000):
                name = "snapshot.2000000%d" % (count // 1000 + 10)
                shutil.copy("/var/stub/snapshot.200000012", "/\(BackupSandbox.snapshots)/" + name)
            client.write((16).to_bytes(4, "big") + bytes(16))
            client.flush()
    """

  @Test func newSnapshotMakesTheBackupWholeAfterTheSnapshotsWereDeleted() async throws {
    let box = masters[0].box
    try await box.shell("mv $s/snapshot.200000012 var/stub; rm -r $s $l/log.1*")
    try box.node.write("var/stub/zookeeper.py", Self.zooKeeper)
    masters[0].server = "python3 /var/stub/zookeeper.py </dev/null &>/dev/null"
    #expect(try await backUp(needsNewSnapshot: true).master == box.master)
    #expect(
      try box.names(in: BackupSandbox.snapshots) == ["snapshot.200000011", "snapshot.200000012"])
  }

  @Test func newSnapshotIsRefusedOnADiskThatZooKeeperWouldFill() async throws {
    let box = masters[0].box
    try box.node.program("usr/local/sbin/df", "printf 'head\\nfs 9999 9 400000 9%% /\\n'")
    await expectError(.step, "not enough space for a new snapshot") {
      try BackupReport(try await box.backUp { $0.needsNewSnapshot = true }, on: box.master.name)
    }
  }

  @Test(
    arguments: [
      // A follower lags behind.
      ("0x200000005 0x200000007", 0x2_0000_0007),
      // Nothing was written since an election, and one follower got the leader's snapshot.
      ("0x300000000 0x200000007 0x300000000", 0x2_0000_0007),
      ("0x300000000 0x300000000", 0x3_0000_0000), ("0x100000001 0x0", 0x1_0000_0001),
    ] as [(String, UInt64)])
  func committedTransactionIsTheHighestThatIsNotJustTheStartOfAnEpoch(zxids: String, last: UInt64) {
    let committed = CommittedZxid(
      zxids.split(separator: " ").map { .serving(.follower, zxid: String($0)) } + [.notServing])
    #expect(committed.shortfall(ofDataEndingAt: last) == nil)
    #expect(committed.shortfall(ofDataEndingAt: last - 1) != nil)
  }
}
