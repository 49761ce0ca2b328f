import ForgeModel
import ForgeNodeProtocol

/// A cluster in which too few masters have data for a quorum, or whose rebuild is unfinished.
struct LostMajority: Sendable {
  var lost: [NodeName]
  var survivors: [NodeName]
  /// Whether the survivor's data has been copied to all masters. Some may have run with it since.
  var isCommitted: Bool
  /// The lost masters that may still have their disks in a pool that cannot be listed yet.
  var unlisted: Set<NodeName>
  /// Whether the rebuild is called off, because the lost disks reappeared before it replaced data.
  var isAbandoned = false
  /// The remedy to try before the lost masters are replaced, because their data may still exist.
  var remedyBeforeRebuild: Remedy?
  /// Whether a lost master still has its VM or another disk, so its missing disk may return.
  var disksMayReturn = false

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

/// A count of the masters that still have the cluster's data, to detect a lost majority.
struct MasterCensus {
  let inventory: ClusterInventory
  let masters: [NodeState]
  let nodes: [NodeName: ObservedCluster.Node]
  private var request: Request { inventory.request }

  private enum DataState {
    case data, nothing
    /// A master that does not respond, and has never passed the quorum check.
    case unknown
    /// A master that has DC/OS, but no sign of having joined the ensemble.
    case unjoined
  }

  private func dataState(_ master: NodeState, isCommitted: Bool) -> DataState {
    let name = master.node.name
    if master.keepsMasterData { return .data }
    switch master.transition {
    case .create:
      let mayExist =
        master.respondsWithoutVM
        || inventory.hypervisorsWithEmptyPool.contains(inventory.placement[name])
      let mayHaveHiddenData = mayExist && !inventory.replacement.nodes.contains(name)
      return master.reusesSystemDisk || mayHaveHiddenData ? .data : .nothing
    case .remake, .replace: return .nothing
    default: if master.storage.outcome == .replacement { return .nothing }
    }
    let hasJoinedQuorum = master.vm?.metadata.awaitsQuorumVerification != true
    guard let facts = master.facts else { return hasJoinedQuorum || isCommitted ? .data : .unknown }
    if facts.dcos == .absent || facts.dcos == .installing { return .nothing }
    if let state = facts.rebuild { return state == .target && !isCommitted ? .nothing : .data }
    if hasJoinedQuorum || (facts.master?.electing ?? 0) > 0 { return .data }
    return facts.dcos.isFinished ? .unjoined : .nothing
  }

  var lostMajority: LostMajority? {
    let states = masters.compactMap(\.facts?.rebuild)
    let dataStates = masters.map { dataState($0, isCommitted: states.contains(.committed)) }
    let lost = zip(masters, dataStates).filter { $1 != .data }.map(\.0)
    let survivors = zip(masters, dataStates).filter { $1 == .data }.map(\.0)
    let hasQuorum = survivors.count > masters.count / 2
    if states.isEmpty {
      guard !hasQuorum, dataStates.contains(.nothing) || dataStates.contains(.unknown),
        survivors.isEmpty ? wereLostByAccident(lost) : hadQuorum(survivors, with: lost)
      else { return nil }
    }
    let unlisted = lost.filter { $0.transition == .create }.map(\.node.name).filter {
      inventory.volumes[inventory.placement[$0]] == nil && !inventory.replacement.nodes.contains($0)
    }
    var loss = LostMajority(
      lost: lost.map(\.node.name), survivors: survivors.map(\.node.name),
      isCommitted: hasQuorum && states.contains(.committed), unlisted: Set(unlisted))
    loss.isAbandoned = hasQuorum && states.allSatisfy { $0 == .source }
    guard states.isEmpty, inventory.replacement.nodes.isDisjoint(with: loss.lost) else {
      return loss
    }
    loss.disksMayReturn =
      !request.replacesMissingDisks
      && lost.contains {
        $0.storage.outcome == .replacement || $0.outcome == .newSystemDisk && $0.vm != nil
      }
    guard inventory.replacement.nodes.isEmpty else { return loss }
    let unresponsiveCount = zip(masters, dataStates).count {
      $1 == .unknown && $0.vm?.metadata.hasCompletedFirstBoot == true
    }
    let vmMetadata = inventory.owned.map(\.metadata) + inventory.keptDisks.compactMap(\.metadata)
    if let wiped = lost.first(where: hasDataToReturnTo), lost.contains(where: { !$0.isReplaced }) {
      loss.remedyBeforeRebuild = .undoWipe(
        "\(wiped.node.name)", to: "undo the unfinished wipe of a master that still has the data")
    } else if let other = vmMetadata.first(where: {
      $0.role == .master && !$0.awaitsQuorumVerification && inventory.spec.node($0.node) == nil
    }) {
      loss.remedyBeforeRebuild = .revert("put the master \(other.node) back into the cluster file")
    } else if survivors.count + unresponsiveCount > masters.count / 2 {
      loss.remedyBeforeRebuild = .run(
        "diagnose", to: "reach the silent masters, which may have the data")
    }
    return loss
  }

  private func hasDataToReturnTo(_ master: NodeState) -> Bool {
    master.isReplaced && !master.storage.hasLostMasterData
      && master.vm.map { $0.metadata.lifecycle.replacement?.wasUninstalled != true } == true
  }

  /// Returns whether the masters once formed a quorum. Existing machines have no metadata that
  /// records one. An installed agent is evidence too, because agents are installed only after the
  /// quorum is verified.
  private func hadQuorum(_ survivors: [NodeState], with lost: [NodeState]) -> Bool {
    let hasKeptDisk = survivors.contains {
      $0.reusesSystemDisk || $0.vm?.metadata.awaitsQuorumVerification == false
    }
    return inventory.hasInstalledMember || survivors.contains(where: \.keepsMasterData)
      || hasKeptDisk && lost.contains { $0.vm == nil }
      || nodes.values.contains { node in
        guard case .facts(let facts) = node, case .installed(let role) = facts.dcos else {
          return false
        }
        return role.isAgent
      }
  }

  /// Returns whether the masters lost their data by accident, rather than by a wipe. A wipe
  /// increments the node's generation, and leaves a master without a VM only briefly.
  private func wereLostByAccident(_ masters: [NodeState]) -> Bool {
    masters.contains { master in
      let node = master.node
      guard node.existing == nil, !request.erasesDisks(of: node.name) else { return false }
      if let metadata = master.vm?.metadata {
        return !metadata.awaitsQuorumVerification && !metadata.isBeingWiped
          && !master.storage.missing.isEmpty
      }
      if master.outcome != .empty || inventory.replacement.nodes.contains(node.name) { return true }
      let hasBooted = inventory.volumes[inventory.placement[node.name]]?.contains(
        inventory.blueprint.volumes(node).metadataVolume)
      if hasBooted == true, !inventory.owned.isEmpty { return true }
      return inventory.hasInstalledMember
        && (inventory.blueprint.generation(node) == 1 || masters.allSatisfy { $0.vm == nil })
    }
  }
}
