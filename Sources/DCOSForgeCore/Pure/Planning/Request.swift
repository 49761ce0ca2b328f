package import ForgeModel

/// A request holds the action and the options given on the command line, and does not change during
/// a run. The contents of the cluster file are in ``WantedCluster``.
package struct Request: Hashable, Sendable {
  package enum Action: Hashable, Sendable {
    case up(RunExtent = .cluster(until: .health))
    case wipe([NodeName], RunExtent)
    /// `wipe --keep-data-disks` replaces the system disks of these nodes.
    case reimage([NodeName])
    /// This first part of `wipe --undo` removes the VMs and blank disks that a wipe has created.
    case undoWipe([NodeName])
    case power(PowerAction, [NodeName])
    case repair(RepairRound = .machines(rebooting: []))
    case restore(Restoration)
    case snapshot(SnapshotPhase, name: String)
    case deleteDisks([VolumeID])
    case destroy(keepsImage: Bool)
  }

  package enum RepairRound: Hashable, Sendable {
    /// This round of `repair` starts the stopped VMs of reachable hypervisors, and does not wait
    /// for the cluster to become healthy.
    case start
    case insideNodes([Problem], awaitsHealth: Bool)
    /// This round of `repair` recreates missing VMs and finishes installations, as `up` would.
    /// Unlike `up`, it does not upgrade, resize, or remove nodes that left the cluster file.
    case machines(rebooting: Set<NodeName>)
  }

  /// One phase of creating, restoring or deleting a snapshot of the cluster. An `id` is the name
  /// that the snapshot has in libvirt.
  package enum SnapshotPhase: Hashable, Sendable {
    case create(id: String)
    case restore, delete
    /// This phase deletes the partial snapshot that a failed `snapshot create` left behind.
    case discard(id: String)
    case start
    /// This phase updates the VMs' authorized SSH keys, because a VM that was off or was reverted
    /// may still accept a key that has been revoked.
    case updateKeys
  }

  package private(set) var action: Action
  /// `--force` skips safety checks and agent drains, and powers off guests that do not shut down.
  package let force: Bool
  /// If this is true, agents are drained before a restart or an upgrade.
  package let drains: Bool
  /// If this is true, DC/OS may be changed in place in ways that its documentation does not cover.
  package let acceptsRisk: Bool
  /// If this is true, VMs may start from a disk image that has the prerequisites installed, and a
  /// wipe builds such an image.
  package let usesPreparedLayer: Bool
  /// The operator sets this to declare that missing disks will not come back.
  package let replacesMissingDisks: Bool

  package init(
    _ action: Action = .up(), force: Bool = false, drains: Bool = false, acceptsRisk: Bool = false,
    usesPreparedLayer: Bool = true, replacesMissingDisks: Bool = false
  ) {
    self.action = action
    self.force = force
    self.drains = drains
    self.acceptsRisk = acceptsRisk
    self.usesPreparedLayer = usesPreparedLayer
    self.replacesMissingDisks = replacesMissingDisks
  }

  /// Returns a request with the same options but another action, for a command that runs several
  /// plans.
  package func with(action: Action) -> Request {
    var request = self
    request.action = action
    return request
  }

  /// This is the dcosforge command that was requested, which determines the kinds of step that the
  /// plan may contain.
  package var command: Command {
    switch action {
    case .up: .up
    case .wipe, .reimage, .undoWipe: .wipe
    case .power(.stop, _): .stop
    case .power(.start, _), .repair(.start): .start
    case .power(.restart, _): .restart
    case .repair: .repair
    case .restore: .restore
    case .snapshot: .snapshot
    case .deleteDisks: .disks
    case .destroy: .destroy
    }
  }

  package var extent: RunExtent {
    switch action {
    case .up(let extent), .wipe(_, let extent): extent
    case .reimage(let agents): .nodes(agents, until: .health)
    default: .cluster(until: .health)
    }
  }

  package var reimaging: [NodeName] { if case .reimage(let agents) = action { agents } else { [] } }

  package var undoing: [NodeName] { if case .undoWipe(let nodes) = action { nodes } else { [] } }

  package var rebooting: Set<NodeName> {
    if case .repair(.machines(let nodes)) = action { nodes } else { [] }
  }

  var wiping: [NodeName] { if case .wipe(let nodes, _) = action { nodes } else { [] } }

  /// Only a `wipe` that names the node erases its old disks. When `up` or `repair` replaces a VM,
  /// the old disks are kept.
  package func erasesDisks(of node: NodeName) -> Bool { wiping.contains(node) }

  /// Returns true if a plan with these losses needs `--yes` or a confirmation at the prompt.
  func needsConfirmation(_ losses: [Loss]) -> Bool {
    switch action {
    case .wipe, .reimage, .restore, .deleteDisks, .destroy, .snapshot(.create, _): true
    case .power, .repair(.start): !losses.isEmpty
    case .up, .repair, .undoWipe: losses.contains(where: \.losesData)
    // `snapshot delete` needs no confirmation for the snapshot itself, which the operator named.
    case .snapshot: losses.contains { $0.losesData && $0.key.object == .data }
    }
  }
}

package enum PowerAction: String, CaseIterable, Sendable { case stop, start, restart }

/// Limits a run to some nodes, or ends it early, such as once the VMs accept SSH logins.
package enum RunExtent: Hashable, Sendable {
  case cluster(until: Stage)
  /// The run covers these nodes, the masters and the bootstrap node. It neither reads nor changes
  /// any other agent.
  case nodes([NodeName], until: Stage)
  /// The run ends once the VMs of these nodes accept SSH logins, and installs nothing.
  case machines(of: [NodeName])

  var lastStage: Stage {
    switch self {
    case .cluster(let stage), .nodes(_, let stage): stage
    case .machines: .machines
    }
  }

  /// Returns the agents that the run neither reads nor changes because it is limited to other
  /// nodes.
  package func uninspected(of spec: ClusterSpec) -> Set<NodeName> {
    guard case .nodes(let names, _) = self else { return [] }
    return Set(spec.nodes.lazy.filter(\.role.isAgent).map(\.name)).subtracting(names)
  }
}
