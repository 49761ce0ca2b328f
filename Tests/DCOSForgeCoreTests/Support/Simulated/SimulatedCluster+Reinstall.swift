@testable import ForgeModel
@testable import ForgeWorld

/// A hypervisor that loses the libvirt definitions of the cluster's objects but keeps their files.
/// Other objects are kept, because the simulation checks that they never change.
extension SimulatedCluster {
  /// Simulates `virsh pool-destroy` and `virsh pool-undefine`. The VMs keep running.
  func undefinePool(on hypervisor: String) {
    change { world in
      for (key, pool) in world.pools
      where pool.hypervisor == hypervisor && pool.definition.name.hasPrefix("dcosforge-") {
        world.undefinePool(key)
      }
    }
  }

  /// Powers off the VMs, and undefines the domains, snapshots, leases, network and pool.
  func reinstallHypervisor(_ name: String) {
    change { world in
      let domains = world.domains.values.filter { $0.record.hypervisor == name }
      for domain in domains.sorted(by: { $0.record.name < $1.record.name }) {
        guard let disk = domain.disk else { continue }
        world.powerOff(disk)
        world.markNonexistent(disk)
        world.domains[domain.record.uuid] = nil
        world.snapshots[domain.record.uuid] = nil
        if case .network(let network)? = domain.definition?.attachment {
          world.networks = world.networks.filter { $0.value.definition.name != network }
        }
      }
      world.migrationLeftovers.removeAll { $0.hypervisor == name }
      world.leases = world.leases.filter { $0.value.hypervisor != name }
    }
    undefinePool(on: name)
  }
}

extension SimulatedWorld {
  mutating func undefinePool(_ key: String) {
    guard let pool = pools.removeValue(forKey: key) else { return }
    undefinedPools[Self.key(pool.definition.path, on: pool.hypervisor)] = pool
  }
}
