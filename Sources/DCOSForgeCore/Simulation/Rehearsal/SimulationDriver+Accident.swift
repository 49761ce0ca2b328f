import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeSimulation
import ForgeSupport

extension SimulationDriver {
  /// Applies a simulated operator or host mistake, runs two commands as an operator who has not
  /// noticed it, and then corrects the mistake.
  ///
  /// The first command may be killed. After the correction, `up` must succeed, and every node that
  /// was not wiped must still have its disk.
  mutating func runAccident(_ accident: Accident) {
    guard simulationRun.violation == nil else { return }
    var draw = SeededGenerator(seed: simulationRun.scenario.seed, stream: "after the accident")
    let nodes = rehearsal.spec.nodes.filter { $0.existing == nil }
    var before = cluster.state
    let repairAccident = cluster.applyAccident(accident)
    if case .virsh(.move, _) = accident { before = cluster.state }
    invariants.note(accident, on: cluster)
    fileAccident = accident

    var wiped = nodes.last { $0.role.isAgent && $0.name != accident.node }?.name
    if case .sharedDisk(let node) = accident { wiped = node }
    let kill = draw.chance(percent: 30) ? 1 + draw.index(below: 12) : nil
    let command = draw.index(below: 3)
    if command == 0 || accident.node == wiped, let wiped {
      wipe([wiped], .cluster(until: .health), kill.map { .killAtChange($0) })
    } else {
      wiped = nil
      if command == 1 {
        repair(interruptedBy: kill.map { .killAtChange($0) })
      } else {
        up(interruptedBy: kill.map { .killAtChange($0) })
      }
    }
    up()

    repairAccident()
    invariants.note(nil, on: cluster)
    // Undo the simulated mistake in the cluster file, unless it resizes a node, which the operator
    // intended.
    if !accident.resizes { fileAccident = nil }
    upAwaitingElection()
    expectLastCommandSucceeded()
    let after = cluster.state
    let moved = nodes.first {
      $0.name != wiped && after.node($0.name)?.disk != before.node($0.name)?.disk
    }
    if let moved, simulationRun.violation == nil {
      simulationRun.violation = "loss: \(moved.name) no longer runs on its disk"
    }
  }
}

extension WantedCluster {
  /// Returns a copy of the desired cluster with the changes that a simulated operator mistake makes
  /// to the cluster file or the state directory.
  func with(_ accident: Accident?) -> WantedCluster {
    var wanted = self
    switch accident {
    case .missingLine(let node): wanted.spec.nodes.removeAll { $0.name == node }
    case .foreignWipe(let node): wanted.keys.hosts[node]?.generation += 1
    case .attachedDisk(let node), .virsh(_, let node):
      guard accident?.resizes == true, let index = spec.nodes.firstIndex(where: { $0.name == node })
      else { break }
      let memory = spec.nodes[index].size.memory
      wanted.spec.nodes[index].size.memory = ByteCount(bytes: memory.bytes - (1 << 20))
    case .unmountedPool, .undefined, .missingVolume, .sharedDisk, nil: break
    }
    return wanted
  }
}
