import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts

/// A step that removes the cluster's VMs, volumes, pool and network from a hypervisor.
struct DestroyStep: Step {
  let hypervisor: HypervisorSpec
  let losses: [Loss]
  let keepsImage: Bool

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let identity = context.blueprint.identity
    let gate = context.gate
    let host = try context.forge.hypervisors.named(hypervisor.name)
    try await host.redefinePool(as: hypervisor.name, of: identity)
    let domains = try await host.domains(as: hypervisor.name)
    let vms = identity.owned(among: domains)
    let own = Set(vms.map(\.record.uuid))
    try await gate.discardPartialVolumes(on: hypervisor.name)
    let all = try await host.poolContents(uuid: identity.poolUUID)?.all ?? []
    let plain = identity.plainVolumes(among: all, domains: domains)
    func inPool(_ name: String) -> VolumeID {
      VolumeID(name, in: identity.poolName, on: hypervisor.name)
    }

    for vm in vms { try await gate.powerOff(vm.record) }
    // Disks in other pools or with foreign names, and the volumes of nodes that left the cluster
    // file, are erased before the domains are undefined. A domain may be the only record of their
    // pool, or the only proof that they belong to the cluster.
    let disks = losses.compactMap(\.erasedDisk)
    let departed = plain.filter {
      identity.origin(of: $0, isPlain: true).map { context.spec.node($0.node) == nil } ?? false
    }
    let overlays = disks.filter { identity.owner(of: $0.name) == nil && !plain.contains($0.name) }
    let first = overlays + disks.filter { $0.pool != identity.poolName } + departed.map(inPool)
    for volume in first { try await gate.erase(volume, besides: own) }
    for vm in vms { try await gate.undefine(vm.record) }
    // System disks are erased before data disks, because if this run is killed, a node that `up`
    // brings back needs all of its data disks.
    let rest = disks.filter { $0.pool == identity.poolName }
    let data = rest.filter { $0.name.contains(".data-") }
    for volume in rest.filter({ !$0.name.contains(".data-") }) + data + plain.map(inPool) {
      try await gate.erase(volume, besides: own)
    }

    let shared = losses.map(\.key).filter { if case .shared = $0.object { true } else { false } }
    try await gate.incur(shared) { () async throws(ForgeError) in
      if keepsImage {
        for name in all
        where identity.isManagedVolumeName(name) && !ClusterIdentity.isImage(name, among: all) {
          try await gate.erase(inPool(name), besides: own)
        }
      } else {
        try await gate.erasePool(on: hypervisor.name)
      }
      try await host.removeNetwork(uuid: identity.networkUUID)
    }
    return .changed("removed")
  }
}
