import ForgeModel
import ForgeNodeProtocol
import ForgePorts

extension FactsRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in
      world.printed(world.facts(self, node)) { FactsReport.text($0) }
    }
  }
}

extension ClockRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in world.printed(world.clock(node), \.output) }
  }
}

extension ReachRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, _ in
      let records = peers.map { address in
        let peer = world.disk(at: address).flatMap { world.machines[$0] }
        let answers = peer?.isUp == true
        let hardware = peer.flatMap { world.domains.on(disk: $0.disk) }?.definition?.mac.description
        return ReachReport.Record(
          address: address.description, small: answers, large: answers, hardware: hardware ?? "")
      }
      return .printed(ReachReport.text(records))
    }
  }
}

extension DetectIPRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in
      var answer = node.address?.description ?? ""
      for case .wrongDetectedIP(node.name, let text) in world.faults { answer = text }
      let output = Array((answer + "\n").utf8)
      return .printed(DetectIPReport.text([.init(status: 0, milliseconds: 12, stdout: output)]))
    }
  }
}

extension PortsRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in
      .printed(PortsReport(open: Set(ports.filter { world.accepts($0, from: node) })).text)
    }
  }
}

extension ChecksumRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { _, node in
      .printed(node.files[path].map { "\(SimulatedCluster.checksum(of: $0))\n" } ?? "")
    }
  }
}

extension SimulatedWorld {
  fileprivate func facts(_ request: FactsRequest, _ node: SimulatedNode) -> FactsReport {
    let awaitsDocker = now < node.dockerStarted
    let awaitsNginx = now < node.dockerStarted.advanced(by: .seconds(5))
    let reports = Prerequisites.items(for: request.preparation).map { item in
      let isSatisfied =
        node.isSatisfied(item, for: request.preparation)
        && !((awaitsDocker || node.outages["docker.service"] != nil) && item == "docker:service")
      return PrerequisiteRecord(
        item: item, state: isSatisfied ? .satisfied : .missing, detail: "simulated")
    }
    var facts = FactsReport(
      hostname: node.hostname, prerequisites: reports, clock: clock(node),
      isTimeSet: node.time == request.time, dcos: node.dcos,
      installedFrom: installedFrom(node),
      generated: request.serving == nil ? nil : node.generated?.inputs,
      served: request.serving == nil || request.serving != node.serving || awaitsNginx
        || faults.contains(.installerHangs)
        ? nil : node.generated?.files)
    facts.release = DCOSVersion(release(of: node))
    if request.isExisting { facts.machine = .init(id: node.disk, claim: node.claim ?? "") }
    if request.account != nil {
      facts.keys = node.keys
      facts.resolvers = node.resolvers
    }
    facts.filter = node.filterReport
    facts.active = drift(on: node)
    facts.master = master(node)
    if node.installedRole?.isAgent == true { facts.attributes = node.attributes.files }
    if !node.hasRecord { facts.attributes?.applied = nil }
    facts.rebuild = node.rebuild
    facts.restoring = node.restoring
    facts.isFenced = node.isFenced && node.installedRole == .master
    facts.scripts = node.scripts
    if node.installedRole != nil,
      node.site != request.preparation.site || node.staleDockerBoot == node.boots
    {
      facts.staleUnits = [Preparation.dockerUnit]
    }
    return facts
  }

  func clock(_ node: SimulatedNode) -> ClockRecord {
    // A time server that uses its own clock as the source does not set the kernel's synchronized
    // flag.
    if node.isClockSynchronised, node.time?.clientNetwork != nil, node.time?.servers == [] {
      return ClockRecord(
        isSynchronised: false, errorMilliseconds: 16000, source: ClockRecord.local)
    }
    return ClockRecord(
      isSynchronised: node.isClockSynchronised,
      errorMilliseconds: node.isClockSynchronised ? 0.4 : 16000,
      source: node.isClockSynchronised
        ? "chronyd, \(node.time?.servers.first ?? "pool"), stratum 3" : "chronyd, no server yet")
  }
}
