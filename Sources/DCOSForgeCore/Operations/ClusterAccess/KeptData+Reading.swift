package import ForgeEngine
package import ForgeModel
package import ForgePlanning
import ForgePorts

extension KeptData {
  /// Reads the unfinished wipes and the apps with volumes on kept disks, without contacting the
  /// `silent` nodes. Scanning the pools is slow, so it happens only if libvirt's last listing has
  /// an unattached disk or a VM's metadata shows a wipe.
  package static func read(
    _ spec: ClusterSpec, keys: ClusterKeys, vms: [VM],
    context: ForgeContext, connections: NodeConnections? = nil, silent: Set<NodeName> = []
  ) async -> KeptData {
    let identity = ClusterIdentity(spec)
    let listings = await context.hypervisors.onEach { (_, hypervisor) async throws(ForgeError) in
      try await hypervisor.knownVolumes(uuid: identity.poolUUID)
    }
    let attached = Set(vms.flatMap(identity.disks).map(\.id.name))
    let names = listings.values.flatMap { (try? $0.get()) ?? [] }
    guard
      names.contains(where: { identity.isNodeDisk($0) && !attached.contains($0) })
        || vms.contains(where: { $1.isPendingReplacement || $1.isWipingSystemDisk }),
      let observed = try? await Observer.readHypervisorObjects(
        of: spec, context, reachableOnly: true)
    else { return KeptData() }
    return await read(
      spec, keys: keys, observed, context: context, connections: connections, silent: silent)
  }

  /// Asks the VMs that replaced a kept disk what they hold, which `wipe --undo` would erase.
  package static func read(
    _ spec: ClusterSpec, keys: ClusterKeys, _ observed: ObservedCluster, context: ForgeContext,
    connections shared: NodeConnections? = nil, silent: Set<NodeName> = []
  ) async -> KeptData {
    let wanted = WantedCluster(spec: spec, keys: keys)
    let connections = shared ?? NodeConnections(spec, keys: keys, shell: context.shell)
    var observed = observed
    await Observer(blueprint: Blueprint(wanted), context: context, connections: connections)
      .addNewVMs(of: Set(observed.keptDisks.map(\.node)).subtracting(silent), to: &observed)
    if shared == nil { await connections.close() }
    return KeptData(wanted, observed)
  }
}
