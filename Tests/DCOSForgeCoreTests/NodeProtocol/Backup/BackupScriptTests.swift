import FoundationEssentials
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeState
@testable import ForgeTestSupport
import Testing

/// The scripts of `backup` and `restore` on a master of DC/OS 2.2, and the archive between them.
@Suite(.enabled { await NodeSandbox.isPossible() }) struct BackupScriptTests {
  private static let zooKeeper = "var/lib/dcos/exhibitor/zookeeper"
  private static let log = "\(zooKeeper)/transactions/version-2/log.1"
  private static let fence = "etc/systemd/system/dcos-exhibitor.service.d/dcosforge-restore.conf"

  private let sandbox: InstallSandbox
  private let master = Samples.spec.nodes(.master)[0]
  private var node: NodeSandbox { sandbox.node }

  init() throws {
    sandbox = try InstallSandbox()
    try node.link(["chown", "du", "find", "gzip", "rmdir", "sync"])
    try node.program(
      "usr/local/sbin/curl",
      """
      while [ $# -gt 0 ]; do [ "$1" != -o ] || out=$2; url=$1; shift; done
      echo '200 0.1 http://x/'
      case $url in
        */v2/apps) echo '{"apps": [{"id": "/web", "cmd": "serve"}]}' >"$out" ;;
        *:9000/*) exit 7 ;;
        *) echo '[]' >"$out" ;;
      esac
      """)
    try node.program(
      "opt/mesosphere/bin/dcos-shell",
      """
      case $1 in
        iam-database-backup) cp /var/stub/users "$2" ;;
        iam-database-restore) cp "$2" /var/stub/users ;;
      esac
      """)
    try node.program(
      "opt/mesosphere/bin/etcdctl",
      """
      echo "etcdctl $*" >>/var/stub/calls
      [ "$3" != save ] || exec cp /var/lib/dcos/etcd/default.etcd/db "$4"
      mkdir "$7" && cp "$3" "$7/db"
      """)
    for unit in ["exhibitor", "cockroach", "etcd", "marathon"] {
      try node.write("etc/systemd/system/dcos-\(unit).service", "")
    }
    try node.write("opt/mesosphere/etc/dcos-version.json", #"{"version": "2.2.1"}"#)
    try node.write("\(Self.zooKeeper)/snapshot/myid", "1")
    try node.write("\(Self.zooKeeper)/snapshot/version-2/snapshot.0", "snapshot")
    try node.write("var/lib/dcos/cluster-id", "c")
    try node.write("var/stub/start", "")
    try setData("old")
  }

  private static let stores = [log, "var/stub/users", "var/lib/dcos/etcd/default.etcd/db"]

  private func setData(_ text: String) throws {
    for path in Self.stores { try node.write(path, text) }
  }

  private func backUp(removes: Bool = false) async throws -> CommandResult {
    var request = BackupRequest(of: "dcos", master: master.address, includesData: true)
    request.removes = removes
    return try await node.run(NodeTask.backUp(request).script)
  }

  private func restore(_ parts: RestoreRequest.Part...) async throws {
    for part in parts {
      let task = NodeTask.restore(RestoreRequest(part, on: master, of: Samples.spec))
      _ = try RestoreReport(try await node.run(task.script), on: master.name)
    }
  }

  private func names(in directory: String) throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: "\(node.root.path)/\(directory)").sorted()
  }

  private func shell(_ line: String) async throws {
    let result = try await LocalProgram.run(["/bin/sh", "-ec", "cd \(node.root.path); \(line)"])
    try #require(result.succeeded, "\(result.standardError)")
  }

  @Test func aBackupReadsBackAndStopsNothing() async throws {
    let report = try BackupReport(try await backUp(), on: master.name)
    #expect(report.missing == "jobs.json")
    let calls = try node.takeCalls().filter { $0.contains("exhibitor") }
    #expect(
      calls == ["STOP", "CONT"].map { "systemctl kill --signal=\($0) dcos-exhibitor.service" })
    let archive = try await BackupArchive.read(node.root.path + report.path)
    #expect(archive.file.sum == report.sum && archive.file.content.count == report.size.bytes)
    #expect(archive.release == "2.2.1" && archive.clusterID == "c" && archive.created != nil)
    #expect(archive.stores == ["ZooKeeper", "the IAM database", "etcd"])
    let live = Workloads(apps: Array(#"{"apps":[]}"#.utf8), pods: nil, groups: nil, jobs: nil)
    #expect(live.differences(from: archive.workloads).contains("app /web: restored"))

    _ = try await backUp(removes: true)
    #expect(try !names(in: "var/lib").contains("dcosforge"))
  }

  @Test func withoutSpaceNothingIsPaused() async throws {
    try node.program("usr/local/sbin/df", "printf 'head\\nfs 9 9 1024 9%% /\\n'")
    let result = try await backUp()
    let error = #expect(throws: ForgeError.self) { try BackupReport(result, on: master.name) }
    #expect(error?.observed.contains("256 MiB needed, 1 MiB free") == true)
    #expect(try node.takeCalls().allSatisfy { !$0.contains("exhibitor") })
    await #expect(throws: ForgeError.self) { try await restore(.space) }
  }

  @Test func aFailedCopyResumesZooKeeper() async throws {
    try node.remove("\(Self.zooKeeper)/snapshot/version-2")
    let result = try await backUp()
    #expect(throws: ForgeError.self) { try BackupReport(result, on: master.name) }
    #expect(try node.takeCalls().last { $0.contains("exhibitor") }?.contains("CONT") == true)
  }

  @Test(arguments: [
    "head -c 400 $a >b && mv b $a",
    "mkdir x && tar -xzf $a -C x && echo other >x/iam.sql && tar -czf $a -C x .",
    "mkdir x && tar -xzf $a -C x && rm x/etcd.db && tar -czf $a -C x .",
    "mkdir x && tar -xzf $a -C x && rm x/SHA256SUMS && tar -czf $a -C x .",
    "echo text >$a",
  ])
  func aDamagedArchiveIsRefused(_ damage: String) async throws {
    let path = node.root.path + (try BackupReport(try await backUp(), on: master.name)).path
    try await shell("a=\(path); \(damage)")
    let error = await #expect(throws: ForgeError.self) { try await BackupArchive.read(path) }
    #expect(error?.summary == "the backup is truncated or corrupt")
  }

  @Test func aRestoreKeepsWhatItReplacesAndEachPartCanBeRepeated() async throws {
    let report = try BackupReport(try await backUp(), on: master.name)
    try await shell("mv .\(report.path) .\(RestoreRequest.archivePath)")
    try setData("new")
    _ = try node.takeCalls()

    try await restore(.space, .stage, .stage)
    #expect(Self.stores.map(node.read) == ["new", "new", "new"])
    let calls = try node.takeCalls()
    #expect(calls.allSatisfy { $0.hasPrefix("etcdctl snapshot restore") })
    #expect(calls.last?.contains(",etcd-10.1.1.51=https://10.1.1.51:2380 ") == true)

    try await restore(.replace, .replace)
    #expect(node.read(Self.fence)?.contains("exit 1") == true)
    #expect(
      try node.takeCalls().contains(
        "systemctl stop dcos-marathon.service dcos-exhibitor.service dcos-etcd.service"))

    try await restore(.resume, .resume, .users, .users)
    #expect(Self.stores.map(node.read) == ["old", "old", "old"])
    #expect(node.read(Self.fence) == nil && node.read("\(Self.zooKeeper)/snapshot/myid") == "1")
    let kept = try names(in: "\(Self.zooKeeper)/transactions").filter { $0.contains("replaced") }
    #expect(kept.map { node.read("\(Self.zooKeeper)/transactions/\($0)/log.1") } == ["new"])
    let users = try names(in: "var/lib/dcosforge").filter { $0.hasPrefix("iam.replaced-") }
    #expect(users.map { node.read("var/lib/dcosforge/\($0)") } == ["new"])
  }

  @Test func aRecordedBackupOfFormat3IsRestored() async throws {
    let recorded = ProjectTree.root + "/Tests/DCOSForgeCoreTests/Released/Recorded/f3c29dd"
    try await shell(
      "mkdir var/lib/dcosforge; cp '\(recorded)/backup.tar.gz' .\(RestoreRequest.archivePath)")
    try await restore(.stage, .replace, .resume, .users)
    #expect(Self.stores.map(node.read) == ["live\n", "-- users\n", "etcd\n"])
  }

  /// As 52b4c04 wrote it: a directory with an archive for each node, without a manifest, and with
  /// a link in the place of dcos-version.json.
  @Test func aBackupOfAReleasedVersionIsRestored() async throws {
    try node.write(
      "answers/packages", "/opt/mesosphere/packages/mesos--1\n/p/dcos-config--setup_1\n")
    try await shell(
      """
      v=opt/mesosphere/etc/dcos-version.json; ln -sf /opt/mesosphere/packages/x/v.json $v; mkdir b
      tar -czf b/lxzk01.tar.gz -C answers . -C .. var/lib/dcos/cluster-id $v
      tar -czf b/lxzk02.tar.gz --exclude='myid*' -C answers . -C .. var/lib/dcos/cluster-id $v \\
        \(Self.zooKeeper)
      """)
    let archive = try await BackupArchive.read(node.root.path + "/b")
    #expect(archive.path.hasSuffix("/lxzk02.tar.gz") && archive.stores == ["ZooKeeper"])
    var about = NodeDescription.Record(hostname: "", address: "")
    for (packages, fits) in [("mesos--1\ndcos-config--setup_2", true), ("mesos--2", false)] {
      about.packages = packages
      let text = NodeDescription.text(about, InstallationRecord(state: "absent"), files: [:])
      let own = try NodeDescription(CommandResult(status: .exited(0), standardOutput: text), on: "")
      #expect(archive.hasVersion(of: own) == fits)
    }

    try await shell("mkdir var/lib/dcosforge; cp b/lxzk02.tar.gz .\(RestoreRequest.archivePath)")
    try setData("new")
    try await restore(.stage, .replace, .resume)
    #expect(Self.stores.map(node.read) == ["old", "new", "new"])
  }
}
