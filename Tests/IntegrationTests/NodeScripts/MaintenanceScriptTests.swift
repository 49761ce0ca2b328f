import FoundationEssentials
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the scripts that set up data disks and reset ZooKeeper. `lab/run day-two advice` tests
/// them with real disks.
@Suite(.limited(.io), .needs(.sandbox)) struct MaintenanceScriptTests {
  private static let disk = DataDisk(mount: "/dcos/volume0", size: .gibibytes(1), fileSystem: .xfs)
  private let node: NodeSandbox

  init() throws {
    node = try NodeSandbox()
    try node.link(["du", "find", "readlink", "rmdir", "sync"])
    for name in [
      "mkfs.xfs", "mkfs.ext4", "xfs_growfs", "resize2fs", "mount", "umount", "systemctl",
    ] {
      try node.program("usr/local/sbin/\(name)", "echo \"\(name) $*\" >>/var/calls")
    }
    try node.program("usr/local/sbin/mountpoint", "exit 1")
    try node.program("usr/local/sbin/stat", "echo 1")
    try node.program("usr/local/sbin/systemd-escape", "echo dcos-volume0.mount")
    try node.write("sys/block/vdc/serial", Self.disk.serial)
    try node.makeDirectory("etc/systemd/system")
    try node.write("var/calls", "")
  }

  private var calls: String { node.read("var/calls") ?? "" }

  private func setUp(blkid: String, isReadable: Bool = true) async throws -> CommandResult {
    try node.program("usr/local/sbin/blkid", blkid)
    try node.program("usr/local/sbin/head", isReadable ? "true" : "false")
    return try await node.run(DiskSetup([Self.disk], role: .agent).script)
  }

  @Test func blankDataDiskIsFormattedAndIsMountedBeforeDockerStarts() async throws {
    let result = try await setUp(blkid: "exit 2")
    #expect(result.succeeded, "\(result.standardError)")
    #expect(calls.contains("mkfs.xfs -q -n ftype=1 /dev/vdc\n"))
    let unit = try #require(node.read("etc/systemd/system/dcos-volume0.mount"))
    #expect(unit.contains("What=/dev/disk/by-id/virtio-\(Self.disk.serial)\n"))
    #expect(
      unit.contains("\nRequiredBy=docker.service ") && unit.contains("\nBefore=docker.service "))
    #expect(node.read("var/lib/dcosforge/mounts") == "/dcos/volume0\n")
  }

  @Test(arguments: [
    ("echo TYPE=ext4", true, true), ("echo TYPE=xfs", true, true), ("echo TYPE=btrfs", true, false),
    ("echo PTTYPE=gpt", true, false), ("exit 8", true, false), ("exit 2", false, false),
  ])
  func diskThatHasDataOrIsUnreadableIsNeverFormatted(
    blkid: String, isReadable: Bool, isMounted: Bool
  ) async throws {
    let result = try await setUp(blkid: blkid, isReadable: isReadable)
    #expect(result.succeeded == isMounted, "\(result.standardError)")
    #expect(isMounted || result.standardError.contains("refusing to format"))
    #expect(!calls.contains("mkfs"))
    #expect(calls.contains("systemctl start dcos-volume0.mount") == isMounted)
  }

  @Test(arguments: [true, false])
  func diskSetupNeverFormatsOrOverwritesADataDiskThatMayContainFiles(isBlank: Bool)
    async throws
  {
    try node.program("usr/local/sbin/blkid", isBlank ? "exit 2" : "echo TYPE=xfs")
    try node.program("usr/local/sbin/head", "true")
    try node.write("run/dcosforge-disk/file", "kept")
    for name in ["file", "new"] { try node.write("dcos/volume0/\(name)", "image") }
    var setup = DiskSetup([Self.disk], role: .agent)
    setup.kept = [Self.disk.serial]
    let result = try await node.run(
      "touch -d 2001-01-01 /run/dcosforge-disk/file\n" + setup.script)
    #expect(result.succeeded == !isBlank, "\(result.standardError)")
    #expect(!calls.contains("mkfs") && node.read("run/dcosforge-disk/file") == "kept")
    #expect(node.read("run/dcosforge-disk/new") == (isBlank ? nil : "image"))
  }

  /// The sandbox's file system must have more than 1 MiB and less than 2^40 MiB free.
  @Test(arguments: [(root: 1, isReserved: false), (root: 1 << 40, isReserved: true)])
  func diskSizesOfferedToMesosGrowUnlessReservedAndNeverShrink(root: Int, isReserved: Bool)
    async throws
  {
    let sizes = try await offer(root: root, volume: 1, isReserved: isReserved)
    try #require(sizes.count == 2)
    #expect(root == 1 ? sizes[0] > 1 : sizes[0] == root)
    #expect(isReserved ? sizes[1] == 1 : sizes[1] > 1)
    #expect(calls.contains("systemctl restart --no-block dcos-mesos-slave.service"))
  }

  @Test func newDataDiskIsAddedToMesosResources() async throws {
    #expect(
      try await offer(root: 1, volume: nil, isReserved: false).map { $0 > 1 } == [true, true])
  }

  /// Writes `mesos-resources`, runs the disk setup script, and returns the file's new disk sizes.
  private func offer(root: Int, volume: Int?, isReserved: Bool) async throws -> [Int] {
    func disk(_ size: Int, _ more: String = "") -> String {
      #"{"name": "disk", "role": "*", "scalar": {"value": \#(size)}, "type": "SCALAR"\#(more)}"#
    }
    let source = #", "disk": {"source": {"type": "MOUNT", "mount": {"root": "/dcos/volume0"}}}"#
    let disks = [disk(root), volume.map { disk($0, source) }].compactMap(\.self)
    let file = "var/lib/dcos/mesos-resources"
    try node.write(file, "# Generated\n#\n\nMESOS_RESOURCES='[\(disks.joined(separator: ", "))]'\n")
    try node.write(
      "var/lib/mesos/slave/meta/resources/resources.info", isReserved ? Self.disk.mount : "")
    try node.program("opt/mesosphere/bin/python3", #"exec python3 "$@""#)
    let result = try await setUp(blkid: "echo TYPE=xfs")
    #expect(result.standardOutput.contains("updated the agent's"), "\(result.standardError)")
    let text = try #require(node.read(file))
    #expect(text.hasPrefix("# Generated\n") && text.hasSuffix("\(source)}]'\n"))
    return text.matches(of: /"value": (\d+)/).compactMap { Int($0.1) }
  }

  @Test func emptyMountPointOfADataDiskIsNotMistakenForAnEarlierDCOSInstallation() async throws {
    let mount = "var/lib/dcos/exhibitor/zookeeper/transactions"
    let script =
      NodeScript.libraries(["dcos"]) + "\nholds_leftovers /var/lib/dcos"
    try node.makeDirectory(mount)
    #expect(try await node.run(script).succeeded)
    try node.write("var/lib/dcosforge/mounts", "/data /\(mount)\n")
    #expect(try await node.run(script).status == .exited(1))
    try node.write("\(mount)/log.1", "")
    #expect(try await node.run(script).succeeded)
  }

  @Test func zooKeeperResetMovesDataAsideAndKeepsMyidFile() async throws {
    let data = "var/lib/dcos/exhibitor/zookeeper"
    for file in ["snapshot/myid", "snapshot/version-2/snapshot.0", "transactions/version-2/log.1"] {
      try node.write("\(data)/\(file)", "x")
    }
    let result = try await node.run(ZooKeeperRepair.reset.script)
    let report = try MaintenanceReport(result, on: Samples.name("lxzk01"))
    let kept = try #require(report.detail.split(separator: "/").last)
    #expect(node.read("\(data)/transactions/\(kept)/log.1") == "x")
    #expect(node.read("\(data)/snapshot/\(kept)/snapshot.0") == "x")
    #expect(node.read("\(data)/snapshot/myid") == "x")
    #expect(node.read("\(data)/snapshot/version-2/snapshot.0") == nil)
    #expect(calls.hasSuffix("systemctl start --no-block dcos-exhibitor.service\n"))
  }

  @Test(arguments: [false, true])
  func previouslySetUpDiskThatIsNowBlankIsFormattedOnlyWhenReplacingLostDisk(
    isLost: Bool
  ) async throws {
    _ = try await setUp(blkid: "exit 2")
    try node.write("var/calls", "")
    var setup = DiskSetup([Self.disk], role: .agent)
    setup.replacesLost = isLost
    #expect(try await node.run(setup.script).succeeded == isLost)
    #expect(calls.contains("mkfs") == isLost)
  }

  /// `lab/run drives` tests this with checkpoints that real Mesos wrote.
  @Test func nonEmptyDiskIsOfferedToMesosOnlyIfAgentHasCheckpointedReservationOnIt() async throws {
    try node.write("dcos/volume0/data", "an app's")
    _ = try await offer(root: 1, volume: nil, isReserved: false)
    func startAgent(after command: String = "") async throws -> String {
      let result = try await node.run(
        command + """

          export MESOS_WORK_DIR=/var/lib/mesos/slave
          $(sed -n s/^ExecStartPre=//p /etc/systemd/system/dcos-mesos-slave.service.d/*.conf)
          """)
      #expect(result.succeeded, "\(result.standardError)")
      return node.read("var/lib/dcos/mesos-resources") ?? ""
    }
    #expect(try await !startAgent().contains("/dcos/volume0"))
    #expect(try await startAgent(after: "rm /dcos/volume0/data").contains("/dcos/volume0"))
    // These bytes encode a Mesos `Resource` of 2 MiB on the MOUNT disk `/dcos/volume0`.
    let reserve = #"""
      printf '\46\0\0\0\n\4disk\32\t\t\0\0\0\0\0\0\0@:\23\32\21\32\17\n\r/dcos/volume0' \
        >/var/lib/mesos/slave/meta/resources/resources.info; echo >/dcos/volume0/data
      """#
    #expect(try await startAgent(after: reserve).contains(#""value": 2.0}"#))
  }

  @Test(
    arguments: [
      (["", "7"], "\0\0\0\u{1}/", [nil, "7"]), (["7", "\0"], "\0\0\0\u{1}/", ["7", "7"]),
      (["", ""], "\0\0\0\u{1}/", [nil, nil]), (["", "7"], "torn", ["", "7"]),
    ] as [([String], String, [String?])])
  func zooKeeperEpochFilesAreRepairedOnlyIfSnapshotIsIntact(
    epochs: [String], snapshot: String, expected: [String?]
  ) async throws {
    let data = "var/lib/dcos/exhibitor/zookeeper/snapshot/version-2"
    let files = ["current", "accepted"].map { "\(data)/\($0)Epoch" }
    try node.link(["cmp"])
    try node.write("\(data)/snapshot.1", snapshot)
    for (file, epoch) in zip(files, epochs) { try node.write(file, epoch) }
    #expect(try await node.run(ZooKeeperRepair.repairEpochs.script).succeeded)
    #expect(files.map(node.read) == expected && node.read("\(data)/snapshot.1") == snapshot)
  }

  @Test func repairScriptListsThePersistentVolumesThatAreAbsentFromZooKeeperData() async throws {
    let data = "var/lib/dcos/exhibitor/zookeeper"
    try node.makeDirectory("\(data)/transactions/version-2")
    try node.program("opt/mesosphere/bin/dcos-shell", #"exec "$@""#)
    // The log creates two znodes, deletes the second, and fails to create a third in a `multi`.
    try node.write(
      "log.py",
      """
      import struct, sys, zlib
      def buffer(data): return struct.pack(">i", len(data)) + data
      def create(number): return buffer(b"/%d" % number) + buffer(b'{"uuid":"u-%d"}' % number)
      multi = struct.pack(">ii", 2, 1) + buffer(create(3)) + struct.pack(">i", -1) + buffer(b"")
      sys.stdout.buffer.write(b"ZKLG" + bytes(12))
      operations = [(1, create(1)), (1, create(2)), (2, buffer(b"/2")), (14, multi)]
      for zxid, (kind, body) in enumerate(operations, 1):
          record = struct.pack(">qiqqi", 1, 0, zxid, 0, kind) + body
          sys.stdout.buffer.write(struct.pack(">q", zlib.adler32(record)) + buffer(record) + b"B")
      """)
    #expect(try await node.run("python3 /log.py >/\(data)/transactions/version-2/log.1").succeeded)
    let volumes = (1...4).map { "a#b#u-\($0)" }
    let result = try await node.run(UnknownVolumesRequest(among: volumes).script)
    #expect(try SystemVolumes(result, on: Samples.name("m1")).ids == Array(volumes[1...]))
  }

  @Test func agentListsTheVolumesOfItsCheckpointOrFails() async throws {
    func volumes(after change: String) async throws -> [String]? {
      #expect(try await node.run("cd /var/lib/mesos/slave && " + change).succeeded)
      let result = try await node.run(VolumesRequest.checkpointed.script)
      return try? SystemVolumes(result, on: Samples.name("a1")).ids
    }
    try node.makeDirectory("var/lib/mesos/slave")
    try node.program("opt/mesosphere/bin/dcos-shell", #"exec "$@""#)
    #expect(try await volumes(after: "true") == [], "DC/OS is not installed")
    #expect(try await volumes(after: "mkdir /opt/mesosphere/active") == nil)
    #expect(try await volumes(after: "mkdir -p meta/resources") == [])
    // These bytes encode two Mesos `Resource`s: CPUs, and a disk with the persistence ID `a#b`.
    let bytes = #"printf '\6\0\0\0\n\4cpus\17\0\0\0\n\4disk:\7\n\5\n\3a#b'"#
    #expect(try await volumes(after: bytes + " >meta/resources/resources.info") == ["a#b"])
    #expect(try await volumes(after: bytes + " | head -c 20 >meta/resources/resources.info") == nil)
    #expect(try await volumes(after: "rm -r /var/lib/mesos") == [], "the agent has never started")
    try node.write("var/lib/dcos/mesos-resources", "")
    #expect(try await !node.run(VolumesRequest.checkpointed.script).succeeded)
  }

  @Test(arguments: [true, false])
  func offerOfADiskIsGuardedIfItsFilesCannotBeListed(isListable: Bool) async throws {
    try node.program("usr/local/sbin/ls", "\(isListable)")
    #expect(try await setUp(blkid: "echo TYPE=xfs").succeeded)
    let dropIn = node.read("etc/systemd/system/dcos-mesos-slave.service.d/offer-disks.conf")
    #expect((dropIn == nil) == isListable)
  }
}
