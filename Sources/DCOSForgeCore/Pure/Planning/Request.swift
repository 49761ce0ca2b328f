package import ForgeModel

/// What the operator has asked for; ``WantedCluster`` is what the files say.
package struct Request: Hashable, Sendable {
  package enum Action: Hashable, Sendable {
    case up(RunExtent = .cluster(until: .health))
    case wipe([NodeName], RunExtent)
    /// `wipe --keep-data-disks`.
    case reimage([NodeName])
    /// The part of `wipe --undo` that takes away what a wipe has put in place of the old disks.
    case undoWipe([NodeName])
    case power(PowerAction, [NodeName])
    case repair(RepairRound = .machines(rebooting: []))
    case restore(Restoration)
    case snapshot(SnapshotPhase, name: String)
    case deleteDisks([VolumeID])
    case destroy(keepsImage: Bool)
  }

  package enum RepairRound: Hashable, Sendable {
    /// Starts the stopped VMs on the reachable hypervisors, without any gate.
    case start
    case insideNodes([Problem], awaitsHealth: Bool)
    /// What `up` would do, without upgrades, resizes and retirements.
    case machines(rebooting: Set<NodeName>)
  }

  /// An `id` is libvirt's name of the snapshot.
  package enum SnapshotPhase: Hashable, Sendable {
    case create(id: String)
    case restore, delete
    /// Deletes what a failed `create` has left.
    case discard(id: String)
    case start
    /// A VM that was off, or is reverted, may accept a key that has been revoked since.
    case updateKeys
  }

  package var action: Action
  /// Skips guards and drains, and powers off guests that do not shut down.
  package var force: Bool
  /// Whether agents are drained before a restart or an upgrade.
  package var drains: Bool
  /// Whether DC/OS may change in place in ways that its makers do not document.
  package var acceptsRisk: Bool
  /// Whether VMs may start from a prepared layer, and a wipe builds one.
  package var usesPreparedLayer: Bool
  /// Whether the operator says that missing disks will not come back.
  package var replacesMissingDisks = false
  /// The nodes that get new VMs: those of `wipe`, or the broken ones of `up` and `repair`.
  package var wiping: Set<NodeName> = []
  /// Whether their wipe is past its commit point.
  package var isCommitted = false

  package init(
    _ action: Action = .up(), force: Bool = false, drains: Bool = false, acceptsRisk: Bool = false,
    usesPreparedLayer: Bool = true
  ) {
    self.action = action
    self.force = force
    self.drains = drains
    self.acceptsRisk = acceptsRisk
    self.usesPreparedLayer = usesPreparedLayer
    if case .wipe(let nodes, _) = action { wiping = Set(nodes) }
  }

  /// The command whose steps its plan may have.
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

  /// What the journal calls its run.
  package var journalName: String {
    (wiping.isEmpty ? action == .repair(.start) ? Command.repair : command : .wipe).rawValue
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

  /// Whether running VMs restart to get their new size.
  var resizes: Bool { command == .up && wiping.isEmpty }

  /// Whether the node's old disks are erased: only the `wipe` that names it does that.
  package func erasesDisks(of node: NodeName) -> Bool { command == .wipe && wiping.contains(node) }

  /// Whether a plan with these losses runs only with `--yes` or an answer.
  func needsConfirmation(_ losses: [Loss]) -> Bool {
    switch action {
    case .wipe, .reimage, .restore, .deleteDisks, .destroy, .snapshot(.create, _): true
    case .power, .repair(.start): !losses.isEmpty
    case .up, .repair, .undoWipe: losses.contains(where: \.concernsData)
    // `snapshot delete` has named the snapshot that it erases.
    case .snapshot: losses.contains { $0.concernsData && $0.key.object == .data }
    }
  }
}

/// The commands that change only whether VMs run.
package enum PowerAction: String, CaseIterable, Sendable { case stop, start, restart }

/// How far a run goes.
package enum RunExtent: Hashable, Sendable {
  /// The whole cluster up to the end of a stage.
  case cluster(until: Stage)
  /// These nodes, the masters and the bootstrap node up to the end of a stage; other agents are
  /// neither asked nor changed.
  case nodes([NodeName], until: Stage)
  /// Fresh machines of these nodes that answer, nothing else.
  case machines(of: [NodeName])

  var lastStage: Stage {
    switch self {
    case .cluster(let stage), .nodes(_, let stage): stage
    case .machines: .machines
    }
  }

  /// The nodes that are not asked.
  package func unasked(of spec: ClusterSpec) -> Set<NodeName> {
    guard case .nodes(let names, _) = self else { return [] }
    return Set(spec.nodes.lazy.filter(\.role.isAgent).map(\.name)).subtracting(names)
  }
}
