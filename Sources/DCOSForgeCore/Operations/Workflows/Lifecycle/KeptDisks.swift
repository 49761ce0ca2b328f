import ForgeClusterAccess
import ForgeConfiguration
package import ForgeEngine
package import ForgeModel
package import ForgePlanning

/// The unattached disks that retired agents, replaced VMs and restored snapshots left behind.
package struct KeptDisks: Sendable {
  private let spec: ClusterSpec
  private let context: ForgeContext

  package init(_ spec: ClusterSpec, context: ForgeContext) {
    self.spec = spec
    self.context = context
  }

  /// Returns the kept disks and the unused prepared layers, or throws if a pool cannot be listed.
  /// With SSH `keys`, VMs that replaced a disk are asked what `wipe --undo` would erase on them.
  package func list(
    keys: ClusterKeys = ClusterKeys(userPublicLine: "", hosts: [:]),
    warn: (String) -> Void = { _ in }
  ) async throws(ForgeError) -> (disks: [KeptDisk], layers: [UnusedLayer]) {
    let observed = try await Observer.readHypervisorObjects(of: spec, context, reachableOnly: true)
    for host in observed.unreachable.keys.sorted() {
      warn("warning: the list may be incomplete: hypervisor \(host) is unreachable")
    }
    var disks = try disks(in: observed)
    let undoable = await KeptData.read(spec, keys: keys, observed, context: context).undoable
    for index in disks.indices { disks[index].undo = undoable[disks[index].id] }
    return (disks, layers(in: observed))
  }

  private func layers(in observed: ObservedCluster) -> [UnusedLayer] {
    observed.hypervisors.sorted { $0.key < $1.key }.flatMap(ClusterIdentity(spec).unusedLayers)
  }

  private func disks(in observed: ObservedCluster) throws(ForgeError) -> [KeptDisk] {
    let identity = ClusterIdentity(spec)
    for (name, found) in observed.hypervisors {
      guard let pool = identity.inactivePools(found).first else { continue }
      throw .inactivePool(pool, at: spec.uri(of: name))
    }
    // The disks of nodes whose VM was not found are not listed. Such a VM may be on an unreachable
    // hypervisor, and may be using a disk in a shared pool or have left the last copy of its disk
    // here.
    let unlocated = Set(observed.unlocatedNodes(of: spec).map(\.name))
    return observed.keptDisks.filter { !unlocated.contains($0.node) }.sorted {
      ($0.node, $0.generation, $1.purpose) < ($1.node, $1.generation, $0.purpose)
    }
  }

  /// Erases the kept disks with these volume or node names. Nil erases them all, but no layers. An
  /// agent is marked gone in Mesos when its last disk is erased, which needs `keys`.
  package func delete(_ names: [String]?, keys: ClusterKeys, delegate: some RunDelegate)
    async throws
  {
    let request = try await request(deleting: names)
    guard request.action != .deleteDisks([]) else { return }
    try await Workflow(request, WantedCluster(spec: spec, keys: keys), context: context).run(
      delegate: delegate
    ).check()
  }

  package func request(deleting names: [String]?) async throws(ForgeError) -> Request {
    let observed = try await Observer.readHypervisorObjects(of: spec, context, reachableOnly: true)
    let layers = layers(in: observed).map(\.id).filter { names?.contains($0.name) == true }
    let others = names?.filter { name in !layers.contains { $0.name == name } }
    return Request(.deleteDisks(try select(others, in: observed).map(\.id) + layers))
  }

  private func select(_ names: [String]?, in observed: ObservedCluster) throws(ForgeError)
    -> [KeptDisk]
  {
    let disks = try disks(in: observed)
    guard let names else { return disks }
    var lookup = NodeLookup(spec, erasing: true)
    for disk in disks { lookup.add(disk.node, aliases: [disk.metadata?.address.description]) }
    let volumes = Set(disks.map(\.id.name)).intersection(names)
    let (nodes, unknown) = try lookup.find(names.filter { !volumes.contains($0) })
    if let name = unknown.first ?? nodes.subtracting(disks.map(\.node)).min()?.description {
      guard observed.unreachable.isEmpty else {
        throw observed.hostError("has no kept disk on a reachable hypervisor", on: [name])
      }
      throw ForgeError(
        .configuration, "is neither a kept disk nor a node that has one", on: name,
        next: [.run("disks", to: "list them")])
    }
    return disks.filter { volumes.contains($0.id.name) || nodes.contains($0.node) }
  }
}
