import ForgeModel
import ForgeNodeProtocol

/// A comparison of the cluster file with the last VM of a node that has only kept disks.
struct KeptDiskReview {
  let inventory: ClusterInventory
  private var blueprint: Blueprint { inventory.blueprint }
  private var spec: ClusterSpec { inventory.spec }
  private var request: Request { inventory.request }

  private func disks(of node: NodeSpec) -> [KeptDisk] {
    inventory.keptDisksByNode[node.name, default: []].filter {
      $0.generation == blueprint.generation(node)
    }
  }

  /// Returns the metadata of the node's last VM. If only the seed image is left, the values that it
  /// lacks come from the cluster file.
  private func formerMetadata(of node: NodeSpec) -> VMMetadata? {
    if let metadata = disks(of: node).compactMap(\.metadata).first { return metadata }
    guard let seed = disks(of: node).compactMap(\.seed).first else { return nil }
    var metadata = blueprint.metadata(node)
    metadata.parts[.address] = "\(seed.address)"
    metadata.parts[.mac] = seed.mac
    // Take the SSH keys from the seed image only if its host key differs from the current one. If
    // the host keys match, `adopt` may have recovered that key and authorized a newer user key.
    if metadata.parts[.hostKey] != HostKey.line(of: seed.hostKey) {
      // A rotation does not rewrite the seed image.
      if !blueprint.wanted.keys.formerUserLines.isEmpty, let line = metadata.parts[.hostKey] {
        try? metadata.apply(.hostKeyOffered(line: line))
      }
      metadata.parts[.hostKey] = HostKey.line(of: seed.hostKey)
      metadata.parts[.userKey] = Blueprint.userKeyPart([seed.userPublicLine])
      metadata.userKeys = []
    }
    return metadata
  }

  /// Returns the metadata for a new VM on the node's kept disks. It names only the SSH keys that
  /// the system disk is known to have.
  func restoredMetadata(
    of node: NodeSpec, from current: VMMetadata? = nil, lostAllBut serials: [String]? = nil
  ) -> VMMetadata {
    var metadata = blueprint.metadata(node)
    let former = current ?? formerMetadata(of: node)
    // A master's disk without a VM may belong to the ZooKeeper ensemble, whatever its copy says.
    metadata.lifecycle = VMLifecycle(
      node, returningTo: former?.lifecycle, awaitsQuorum: current?.awaitsQuorumVerification == true,
      lostAllBut: serials)
    metadata.parts[.hostKey] = nil
    metadata.replacedDisk = nil
    metadata.inherit(from: former, keeping: .all)
    if current == nil, disks(of: node).allSatisfy({ $0.metadata == nil }) {
      // Without stored metadata, the disk's authorized keys and DNS resolvers are unknown until
      // dcosforge has set them again.
      metadata.parts[.login] = "\(spec.ssh.user):\(spec.ssh.port)"
      metadata.parts[.resolvers] = nil
      metadata.keyLabels = []
    }
    return metadata
  }

  private func changesRequiringReimage(of node: NodeSpec) -> [MachineChange] {
    guard var former = formerMetadata(of: node) else { return [] }
    // Ignore a data disk that was both deleted and removed from the cluster file.
    let pools = inventory.hypervisors[inventory.placement[node.name]]?.dataPools ?? [:]
    former.parts[.dataDisks] = DataDisk.text(
      former.dataDisks.filter { disk in
        node.size.dataDisks.contains(disk)
          || disks(of: node).contains { $0.id.name == blueprint.volumes(node).name(of: disk) }
          || disk.pool.map { $0 != blueprint.identity.poolName && pools[$0] == nil } ?? false
      })
    return MachineChange.changes(from: former, to: blueprint.metadata(node)).filter {
      $0.need > .keys
    }
  }

  /// Returns whether a node may be restored from kept disks that lack this change. The node still
  /// works with the old setting, and the other nodes may already have the new one.
  private func isTolerated(_ change: MachineChange) -> Bool {
    change.part == .disk || change.part == .image
      || change.part == .login
        && inventory.owned.contains { $0.metadata.parts[change.part] == change.wanted }
  }

