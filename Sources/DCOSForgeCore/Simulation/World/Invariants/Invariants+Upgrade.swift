import ForgeDCOS
import ForgeEvents
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts

/// DC/OS changes where it runs without an outage that is our doing.
extension InvariantState {
  /// How long ago a look at the masters may be: what went wrong since then may not have been seen.
  private static let lookAge = Duration.seconds(60)

  /// Masters one at a time, agents after all of them.
  func upgradeOrder(_ name: NodeName, _ world: SimulatedWorld) -> String? {
    guard let node = spec.node(name) else { return nil }
    if let violation = wayBack(of: name, world) { return violation }
    guard node.role.isAgent else { return outage(of: name, world) }
    let wanted = spec.bootstrap.flatMap { world.node($0.name)?.generated?.inputs }
    let late = spec.nodes(.master).first { master in
      guard let machine = world.node(master.name) else { return true }
      return machine.isHalfUpgraded || machine.installedFrom != wanted
    }
    return late.map { "upgrade: \(name) is upgraded before \($0.name)" }
  }

  /// No node gets an earlier release than one that a master has led with.
  private func wayBack(of name: NodeName, _ world: SimulatedWorld) -> String? {
    guard let inputs = world.node(name)?.upgrade?.wanted.inputs,
      let wanted = DCOSVersion(SimulatedWorld.release(in: inputs)),
      let led = world.ensemble.led.max(), led > wanted
    else { return nil }
    return "upgrade: \(name) gets DC/OS \(wanted) although a master has led with \(led)"
  }

  /// No master is stopped while another is down, unless that has just happened.
  private func outage(of name: NodeName, _ world: SimulatedWorld) -> String? {
    guard world.now.since(lastDisturbance) > Self.lookAge else { return nil }
    let down = spec.nodes(.master).first { master in
      master.name != name
        && (world.node(master.name)?.runsZooKeeper != true
          || world.faults.contains(.componentFails(master.name, .mesosMaster)))
    }
    return down.map { "upgrade: \(name) is stopped while \($0.name) is not serving" }
  }

  /// What nodes run stays served: a generation for a new cluster removes it.
  func oldFiles(_ task: NodeTask, _ world: SimulatedWorld) -> String? {
    guard case .generate(let wanted) = task, wanted.releases.isEmpty else { return nil }
    // A node that was away when the run looked cannot count.
    guard runBegan.since(lastDisturbance) > Self.lookAge else { return nil }
    let old = spec.nodes.compactMap { world.node($0.name) }.first {
      $0.isSettled && $0.installedRole != nil && $0.installedFrom != wanted.inputs
        && $0.isListening && !going.contains($0.name)
    }
    return old.map { "upgrade: the files that \($0.name) runs are no longer served" }
  }

  /// No agent's upgrade ends well before somebody has learnt what it lost.
  mutating func silentLoss(_ event: Event.Kind, _ world: SimulatedWorld) -> String? {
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

  /// At the end all nodes come from one configuration, and all agents get tasks.
  func mixture(_ world: SimulatedWorld) -> String? {
    let retired = omitted.flatMap(spec.node)?.address
    if let agent = world.ensemble.drained.filter({ $0 != retired }).min() {
      return "upgrade: the run succeeds although the agent at \(agent) is drained"
    }
    let members = spec.members.filter { $0.name != omitted }
    let inputs = Set(members.map { world.node($0.name).flatMap(world.installedFrom) })
    return inputs.count > 1 ? "upgrade: the run succeeds although nodes differ" : nil
  }
}
