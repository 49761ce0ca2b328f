import ForgeDCOS
import ForgeEvents
package import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// A node's systemd journal, and the scripts that read logs and collect the diagnostic bundle.
extension SimulatedWorld {
  struct JournalLine: Sendable {
    var moment: Moment
    var node: NodeName
    var unit: String
    var text: String
    var isFromSystemd = false
  }

  /// Returns the lines that units log for an event: the real messages, without log prefixes.
  func journalLines(_ event: WorldEvent) -> [JournalLine] {
    func line(_ node: NodeName, _ unit: String, _ text: String) -> JournalLine {
      JournalLine(moment: event.moment, node: node, unit: unit, text: text)
    }
    switch event.kind {
    case .changed(let node, "docker:service"):
      return [line(node, "docker.service", "Daemon has completed initialization")]
    case .dcos(let node, let state):
      let verb: String
      switch state {
      case .absent: return []
      case .installing: verb = "Starting"
      case .installed: verb = "Started"
      case .broken: verb = "Failed to start"
      }
      return [line(node, "dcos-setup.service", "\(verb) Pkgpanda: Specialize DC/OS for this host.")]
    case .taskStarted(let node, is GenerateRequest):
      return [line(node, LogSource.generateUnit, "Started dcosforge: generate.")]
    case .ensemble(let leader, let serving):
      return serving.map {
        line($0, "dcos-exhibitor.service", $0 == leader ? "LEADING" : "FOLLOWING")
      }
    case .exhibitor(let name, _):
      let serves = node(name)?.address.map { ensemble.serving.contains($0) } ?? false
      return [line(name, "dcos-exhibitor.service", "State: \(serves ? "serving" : "not serving")")]
    case .mesosLeader(let node?):
      return [line(node, "dcos-mesos-master.service", "Elected as the leading master!")]
    case .registered(let name):
      guard let agent = node(name), let address = agent.address, let leader = ensemble.mesosLeader
      else { return [] }
      let text = "Registered with master master@\(leader):5050; given agent ID \(agentID(address))"
      let units = HealthComponent.mesosAgent.units(for: agent.installedRole ?? .agent)
      return units.map { line(name, $0, text) }
    default: return []
    }
  }

  /// Converts a moment to microseconds since 1970.
  private func microseconds(_ moment: Moment) -> Int64 {
    (VirtualClock.calendarStart + moment.sinceStart.wholeMilliseconds) * 1000
  }

  fileprivate func logs(_ request: LogRequest, _ node: SimulatedNode) -> CommandResult {
    let clock = microseconds(now) / 1_000_000
    var entries = journalEntries(request, node, clock)
    if !request.follows { entries = entries.suffix(request.lines ?? entries.count).reversed() }
    return .printed(
      LogReport.text(
        now: clock, journal: request.units.isEmpty ? nil : entries,
        containerStatus: request.container.map { _ in node.serving == nil ? 1 : 0 }))
  }

  private func journalEntries(
    _ request: LogRequest, _ node: SimulatedNode, _ clock: Int64
  ) -> [LogEntry] {
    let first = request.cursor.flatMap { Int($0) }.map { $0 + 1 } ?? 0
    let start =
      switch request.start {
      case .epoch(let seconds): seconds
      case .secondsAgo(let seconds): clock - seconds
      case nil: Int64.min
      }
    let journal = journal + outageLines(on: node)
    return journal.indices.dropFirst(first).compactMap { index in
      let line = journal[index]
      let time = microseconds(line.moment)
      guard line.node == node.name, request.units.contains(line.unit), time / 1_000_000 >= start
      else { return nil }
      return LogEntry(
        node: line.node, microseconds: time, unit: line.unit, pid: line.isFromSystemd ? 1 : 100,
        priority: 6,
        message: line.text, cursor: String(index))
    }
  }

  // MARK: evidence

  fileprivate func evidence(_ request: EvidenceRequest, _ node: SimulatedNode) -> CommandResult {
    let own = journal.filter { $0.node == node.name }.map { line in
      // The format imitates `journalctl -o short-iso`.
      "\(EventRecord.iso(microseconds(line.moment) / 1000)) \(node.hostname) \(line.unit)[1]: "
        + "\(line.text)\n"
    }
    var parts: [(name: String, text: String, status: Int)] = [
      ("system", "boot \(node.boots) of \(node.hostname)\n", 0),
      (
        "units", "docker.service: \(node.isSatisfied("docker:service") ? "active" : "inactive")\n",
        0
      ),
      ("journal", own.joined(), 0),
      ("addresses", "\(node.address?.description ?? "none")\n", 0),
    ]
    if request.role == .master {
      let serves = node.address.map { ensemble.serving.contains($0) } ?? false
      parts.append(
        (
          "zookeeper-srvr", serves ? "Zookeeper version: 3.4.13\n" : "Connection refused\n",
          serves ? 0 : 1
        ))
    }
    if request.role != .bootstrap { parts.append(("dcos", "\(node.dcos)\n", 0)) }
    return .printed(EvidenceReport.text(parts))
  }
}

extension LogRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(follows ? .seconds(20) : run.time(\.exchange)) { $0.logs(self, $1) }
  }
}

extension EvidenceRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in world.evidence(self, node) }
  }
}

extension TaskOutputRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    let texts = files.map { "\($0.stream) of \($0.task.id)\n" }
    return try await run.query { _, _ in .printed(TaskOutput.text(texts)) }
  }
}

extension SimulatedCluster {
  package func log(_ node: NodeName, unit: String, _ text: String) {
    change { world in
      world.journal.append(.init(moment: world.now, node: node, unit: unit, text: text))
    }
  }
}
