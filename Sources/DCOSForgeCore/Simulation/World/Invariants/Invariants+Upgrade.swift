import ForgeDCOS
import ForgeEvents
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts

/// The invariants that an upgrade of DC/OS follows the right order and causes no outage.
extension InvariantState {
  /// The greatest age of a run's view of the nodes. The run may have missed a more recent failure.
  private static let maximumObservationAge = Duration.seconds(60)

  /// Returns a violation unless the masters are upgraded one at a time, and before any agent.
  func checkUpgradeOrder(_ name: NodeName, _ world: SimulatedWorld) -> String? {
    guard let node = spec.node(name) else { return nil }
    if let violation = checkRollback(of: name, world) { return violation }
    guard node.role.isAgent else { return checkOtherMastersServing(of: name, world) }
    let wanted = spec.bootstrap.flatMap { world.node($0.name)?.generated?.inputs }
    let late = spec.nodes(.master).first { master in
      guard let machine = world.node(master.name) else { return true }
      return machine.isHalfUpgraded || machine.installedFrom != wanted
    }
    return late.map { "upgrade: \(name) is upgraded before \($0.name)" }
  }

  /// Returns a violation if a node gets an older version than any Mesos leader has run.
  private func checkRollback(of name: NodeName, _ world: SimulatedWorld) -> String? {
    guard let inputs = world.node(name)?.upgrade?.wanted.inputs,
      let wanted = DCOSVersion(SimulatedWorld.release(in: inputs)),
      let led = world.ensemble.led.max(), led > wanted
    else { return nil }
    return "upgrade: \(name) gets DC/OS \(wanted) although a master has led with \(led)"
  }

  /// Returns a violation if a master is stopped while another is down, unless a fault was recent.
  private func checkOtherMastersServing(of name: NodeName, _ world: SimulatedWorld) -> String? {
    guard world.now.since(lastDisturbance) > Self.maximumObservationAge else { return nil }
    let down = spec.nodes(.master).first { master in
      master.name != name
        && (world.node(master.name)?.runsZooKeeper != true
          || world.faults.contains(.componentFails(master.name, .mesosMaster)))
    }
    return down.map { "upgrade: \(name) is stopped while \($0.name) is not serving" }
  }

  /// Returns a violation if the install files are generated as for a new cluster while nodes still
  /// run an earlier configuration. That deletes the old files that the bootstrap node serves.
  func checkOldFilesStayServed(_ task: any NodeTask, _ world: SimulatedWorld) -> String? {
    guard let wanted = task as? GenerateRequest, wanted.releases.isEmpty else { return nil }
    // The check is skipped after a recent boot, power-off or injected fault, because the run may
    // not have seen a node that was down.
    guard runBegan.since(lastDisturbance) > Self.maximumObservationAge else { return nil }
    let old = spec.nodes.compactMap { world.node($0.name) }.first {
      $0.isSettled && $0.installedRole != nil && $0.installedFrom != wanted.inputs
        && $0.isListening && !wipingNodes.contains($0.name)
    }
    return old.map { "upgrade: the files that \($0.name) runs are no longer served" }
  }

  /// Returns a violation if an agent's upgrade succeeds although no run reported its lost tasks.
  mutating func checkTaskLossReported(_ event: Event.Kind, _ world: SimulatedWorld) -> String? {
    switch event {
    case .stepProgress(let id, _, .tasksLost?):
      losses.remove(id.node.flatMap(world.node)?.disk ?? "")
    case .stepFinished(let id, let outcome) where id.kind == .upgradeAgent && outcome.isGood:
      guard let node = id.node.flatMap(world.node), losses.contains(node.disk) else { break }
      return "upgrade: \(node.name) lost tasks, and no run reported it"
    default: break
    }
    return nil
  }

  /// Returns a violation if an agent is still drained or the nodes' configurations differ.
  func checkNodesUniform(_ world: SimulatedWorld) -> String? {
    let retired = omitted.flatMap(spec.node)?.address
    if let agent = world.ensemble.drained.filter({ $0 != retired }).min() {
      return "upgrade: the run succeeds although the agent at \(agent) is drained"
    }
    let members = spec.members.filter { $0.name != omitted }
    let inputs = Set(members.map { world.node($0.name).flatMap(world.installedFrom) })
    return inputs.count > 1 ? "upgrade: the run succeeds although nodes differ" : nil
  }
}
