import ForgeModel
import ForgePlanning

extension InvariantState {
  /// Returns a violation if a system disk wipe loses a data disk or the agent's ID, or marks the
  /// agent gone.
  mutating func systemDiskWipe(_ event: WorldEvent, _ world: SimulatedWorld) -> String? {
    switch event.kind {
    case .powerOff(let name) where keepingDataDisks.contains(name):
      if let node = world.node(name), node.hasRegistered { agentNumbers[name] = node.agentNumber }
    case .registered(let name) where keepingDataDisks.contains(name):
      if let number = agentNumbers[name], let node = world.node(name), number != node.agentNumber,
        !node.hasDroppedAgentID
      {
        return "reimage: \(name) returns without its checkpoint"
      }
    case .deregistered(let name) where keepingDataDisks.contains(name):
      return "reimage: \(name) is marked gone"
    case .hypervisor("define-domain", let object):
      guard let domain = world.domains.named(object), let metadata = domain.record.metadata,
        keepingDataDisks.contains(metadata.node), !metadata.hasCompletedFirstBoot,
        let disk = domain.disk
      else { break }
      // Forget what the invariant checks have recorded about the node's old system disk, because
      // its replacement has the same name.
      defined[metadata.node] = nil
      dataVolumes[disk] = nil
      bootedDisks.remove(disk)
      installing.remove(disk)
      let attached = domain.definition?.dataVolumes.map(\.volume.name) ?? []
      let left = dataVolumes.values.map(\.name).filter {
        identity.origin(of: $0, isPlain: false).map { $0 == (metadata.node, metadata.generation) }
          == true && !attached.contains($0)
      }
      return left.min().map { "reimage: \(metadata.node) is defined without \($0)" }
    default: break
    }
    return nil
  }
}
