import ForgeModel
import ForgeNodeProtocol

/// Too few masters have the cluster's data for a quorum, or the rebuild after that is unfinished.
struct LostMajority: Sendable {
  var lost: [NodeName]
  var survivors: [NodeName]
  /// Whether all masters have staged the survivor's data, and some may have run with them since.
  var isCommitted: Bool
  /// Those of the lost masters whose disks may be in a pool that cannot be listed yet.
  var unlisted: Set<NodeName>
  /// Whether the disks came back before any master had more than its services stopped.
  var isAbandoned = false
  /// What must come first, if the data may not be lost at all.
  var doubt: Remedy?
  /// Whether a lost master still has its VM or another disk, so that its files may only be away.
  var mayBeAway = false

  var summary: String {
    if isCommitted || lost.isEmpty { return "a rebuild of the masters was interrupted" }
    return survivors.isEmpty
      ? "no master has the cluster's data" : "a majority of the masters have lost their data"
  }

  var details: String {
    [("no data on", lost), ("data on", survivors)].filter { !$1.isEmpty }
      .map { "\($0) " + $1.map(\.description).joined(separator: ", ") }.joined(separator: "; ")
  }
}

/// Counts the masters that have the cluster's data.
struct MasterCensus {
  let inventory: ClusterInventory
  let masters: [NodeState]
  let nodes: [NodeName: ObservedCluster.Node]
  private var request: Request { inventory.request }

  private enum Holding {
    case data, nothing
    /// No quorum gate has opened over the master, and it does not answer.
    case unknown
    /// DC/OS is installed, and nothing shows that it has joined the others.
    case unjoined
  }

  private func holding(_ master: NodeState, isCommitted: Bool) -> Holding {
    let name = master.node.name
    if master.keepsStores { return .data }
    switch master.transition {
    case .create:
      let mayExist = master.isStray || inventory.emptyPools.contains(inventory.placement[name])
      return master.reusesSystemDisk || mayExist && !request.wiping.contains(name)
        ? .data : .nothing
    case .remake, .replace: return .nothing
    default: if master.storage.outcome == .replacement { return .nothing }
    }
    let isProved = master.vm?.metadata.awaitsProof != true
    guard let facts = master.facts else { return isProved || isCommitted ? .data : .unknown }
    if facts.dcos == .absent || facts.dcos == .installing { return .nothing }
    if let state = facts.rebuild { return state == .target && !isCommitted ? .nothing : .data }
    if isProved || facts.master?.electing ?? 0 > 0 { return .data }
    return facts.dcos.isFinished ? .unjoined : .nothing
  }

  var lostMajority: LostMajority? {
    let states = masters.compactMap(\.facts?.rebuild)
    let holdings = masters.map { holding($0, isCommitted: states.contains(.committed)) }
    let lost = zip(masters, holdings).filter { $1 != .data }.map(\.0)
    let survivors = zip(masters, holdings).filter { $1 == .data }.map(\.0)
    let hasQuorum = survivors.count > masters.count / 2
    if states.isEmpty {
      guard !hasQuorum, holdings.contains(.nothing) || holdings.contains(.unknown),
        survivors.isEmpty ? wereLostByAccident(lost) : hadQuorum(survivors, with: lost)
      else { return nil }
    }
    let unlisted = lost.filter { $0.transition == .create }.map(\.node.name).filter {
      inventory.volumes[inventory.placement[$0]] == nil && !request.wiping.contains($0)
    }
    var loss = LostMajority(
      lost: lost.map(\.node.name), survivors: survivors.map(\.node.name),
      isCommitted: hasQuorum && states.contains(.committed), unlisted: Set(unlisted))
    loss.isAbandoned = hasQuorum && states.allSatisfy { $0 == .source }
    guard states.isEmpty, request.wiping.isDisjoint(with: loss.lost) else { return loss }
    loss.mayBeAway =
      !request.replacesMissingDisks
      && lost.contains {
        $0.storage.outcome == .replacement || $0.outcome == .newSystemDisk && $0.vm != nil
      }
    guard request.wiping.isEmpty else { return loss }
    let silent = zip(masters, holdings).count {
      $1 == .unknown && $0.vm?.metadata.hasAnswered == true
    }
    let vmMetadata = inventory.owned.map(\.metadata) + inventory.keptDisks.compactMap(\.metadata)
    if let wiped = lost.first(where: hasDataToReturnTo), lost.contains(where: { !$0.isReplaced }) {
      loss.doubt = .undoWipe(
        "\(wiped.node.name)", to: "undo the unfinished wipe of a master that still has the data")
    } else if let other = vmMetadata.first(where: {
      $0.role == .master && !$0.awaitsProof && inventory.spec.node($0.node) == nil
    }) {
      loss.doubt = .revert("put the master \(other.node) back into the cluster file")
    } else if survivors.count + silent > masters.count / 2 {
      loss.doubt = .run("diagnose", to: "reach the silent masters, which may have the data")
    }
    return loss
  }

  private func hasDataToReturnTo(_ master: NodeState) -> Bool {
    master.isReplaced && !master.storage.lacksStores
      && master.vm?.metadata.pending.contains(.uninstalled) == false
  }

  /// False during the first installation.
  ///
  /// Existing machines have no metadata, but agents are installed only behind a quorum.
  private func hadQuorum(_ survivors: [NodeState], with lost: [NodeState]) -> Bool {
    let hasKeptDisk = survivors.contains {
      $0.reusesSystemDisk || $0.vm?.metadata.awaitsProof == false
    }
    return inventory.hasInstalledMember || survivors.contains(where: \.keepsStores)
      || hasKeptDisk && lost.contains { $0.vm == nil }
      || nodes.values.contains { node in
        guard case .facts(let facts) = node, case .installed(let role) = facts.dcos else {
          return false
        }
        return role.isAgent
      }
  }

  /// False if the operator has wiped them.
  ///
  /// A wipe raises the generation, and leaves a master without a VM only for a moment.
  private func wereLostByAccident(_ masters: [NodeState]) -> Bool {
    masters.contains { master in
      let node = master.node
      guard node.existing == nil, !request.erasesDisks(of: node.name) else { return false }
      if let metadata = master.vm?.metadata {
        return !metadata.awaitsProof && !metadata.pending.contains(.wiping)
          && !master.storage.missing.isEmpty
      }
      if master.outcome != .empty || request.wiping.contains(node.name) { return true }
      let hasBooted = inventory.volumes[inventory.placement[node.name]]?.contains(
        inventory.blueprint.volumes(node).metadataVolume)
      return hasBooted == true && !inventory.owned.isEmpty
        || inventory.hasInstalledMember
          && (inventory.blueprint.generation(node) == 1 || masters.allSatisfy { $0.vm == nil })
    }
  }
}
