package import ForgeModel
import ForgeSupport

extension Blueprint {
  /// Returns a refusal if the pool has none of the VMs' system disks, and so seems unmounted.
  package func emptyPoolRefusal(_ contents: PoolContents, _ domains: [DomainRecord]) -> ForgeError?
  {
    let expected = identity.owned(among: domains).filter { record, metadata in
      metadata.hasCompletedFirstBoot && !metadata.isBeingWiped
        && record.diskPath == record.diskName.map { "\(contents.path)/\($0)" }
        && record.diskPath != nil
    }
    let names = Set(expected.compactMap(\.record.diskName))
    guard !request.replacesMissingDisks, !names.isEmpty, names.isDisjoint(with: contents.volumes)
    else { return nil }
    // If the hypervisor has only one VM, that VM's metadata volume in the pool shows that the pool
    // is mounted and that just the disk is lost.
    let copies = expected.map {
      identity.volumes(of: $1.node, generation: $1.generation).metadataVolume
    }
    guard names.count > 1 || Set(copies).isDisjoint(with: contents.volumes) else { return nil }
    let nodes = expected.map(\.metadata.node.description).sorted()
    return ForgeError(
      .refused, "has none of its VMs' disks; is its file system mounted?",
      on: "pool \(identity.poolName)",
      observed: "\(contents.path) lacks the disks of \(expected.count.of("VM"))",
      next: [
        .external(.mountPool, "mount it, or put the disks back"),
        .replaceMissingDisks,
        .run(
          nodes.count < wanted.spec.nodes.count ? ["wipe", nodes] : "wipe --all",
          to: "reimage the nodes", erasing: "their data disks too"),
      ],
      disposition: .final)
  }

  /// Returns the volumes that a node without a VM has left, or nil if its system disk is gone.
  package func keptVolumes(of node: NodeSpec, among names: Set<String>) -> MachineVolumes? {
    let current = volumes(node)
    let plain = volumes(node, format: .plain)
    // An earlier system disk of the node can exist only if the node has had a VM, so only then are
    // all volume names searched for one.
    let hasHadVM = names.contains(current.metadataVolume) || names.contains(current.seed)
    let candidates = hasHadVM ? names : names.intersection([current.disk])
    if let kept = current.withLatestSystemDisk(among: candidates) { return kept }
    let own = identity.volumes(of: node.name, among: plain.all.filter(names.contains), domains: [])
    return own.contains(plain.disk) ? plain : nil
  }
}

/// The refusals of a plan that would recreate or drop a VM, disk or device only because it is
/// missing from the state directory, the VM's metadata, or libvirt's definitions or listings.
struct AbsenceRefusals {
  let inventory: ClusterInventory
  private var blueprint: Blueprint { inventory.blueprint }

  /// Returns a refusal if a VM records no wipe, but the state directory has a later generation.
  func unrecordedWipeRefusal(_ nodeState: NodeState) -> ForgeError? {
    let node = nodeState.node
    let generation = blueprint.generation(nodeState.node)
    guard let metadata = nodeState.vm?.metadata, metadata.generation < generation,
      !metadata.isPendingReplacement
    else {
      return nil
    }
    return ForgeError(
      .refused, "the state directory counts a wipe that the VM does not record",
      on: node.name.description,
      observed:
        "generation \(generation) in the state directory, \(metadata.generation) on the VM; "
        + "it may belong to another cluster named \(inventory.spec.name), or to an earlier one",
      next: [.run("adopt", to: "keep the VM"), .wipe(node.name.description)])
  }

  /// Returns a refusal if kept disks have a later generation than the state directory knows, as
  /// after a wipe from another state directory.
  func laterGenerationRefusal(_ nodeState: NodeState) -> ForgeError? {
    let name = nodeState.node.name
    let generation = blueprint.generation(nodeState.node)
    // `wipe --undo` skips back past a VM that never joined, so that VM's disks may be newer.
    guard nodeState.vm == nil,
      let disk = inventory.keptDisksByNode[name]?.first(where: {
        $0.generation > generation && !(nodeState.reusesSystemDisk && $0.hasNeverServed)
      })
    else { return nil }
    return ForgeError(
      .refused, "has kept disks of a later generation than the state directory knows",
      on: name.description,
      observed: "\(disk.id.name); generation \(generation) in the state directory",
      next: [.run("adopt", to: "keep them"), .wipe(name.description)])
  }

  func runningElsewhereRefusal(_ nodeState: NodeState) -> ForgeError? {
    let node = nodeState.node
    guard nodeState.respondsWithoutVM else { return nil }
    guard !inventory.owned.isEmpty else {
      return ForgeError(
        .refused, "is running on another hypervisor, or its address is in use",
        on: node.name.description, observed: "an SSH server answers at \(node.address)",
        next: [
          .revert("if you changed hypervisor.uri, revert that, or list both hosts in hypervisors"),
          .edit("for a new cluster, choose other addresses"),
        ])
    }
    return ForgeError(
      .refused, "is running, but not on a hypervisor of the cluster file",
      on: node.name.description, observed: "\(node.address) answers with the node's host key",
      next: [
        .edit("add its hypervisor to the cluster file"),
        .external(.stopDomain, "power that VM off"),
      ])
  }

  func transientDeviceRefusal(_ nodeState: NodeState) -> ForgeError? {
    guard inventory.blueprint.appliesResizes, case .restart = nodeState.transition,
      let record = nodeState.vm?.record,
      !record.transientDevices.isEmpty
    else { return nil }
    return ForgeError(
      .refused, "a restart would detach devices that only the running VM has",
      on: nodeState.node.name.description,
      observed: record.transientDevices.joined(separator: ", "),
      next: [
        .external(.detachDevice, "add them to domain \(record.name) with --config, or detach them")
      ])
  }
}
