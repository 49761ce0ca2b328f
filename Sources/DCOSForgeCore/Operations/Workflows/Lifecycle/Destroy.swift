import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
package import ForgePlanning
import ForgePorts

/// The removal of a cluster's VMs, volumes, pools and networks from its hypervisors.
package struct Destroy: Sendable {
  private let identity: ClusterIdentity
  private let context: ForgeContext
  private let keepsImage: Bool
  /// The SSH keys, with which the prompt can name the apps that will lose persistent volumes.
  package var keys = ClusterKeys(userPublicLine: "", hosts: [:])

  /// Creates the command. `keepingImage` keeps the pools with their base images and layers.
  package init(_ spec: ClusterSpec, context: ForgeContext, keepingImage: Bool = false) {
    self.identity = ClusterIdentity(spec)
    self.context = context
    self.keepsImage = keepingImage
  }

  package func inventory() async throws(ForgeError) -> [String] {
    let observed = try await Observer.readHypervisorObjects(of: identity.spec, context)
    return context.hypervisors.names.flatMap { name in
      let there = observed.hypervisors[name].map(inventory) ?? []
      return name.isEmpty ? there : there.map { "\($0) on \(name)" }
    }
  }

  private func inventory(of found: ObservedHypervisor) -> [String] {
    let vms = identity.owned(among: found.domains)
    let disks = vms.flatMap { vm in
      zip(vm.metadata.dataDisks, identity.disks(of: vm).dropFirst()).map { disk, volume in
        volume.id.pool == identity.poolName
          ? "data disk \(disk.mount) (\(disk.size)) of \(vm.metadata.node)"
          : "data disk \(volume.id.name) in pool \(volume.id.pool)"
      }
    }
    let kept = found.keptDisks.filter { $0.id.pool != identity.poolName }
      .map { "data disk \($0.id.name) in pool \($0.id.pool)" }
    let pool = identity.poolLossDescription(found, keepingImage: keepsImage).map { [$0] } ?? []
    let networks = found.networks.filter { $0.uuid == identity.networkUUID }
    return vms.map { "domain \($0.record.name)" } + disks + kept + pool
      + networks.map { "network \($0.name)" }
  }

  private var workflow: Workflow {
    Workflow(
      Request(.destroy(keepsImage: keepsImage)), WantedCluster(spec: identity.spec, keys: keys),
      context: context)
  }

  /// Returns the plan. Unlike ``run(delegate:)``, it does not start an inactive pool.
  package func plan() async throws(ForgeError) -> Plan {
    guard try await !inventory().isEmpty else { return Plan(steps: []) }
    var plan = try await workflow.plan()
    let inactive = identity.spec.hypervisors.map {
      ForgeError.inactivePool(identity.poolName, at: $0.uri)
    }
    guard plan.refusals.contains(where: inactive.contains) else { return plan }
    plan.refusals.removeAll(where: inactive.contains)
    plan.warnings.append("destroy starts the inactive pool, and also erases its kept disks")
    return plan
  }

  /// Removes and returns everything that ``inventory()`` lists. Refuses before removing anything if
  /// a pool contains foreign volumes, or if another domain uses one of the cluster's volumes.
  @discardableResult
  package func run(delegate: some RunDelegate) async throws -> [String] {
    // A pool's volumes can be listed only while the pool is active.
    for name in context.hypervisors.names { try await startPool(on: name) }
    let removed = try await inventory()
    guard !removed.isEmpty else { return [] }
    try await workflow.run(
      delegate: delegate
    ).check()
    let left = try await inventory()
    guard left.isEmpty else {
      throw ForgeError(
        .hypervisor, "some resources could not be removed", on: identity.spec.name,
        observed: left.joined(separator: ", "), next: [.retry("run \(dcosforge: "destroy") again")],
        disposition: .retry)
    }
    return removed
  }

  /// Starts the cluster's pool, or removes it if it cannot start and the cluster has no VMs there.
  /// A failed `up` may have left a pool whose directory cannot be created. Such a pool is empty.
  private func startPool(on name: String) async throws(ForgeError) {
    let hypervisor = try context.hypervisors.named(name)
    do throws(ForgeError) {
      try await hypervisor.startPool(uuid: identity.poolUUID)
    } catch {
      guard error.disposition != .retry,
        identity.owned(among: try await hypervisor.domains()).isEmpty
      else { throw error }
      try await LossGate([], identity: identity, context: context).erasePool(on: name)
    }
  }
}
