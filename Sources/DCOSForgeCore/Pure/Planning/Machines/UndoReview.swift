import ForgeModel
import ForgeNodeProtocol

/// A review of what `wipe --undo` would return a node to, and whether that would do harm. Both the
/// command and all advice to run it use this type, so that no advised undo is refused.
struct UndoReview {
  enum Target {
    /// The VM that the wipe has not removed yet.
    case oldVM(VM)
    /// The VM whose system disk `wipe --keep-data-disks` has not erased yet.
    case vmLosingSystemDisk(VM)
    case disk(KeptDisk)

    var metadata: VMMetadata? {
      switch self {
      case .oldVM(let vm), .vmLosingSystemDisk(let vm): vm.metadata
      case .disk(let disk): disk.metadata
      }
    }
  }

  let inventory: ClusterInventory
  let observed: ObservedCluster
  private(set) var targets: [NodeName: Target] = [:]
  /// The nodes that can only return together, because their wipes replaced a majority of masters. A
  /// single old master has no quorum. Agents must match their masters, because the old Marathon
  /// does not know the apps that own the new agents' persistent volumes, and vice versa.
  private(set) var inseparable: [NodeName] = []

  private var spec: ClusterSpec { inventory.spec }
  private var masters: [NodeName] { spec.nodes(.master).map(\.name) }

  init(inventory: ClusterInventory, observed: ObservedCluster) {
    self.inventory = inventory
    self.observed = observed
    for node in spec.nodes { targets[node.name] = target(of: node.name) }
    let together = spec.nodes.map(\.name).filter { node in
      targets[node]?.metadata?.lifecycle.replacement.map { $0.isWipe && !$0.leavesMasters } == true
    }
    let blank = masters.filter {
      targets[$0]?.metadata?.isBeingWiped == true && joinedVM(of: $0) == nil
    }
    if Set(together).isSuperset(of: masters) {
      inseparable = together
    } else if blank.count * 2 > masters.count {
      inseparable = blank + together.filter { !masters.contains($0) }
    }
  }

  private func target(of node: NodeName) -> Target? {
    if let vm = inventory.vm(of: node) {
      let system = inventory.blueprint.identity.disks(of: vm)[0].id
      let hasDisk = inventory.presence(of: system) != .missing
      if vm.metadata.isPendingReplacement, hasDisk || vm.record.state.isOn { return .oldVM(vm) }
      if vm.metadata.isSystemDiskWipeUndoable, hasDisk { return .vmLosingSystemDisk(vm) }
    }
    return inventory.formerSystemDisk(of: node).map(Target.disk)
  }

  func group(of node: NodeName) -> [NodeName] { inseparable.contains(node) ? inseparable : [node] }

  /// Returns the new VM that the undo would erase, if it may have joined the cluster.
  func joinedVM(of node: NodeName) -> VM? {
    guard case .disk? = targets[node], let vm = inventory.vm(of: node) else { return nil }
    return observed.hasNeverJoined(vm.metadata) ? nil : vm
  }

  func refusal(of node: NodeName, force: Bool) -> ForgeError? {
    guard case .disk(let disk)? = targets[node] else { return nil }
    if let refusal = resizeRefusal(of: disk) { return refusal }
    guard let vm = joinedVM(of: node) else { return nil }
    func refused(_ summary: String, _ observed: String, first: [Remedy] = [], force: String = "")
      -> ForgeError
    {
      ForgeError(
        .refused, summary, on: "\(node)", observed: observed,
        next: first + [.run("disks", to: "list the old disks, which stay until you delete them")],
        note: force, disposition: .final)
    }
    if vm.metadata.isWipingSystemDisk {
      return refused(
        "has not finished getting its new system disk", "its data disks are in use",
        first: [.run("up", to: "finish that first")])
    }
    if vm.metadata.role == .master, masters.count > 1, !inseparable.contains(node) {
      return refused(
        "its new VM has joined the other masters",
        "they have given it the old master's place, and have all of the cluster's data")
    }
    guard !force else { return nil }
    if disk.isOfGoneAgent || disk.wasReplacedAsBroken {
      return refused(
        "would not rejoin the cluster from its old disk",
        disk.isOfGoneAgent ? "the old agent was marked gone" : "it was replaced as half-installed",
        force: "to boot that disk and save its files with \(dcosforge: "cp"), add --force")
    }
    // A disk without metadata may never have booted, as that is stored only after the first boot.
    if disk.hasNeverServed || disk.metadata == nil {
      return refused(
        "may not rejoin the cluster from its old disk",
        "nothing shows that DC/OS was installed there",
        force: "to return to that disk anyway, add --force")
    }
    guard vm.metadata.role.isAgent else { return nil }
    let volumes = erasedVolumes(of: vm, returningTo: disk)
    guard !volumes.isEmpty else { return nil }
    let isKnown = observed.agents[node] != nil
    let canStart = vm.record.state != .running && inventory.storage(of: vm).missing.isEmpty
    return refused(
      "undoing its wipe \(isKnown ? "would" : "may") erase the volumes of its present VM",
      isKnown
        ? volumes.map(\.detail).joined(separator: "\n") : "its agent cannot be asked for them",
      first: canStart ? [.run("start", to: "start the VMs first")] : [],
      force: "to return to them anyway, save the volumes with \(dcosforge: "cp") and add --force")
  }

  /// Returns a refusal if an agent that was marked gone would return in a VM of another size. The
  /// agent might then take a new ID (`Slave::recover`), and Marathon would destroy the persistent
  /// volumes that its apps gave up.
  private func resizeRefusal(of disk: KeptDisk) -> ForgeError? {
    guard disk.isOfGoneAgent, let former = disk.metadata, let node = spec.node(disk.node) else {
      return nil
    }
    let changes = MachineChange.changes(from: former, to: inventory.blueprint.metadata(node))
      .filter { [.memory, .vcpus].contains($0.part) }
    guard !changes.isEmpty else { return nil }
    return ForgeError(
      .refused, "would lose its old persistent volumes in a VM of another size", on: "\(node.name)",
      observed: changes.map(\.description).joined(separator: "\n"), next: [.revert()],
      disposition: .final)
  }

  func erasedVolumes(of vm: VM, returningTo disk: KeptDisk) -> [Loss] {
    // An undo that was killed may have erased the new VM's disks already.
    let storage = inventory.storage(of: vm)
    let isErased = storage.domain == .off && storage.missing.count > storage.data.count
    guard !isErased, !observed.hasNeverJoined(vm.metadata) else { return [] }
    return VolumeLosses(inventory: inventory, observed: observed)
      .losses(on: vm, systemDiskOnly: disk.generation == vm.metadata.generation)
  }
}

extension ObservedCluster {
  func hasNeverJoined(_ vm: VMMetadata) -> Bool {
    guard !vm.hasNeverJoined else { return true }
    guard vm.awaitsInstallation, vm.agentID == nil, !vm.isWipingSystemDisk,
      case .facts(let facts)? = nodes[vm.node]
    else { return false }
    return !facts.dcos.isFinished && facts.dcos != .installing
  }
}
