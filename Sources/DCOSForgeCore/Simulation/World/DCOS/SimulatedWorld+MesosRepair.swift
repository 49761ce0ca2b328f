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

  mutating func repairMesos(_ repair: MesosRepair, on disk: String) {
    guard let node = machines[disk] else { return }
    let path = MesosRepair.archivePath
    switch repair {
    case .inspectAgent, .listVolumes, .listCheckpointedVolumes: return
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
      machines[disk]?.isReimaged = true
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

  func repairedMesos(_ repair: MesosRepair, _ node: SimulatedNode) -> CommandResult {
    if repair == .listCheckpointedVolumes {
      guard node.hasRegistered == (node.installedRole != nil) else {
        return Self.failed("the checkpoint or DC/OS's Python is missing")
      }
      return Self.printed(SystemVolumes(ids: persistentVolumes(on: node.name)).text)
    }
    if case .listVolumes = repair {
      // A simulated agent with data disks keeps its volumes on them, so its system disk has none.
      var ids = node.mountPoint(of: SimulatedNode.volumesPath) == nil ? node.residentVolumes : []
      for case .hasVolume(node.name, let id) in faults where node.mounted.isEmpty { ids.append(id) }
      return Self.printed(SystemVolumes(ids: ids).text)
    }
    var findings = faults.contains(.executorsRemain(node.name)) ? " tasks" : ""
    if !persistentVolumes(on: node.name).isEmpty { findings += " reservations" }
    return Self.printed(MaintenanceReport(detail: repair == .inspectAgent ? findings : "").text)
  }
}
