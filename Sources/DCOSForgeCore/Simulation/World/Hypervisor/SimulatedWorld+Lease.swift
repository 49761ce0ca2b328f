package import ForgeModel
import ForgePorts
import ForgeSupport

extension SimulatedWorld {
  /// A lease on a simulated hypervisor, whose holder may renew it automatically.
  struct HeldLease: Sendable {
    var lease: Lease
    var hypervisor = ""
    var since: Moment
    /// The interval at which another run renews the lease, or nil if none does, as after its death.
    var interval: Duration?

    func read(at moment: Moment) -> Lease {
      guard let interval else { return lease }
      let passed = moment.since(since)
      let renewals = passed.wholeMilliseconds / interval.wholeMilliseconds
      var lease = lease
      lease.renewalCount += Int(renewals)
      lease.renewed += renewals * interval.wholeMilliseconds
      return lease
    }
  }

  func lease(of cluster: String, on hypervisor: String = "") -> Lease? {
    leases.values.first { $0.lease.cluster == cluster && $0.hypervisor == hypervisor }?
      .read(at: now)
  }

  mutating func createLease(_ wanted: Lease, on hypervisor: String) throws(ForgeError) {
    let name = wanted.domainName
    let others = leases.values.filter { $0.hypervisor == hypervisor }
    let other =
      others.first { $0.lease.domainName == name && $0.lease.uuid != wanted.uuid }?.lease.uuid
      ?? domains.values.first { $0.record.name == name }?.record.uuid
    if let other { throw Self.fault("domain already exists with UUID \(other)", on: name) }
    try save(wanted, on: hypervisor)
    leases[wanted.uuid] = HeldLease(lease: wanted, hypervisor: hypervisor, since: now)
    emit(.hypervisor(verb: "create-lease", object: name))
  }

  func save(_ lease: Lease, on hypervisor: String) throws(ForgeError) {
    guard faults.contains(.noSpaceForLease(hypervisor)) else { return }
    throw ForgeError(
      .hypervisor, "cannot save the lease", on: lease.domainName,
      observed: "No space left on device", next: [.freeHostSpace])
  }

  mutating func renewLease(_ lease: Lease) -> Bool {
    guard leases[lease.uuid] != nil else { return false }
    leases[lease.uuid]?.lease = lease
    return true
  }

  mutating func removeLease(uuid: String) {
    guard let held = leases.removeValue(forKey: uuid) else { return }
    emit(.hypervisor(verb: "remove-lease", object: held.lease.domainName))
  }
}

extension SimulatedHypervisor {
  package func lease(of cluster: String) async throws(ForgeError) -> Lease? {
    try await call("lease", cluster) { world throws(ForgeError) in
      world.lease(of: cluster, on: name)
    }
  }

  package func createLease(_ lease: Lease) async throws(ForgeError) {
    try await call("create-lease", lease.domainName) { world throws(ForgeError) in
      try world.createLease(lease, on: name)
    }
  }

  /// Renews a lease without an event, because the frequent renewals would flood the trace.
  package func renewLease(_ lease: Lease) async throws(ForgeError) -> Bool {
    try await call("renew-lease", lease.domainName) { world throws(ForgeError) in
      guard world.renewLease(lease) else { return false }
      try world.save(lease, on: name)
      return true
    }
  }

  package func removeLease(uuid: String) async throws(ForgeError) {
    try await call("remove-lease", uuid, evenWhenCancelled: true) { world throws(ForgeError) in
      world.removeLease(uuid: uuid)
    }
  }
}
