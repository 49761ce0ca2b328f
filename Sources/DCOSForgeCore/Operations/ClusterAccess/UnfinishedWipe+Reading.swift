package import ForgeEngine
package import ForgeModel
package import ForgePlanning

extension UnfinishedWipe {
  /// The unfinished wipes, given the cluster's VMs.
  ///
  /// Listing the pools takes time. Unless `listsPools`, it is done only while a node that was
  /// wiped is not installed again, so a wipe that lacks only its erasure may be left out.
  package static func read(
    _ spec: ClusterSpec, keys: ClusterKeys, vms: [(record: DomainRecord, metadata: VMMetadata)],
    context: ForgeContext, listsPools: Bool = false
  ) async -> [UnfinishedWipe] {
    let settled = vms.map(\.metadata).filter {
      $0.isCondemned || !$0.pending.contains(.installation)
    }
    let wiped = Set(keys.hosts.filter { $0.value.generation > 1 }.keys)
      .intersection(spec.nodes.map(\.name))
    var disks: [KeptDisk] = []
    if !wiped.subtracting(listsPools ? [] : settled.map(\.node)).isEmpty {
      let observed = try? await Observer.holdings(of: spec, context, reachableOnly: true)
      disks = observed?.keptDisks ?? []
    }
    return all(in: spec, keys: keys, vms: vms, keptDisks: disks)
  }
}

extension [UnfinishedWipe] {
  /// The host keys of the old VMs that still exist.
  package var oldHostKeys: [NodeName: [UInt8]] {
    Dictionary(uniqueKeysWithValues: compactMap { wipe in wipe.hostKey.map { (wipe.node, $0) } })
  }
}
