package import ForgeModel

/// A wipe that has begun to replace a node's VM or system disk, but has not erased the old disks.
package struct UnfinishedWipe: Hashable, Sendable {
  enum Progress: Sendable {
    /// The stage in which the wipe is recorded for the node, but its old VM is not yet removed.
    case oldVMExists
    /// The stage after the old VM's removal, until DC/OS is installed on the new one.
    case reinstalling
    case reinstalled
    /// The stage before `wipe --keep-data-disks` has erased the system disk.
    case keepingDataDisks
  }

  package let node: NodeName
  let progress: Progress
  /// The `wipe --undo` that would return the node, or nil if that would be refused or do harm.
  var undo: Remedy?
  /// The node or volume names to pass to `disks delete` to erase only this wipe's disks.
  var disks: [String] = []
  /// The persistent volumes on the old disks in words, or nil if there are none.
  var volumes: String?

  package var holdsOldVM: Bool { progress == .oldVMExists || progress == .keepingDataDisks }

  /// The node's state, with one command to finish the wipe and, if possible, one to undo it.
  package var error: ForgeError {
    let reinstall = Remedy.run("up", to: "finish the reinstallation, and keep the old disks")
    let (observed, finish): (String, Remedy) =
      switch progress {
      case .oldVMExists: ("its old VM still exists", reinstall)
      case .reinstalling:
        ("its old disks are kept, and its reinstallation is not finished", reinstall)
      case .reinstalled:
        (
          "it is reinstalled, and its old disks are kept",
          .run(["disks", "delete", disks], to: "finish it", erasing: "its old disks")
        )
      case .keepingDataDisks:
        (
          "its data disks stay, and its system disk may not be erased yet",
          .systemDiskWipe("\(node)", to: "finish it")
        )
      }
    let volumes = volumes.map { "\nthey hold \($0)" } ?? ""
    return ForgeError(
      .unreachable, "a wipe is unfinished", on: "\(node)", observed: observed + volumes,
      next: [undo, finish].compactMap(\.self), disposition: .final)
  }
}

package struct KeptData: Sendable {
  /// The unfinished wipes, in the order of the cluster file.
  package private(set) var wipes: [UnfinishedWipe] = []
  /// Notes on the persistent volumes on kept disks of retired or replaced agents not in `wipes`.
  package private(set) var notes: [ForgeError] = []
  /// The disks to which `wipe --undo` would return a node without harm, with that command.
  package private(set) var undoable: [VolumeID: Remedy] = [:]

  package init() {}

  package init(_ wanted: WantedCluster, _ observed: ObservedCluster) {
    let inventory = ClusterInventory(Blueprint(wanted), observed)
    let review = UndoReview(inventory: inventory, observed: observed)
    let unlocated = Set(observed.unlocatedNodes(of: wanted.spec).map(\.name))
    let retired = inventory.keptDisksByNode.keys.filter { wanted.spec.node($0) == nil }.sorted()
    for node in wanted.spec.nodes.map(\.name) + retired where !unlocated.contains(node) {
      add(node, review)
    }
  }

  private mutating func add(_ node: NodeName, _ review: UndoReview) {
    let inventory = review.inventory
    let vm = inventory.vm(of: node)?.metadata
    let generation = inventory.blueprint.wanted.keys.hosts[node]?.generation ?? 1
    let isRetired = vm == nil && inventory.spec.node(node) == nil
    let all = inventory.keptDisksByNode[node, default: []].filter { $0.supersededOn == nil }
    let unused = all.filter { isRetired || vm != nil || $0.generation < generation }
    let undo = Self.undo(of: node, review)
    var former: KeptDisk?
    switch review.targets[node] {
    case .oldVM(let old)? where old.metadata.generation < generation:
      return wipes.append(UnfinishedWipe(node: node, progress: .oldVMExists, undo: undo))
    case .vmLosingSystemDisk?:
      return wipes.append(UnfinishedWipe(node: node, progress: .keepingDataDisks, undo: undo))
    case .disk(let disk)? where unused.contains(disk):
      former = disk
      undoable[disk.id] = undo
    default: break
    }
    let older = unused.filter { isRetired || $0.generation != vm?.generation }
    let owners = Set(
      (vm == nil ? all : older).flatMap { $0.metadata?.lifecycle.volumeOwners ?? [] }
    ).sorted()
    func names(_ disks: [KeptDisk]) -> [String] {
      disks.count == all.count ? ["\(node)"] : disks.map(\.id.name)
    }
    // A disk's metadata names no apps if Mesos could not be asked when the disk was replaced. There
    // is no metadata at all if the pool was full, or a run was killed while rewriting it.
    let hasUnaskedDisk = older.contains { disk in
      disk.metadata.map { $0.mayHaveVolumes && $0.lifecycle.volumeOwners == nil }
        ?? (disk.isSystemDisk && inventory.spec.node(node)?.role.isAgent == true)
    }
    let isUnknown =
      former?.metadata.map { $0.mayHaveVolumes && $0.lifecycle.volumeOwners == nil }
      ?? (former != nil && inventory.spec.node(node)?.role.isAgent == true)
    let volumes =
      !owners.isEmpty
      ? "the persistent volumes of " + owners.joined(separator: ", ")
      : isUnknown || hasUnaskedDisk
        ? "any persistent volumes that it had; their apps are not recorded" : nil
    let left = older.filter { $0.isLeftByWipe && $0.generation < generation }
    if !left.isEmpty, !isRetired {
      let isInstalled = vm?.awaitsInstallation == false
      return wipes.append(
        UnfinishedWipe(
          node: node, progress: isInstalled ? .reinstalled : .reinstalling,
          undo: former == nil ? nil : undo, disks: names(left), volumes: volumes))
    }
    guard let volumes else { return }
    let back: Remedy? =
      isRetired
      ? .edit("put the agent back into the cluster file")
      : unused.isEmpty ? .run("up", to: "start a VM on them") : undo
    notes.append(
      ForgeError(
        .unreachable, isRetired ? "is retired, and its disks are kept" : "its old disks are kept",
        on: "\(node)", observed: "they hold " + volumes,
        next: [back, .run("disks", to: "list them")].compactMap(\.self), disposition: .final))
  }

  private static func undo(of node: NodeName, _ review: UndoReview) -> Remedy? {
    let group = review.group(of: node)
    guard let target = review.targets[node],
      group.allSatisfy({ review.refusal(of: $0, force: false) == nil })
    else { return nil }
    let names = group.map(\.description)
    return .undoWipe(
      group.count > 1 && group.count == review.inventory.spec.nodes.count ? ["--all"] : names,
      to: target.metadata?.has(.gone) == true
        ? "save its old files, although Mesos will refuse the old agent" : "undo it")
  }
}

extension VMMetadata {
  /// Whether the system disk wipe can be undone, provided that the old system disk still exists.
  var isSystemDiskWipeUndoable: Bool { awaitsNewSystemDisk && !awaitsInstallation }
}

extension ObservedCluster {
  /// Returns the agents that an unfinished wipe has left without DC/OS, or is about to.
  package func halfWipedAgents(_ blueprint: Blueprint) -> Set<NodeName> {
    let inventory = ClusterInventory(blueprint, self)
    let agents = blueprint.spec.nodes.filter { agent in
      guard agent.role.isAgent else { return false }
      let vm = inventory.vm(of: agent.name)?.metadata
      if case .replace = inventory.transition(agent) { return true }
      return vm?.isWipingSystemDisk == true
        || vm?.awaitsInstallation != false
          && inventory.formerSystemDisk(of: agent.name)?.isLeftByWipe == true
    }
    return Set(agents.map(\.name))
  }
}
