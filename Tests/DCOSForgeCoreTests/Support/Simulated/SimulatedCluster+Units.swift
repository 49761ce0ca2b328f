@testable import ForgeModel
@testable import ForgeWorld

extension SimulatedWorld {
  fileprivate mutating func mend(_ unit: String, on disk: String) {
    guard let node = machines[disk], node.outages[unit]?.kind == .broken else { return }
    setOutage(restarts(unit, on: node) ? nil : .failed, of: unit, on: disk)
  }
}

extension SimulatedCluster {
  func takeDown(_ unit: String, on node: NodeName, as kind: UnitOutage.Kind) {
    change { world in world.node(node).map { world.setOutage(kind, of: unit, on: $0.disk) } }
  }

  /// Removes the error of a broken unit, as its operator would. Only systemd starts it again.
  func mend(_ unit: String, on node: NodeName) {
    change { world in world.node(node).map { world.mend(unit, on: $0.disk) } }
  }

  /// Restarts the units of a node, other than Exhibitor and those that are down.
  func restartUnits(on node: NodeName) {
    change { world in world.node(node).map { world.machines[$0.disk]?.dcosStarted = world.now } }
  }
}
