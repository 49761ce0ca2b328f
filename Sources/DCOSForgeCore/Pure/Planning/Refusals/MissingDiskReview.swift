import ForgeModel

/// A review of a VM's missing disks. They may be only temporarily unavailable, so most are replaced
/// only after the operator declares them lost.
struct MissingDiskReview {
  let inventory: ClusterInventory
  let node: NodeName
  let storage: NodeStorage

  init(_ nodeState: NodeState, _ inventory: ClusterInventory) {
    self.inventory = inventory
    node = nodeState.node.name
    storage = nodeState.storage
  }

  init(_ vm: VM, _ inventory: ClusterInventory) {
    self.inventory = inventory
    node = vm.metadata.node
    storage = inventory.storage(of: vm)
  }

  var refusal: ForgeError? {
    needsExplicitReplacement && !inventory.request.replacesMissingDisks ? error : nil
  }

  private var needsExplicitReplacement: Bool {
    switch storage.outcome {
    case .intact, .lastCopy, .empty: false
    case .newDataDisks: true
    case .replacement: storage.system.presence != .missing
    case .newSystemDisk: storage.missing.count > 1 || affectsMostMasters
    }
  }

  private var affectsMostMasters: Bool {
    guard storage.domain == .off, storage.metadata?.role == .master else { return false }
    let masters = inventory.spec.nodes(.master).map(inventory.storage)
    return masters.count { $0.missing.isEmpty } <= masters.count / 2
  }

  var error: ForgeError? {
    let kept = storage.kept.map(\.mount).joined(separator: ", ")
    let repairDescription: String
    switch storage.outcome {
    case .intact, .empty: return nil
    case .lastCopy: return lastCopyError
    case .newSystemDisk: repairDescription = "reinstall the node over its surviving data disks"
    case .newDataDisks: repairDescription = "replace it with a blank one, and keep the other disks"
    case .replacement: repairDescription = "replace the VM, which keeps its old disks"
    }
    let mayBeNew = storage.domain == .undefined && storage.system.presence == .present
    var remedy = needsExplicitReplacement ? Remedy.replaceMissingDisks : .repair
    remedy.purpose = "if it is lost for good, \(repairDescription)"
    return ForgeError(
      .refused, "\(storage.missing[0].purpose) is missing", on: node.description,
      observed: missingVolumeList + (kept.isEmpty ? "" : "\nsurviving data disks: \(kept)"),
      next: [.restoreVolume]
        + (mayBeNew ? [.revert("if the disk is new, add it after the node has returned")] : []) + [
          remedy
        ])
  }

  private var missingVolumeList: String {
    storage.missing.map { "no volume \($0.id.name) in pool \($0.id.pool)" }.joined(separator: "\n")
  }

  private var host: HypervisorSpec {
    inventory.spec.hypervisors.first { $0.name == storage.system.id.hypervisor } ?? HypervisorSpec()
  }

  /// The refusal for a system disk that may be blank or the original after an interrupted
  /// replacement. dcosforge up to 0.3.0 gave a new system disk the name of the missing one, and the
  /// operator may have put the original back since.
  var interruptedDiskReplacementRefusal: ForgeError? {
    guard let vm = inventory.vm(of: node), !vm.metadata.hasCompletedFirstBoot,
      vm.metadata.replacesLostDisks,
      vm.record.diskName?.contains(".system-") != true,
      !inventory.request.replacesMissingDisks
    else { return nil }
    var repeated = Remedy.replaceMissingDisks
    repeated.purpose = "if that is still the blank one, discard it and go on"
    return ForgeError(
      .refused, "the replacement of its system disk was interrupted", on: node.description,
      observed: "\(storage.system.id.name) may be the blank disk, or the original",
      next: [
        .external(
          .undefineDomain, "if you have put the original back",
          command: host.virsh(["undefine", vm.record.name])), repeated,
      ])
  }

  var lastCopyError: ForgeError? {
    guard storage.outcome == .lastCopy, let vm = inventory.vm(of: node),
      let lost = storage.missingFiles.first
    else { return nil }
    let disk = inventory.attachedDisks(of: vm).first {
      $0.id == storage.disksWithMissingFiles.first
    }?.disk
    // `blockcopy` writes a disk that needs no backing file. If only a backing file is missing,
    // `blockpull` merges it into the existing disk.
    let command = disk.map { disk in
      storage.missing.isEmpty
        ? host.virsh(["blockpull", vm.record.name, disk.target, "--wait"]) : blockCopy(disk, of: vm)
    }
    return ForgeError(
      .refused, "only the running VM still has its \(lost); a power-off destroys it",
      on: node.description,
      observed: storage.missing.isEmpty
        ? storage.missingBacking.map { "no file \($0.path)" }.joined(separator: "\n")
        : missingVolumeList,
      next: [
        .external(.restoreVolume, "if the file was renamed, rename it back"),
        .external(.restoreVolume, "copy the disk out of the VM", command: command),
        .run(["stop", node, "--force"], to: "give it up", erasing: "that disk"),
      ], disposition: .final)
  }

