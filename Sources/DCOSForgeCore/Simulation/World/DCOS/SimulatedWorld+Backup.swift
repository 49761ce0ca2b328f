import ForgeModel
import ForgeNodeProtocol

/// ZooKeeper's data on one simulated master.
package struct SimulatedData: Hashable, Sendable {
  package var content = "initial"
  /// A number that each election increases.
  var epoch = 0
  var transactions = 0
  /// The masters that a restore has recorded in ZooKeeper as members of CockroachDB and etcd.
  var members: [IPv4Address] = []
  /// Whether ZooKeeper's `currentEpoch` file is empty, as after an interrupted write.
  var hasTornEpoch = false

  var isEmpty: Bool { epoch == 0 && members.isEmpty }

  /// The ID of the last transaction. The data with the highest one wins the next election.
  var zxid: Int { epoch << 32 + transactions }
}

extension SimulatedWorld {
  mutating func beginEpoch(of leader: IPv4Address, among voters: [IPv4Address]) {
    let newest = voters.compactMap(disk).compactMap { machines[$0]?.data }.max { $0.zxid < $1.zxid }
    guard var data = newest, let disk = disk(at: leader) else { return }
    data.epoch += 1
    machines[disk]?.data = data
  }

  /// A violation if masters without data could form a quorum and overwrite a survivor's data.
  var emptyQuorumViolation: String? {
    let masters = nodes.filter { $0.installedRole == .master }
    guard ensemble.leader == nil,
      masters.count(where: { $0.runsZooKeeper && $0.data.isEmpty }) >= ensemble.quorum
    else {
      return nil
    }
    let survivor = masters.first { master in
      let metadata = domains.on(disk: master.disk)?.record.metadata
      return !master.data.isEmpty && metadata?.awaitsQuorumVerification == false
        && metadata?.isPendingReplacement == false
    }
    return survivor.map { "quorum: empty masters can outvote \($0.name)" }
  }

  fileprivate mutating func restore(_ request: RestoreRequest, on disk: String) {
    guard var node = machines[disk] else { return }
    let part = request.part
    // In the simulation, ZooKeeper's data stands for all of a master's data stores.
    guard request.stores.contains(.zooKeeper) || part == .begin || part == .finish else { return }
    let work = request.rebuilds ? "rebuild of the masters" : "restore"
    let fence = "dcosforge: a \(work) is in progress"
    switch part {
    case .space: return
    case .begin: node.restoreMark = UnfinishedRestore(.staged, request.mark)
    case .stage:
      guard case .bytes(let bytes)? = node.files[RestoreRequest.archivePath] else { return }
      node.stagedData = SimulatedData(
        content: String(decoding: bytes, as: UTF8.self), members: request.masters)
    case .fenceSource: node.rebuild = .source
    case .fenceTarget: node.rebuild = .target
    case .replace:
      if request.rebuilds {
        guard node.rebuild != nil else { return }
        node.rebuild = .committed
        node.hasMesosLog = true
      }
      if let staged = node.stagedData.take() {
        node.replacedEtcdMembers = []
        node.replacedData.append(node.data.content)
        node.data = staged
        faults.removeAll { [name = node.name] in $0 == .zooKeeperCorrupt(name) }
      }
    case .resume, .cancel:
      node.isFenced = false
      if !request.rebuilds { node.restoreMark?.phase = .resumed }
      // A real unit logs that a restore blocks it only while that lasts, so replace those lines.
      for index in journal.indices
      where journal[index].node == node.name && journal[index].text == fence {
        journal[index].text = "Starting"
      }
    case .stop, .keys, .users, .clients, .finish: break
    }
    if part == .finish || part == .cancel {
      node.files[RestoreRequest.archivePath] = nil
      node.stagedData = nil
      if !request.rebuilds { node.restoreMark = nil }
      node.rebuild = nil
    }
    let stops = [.stop, .replace, .fenceSource, .fenceTarget].contains(part)
    if stops {
      node.isFenced = true
      node.stopDCOS()
      journal.append(
        .init(moment: now, node: node.name, unit: "dcos-exhibitor.service", text: fence))
    }
    machines[disk] = node
    change(.changed(node.name, "restore \(part.rawValue)"))
    if stops { membershipChanged() }
    // A timer may start this unit while DC/OS is down. From DC/OS 2.2 on, nothing else restarts it.
    if stops, DCOSVersion(release(of: node)).map({ $0 >= DCOSVersion(2, 2, 0) }) == true {
      setOutage(.failed, of: "dcos-cockroachdb-config-change.service", on: disk)
    }
    if part == .resume || part == .cancel, node.installedRole != nil {
      machines[disk]?.dcosStarted = node.dcosStarted ?? now
      beginStartup(disk)
      startExhibitor(disk)
    }
  }
}

extension BackupRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    let path = "/var/lib/dcosforge/backup.tar.gz"
    return try await run.work(run.time(onlyRemovesArchive ? \.exchange : \.backup)) { world, node in
      let content = includesData ? node.dataOnDisk.content : "settings"
      let archive: ByteSource? = onlyRemovesArchive ? nil : .bytes(Array(content.utf8))
      world.machines[node.disk]?.files[path] = archive
      world.machines[node.disk]?.modes[path] = 0o600
      if isOffline,
        node.data.isEmpty || node.installedRole == nil
          || world.faults.contains(.zooKeeperCorrupt(node.name))
      {
        return .printed(
          BackupReport.text(.init(status: 69, path: "", sum: "", size: 0, log: "no data")))
      }
      let sum = archive.map { SimulatedCluster.checksum(of: $0).description } ?? ""
      return .printed(
        BackupReport.text(.init(status: 0, path: path, sum: sum, size: archive?.count ?? 0)))
    }
  }
}

extension RestoreRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.seconds(5)) { world, node in
      guard rebuilds || node.rebuild == nil else {
        return .failed("a rebuild of the masters is unfinished")
      }
      world.restore(self, on: node.disk)
      var report = RestoreReport(kept: "")
      if part == .fenceSource { report.note = "\(node.data.zxid)" }
      return .printed(report)
    }
  }
}

extension ZooKeeperRepair: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.seconds(3)) { world, node in
      var node = node
      switch self {
      case .inspectEpochs: return .done(node.data.hasTornEpoch ? "currentEpoch" : "")
      case .repairEpochs: node.data.hasTornEpoch = false
      case .reset:
        node.replacedData.append(node.data.content)
        node.data = SimulatedData(content: "")
        world.faults.removeAll { [name = node.name] in $0 == .zooKeeperCorrupt(name) }
      }
      node.stopExhibitor()
      world.machines[node.disk] = node
      world.change(.changed(node.name, "ZooKeeper's data"))
      world.membershipChanged()
      world.startExhibitor(node.disk)
      return .done("previous data kept")
    }
  }
}

extension UnknownVolumesRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.seconds(3)) { _, node in
      .printed(SystemVolumes(ids: ids.filter { !node.dataOnDisk.content.contains($0) }).text)
    }
  }
}
