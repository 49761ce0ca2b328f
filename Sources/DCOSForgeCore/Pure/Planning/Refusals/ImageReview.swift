import ForgeModel

/// A review that refuses a changed base image, because the change may be an accident. Once nodes
/// have begun to move to the new image, a VM on another image only gets a warning, because the only
/// master of a cluster can never get a new system disk.
struct ImageReview {
  let inventory: ClusterInventory
  let nodeStates: [NodeState]
  let isUpgrading: Bool
  private var blueprint: Blueprint { inventory.blueprint }

  private var image: String { Blueprint.short(blueprint.wanted.image.sum.description) }

  private var onOtherImage: [VMMetadata] {
    guard [.up, .repair].contains(inventory.request.command), !blueprint.wanted.acceptsAnyImage
    else { return [] }
    let image = image
    return nodeStates.filter { !$0.transition.createsVM }.compactMap(\.vm?.metadata).filter {
      $0.parts[.image] != image
    }
  }

  private var toleratesOtherImages: Bool {
    let image = image
    // VMs on other base images are tolerated during an upgrade, because the wipe that would replace
    // them is refused until the upgrade is done.
    return inventory.request.command == .repair || isUpgrading
      || inventory.owned.contains { $0.metadata.parts[.image] == image }
      || nodeStates.contains { nodeState in
        // The move to a new base image begins when a node is replaced, not when one is added.
        nodeState.transition.createsVM && !nodeState.reusesSystemDisk
          && (nodeState.vm != nil || blueprint.generation(nodeState.node) > 1
            || nodeState.keepsDataDisks)
      }
  }

  /// Returns the command that gives the node a new system disk, or nil for the only master.
  private func reimageRemedy(_ metadata: VMMetadata, naming name: String) -> Remedy? {
    if metadata.role == .master, inventory.spec.nodes(.master).count == 1 { return nil }
    return metadata.role.isAgent && !metadata.dataDisks.isEmpty
      ? .systemDiskWipe(name) : .wipe(name)
  }

  var refusals: [ForgeError] {
    let vmMetadata = onOtherImage
    guard let first = vmMetadata.first, !toleratesOtherImages else { return [] }
    let advice = inventory.hypervisors.baseImage(prefix: first.parts[.image]).map {
      "the original image is still in pool \(blueprint.identity.poolName): to keep it, set "
        + "image.sha256 to \($0)"
    }
    return vmMetadata.map { metadata in
      let change = MachineChange(
        .image, made: metadata.parts[.image] ?? "nothing", wanted: image, role: metadata.role)
      let remedy = reimageRemedy(metadata, naming: "\(metadata.node)")
      return ForgeError(
        .refused, "the VM no longer matches the cluster file", on: "\(metadata.node)",
        observed: change.description
          + (remedy == nil
            ? "; the only master may keep its image once another node has the new one"
            : " needs a reimage: \(change.reason)"),
        next: [.revert()] + [remedy].compactMap(\.self)
      ).addingAdvice(advice ?? "")
    }
  }

  var warnings: [String] { otherImageWarnings + readableImageWarnings }

  /// dcosforge up to 0.5.0 created base images with mode 0644, which libvirt's API cannot change.
  private var readableImageWarnings: [String] {
    let published = CloudImage.allCases.map(\.source.sha256)
    return inventory.hypervisors.values.flatMap { found in
      found.files.compactMap { path, volume -> String? in
        guard volume.isWorldReadable, let sum = Blueprint.baseImageChecksum(path.fileName),
          !published.contains(sum), found.poolContents?.volumes.contains(path.fileName) == true
        else { return nil }
        let chmod = AdvisedCommand.local(["chmod", "600", path], asRoot: true)
        return "every user of the hypervisor host can read your image; there, run \(command: chmod)"
      }
    }.sorted()
  }

  private var otherImageWarnings: [String] {
    let vmMetadata = onOtherImage
    guard !vmMetadata.isEmpty, toleratesOtherImages else { return [] }
    return Dictionary(grouping: vmMetadata) { reimageRemedy($0, naming: "NODE") }.values.map {
      vmMetadata in
      let names = vmMetadata.map(\.node.description).brief
      let remedy = reimageRemedy(vmMetadata[0], naming: vmMetadata.count == 1 ? names : "NODE")
      return "\(names): not on the cluster file's image; "
        + (remedy?.text ?? "the only master cannot be reimaged")
    }.sorted()
  }
}
