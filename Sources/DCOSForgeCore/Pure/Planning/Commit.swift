package import ForgeModel
import ForgeNodeProtocol

/// A decision to wipe nodes, or to start or abandon a snapshot restore.
///
/// It is recorded in the VMs' metadata before the first step, so that it survives an interrupted
/// run.
package enum Commit: Hashable, Sendable {
  case wipe(WipeCommit)
  /// A snapshot restore has started, so no VM may start until it has been reverted or the restore
  /// is abandoned.
  case restore(snapshot: String)
  case abandonRestore(snapshot: String)

  /// Returns a VM's metadata with this wipe or snapshot restore decision recorded in it, or nil if
  /// the decision does not concern that VM.
  package func applied(to metadata: VMMetadata) -> VMMetadata? {
    var metadata = metadata
    switch self {
    case .wipe(let wipe):
      guard wipe.generations[metadata.node] != nil else { return nil }
      metadata.cancelReplacement()
      metadata.pending.insert(.replacement)
      if wipe.mastersWithoutData.contains(metadata.node) { metadata.pending.insert(.uninstalled) }
      if wipe.nodesWithoutDisk.contains(metadata.node) { metadata.pending.insert(.missingDisk) }
      if wipe.isWipeCommand { metadata.pending.insert(.wiping) }
    case .restore(let snapshot): metadata.pendingSnapshotRestore = snapshot
    case .abandonRestore(let snapshot):
      guard metadata.pendingSnapshotRestore == snapshot else { return nil }
      metadata.pendingSnapshotRestore = nil
    }
    return metadata
  }
}

/// The decision to wipe nodes by giving them new VMs, which is the only way to get a clean node
/// because DC/OS has no uninstaller.
///
/// The operator's consent is first recorded in the VMs' metadata. The wipe becomes binding when
/// each node's generation (its wipe counter) is then incremented. After an interruption, any later
/// run replaces a VM that has both the consent and an outdated generation, and keeps its disks.
package struct WipeCommit: Hashable, Sendable {
  /// This maps each node to the highest generation (wipe counter) among its VM and any disks left
  /// by its removed VMs.
  ///
  /// A wipe continues from there, so that it never reuses existing disks.
  package private(set) var generations: [NodeName: Int] = [:]
  /// These masters have no data that the wipe could lose.
  package let mastersWithoutData: Set<NodeName>
  fileprivate let nodesWithoutDisk: Set<NodeName>
  fileprivate let isWipeCommand: Bool

  /// Creates the decision for a requested wipe, and returns nil if the request has no wipe that
  /// still needs to be recorded.
  package init?(
    _ wanted: WantedCluster, _ request: Request, _ replacement: Replacement,
    _ observed: ObservedCluster
  ) {
    guard !replacement.nodes.isEmpty, !replacement.isCommitted else { return nil }
    let inventory = ClusterInventory(Blueprint(wanted, request, replacement), observed)
    for name in replacement.nodes { generations[name] = wanted.keys.hosts[name]?.generation ?? 1 }
    let found =
      inventory.owned.map { ($0.metadata.node, $0.metadata.generation) }
      + inventory.keptDisks.map { ($0.node, $0.generation) }
    generations.merge(found.filter { replacement.nodes.contains($0.0) }, uniquingKeysWith: max)
    isWipeCommand = request.command == .wipe
    nodesWithoutDisk = replacement.nodes.filter { name in
      inventory.vm(of: name).map(inventory.storage(of:))?.system.presence == .missing
    }
    let empty = wanted.spec.nodes(.master).filter { master in
      let storage = inventory.storage(of: master)
      let isLost = storage.domain != .on && storage.hasLostMasterData
      return switch (inventory.transition(master), observed.nodes[master.name]) {
      case _ where storage.keepsMasterData && storage.metadata?.isReimaging == true: false
      case (.create, _):
        (isLost || !inventory.hasObjects)
          && !found.contains { $0 == master.name && $1 > inventory.blueprint.generation(master) }
      case (.remake, _): true
      case (.replace(let vm), _) where vm.metadata?.pending.contains(.uninstalled) == true: true
      case (_, .facts(let facts)): !facts.dcos.isFinished
      default: isLost
      }
    }
    mastersWithoutData = Set(empty.map(\.name))
  }

  /// Updates `wanted` and `observed` as if this wipe were already recorded in the VMs' metadata and
  /// the nodes' wipe counters, so that a new wipe gets the same plan as a resumed one.
  func applyInAdvance(_ wanted: inout WantedCluster, _ observed: inout ObservedCluster) {
    for (name, generation) in generations {
      observed.nodes[name] = nil
      wanted.keys.hosts[name]?.generation = generation + 1
    }
    let own = Set(ClusterIdentity(wanted.spec).owned(among: observed.domains).map(\.record.uuid))
    for (name, hypervisor) in observed.hypervisors {
      for (index, record) in hypervisor.domains.enumerated() where own.contains(record.uuid) {
        observed.hypervisors[name]?.domains[index].metadata =
          record.metadata.flatMap(Commit.wipe(self).applied) ?? record.metadata
      }
    }
  }
}
