import FoundationEssentials
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

/// A sandboxed DC/OS 2.2 master with the real data in `NodeProtocol/Recorded/backup`. It is from
/// ZooKeeper 3.8.0 after two epochs, with `snapCount=30` and `preAllocSize=4`, and from a snapshot
/// of etcd 3.4.9.
struct BackupSandbox {
  static let zooKeeper = "var/lib/dcos/exhibitor/zookeeper"
  static let snapshots = ZooKeeperData.directories[0]
  static let logs = ZooKeeperData.directories[1]

  private let sandbox: InstallSandbox
  let master = Samples.spec.nodes(.master)[0]
  var node: NodeSandbox { sandbox.node }

  init() async throws {
    sandbox = try InstallSandbox()
    try node.link([
      "chown", "cmp", "du", "find", "gzip", "ln", "nice", "rmdir", "sort", "sync", "truncate",
    ])
    try node.program(
      "usr/local/sbin/curl",
      """
      while [ $# -gt 0 ]; do [ "$1" != -o ] || out=$2; url=$1; shift; done
      case $url in
        */v2/keys/*) ! grep -sq "$(echo "$url" | cut -d/ -f3)" /var/stub/down || exit 7
          exec cp /var/stub/keys "$out" ;;
        */v2/apps) echo '{"apps": [{"id": "/web", "cmd": "serve"}]}' >"$out" ;;
        *:9000/*) exit 7 ;;
        *) echo '[]' >"$out" ;;
      esac
      echo '200 0.1 http://x/'
      """)
    try node.program(
      "opt/mesosphere/bin/dcos-shell",
      """
      case $1 in
        iam-database-backup) cp /var/stub/users "$2" ;;
        iam-database-restore) cp "$2" /var/stub/users ;;
        python3) if [ "$2" = - ]; then exec "$@"; else cp "$4" /var/stub/keys; fi ;;
      esac
      """)
    try node.program(
      "opt/mesosphere/bin/etcdctl",
      """
      echo "etcdctl $*" >>/var/stub/calls
      [ "$4" != del ] || { [ ! -e /var/stub/down ]; exit; }
      [ "$5" != save ] || { echo edited >"$6"; exit; }
      [ "$3" != save ] || exec cp /etcd.db "$4"
      mkdir "$7" && cp "$3" "$7/db"
      """)
    try node.program(
      "usr/local/sbin/systemctl",
      """
      [ "$1" != is-active ] || { grep -sq cockroach /var/stub/down || echo active; exit; }
      [ "$1" != show ] || { cat "/var/stub/${!#}" 2>/dev/null; exit; }
      echo "systemctl $*" >>/var/stub/calls
      """)
    for unit in "exhibitor cockroach etcd marathon bouncer adminrouter calico-felix".split(
      separator: " ")
    {
      try node.write("etc/systemd/system/dcos-\(unit).service", "")
    }
    try node.write("opt/mesosphere/etc/dcos-version.json", #"{"version": "2.2.1"}"#)
    try node.write("\(Self.zooKeeper)/snapshot/myid", "1")
    try node.write("var/lib/dcos/cluster-id", "c")
    try node.write("var/lib/dcos/etcd/default.etcd/db", "in use")
    try node.write("var/stub/users", "CREATE old;")
    try node.write("var/stub/keys", #"{"key":"old"}"#)
    let recorded = ProjectTree.root + "/Tests/DCOSForgeCoreTests/NodeProtocol/Recorded/backup"
    try await shell("tar -xzf '\(recorded)/databases.tar.gz' --no-same-owner")
  }

  /// Marks the etcd unit as skipped by its start condition, as on DC/OS 2.1.3 without Calico.
  func skipEtcd() throws {
    try node.write(
      "var/stub/dcos-etcd.service",
      "ActiveState=inactive\nConditionResult=no\nConditionTimestampMonotonic=9000000\n")
  }

  func backUp(_ change: (inout BackupRequest) -> Void = { _ in }) async throws -> CommandResult {
    var request = BackupRequest(of: "dcos", master: master.address, includesData: true)
    change(&request)
    return try await node.run(request.script)
  }

  /// Backs up the sandboxed master, and returns the archive's path outside the sandbox.
  func archive() async throws -> String {
    node.root.path + (try BackupReport(try await backUp(), on: master.name)).path
  }

  @discardableResult
  func restore(
    _ parts: RestoreRequest.Part..., change: (inout RestoreRequest) -> Void = { _ in }
  ) async throws -> RestoreReport? {
    var report: RestoreReport?
    for part in parts {
      var request = RestoreRequest(part, on: master, of: Samples.spec)
      change(&request)
      report = try RestoreReport(
        try await node.run(request.script), on: master.name)
    }
    return report
  }

  func names(in directory: String) throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: "\(node.root.path)/\(directory)").sorted()
  }

  /// Runs shell commands in the sandbox's root directory, with these helpers defined.
  ///
  /// - `$s` and `$l` are ZooKeeper's snapshot and log directories.
  /// - `flip FILE OFFSET` overwrites one byte.
  /// - `seal FILE` appends the checksum of a ZooKeeper snapshot.
  /// - `sign FILE` appends the checksum of an etcd snapshot.
  func shell(_ line: String) async throws {
    let prelude = """
      cd \(node.root.path); s=\(Self.snapshots) l=\(Self.logs)
      flip() { printf '~' | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }
      append() { python3 -c "import hashlib, zlib; f = open('$1', 'r+b'); f.write($2)"; }
      seal() { append $1 "zlib.adler32(f.read()).to_bytes(8, 'big') + bytes([0, 0, 0, 1, 47])"; }
      sign() { append $1 "hashlib.sha256(f.read()).digest()"; }
      """
    let result = try await LocalProgram.run(["/bin/sh", "-ec", prelude + "\n" + line])
    try #require(result.succeeded, "\(result.standardError)")
  }
}
