@testable import ForgeModel
@testable import ForgeWorld

extension SimulatedCluster {
  /// Deletes the node's VM and all its volumes, or with `keepingDomain` only its system disk.
  func loseDisks(of node: NodeName, keepingDomain: Bool) {
    change { world in
      guard let disk = world.node(node)?.disk, let domain = world.domains.on(disk: disk),
        let system = domain.definition?.diskVolume
      else { return }
      let host = domain.record.hypervisor
      let stem = system.dropLast(".qcow2".count)
      world.forgetDisk(disk)
      var lost: [String] = []
      for (key, pool) in world.pools where pool.hypervisor == host {
        for name in pool.volumes.keys where keepingDomain ? name == system : name.hasPrefix(stem) {
          world.pools[key]?.volumes[name] = nil
          lost.append(SimulatedWorld.volume(name, in: pool.definition.name, on: host))
        }
      }
      if !keepingDomain { world.domains[domain.record.uuid] = nil }
      world.faults.removeAll { $0 == .zooKeeperCorrupt(node) || $0 == .replicaLost(node) }
      world.emit(.volumesLost(node, lost.sorted()))
    }
  }
}
