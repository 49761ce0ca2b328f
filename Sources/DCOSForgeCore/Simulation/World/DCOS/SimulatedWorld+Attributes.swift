package import ForgeModel
import ForgeNodeProtocol

/// The Mesos attributes and zone of a simulated agent.
struct SimulatedAttributes: Sendable {
  var files = AttributeRecord()
  /// The attributes that the agent read when it last started.
  var running = AttributeRecord()
  /// The attributes that the agent last registered with, and the number of that boot.
  var checkpoint: (info: AttributeRecord, boot: Int)?

  /// Whether the agent exits at every start, because the `additive` policy forbids the change of
  /// its attributes (`src/slave/compatibility.cpp` in Mesos).
  var isIncompatible: Bool {
    guard let old = checkpoint?.info else { return false }
    let pairs = running.configured.split(separator: ";")
    return !old.configured.split(separator: ";").allSatisfy { pairs.contains($0) }
      || !["", running.zone].contains(old.zone)
  }
}

extension SimulatedWorld {
  static let newAgentID = "attributes and agent ID"

  mutating func startAgent(_ disk: String) {
    guard let node = machines[disk] else { return }
    var attributes = node.attributes
    attributes.running = attributes.files
    machines[disk]?.attributes = attributes
    machines[disk]?.mesosStarted = now
    // If its attributes changed incompatibly, a Mesos agent takes a new ID only after a reboot
    // (`Slave::recover`).
    if attributes.isIncompatible, attributes.checkpoint?.boot != node.boots { dropAgentID(disk) }
    schedule(.registers, within: timings.registration, disk: disk)
  }

  mutating func dropAgentID(_ disk: String) {
    guard let node = machines[disk] else { return }
    // The agent keeps its checkpointed volumes, and creates their directories again.
    for app in marathon.residents.values
    where app.agentID == node.address.map(agentID) && !node.residentVolumes.contains(app.volume) {
      machines[disk]?.files[SimulatedNode.volumesPath + app.volume] = .bytes([])
    }
    machines[disk]?.hasDroppedAgentID = true
    machines[disk]?.attributes.checkpoint = nil
    machines[disk]?.hasRegistered = false
    machines[disk]?.isGone = false
    machines[disk]?.taskNumber += 1
  }

  mutating func setAttributes(_ request: AttributeRequest, on disk: String) {
    guard let node = machines[disk] else { return }
    var files = node.attributes.files
    switch request.part {
    case .begin: files.pending = request.text
    case .end:
      files.applied = request.text
      files.pending = nil
    case .extend, .replace: files.configured = request.text
    }
    if !request.zone.isEmpty { files.zone = request.zone }
    machines[disk]?.attributes.files = files
    if request.part == .replace { dropAgentID(disk) }
    if [.extend, .replace].contains(request.part) {
      if let index = ensemble.registered.firstIndex(where: { $0 == node.address }) {
        ensemble.disconnected.insert(ensemble.registered.remove(at: index))
      }
      machines[disk]?.isSettled = false
      startAgent(disk)
    }
    change(.changed(node.name, request.part == .replace ? Self.newAgentID : "attributes"))
  }
}

extension AttributeRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.seconds(3)) { $0.setAttributes(self, on: $1.disk) }
    return .done()
  }
}

extension SimulatedCluster {
  /// Simulates an attribute that was set by hand, and that the agent has registered with.
  package func setAttribute(_ name: String, to value: String, on agent: NodeName) {
    change { world in
      guard let node = world.node(agent) else { return }
      var files = node.attributes.files
      var all = AgentAttributes(files.configured)
      all.values[name] = [value]
      files.configured = all.text
      world.machines[node.disk]?.attributes = SimulatedAttributes(
        files: files, running: files, checkpoint: (files, node.boots))
    }
  }
}
