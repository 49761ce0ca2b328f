import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol

/// Mesos's replicated log and agent checkpoints, and their repair.
extension SimulatedWorld {
  /// Whether too few masters have Mesos's log for a quorum, so that an empty copy cannot catch up.
  var isLogLost: Bool {
    let lost = faults.count { if case .replicaLost = $0 { true } else { false } }
    return lost > 0 && ensemble.members.count - lost < ensemble.quorum
  }

  func hasEmptyReplica(_ node: SimulatedNode) -> Bool {
    isLogLost && faults.contains(.replicaLost(node.name))
  }

  fileprivate mutating func repairMesos(_ repair: MesosRepair, on disk: String) {
    guard let node = machines[disk] else { return }
    let path = MesosRepair.archivePath
    switch repair {
    case .inspectAgent: return
    case .saveAgent: saveAgent(node)
    case .resumeAgent:
      machines[disk]?.isFenced = false
      machines[disk]?.files[MesosRepair.checkpointPath] = nil
      schedule(.registers, within: timings.registration, disk: disk)
    case .holdAgent:
      guard !node.isHeld else { return }
      machines[disk]?.isHeld = true
      ensemble.registered.removeAll { $0 == node.address }
    case .releaseAgent:
      guard node.isHeld else { return }
      machines[disk]?.isHeld = false
      schedule(.registers, within: timings.registration, disk: disk)
    case .restoreAgent:
      machines[disk]?.keepsDataDisks = true
      guard node.dcos == .absent, case .bytes(let saved)? = node.files[MesosRepair.checkpointPath],
        let number = Int(String(decoding: saved, as: UTF8.self))
      else { return }
      machines[disk]?.hasRegistered = true
      machines[disk]?.agentNumber = number
    case .resetAgent:
      if faults.contains(.executorsRemain(node.name)) {
        violation = "losses: \(node.name) gets a new ID while its tasks run"
      }
      faults.removeAll { $0 == .componentFails(node.name, .mesosAgent) }
      machines[disk]?.mesosStarted = now
      if node.attributes.isIncompatible || node.isGone {
        dropAgentID(disk)
        startAgent(disk)
      }
    case .packLog:
      guard !hasEmptyReplica(node) else { return }
      machines[disk]?.files[path] = .bytes(Array("replica".utf8))
      machines[disk]?.modes[path] = 0o600
    case .installLog:
      guard machines[disk]?.files.removeValue(forKey: path) != nil else { return }
      faults.removeAll { $0 == .replicaLost(node.name) }
      machines[disk]?.mesosStarted = now
    case .discardLog: machines[disk]?.files[path] = nil
    }
    change(.changed(node.name, "Mesos's files"))
  }

  private mutating func saveAgent(_ node: SimulatedNode) {
    let path = MesosRepair.checkpointPath
    let id = node.hasRegistered ? "\(node.agentNumber)" : "none"
    machines[node.disk]?.files[path] = .bytes(Array(id.utf8))
    machines[node.disk]?.modes[path] = 0o600
    machines[node.disk]?.isFenced = true
    guard let address = node.address else { return }
    ensemble.registered.removeAll { $0 == address }
    if ensemble.drained.contains(address) { ensemble.disconnected.insert(address) }
  }
}

extension MesosRepair: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.seconds(3)) { world, node in
      world.repairMesos(self, on: node.disk)
      guard self == .inspectAgent else { return .done() }
      let tasks = world.faults.contains(.executorsRemain(node.name)) ? " tasks" : ""
      return .done(tasks + (world.persistentVolumes(on: node.name).isEmpty ? "" : " reservations"))
    }
  }
}

extension VolumesRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.seconds(3)) { world, node in
      if case .checkpointed = self {
        guard node.hasRegistered == (node.installedRole != nil) else {
          return .failed("the checkpoint or DC/OS's Python is missing")
        }
        return .printed(SystemVolumes(ids: world.persistentVolumes(on: node.name)).text)
      }
      // A simulated agent with data disks keeps its volumes on them, so its system disk has none.
      var ids = node.mountPoint(of: SimulatedNode.volumesPath) == nil ? node.residentVolumes : []
      for case .hasVolume(node.name, let id) in world.faults where node.mounted.isEmpty {
        ids.append(id)
      }
      return .printed(SystemVolumes(ids: ids).text)
    }
  }
}
