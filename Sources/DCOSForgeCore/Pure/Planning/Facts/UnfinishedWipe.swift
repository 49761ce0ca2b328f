package import ForgeModel

/// A wipe of a node that was started but not finished.
///
/// Every command that encounters one reports it.
package struct UnfinishedWipe: Hashable, Sendable {
  enum Progress: Sendable {
    case oldVMExists
    /// The wipe has undefined the old VM, but has not installed the new VM yet.
    case reinstalling
    /// The new VM is installed, but the old disks have not been erased yet.
    case reinstalled
    /// `wipe --keep-data-disks` has not erased the system disk yet.
    case reimaging
  }

  package let node: NodeName
  let progress: Progress
  var canBeUndone = true
  /// Mesos never admits an agent again that was marked gone, so an undo only gives its files back.
  var isMarkedGone = false
  /// This names the old VM's disks that the wipe was going to erase.
  ///
  /// It is empty if the wipe was going to erase every disk left by the node's removed VMs.
  private(set) var diskNames: [String] = []
  /// This is the SSH host key of the VM that the wipe replaces, and is set only while that VM
  /// exists.
  package private(set) var hostKey: [UInt8]?

  /// Returns the unfinished wipes that the VMs and the disks of removed VMs reveal, in cluster file
  /// order.
  package static func all(
    in spec: ClusterSpec, keys: ClusterKeys, vms: [(record: DomainRecord, metadata: VMMetadata)],
    keptDisks: [KeptDisk]
  ) -> [UnfinishedWipe] {
    let vms = Dictionary(vms.map { ($0.metadata.node, $0) }) { first, _ in first }
    let kept = Dictionary(grouping: keptDisks, by: \.node)
    return spec.nodes.map(\.name).compactMap { node in
      let generation = keys.hosts[node]?.generation ?? 1
      let metadata = vms[node]?.metadata
      if let metadata, metadata.isPendingReplacement, metadata.generation < generation {
        let hostKey = metadata.parts[.hostKey].flatMap(HostKey.publicKey)
        return UnfinishedWipe(
          node: node, progress: .oldVMExists, isMarkedGone: metadata.pending.contains(.gone),
          hostKey: hostKey)
      }
      if metadata?.isReimageUndoable == true {
        return UnfinishedWipe(node: node, progress: .reimaging)
      }
      let left = kept[node, default: []].filter { $0.isLeftByWipe && $0.generation < generation }
      guard !left.isEmpty else { return nil }
      let isInstalled = metadata?.pending.contains(.installation) == false
      return UnfinishedWipe(
        node: node, progress: isInstalled ? .reinstalled : .reinstalling,
        canBeUndone: left.contains(where: \.isSystemDisk),
        isMarkedGone: left.max { $0.generation < $1.generation }?.isOfGoneAgent == true,
        diskNames: left.count == kept[node]?.count ? [] : left.map(\.id.name))
    }
  }

  /// This error describes the node's state, and advises one command to finish the wipe and, if
  /// possible, one to undo it.
  package var error: ForgeError {
    let reinstall = Remedy.run("up", to: "finish it, and keep the old disks")
    let disks = diskNames.isEmpty ? "\(node)" : diskNames.joined(separator: " ")
    let (observed, finish): (String, Remedy) =
      switch progress {
      case .oldVMExists: ("its old VM still exists", reinstall)
      case .reinstalling: ("its old disks are kept, and it is not reinstalled yet", reinstall)
      case .reinstalled:
        (
          "it is reinstalled, and its old disks are kept",
          .run("disks delete \(disks)", to: "finish it", erasing: "its old disks")
        )
      case .reimaging:
        (
          "its data disks stay, and its system disk may not be erased yet",
          .reimage("\(node)", to: "finish it")
        )
      }
    let undo = Remedy.undoWipe(
      "\(node)",
      to: isMarkedGone ? "save its old files, although Mesos will refuse the old agent" : "undo it")
    return ForgeError(
      .unreachable, "a wipe is unfinished", on: "\(node)", observed: observed,
      next: (canBeUndone ? [undo] : []) + [finish], disposition: .final)
  }
}

extension VMMetadata {
  /// This is true if `wipe --keep-data-disks` has started on an agent that had a finished
  /// installation.
  var isReimageUndoable: Bool { pending.contains(.reimage) && !pending.contains(.installation) }
}
