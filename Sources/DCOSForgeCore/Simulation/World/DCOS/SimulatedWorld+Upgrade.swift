import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

extension SimulatedWorld {
  private func served(for upgrade: Upgrade) -> SimulatedNode.Generated? {
    served(at: upgrade.bootstrapURL).flatMap {
      $0.inputs == upgrade.inputs && $0.files == upgrade.files ? $0 : nil
    }
  }

  func planFetch(
    _ wanted: Upgrade, _ taskSchedule: inout TaskSchedule, _ node: SimulatedNode, in time: Duration
  ) {
    guard served(for: wanted) != nil, !node.fetched.contains(wanted.inputs) else { return }
    taskSchedule.steps = [.work(time, .fetchPackages(wanted))]
  }

  func planUpgrade(_ wanted: Upgrade, _ taskSchedule: inout TaskSchedule, _ node: SimulatedNode) {
    if let upgrade = node.upgrade {
      taskSchedule.hasJoined = upgrade.wanted == wanted
      taskSchedule.steps = [.wait(.upgrade)]
      if taskSchedule.hasJoined { return }
    }
    guard node.installedRole != nil, served(for: wanted) != nil,
      !faults.contains(.upgradeFails(node.name, .thirdRelease))
        || wanted.scripts.map(\.release).contains(release(of: node)),
      node.installedFrom != wanted.inputs || node.isHalfUpgraded
    else { return }
    taskSchedule.steps += [.work(.seconds(1), .startUpgrade(wanted)), .wait(.upgrade)]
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

  // MARK: output

  func fetchedPackages(
    _ wanted: Upgrade, _ taskSchedule: TaskSchedule, _ node: SimulatedNode
  ) -> CommandResult {
    guard node.fetched.contains(wanted.inputs) else {
      guard served(for: wanted) != nil else { return noScript(wanted) }
      return Self.printed(
        UpgradeReport.text(.init(state: "failed", status: 1, release: release(of: node))))
    }
    return Self.printed(
      UpgradeReport.text(
        .init(state: taskSchedule.steps.isEmpty ? "present" : "fetched", release: release(of: node))
      ))
  }

  func upgraded(
    _ wanted: Upgrade, _ taskSchedule: TaskSchedule, _ node: SimulatedNode
  ) -> CommandResult {
    let isDone =
      wanted.part != .exchange || node.installedFrom == wanted.inputs && !node.isHalfUpgraded
    if !isDone, served(for: wanted) == nil { return noScript(wanted) }
    let finishedState = taskSchedule.steps.isEmpty ? "current" : "upgraded"
    var record = UpgradeReport.Record(
      state: isDone ? finishedState : "failed",
      status: isDone ? nil : 1, release: release(of: node))
    record.noted = machines[node.disk]?.notedTasks
    return Self.printed(UpgradeReport.text(record))
  }

  private func noScript(_ wanted: Upgrade) -> CommandResult {
    let url = wanted.bootstrapURL + (wanted.scripts.first?.path ?? "")
    return Self.printed(
      UpgradeReport.text(
        installer: FetchedInstaller(
          url: url, sum: "", status: 7, http: 0, error: "Connection refused")))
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
