@testable import ForgeModel
@testable import ForgeWorld

extension SimulatedCluster {
  /// Replaces the cluster's lease with that of another run, which is alive if `interval` is given.
  func plantLease(_ lease: Lease, renewing interval: Duration? = nil) {
    change { world in
      world.leases = world.leases.filter { $0.value.lease.cluster != lease.cluster }
      world.leases[lease.uuid] = SimulatedWorld.HeldLease(
        lease: lease, since: world.now, interval: interval)
    }
  }
}
