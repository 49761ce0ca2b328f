import ForgeModel
import ForgeNodeProtocol

/// Why a node's VM cannot be created, started or left as it is.
struct MachineRefusals {
  let inventory: ClusterInventory
  private var blueprint: Blueprint { inventory.blueprint }
  private var spec: ClusterSpec { inventory.spec }
  private var request: Request { inventory.request }
  private var absence: AbsenceRefusals { AbsenceRefusals(inventory: inventory) }

  /// What stands in the way of machines.
  func machineRefusals(_ situations: [Situation]) -> [ForgeError] {
    let own =
      inventory.owned.compactMap { $0.mark.restoreRefusal } + situations.compactMap(machineRefusal)
    return own
      + HostChecks(inventory: inventory).all(for: situations).flatMap(\.refusals)
      + majorityRefusals(situations) + seedRefusals(situations)
  }

  /// Without these a run would stop at the first machine, after the upload of the image.
  private func seedRefusals(_ situations: [Situation]) -> [ForgeError] {
    guard let workstation = blueprint.wanted.workstation,
      situations.contains(where: \.transition.makes)
    else { return [] }
    guard workstation.missingPrograms.contains(.xorriso) else {
      return [workstation.temporaryDirectoryFault].compactMap(\.self)
    }
    return [
      ForgeError(
        .hypervisor, "xorriso is not installed (needed to build cloud-init seed images)",
        advice: "install it: apt-get install xorriso (or dnf install xorriso)")
    ]
  }

  /// With three open hypervisors or more none gets so many masters that its loss ends the quorum.
  func majorityRefusals(_ situations: [Situation]) -> [ForgeError] {
    let masters = spec.nodes(.master).count
    guard spec.hypervisors.count(where: { !$0.isClosed }) > 2, masters > 1 else { return [] }
    let making = situations.filter {
      $0.node.role == .master && $0.transition.makes && !$0.returns && !$0.keepsDataDisks
    }
    return Set(making.map { inventory.placement[$0.node.name] }).sorted().compactMap { name in
      let count = inventory.placement.masters(on: name)
      guard count * 2 > masters else { return nil }
      return ForgeError(
        .refused, "would host a majority of the masters", on: "hypervisor \(name)",
        observed: "\(count) of \(masters); losing this host would break the quorum",
        next: [
          .external(.freeMemory, "free up capacity on the other hypervisors"),
          .edit("unpin masters from this one"),
        ])
    }
  }

  func machineRefusal(_ situation: Situation) -> ForgeError? {
    let name = situation.node.name.description
    if let fault = blueprint.wanted.keys.faults[situation.node.name] {
      return ForgeError(
        .refused, "SSH keys cannot be read", on: name,
        observed: fault.description,
        next: fault.next.isEmpty ? [.external(.provideFile, fault.advice)] : fault.next)
    }
    if let refusal = inventory.networkUsage.duplicateRefusal(situation.node.name) { return refusal }
    if situation.node.existing != nil {
      return existingRefusal(situation, situation.vm?.record) ?? addressRefusal(situation.node)
    }
    let reimages = ReimageRefusals(inventory: inventory)
    if let refusal = reimages.reimageRefusal(situation) { return refusal }
    if situation.outcome != .intact, let refusal = MissingDiskReview(situation, inventory).refusal {
      return absence.strayRefusal(situation) ?? refusal
    }
    switch situation.transition {
    case .foreign(let record):
      return ForgeError(
        .refused, "name is in use by a domain not managed by this cluster", on: name,
        observed:
          "domain \(record.name) (\(record.uuid)) has no ownership metadata for cluster "
          + spec.name,
        next: [
          .external(.moveForeignObject, "rename or remove that domain"),
          .edit("choose another cluster name"),
        ],
        code: .machineForeign)
    case .changed(let changes) where waits(changes): return nil
    case .changed(let changes):
      if inventory.ownership.missingKeys == nil,
        let refusal = absence.unrecordedWipeRefusal(situation) ?? addressRefusal(situation.node)
      {
        return refusal
      }
      // Without the keys, any other difference may only mean that the VM is someone else's.
      if changes.contains(where: { $0.need == .keys }), let mark = situation.vm?.mark {
        return inventory.ownership.error(for: mark).asRefusal
      }
      let need = changes.map(\.need).max() ?? .restart
      return ForgeError(
        .refused, "the VM no longer matches the cluster file", on: name,
        observed: changes.filter { $0.need != .restart }.map {
          "\($0.description) needs \($0.need.text): \($0.reason)"
        }
        .joined(separator: "\n"),
        next: reimages.offeringReimage(in: Self.moves(need, situation.node.name), situation))
    case .remake:
      return MissingDiskReview(situation, inventory).tornBootRefusal ?? creationRefusal(situation)
    case .create, .replace: return creationRefusal(situation)
    case .restart where !request.resizes: return nil
    case .start, .restart:
      if let refusal = absence.transientDeviceRefusal(situation) {
        return refusal
      }
      return situation.vm.flatMap {
        UsageRefusals(inventory: inventory).usageRefusal(
          starting: $0, with: situation.transition.appliedChanges)
      }
    case .keep: return nil
    }
  }

  private func creationRefusal(_ situation: Situation) -> ForgeError? {
    let node = situation.node
    let twin = inventory.networkUsage.refusal(
      running: node.name, at: node.address, mac: "\(node.mac)", isNew: situation.vm == nil)
    let refusals = [
      addressRefusal(node), twin, absence.strayRefusal(situation),
      absence.laterDiskRefusal(situation),
      situation.returns ? nil : diskRefusal(node),
      KeptDiskReview(inventory: inventory).keptDiskRefusal(situation),
    ]
    return refusals.compactMap(\.self).first
  }

