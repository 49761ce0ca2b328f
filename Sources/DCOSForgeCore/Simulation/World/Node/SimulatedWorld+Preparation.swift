import ForgeModel
import ForgeNodeProtocol
import ForgePorts

extension CloudInitRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.wait { world, node in
      node.cloudInit == .running ? world.now.advanced(by: world.timings.cloudInit.upperBound) : nil
    }
    return try run.node.cloudInit == .done
      ? .printed(CloudInitReport.text) : .failed("cloud-init failed: simulated")
  }
}

extension TimeRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    let isSet = try run.node.time == settings
    if !isSet {
      try await run.work(.milliseconds(500)) { world, node in
        world.machines[node.disk]?.time = settings
        world.machines[node.disk]?.isClockSynchronised = false
        world.change(.changed(node.name, "time"))
        world.schedule(.clockSyncs, within: world.timings.clockSync, disk: node.disk)
      }
    }
    let record = TimeReport.Record(
      state: isSet ? .satisfied : .fixed, unit: "chronyd.service", detail: "/etc/chrony.conf")
    return .printed(TimeReport.text(record))
  }
}

extension StepClockRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.seconds(1)) { world, node in
      world.faults.removeAll { $0 == .clockJumps(node.name) }
      world.change(.changed(node.name, "clock"))
      return .done("restarted chronyd.service")
    }
  }
}

extension Preparation: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    let node = try run.node
    var records: [PrerequisiteRecord] = []
    var fixes: [(time: Duration, body: TaskRun.Change<Void>)] = []
    for item in Prerequisites.items(for: self) {
      if node.isSatisfied(item, for: self) {
        records.append(PrerequisiteRecord(item: item, state: .satisfied))
      } else if item == "leftovers" || !node.isSatisfied("leftovers") {
        records.append(.init(item: item, state: item == "leftovers" ? .failed : .missing))
      } else if item == "proxy" {
        fixes.append((.seconds(1), { records.append($0.setSite(site, on: $1)) }))
      } else if item != Prerequisites.dockerLock || node.isSatisfied("docker") {
        fixes.append((try run.time(\.prerequisite), { records += $0.satisfy(item, on: $1) }))
      }
    }
    try await run.work(fixes)
    return try run.change { world, _ in world.printed(records) { PrepareReport.text($0) } }
  }
}

extension SealRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    guard try run.node.dcos == .absent else { return .failed("cannot seal a disk that has DC/OS") }
    return try await run.work(run.time(\.seal)) { world, node in
      world.machines[node.disk]?.isSealed = true
      world.change(.changed(node.name, "seal"))
      world.schedule(.shutsDown, within: world.timings.powerOff, disk: node.disk)
      return .printed(NodeReport.end)
    }
  }
}

extension SimulatedWorld {
  fileprivate mutating func setSite(_ site: SimulatedNode.Site, on node: SimulatedNode)
    -> PrerequisiteRecord
  {
    machines[node.disk]?.site = site
    if node.installedRole != nil { machines[node.disk]?.staleDockerBoot = node.boots }
    change(.changed(node.name, "proxy"))
    return PrerequisiteRecord(item: "proxy", state: .fixed)
  }

  fileprivate mutating func satisfy(_ item: String, on node: SimulatedNode) -> [PrerequisiteRecord]
  {
    for (index, fault) in faults.enumerated() {
      guard case .prerequisiteFails(node.name, let times) = fault, times != 0 else { continue }
      emit(.fault(fault))
      faults[index] = .prerequisiteFails(node.name, times: times.map { $0 - 1 })
      let detail = "yum failed: Cannot retrieve repository metadata"
      return [PrerequisiteRecord(item: item, state: .failed, detail: detail, cause: "yum")]
    }
    // The lock takes no time beside the installation of Docker, so both are one change.
    let items = item == "docker" ? [item, Prerequisites.dockerLock] : [item]
    machines[node.disk]?.satisfied.formUnion(items)
    change(.changed(node.name, item))
    return items.map { PrerequisiteRecord(item: $0, state: .fixed) }
  }
}
