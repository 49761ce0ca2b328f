import ForgeModel
import ForgeNodeProtocol

/// The part of a simulated node's state that is stored on one of its disks.
struct SimulatedFileSystem: Sendable {
  var files: [String: ByteSource] = [:]
  var zooKeeper = SimulatedData()
  var hasMesosLog = false
  var checkpoint = (hasRegistered: false, agentNumber: 0, isGone: false)
}

extension SimulatedNode {
  /// The simulation's file of the reserved `MOUNT` disks, with one mount point per line.
  static let reservationsPath = "/var/lib/mesos/slave/meta/resources/resources.info"
  static let zooKeeperPath = "/var/lib/dcos/exhibitor/zookeeper"

  /// Returns the mount point of the data disk that contains `path`, or nil for the system disk.
  func mountPoint(of path: String) -> String? {
    mounted.map(\.mount).filter { (path + "/").hasPrefix($0 + "/") }.max()
  }

  subscript(mount mount: String?) -> SimulatedFileSystem {
    get {
      var part = SimulatedFileSystem(files: files.filter { mountPoint(of: $0.key) == mount })
      if mountPoint(of: Self.zooKeeperPath) == mount { part.zooKeeper = data }
      if mountPoint(of: "/var/lib/dcos/mesos/master") == mount { part.hasMesosLog = hasMesosLog }
      if mountPoint(of: Self.reservationsPath) == mount {
        part.checkpoint = (hasRegistered, agentNumber, isGone)
      }
      return part
    }
    set {
      files = files.filter { mountPoint(of: $0.key) != mount }.merging(newValue.files) { $1 }
      if mountPoint(of: Self.zooKeeperPath) == mount { data = newValue.zooKeeper }
      if mountPoint(of: "/var/lib/dcos/mesos/master") == mount {
        hasMesosLog = newValue.hasMesosLog
      }
      if mountPoint(of: Self.reservationsPath) == mount {
        (hasRegistered, agentNumber, isGone) = newValue.checkpoint
      }
    }
  }

  /// The `MOUNT` disks that have files but no reservation. Mesos offers such a disk as free, and
  /// erases it when the next volume is created there (`syncCheckpointedResources` in
  /// `src/slave/slave.cpp`).
  var unreservedDisks: [String] {
    var reserved: [Substring] = []
    if case .bytes(let bytes)? = files[Self.reservationsPath] {
      reserved = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
    }
    return mounted.map(\.mount).filter {
      $0.hasPrefix("/dcos/volume") && !reserved.contains($0[...]) && !self[mount: $0].files.isEmpty
    }
  }
}

/// Data disks, whose content is in the ``SimulatedNode`` while it runs, or else in the volume.
extension SimulatedWorld {
  private func volume(of data: DataDisk, on disk: String) -> (pool: String, name: String)? {
    guard let domain = domains.on(disk: disk),
      let attached = domain.definition?.dataVolumes.first(where: { $0.serial == data.serial }),
      let pool = try? activePool(attached.pool, on: domain.record.hypervisor)
    else { return nil }
    return (pool, attached.volume.name)
  }

  mutating func flushDataDisks(of node: SimulatedNode) {
    for data in node.mounted where !node.failedMounts.contains(data.mount) {
      guard let (pool, name) = volume(of: data, on: node.disk) else { continue }
      pools[pool]?.volumes[name]?.fileSystem = node[mount: data.mount]
    }
  }

  /// Records unformatted data disks as failed mounts, which keep DC/OS's units from starting.
  mutating func checkMounts(on disk: String) {
    let blank = machines[disk]?.mounted.filter { data in
      volume(of: data, on: disk).map { pools[$0]?.volumes[$1]?.fileSystem == nil } ?? false
    }
    machines[disk]?.failedMounts = blank?.map(\.mount) ?? []
  }

  fileprivate mutating func mount(_ setup: DiskSetup, on disk: String) {
    guard var node = machines[disk] else { return }
    let replaced = setup.replacesLost ? node.failedMounts : []
    let before = node.mounted.map(\.mount).filter { !replaced.contains($0) }
    node.failedMounts.removeAll(where: replaced.contains)
    if !setup.kept.isEmpty { node.withholdsDisks = true }
    node.mounted = setup.disks.filter { volume(of: $0, on: disk) != nil }
    for data in node.mounted where !before.contains(data.mount) {
      guard let (pool, name) = volume(of: data, on: disk) else { continue }
      let found = pools[pool]?.volumes[name]?.fileSystem
      guard found != nil || !setup.kept.contains(data.serial) else {
        node.failedMounts.append(data.mount)
        continue
      }
      node[mount: data.mount] = found ?? SimulatedFileSystem()
    }
    machines[disk] = node
    flushDataDisks(of: node)
    change(.changed(node.name, "disks"))
    if !replaced.isEmpty { startDCOS(disk) }
  }
}

extension DiskSetup: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.seconds(3)) { $0.mount(self, on: $1.disk) }
    let node = try run.node
    return node.mounted == disks && node.failedMounts.isEmpty
      ? .done("all disks are set up")
      : .failed("a data disk is not attached, or must not be formatted")
  }
}