  func unappliedChangeWarnings(_ nodeStates: [NodeState]) -> [String] {
    nodeStates.filter(\.reusesSystemDisk).flatMap { nodeState in
      changesRequiringReimage(of: nodeState.node).filter(isTolerated).map {
        "\(nodeState.node.name) returns as it was, without this change: \($0.description)"
      }
    }
  }

  func keptDiskRefusal(_ nodeState: NodeState) -> ForgeError? {
    let node = nodeState.node
    let overlaid = disks(of: node).compactMap { disk in
      inventory.diskUsage[disk.id.hypervisor].flatMap {
        $0.refusal(writing: $0.path(of: disk.id), by: "", of: node.name)
      }
    }
    // There is no need to check for duplicate copies of the node's disk, because the existing VM
    // shows which copy is in use.
    if case .remake = nodeState.transition { return overlaid.first }
    if let refusal = duplicateDiskRefusal(node) ?? supersededRefusal(disks(of: node))
      ?? overlaid.first
    {
      return refusal
    }
    let isReinstalled =
      nodeState.vm == nil && nodeState.keepsDataDisks && !nodeState.reusesSystemDisk
    if nodeState.storage.system.presence != .present, !nodeState.storage.hasCheckpoint,
      let refusal = hiddenDiskRefusal(nodeState)
    {
      return refusal
    }
    guard nodeState.reusesSystemDisk || isReinstalled else { return nil }
    if nodeState.reusesSystemDisk, let former = formerMetadata(of: node),
      let refusal = blueprint.revokedKeysRefusal(booting: former, from: "its kept disk")
    {
      return refusal
    }
    let lasting =
      isReinstalled
      ? formerMetadata(of: node)?.changes(preventingSystemDiskWipeTo: blueprint.metadata(node))
        ?? []
      : changesRequiringReimage(of: node).filter { !isTolerated($0) }
    var changes = lasting.filter { $0.need != .keys }.map(\.description)
    if disks(of: node).allSatisfy({ $0.metadata == nil }) {
      let wanted = node.size.dataDisks.map(blueprint.volumes(node).name)
      changes += disks(of: node).filter {
        $0.id.name.contains(".data-") && !wanted.contains($0.id.name)
      }
      .map { "data_disks lacks the \($0.detail)" }
    }
    guard !changes.isEmpty else { return nil }
    return ForgeError(
      .refused, "its kept disks do not match the cluster file", on: node.name.description,
      observed: changes.joined(separator: "\n"),
      next: [.revert("give the node its former values"), .wipe(node.name.description)])
  }

  /// Returns a refusal if the node's system disk may be hidden rather than lost: in an unmounted
  /// pool on a reinstalled hypervisor, or in an inactive pool on another hypervisor.
  private func hiddenDiskRefusal(_ nodeState: NodeState) -> ForgeError? {
    let name = nodeState.node.name
    let host = inventory.placement[name]
    if let disk = disks(of: nodeState.node).first, inventory.replacement.nodes.isEmpty,
      !request.replacesMissingDisks,
      inventory.owned.allSatisfy({
        $0.record.hypervisor != host || $0.metadata.awaitsInstallation
          || $0.metadata.role == .bootstrap
      }),
      !inventory.keptDisks.contains(where: {
        $0.id.pool == blueprint.identity.poolName && $0.id.hypervisor == host
      }),
      inventory.pool(on: host)?.isActive != false
    {
      return ForgeError(
        .refused, "has a data disk, but no node on its host has a system disk",
        on: name.description,
        observed: "\(disk.id.name) in pool \(disk.id.pool)",
        next: [
          .external(.mountPool, "mount the file system of pool \(blueprint.identity.poolName)"),
          .replaceMissingDisks,
          .external(.removeCopy, "for a new cluster, move the data disks out of their pool"),
        ])
    }
    guard nodeState.vm == nil, inventory.hasInstalledMember,
      !inventory.replacement.nodes.contains(name)
    else {
      return nil
    }
    return spec.hypervisors.map(\.name).first {
      $0 != inventory.placement[name] && inventory.pool(on: $0)?.isActive == false
        && inventory.volumes[$0] == nil
    }.map { host in
      var refusal = ForgeError.inactivePool(blueprint.identity.poolName, at: spec.uri(of: host))
      refusal.observed = "\(name) has no VM, and may have its disks on \(host)"
      return refusal
    }
  }