  private func blockCopy(_ disk: DomainRecord.Disk, of vm: VM) -> AdvisedCommand {
    host.virsh([
      "blockcopy", vm.record.name, disk.target, disk.path, "--wait", "--pivot", "--transient-job",
    ])
  }

  /// Returns a refusal if a running VM's disk may have been deleted from an unlisted pool. libvirt
  /// cannot list a pool that is undefined, or inactive because its directory is gone.
  func unlistedPoolError(ignoring erased: Set<VolumeID>) -> ForgeError? {
    guard let vm = inventory.vm(of: node), vm.record.state.isOn, vm.metadata.hasCompletedFirstBoot,
      let pools = inventory.hypervisors[vm.record.hypervisor]?.pools
    else { return nil }
    let unlisted = inventory.attachedDisks(of: vm).first { id, disk in
      // A disk whose pool cannot be listed is not reported if its path lies in another, active
      // pool, because it may have been moved there.
      !erased.contains(id) && inventory.presence(of: id) == .unlisted
        && !pools.contains { $0.isActive && $0.containsPath(disk.path) }
    }
    guard let (id, disk) = unlisted else { return nil }
    let isDefined = pools.contains { $0.name == id.pool }
    let directory = String(disk.path.dropLast(disk.path.fileName.count + 1))
    let define = Remedy.external(
      .startPool, "if its directory exists, define it again",
      command: host.virsh(
        ["pool-define-as", id.pool, "dir", "--target", directory], ["pool-start", id.pool]))
    let copy = Remedy.external(
      .restoreVolume, "if it was deleted, create the directory and copy each disk out of its VM",
      command: blockCopy(disk, of: vm))
    // Defining the cluster's own pool is not offered, because dcosforge lists it whenever its
    // directory exists, even without a definition.
    let isClusterPool = id.pool == inventory.blueprint.identity.poolName
    let undefinedPoolRemedies = isClusterPool ? [copy] : [define, copy]
    let poolRemedies = isDefined ? host.remedies(startingPool: id.pool) : undefinedPoolRemedies
    let restore = Remedy.external(.restoreVolume, "if its directory was moved, move it back first")
    let force = Remedy.run(
      ["stop", node, "--force"], to: "skip this check", erasing: "any deleted disk")
    return ForgeError(
      .refused,
      "is \(isDefined ? "inactive" : "not defined"), so the disks of \(node) cannot be verified",
      on: "pool \(id.pool)", observed: "if they were deleted, a power-off destroys their last copy",
      next: [restore] + poolRemedies + [force], disposition: .final)
  }

  var loss: Loss {
    let lost = storage.missing.map(\.purpose)
    let kept = storage.kept.map(\.mount)
    return Loss(
      .detach, .data, of: node,
      "the node from its missing \(lost.joined(separator: ", "))"
        + (kept.isEmpty ? "" : "; it keeps the data on \(kept.joined(separator: ", "))"))
  }

  var warnings: [String] {
    guard storage.role != .master else {
      let lost = ["cockroach", "etcd", "mesos/master"].map { "/var/lib/dcos/" + $0 }.filter(
        storage.lacks)
      let warning =
        "\(node) has lost \(lost.joined(separator: ", ")): if most masters have, rebuild them "
        + "with \(dcosforge: "wipe --force --rejoin") of all but one, then restore those stores"
      return lost.isEmpty || storage.hasLostMasterData ? [] : [warning]
    }
    guard storage.lacksCheckpoint else { return [] }
    let id = storage.metadata?.agentID ?? "OLD-AGENT-ID"
    let loss =
      "\(node) has lost its reservations, unless mesos_agent_work_dir is on a surviving disk; "
      + "their apps wait until you run \(command: .local(["dcos", "node", "decommission", id])), "
      + "after which their persistent volumes are lost to them"
    return [loss]
      + storage.unreservedDisks.map {
        "without a reservation, \($0.mount) is not offered while it has files: save them with "
          + "\(dcosforge: ["cp", "-r", "\(node):\($0.mount)", "DIRECTORY"]), delete them, "
          + "and run \(dcosforge: ["restart", node])"
      }
  }
}
