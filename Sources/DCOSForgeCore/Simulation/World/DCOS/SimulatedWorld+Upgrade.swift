import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

extension SimulatedWorld {
  fileprivate func served(for upgrade: Upgrade) -> SimulatedNode.Generated? {
    served(at: upgrade.bootstrapURL).flatMap {
      $0.inputs == upgrade.inputs && $0.files == upgrade.files ? $0 : nil
    }
  }

  /// Stops DC/OS and starts the upgrade, which keeps running even if the SSH connection closes.
  mutating func startUpgrade(_ wanted: Upgrade, on disk: String) {
    guard var node = machines[disk], node.installedRole != nil else { return }
    if node.upgrade != nil { violation = "upgrade: two upgrades run at once on \(node.name)" }
    let delay = node.draw.duration(in: timings.upgrade)
    node.upgrade = (wanted, now.advanced(by: delay))
    node.isHalfUpgraded = true
    node.unfinishedChange = Upgrade.note(for: wanted.inputs)
    node.activated = now
    node.fetched.insert(wanted.inputs)
    node.stopDCOS()
    machines[disk] = node
    change(.upgrade(node.name))
    if let index = ensemble.registered.firstIndex(where: { $0 == node.address }) {
      ensemble.disconnected.insert(ensemble.registered.remove(at: index))
    }
    membershipChanged()
    schedule(.upgradeEnds, after: delay, disk: disk)
  }

  mutating func endUpgrade(_ disk: String) {
    guard let node = machines[disk], let upgrade = node.upgrade else { return }
    machines[disk]?.upgrade = nil
    groupsToWake.append(node.group)
    if triggerFault(where: { $0 == .upgradeFails(node.name) }) != nil { return }
    if triggerFault(where: { $0 == .upgradeFails(node.name, .start) }) != nil {
      faults.append(
        .componentFails(node.name, node.installedRole == .master ? .mesosMaster : .mesosAgent))
    }
    if triggerFault(where: { $0 == .upgradeFails(node.name, .identity) }) != nil {
      machines[disk]?.agentNumber += 1
      if let address = node.address {
        ensemble.admitted[agentID(address)] = (disk, node.agentNumber + 1)
      }
    }
    if triggerFault(where: { $0 == .upgradeFails(node.name, .tasks) }) != nil {
      machines[disk]?.taskNumber += 1
    }
    faults.removeAll { $0 == .upgradeFails(node.name, .thirdRelease) }
    machines[disk]?.isHalfUpgraded = false
    if let genconf = served(for: upgrade.wanted)?.genconf { machines[disk]?.genconf = genconf }
    machines[disk]?.installedFrom = upgrade.wanted.inputs
    startDCOS(disk)
  }

  func release(of node: SimulatedNode) -> String {
    let release = Self.release(in: node.installedFrom ?? "")
    guard faults.contains(.upgradeFails(node.name, .thirdRelease)), let own = DCOSVersion(release)
    else { return release }
    return DCOSVersion(own.major, own.minor, max(0, own.patch - 1)).description
  }

  static func release(in inputs: String) -> String {
    guard inputs.hasPrefix("version ") else { return "" }
    return String(inputs.dropFirst("version ".count).prefix { $0 != "\n" })
  }

  func master(_ node: SimulatedNode) -> FactsReport.MasterRecord? {
    guard node.installedRole == .master else { return nil }
    func seconds(_ moment: Moment) -> Int64 {
      (VirtualClock.calendarStart + moment.sinceStart.wholeMilliseconds) / 1000
    }
    return .init(
      release: release(of: node), activated: seconds(node.activated),
      electing: node.runsZooKeeper ? seconds(node.electing) : 0)
  }

  func installation(of node: SimulatedNode) -> InstallationRecord {
    var record = InstallationRecord(
      state: node.scriptState, roles: node.roleFiles, detail: node.scriptDetail)
    guard node.installedRole != nil, let inputs = node.installedFrom else { return record }
    let sum = SimulatedCluster.installer(of: inputs).description.prefix(8)
    record.release = release(of: node)
    record.configuration = "dcos-config--setup_\(sum)"
    return record
  }

  func installedFrom(_ node: SimulatedNode) -> String? {
    guard node.hasRecord else { return nil }
    let record = node.staleRecord ?? node.installedFrom
    return node.unfinishedChange.map { "\(record ?? "")\nunfinished \($0)" } ?? record
  }
}

extension FetchPackagesRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    let time = try run.time(\.fetch)
    let isPresent = try run.node.fetched.contains(upgrade.inputs)
    if !isPresent {
      guard try run.change({ world, _ in world.served(for: upgrade) != nil }) else {
        return upgrade.noScript
      }
      try await run.work(time) { world, node in
        guard world.triggerFault(where: { $0 == .upgradeFails(node.name, .fetch) }) == nil else {
          return
        }
        world.machines[node.disk]?.fetched.insert(upgrade.inputs)
        world.change(.changed(node.name, "packages"))
      }
    }
    return try run.change { world, node in
      let fails = !node.fetched.contains(upgrade.inputs)
      let state = fails ? "failed" : isPresent ? "present" : "fetched"
      return .printed(
        UpgradeReport.text(
          .init(state: state, status: fails ? 1 : nil, release: world.release(of: node))))
    }
  }
}

extension Upgrade: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    var hasWaited = false
    switch part {
    case .begin:
      try run.change { world, node in
        world.machines[node.disk]?.unfinishedChange = Self.note(for: inputs)
        if node.notedTasks.isEmpty { world.machines[node.disk]?.notedTasks = tasks }
      }
    case .exchange: hasWaited = try await exchange(run)
    case .reported: try run.change { $0.machines[$1.disk]?.notedTasks = "" }
    case .end:
      try run.change { world, node in
        world.machines[node.disk]?.unfinishedChange = nil
        world.machines[node.disk]?.staleRecord = nil
        world.machines[node.disk]?.notedTasks = ""
        world.machines[node.disk]?.installedFrom = inputs
      }
    }
    return try run.change { world, node in
      let isDone = part != .exchange || node.installedFrom == inputs && !node.isHalfUpgraded
      guard isDone || world.served(for: self) != nil else { return noScript }
      var record = UpgradeReport.Record(
        state: !isDone ? "failed" : hasWaited ? "upgraded" : "current", status: isDone ? nil : 1,
        release: world.release(of: node))
      record.noted = node.notedTasks
      return .printed(UpgradeReport.text(record))
    }
  }

  /// Waits for a running upgrade, and starts this one if it is due. Returns whether it did either.
  private func exchange(_ run: TaskRun) async throws(ForgeError) -> Bool {
    let running = try run.node.upgrade?.wanted
    let isDue = try run.change { world, node in
      running != self && node.installedRole != nil && world.served(for: self) != nil
        && (!world.faults.contains(.upgradeFails(node.name, .thirdRelease))
          || scripts.map(\.release).contains(world.release(of: node)))
        && (node.installedFrom != inputs || node.isHalfUpgraded)
    }
    if running != nil { try await run.wait { $1.upgrade?.ends } }
    guard isDue else { return running != nil }
    try await run.launch(after: .seconds(1)) { $0.startUpgrade(self, on: $1.disk) }
    try await run.wait { $1.upgrade?.ends }
    return true
  }

  fileprivate var noScript: CommandResult {
    let url = bootstrapURL + (scripts.first?.path ?? "")
    let answer = FetchedInstaller(
      url: url, sum: "", status: 7, http: 0, error: "Connection refused")
    return .printed(UpgradeReport.text(installer: answer))
  }
}
