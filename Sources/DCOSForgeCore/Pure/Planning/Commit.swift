package import ForgeModel
import ForgeNodeProtocol

/// A decision to wipe nodes, or to start or abandon a snapshot restore. The first step that cannot
/// simply be left undone records it in the VMs' metadata, so that it survives an interrupted run. A
/// run that is stopped earlier leaves no trace of it.
package enum Commit: Hashable, Sendable {
  case wipe(WipeCommit)
  /// The event for every VM. Once a restore has begun, no VM may start before it is reverted.
  case restore(VMLifecycle.Event)
}

/// The decision to give nodes new VMs, the only way to get clean ones: DC/OS has no uninstaller.
/// Once a node's VM is powered off, the wipe is recorded in its metadata and the generation is
/// incremented. From then on the wipe has taken hold of the node: any later run goes on replacing
/// it, and keeps its disks. `wipe --keep-data-disks` does not use this; see `WipeSystemDiskStep`.
package struct WipeCommit: Hashable, Sendable {
  /// The highest generation among each node's VM and kept disks. A wipe continues from there, so
  /// that it never reuses existing disks.
  package private(set) var generations: [NodeName: Int] = [:]
  /// The masters that have no data that the wipe could lose.
  package let mastersWithoutData: Set<NodeName>
  package private(set) var events: [NodeName: VMLifecycle.Event] = [:]

  /// Creates the decision for a wipe, or returns nil if it is already recorded for all its nodes.
  package init?(
    _ wanted: WantedCluster, _ request: Request, _ replacement: Replacement,
    _ observed: ObservedCluster
  ) {
    let nodes = replacement.nodes.subtracting(replacement.committed)
    guard !nodes.isEmpty else { return nil }
    let inventory = ClusterInventory(Blueprint(wanted, request, replacement), observed)
    let found =
      inventory.owned.map { ($0.metadata.node, $0.metadata.generation) }
      + inventory.keptDisks.map { ($0.node, $0.generation) }
    let masters = wanted.spec.nodes(.master)
    let empty = masters.filter { master in
      let storage = inventory.storage(of: master)
      let isLost = storage.domain != .on && storage.hasLostMasterData
      return switch (inventory.transition(master), observed.nodes[master.name]) {
      case _ where storage.keepsMasterData && storage.metadata?.isWipingSystemDisk == true: false
      case (.create, _):
        (isLost || !inventory.hasObjects)
          && !found.contains { $0 == master.name && $1 > inventory.blueprint.generation(master) }
      case (.remake, _): true
      case (.replace(let vm), _) where vm.metadata?.lifecycle.replacement?.wasUninstalled == true:
        true
      case (_, .facts(let facts)): !facts.dcos.isFinished
      default: isLost
      }
    }
    mastersWithoutData = Set(empty.map(\.name))
    var facts = VMLifecycle.Replacement()
    facts.isWipe = request.command == .wipe
    facts.leavesMasters = masters.contains { !replacement.nodes.contains($0.name) }
    let volumes = VolumeLosses(inventory: inventory, observed: observed)
    for name in nodes {
      generations[name] = wanted.keys.hosts[name]?.generation ?? 1
      guard let vm = inventory.vm(of: name) else { continue }
      facts.wasUninstalled =
        mastersWithoutData.contains(name) || observed.hasNeverJoined(vm.metadata)
      facts.lackedSystemDisk = inventory.storage(of: vm).system.presence == .missing
      events[name] = .replacementAgreed(facts, volumeOwners: volumes.volumes(on: vm)?.owners)
    }
    generations.merge(found.filter { nodes.contains($0.0) }, uniquingKeysWith: max)
  }

  /// Updates `wanted` and `observed` as if this wipe were already recorded for all its nodes, so
  /// that a new wipe gets the same plan as a resumed one.
  func applyInAdvance(_ wanted: inout WantedCluster, _ observed: inout ObservedCluster) {
    for (name, generation) in generations {
      observed.nodes[name] = nil
      wanted.keys.hosts[name]?.generation = generation + 1
    }
    let own = Set(ClusterIdentity(wanted.spec).owned(among: observed.domains).map(\.record.uuid))
    for (name, hypervisor) in observed.hypervisors {
      for (index, record) in hypervisor.domains.enumerated() where own.contains(record.uuid) {
        guard let event = record.metadata.flatMap({ events[$0.node] }) else { continue }
        try? observed.hypervisors[name]?.domains[index].metadata?.apply(event)
      }
    }
  }
}