  /// Returns a refusal if a kept disk has copies that may differ, as after a migration that copies
  /// storage. Identical entries pass, because hypervisors that share a pool list the same file.
  private func duplicateDiskRefusal(_ node: NodeSpec) -> ForgeError? {
    let copies = Dictionary(grouping: disks(of: node), by: \.id.name).sorted { $0.key < $1.key }
      .map(\.value).first { copies in
        copies.dropFirst().contains { $0.volume != copies[0].volume || $0.volume.modified == nil }
      }
    guard let copies else { return nil }
    let latest = copies.compactMap(\.volume.modified).max()
    let lines = copies.map { copy in
      "\(copy.id.name) in pool \(copy.id.pool)"
        + (copy.id.hypervisor.isEmpty ? "" : " on \(copy.id.hypervisor)")
        + (latest != nil && copy.volume.modified == latest ? " (written last)" : "")
    }
    return ForgeError(
      .refused, "has more than one copy of a kept disk", on: node.name.description,
      observed: lines.joined(separator: "\n"),
      next: [.external(.removeCopy, "move the outdated copies of its disks out of their pools")],
      note: "\(dcosforge: "disks") lists them with their dates")
  }

  /// Returns the loss if a node that was once installed would get an empty disk without a wipe.
  func missingSystemDiskLoss(of node: NodeSpec, _ agentList: AgentsReport?) -> Loss? {
    guard !inventory.replacement.nodes.contains(node.name),
      spec.hypervisors.allSatisfy({ HostChecks(inventory: inventory).poolConflict(on: $0) == nil }),
      let names = inventory.volumes[inventory.placement[node.name]]
        ?? (inventory.hasInstalledMember ? [] : nil),
      blueprint.keptVolumes(of: node, among: names) == nil
    else { return nil }
    // A missing system disk is expected if the kept disks show an unfinished wipe of this node, or
    // belong to a retired agent that Mesos still lists at this node's address.
    let isExplained =
      inventory.keptDisksByNode[node.name, default: []].contains {
        $0.metadata?.isPendingReplacement == true
      }
      || inventory.keptDisks.contains {
        $0.node != node.name && $0.metadata?.address == node.address
      }
    let seemsInstalled =
      agentList?.agents(at: node.address).isEmpty == false
      || inventory.hasInstalledMember && !(node.role.isAgent && disks(of: node).isEmpty)
    guard names.contains(blueprint.volumes(node).metadataVolume) || seemsInstalled && !isExplained
    else {
      return nil
    }
    return Loss(
      .detach, .data, of: node.name,
      "the node from its data: no hypervisor has its disk, so it starts empty")
  }

  private func supersededRefusal(_ disks: [KeptDisk]) -> ForgeError? {
    guard let disk = disks.first(where: \.isMarkedSuperseded),
      let host = spec.hypervisors.first(where: { $0.name == disk.id.hypervisor })
    else { return nil }
    let identity = blueprint.identity
    let metadataVolume = identity.volumes(of: disk.node, generation: disk.generation).metadataVolume
    return ForgeError(
      .refused, "has only the disks that a migration left", on: disk.node.description,
      observed: "\(disk.id.name) is outdated, or incomplete if the migration was aborted",
      next: [
        .edit("add the hypervisor of its VM to the cluster file"),
        .external(
          .removeCopy, "if that one is lost, accept the old data by deleting its mark",
          command: host.virsh(["vol-delete", "--pool", identity.poolName, metadataVolume])),
        .wipe(disk.node.description),
      ])
  }
}

extension KeptDisk {
  var isMarkedSuperseded: Bool { metadata?.lifecycle.setup == .superseded }
}
