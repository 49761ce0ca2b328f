package import ForgeEngine
package import ForgeModel
package import ForgePlanning

extension UnfinishedWipe {
  /// Returns the cluster's unfinished wipes, given its VMs.
  ///
  /// Listing the storage pools is slow. Unless `listsPools` is true, they are listed only if some
  /// wiped node has not been reinstalled yet. The result may then omit a wipe whose only remaining
  /// work is to erase the old disks.
  package static func read(
    _ spec: ClusterSpec, keys: ClusterKeys, vms: [(record: DomainRecord, metadata: VMMetadata)],
    context: ForgeContext, listsPools: Bool = false
  ) async -> [UnfinishedWipe] {
    let settled = vms.map(\.metadata).filter {
      $0.isPendingReplacement || !$0.pending.contains(.installation)
    }
    let wiped = Set(keys.hosts.filter { $0.value.generation > 1 }.keys)
      .intersection(spec.nodes.map(\.name))
    var disks: [KeptDisk] = []
    if !wiped.subtracting(listsPools ? [] : settled.map(\.node)).isEmpty {
      let observed = try? await Observer.readHypervisorObjects(
        of: spec, context, reachableOnly: true)
      disks = observed?.keptDisks ?? []
    }
    return all(in: spec, keys: keys, vms: vms, keptDisks: disks)
  }
}

extension [UnfinishedWipe] {
  /// Returns the SSH host key of each node whose VM from before the wipe still exists.
  package var oldHostKeys: [NodeName: [UInt8]] {
    Dictionary(uniqueKeysWithValues: compactMap { wipe in wipe.hostKey.map { (wipe.node, $0) } })
  }
}