  /// Why an existing machine cannot be the node.
  private func existingRefusal(_ situation: Situation, _ own: DomainRecord?) -> ForgeError? {
    let name = situation.node.name.description
    if let own {
      return ForgeError(
        .refused, "already has a VM created by dcosforge", on: name,
        observed: "domain \(own.name)",
        next: [
          .revert(),
          .edit(
            "remove \(name) from the cluster file, run `dcosforge up`, then add it back as an "
              + "existing machine"),
        ]
      )
    }
    // With the cluster that it belonged to went the ensemble that it knows.
    let isOrphan = inventory.owned.isEmpty && spec.existingNodes.count < spec.nodes.count
    guard isOrphan, let dcos = situation.facts?.dcos, dcos != .absent else { return nil }
    return ForgeError(
      .refused, "still has DC/OS from a destroyed cluster", on: name,
      observed: "no VM of \(spec.name) exists",
      next: [.reimageMachine])
  }

  /// Two machines of the cluster would have one address, such as after a node was renamed.
  private func addressRefusal(_ node: NodeSpec) -> ForgeError? {
    inventory.machines[node.address]?.first { $0.mark.node != node.name }.map { other in
      let own =
        inventory.vm(of: node.name)?.mark
        ?? inventory.keptDisksByNode[node.name]?.compactMap(\.mark).last
      let edit =
        own.map {
          "keep \(node.name) at \($0.address): if its set lost its first nodes, raise `address`"
        } ?? "choose a free address; to reuse this one, first let `up` retire \(other.mark.node)"
      return ForgeError(
        .refused, "address is in use by another VM of the cluster", on: node.name.description,
        observed: "domain \(other.record.name) was created with \(node.address)",
        next: [
          .revert("revert the change" + (own == nil ? ": a node cannot be renamed" : "")),
          .edit(edit),
        ])
    }
  }

  /// A disk holds the image that it starts from.
  private func diskRefusal(_ node: NodeSpec) -> ForgeError? {
    guard let size = blueprint.wanted.image.virtualSize, size > node.size.disk else { return nil }
    return ForgeError(
      .refused, "the disk is smaller than the base image", on: node.name.description,
      observed: "disk \(node.size.disk.rounded), image \(size.rounded)",
      next: [.edit("give the node a disk at least as large as the image")], code: .diskTooSmall)
  }

  private static let recreate = Move.run(
    "destroy", to: "recreate the cluster", erasing: "all its disks")

  private static func moves(_ need: ChangeNeed, _ name: NodeName) -> [Move] {
    switch need {
    case .live, .restart, .keys, .reimage: [.revert(), .wipe(name.description)]
    case .scratch: [.revert(), recreate]
    }
  }

  /// Masters and bootstrap nodes that left the file: the ensemble is fixed when it is installed,
  /// and its majority is not that of the masters that the file still names.
  var departureRefusals: [ForgeError] {
    // The guard of a wipe counts the file's masters, and no node has confirmed their list yet.
    let wipesMaster = request.wiping.contains { spec.node($0)?.role == .master }
    return inventory.departed.filter {
      !$0.mark.mayRetire || wipesMaster && $0.mark.role == .master
    }.map {
      (record, mark) in
      ForgeError(
        .refused, "a \(mark.role.rawValue) node cannot be removed from a live cluster",
        on: mark.node.description,
        observed:
          "domain \(record.name) was created as \(mark.role.rawValue) and is no longer in the "
          + "cluster file",
        next: [mark.mayRetire ? .run("up", to: "retire it first") : .revert("add the node back")])
    } + undefinedMasterRefusals
  }

  /// Members of the ensemble that left the file, and of which only the disks remain.
  private var undefinedMasterRefusals: [ForgeError] {
    let members = inventory.keptDisks.filter {
      $0.mark?.role == .master && $0.mark?.awaitsProof == false
    }
    return Set(members.map(\.node)).filter { spec.node($0) == nil && inventory.vm(of: $0) == nil }
      .sorted()
      .map {
        ForgeError(
          .refused, "a master node cannot be removed from a live cluster", on: $0.description,
          observed: "its disks belong to a master that is no longer in the cluster file",
          next: [
            .revert("add the node back"),
            .run(
              "disks delete \($0)", to: "if they are of an earlier cluster", erasing: "its disks"),
          ])
      }
  }

  /// Whether a difference from the file waits for a later wipe.
  private func waits(_ changes: [MachineChange]) -> Bool {
    !(request.wiping.isEmpty && request.reimaging.isEmpty)
      && changes.allSatisfy { $0.need == .restart || $0.need == .reimage }
  }
}

extension ChangeNeed {
  /// The need as a noun for sentences.
  fileprivate var text: String {
    switch self {
    case .live: "no restart"
    case .restart: "a restart"
    case .keys: "the original keys"
    case .reimage: "a reimage"
    case .scratch: "a new cluster"
    }
  }
}

extension OwnershipMark {
  /// Some machines are those of the snapshot, and this one is not yet.
  var restoreRefusal: ForgeError? {
    awaitedSnapshot.map { snapshot in
      ForgeError(
        .refused, "a snapshot restore was interrupted before it reached this node",
        on: "\(node)",
        observed: "restore of snapshot \(snapshot) is pending",
        next: [.resumeRestore(of: snapshot), .abandonRestore(of: snapshot)])
    }
  }
}
