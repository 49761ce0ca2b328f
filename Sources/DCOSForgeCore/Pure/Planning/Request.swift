package import ForgeModel

/// The action and the options from the command line, which do not change during a run.
package struct Request: Hashable, Sendable {
  package enum Action: Hashable, Sendable {
    case up(RunExtent = .cluster(until: .health))
    case wipe([NodeName], RunExtent)
    /// `wipe --keep-data-disks`, which replaces only the system disks.
    case systemDiskWipe([NodeName])
    /// The first part of `wipe --undo`, which removes the VMs and blank disks of a wipe.
    case undoWipe([NodeName])
    case power(PowerAction, [NodeName])
    /// Without a reason, an agent that is already drained keeps its own.
    case drain([NodeName], reason: String?)
    case undoDrain([NodeName])
    case repair(RepairRound = .machines(rebooting: []))
    case restore(Restoration)
    case snapshot(SnapshotPhase, name: String)
    case rotateKeys
    /// What is left of an `up` that cannot run: taking away the access that the file lacks.
    case revoke(includesAddresses: Bool)
    /// The wait for VMs that a run of the command has booted, so that they get the current access.
    case followBoots([NodeName], of: Command)
    case deleteDisks([VolumeID])
    case destroy(keepsImage: Bool)
  }

  package enum RepairRound: Hashable, Sendable {
    /// The round that starts stopped VMs on reachable hypervisors, without waiting for health.
    case start
    case insideNodes([Problem], awaitsHealth: Bool)
    /// The round that recreates missing VMs, finishes installations, and restarts the VMs in
    /// `rebooting`. Unlike `up`, it does not upgrade, resize or remove nodes.
    case machines(rebooting: Set<NodeName>)
  }

  /// A phase of a snapshot command. An `id` is the snapshot's name in libvirt.
  package enum SnapshotPhase: Hashable, Sendable {
    case create(id: String)
    case restore, delete
    /// The deletion of the partial snapshot that a failed `snapshot create` left behind.
    case discard(id: String)
    case start
  }

  package private(set) var action: Action
  /// Whether to skip safety checks and a wipe's drains, and power off guests that do not shut down.
  package let force: Bool
  /// Whether an upgrade drains the agents, although their tasks would outlive it.
  package let drains: Bool
  /// Whether a drain gives up a workload that blocks it.
  package let allowsDowntime: Bool
  package let patch: Patch
  /// The nodes that the command line names one by one, which start even if they are drained.
  package let named: Set<NodeName>
  /// Whether DC/OS may be changed in place in ways that its documentation does not cover.
  package let acceptsRisk: Bool
  /// Whether VMs may start from a prepared layer, and a wipe builds one.
  package let usesPreparedLayer: Bool
  /// Whether the operator has declared that missing disks will not come back.
  package let replacesMissingDisks: Bool

  package init(
    _ action: Action = .up(), force: Bool = false, drains: Bool = false,
    allowsDowntime: Bool = false, acceptsRisk: Bool = false,
    usesPreparedLayer: Bool = true, replacesMissingDisks: Bool = false,
    patch: Patch = Patch(), named: Set<NodeName> = []
  ) {
    self.action = action
    self.force = force
    self.drains = drains
    self.allowsDowntime = allowsDowntime
    self.acceptsRisk = acceptsRisk
    self.usesPreparedLayer = usesPreparedLayer
    self.replacesMissingDisks = replacesMissingDisks
    self.patch = patch
    self.named = named
  }

  package func with(action: Action) -> Request {
    var request = self
    request.action = action
    return request
  }

  package var command: Command {
    switch action {
    case .up, .revoke: .up
    case .followBoots(_, let command): command
    case .wipe, .systemDiskWipe, .undoWipe: .wipe
    case .power(.stop, _): .stop
    case .power(.start, _), .repair(.start): .start
    case .power(.restart, _): .restart
    case .drain, .undoDrain: .drain
    case .repair: .repair
    case .restore: .restore
    case .snapshot: .snapshot
    case .rotateKeys: .keys
    case .deleteDisks: .disks
    case .destroy: .destroy
    }
  }

  package enum AccessSource: Hashable, Sendable {
    case file
    /// The record, without the keys that the file lacks.
    case revocations(includesAddresses: Bool)
    case record
  }

  /// Where the run takes the keys and `network.allow` from.
  package var accessSource: AccessSource {
    switch action {
    // This is the last part of `wipe --undo`.
    case .up(.machines): .record
    case .up: .file
    case .revoke(let includesAddresses): .revocations(includesAddresses: includesAddresses)
    default: .record
    }
  }

  /// Whether the run creates the cluster file's missing nodes, and applies its resolvers.
  var converges: Bool {
    switch action {
    case .up, .wipe, .systemDiskWipe, .repair(.machines): true
    default: false
    }
  }

  /// Whether the plan has the warnings about keys and addresses.
  var showsAccess: Bool {
    switch action {
    case .power(.stop, _), .drain, .restore, .deleteDisks, .destroy, .undoWipe, .followBoots,
      .snapshot(.delete, _), .snapshot(.discard, _), .snapshot(.start, _):
      false
    default: true
    }
  }

  package var extent: RunExtent {
    switch action {
    case .up(let extent), .wipe(_, let extent): extent
    case .systemDiskWipe(let agents): .nodes(agents, until: .health)
    default: .cluster(until: .health)
    }
  }

  package var keepingDataDisks: [NodeName] {
    if case .systemDiskWipe(let agents) = action { agents } else { [] }
  }

  package var undoing: [NodeName] { if case .undoWipe(let nodes) = action { nodes } else { [] } }

  package var drainTargets: [NodeName] {
    switch action {
    case .drain(let agents, _), .undoDrain(let agents): agents
    default: []
    }
  }

  package var rebooting: Set<NodeName> {
    if case .repair(.machines(let nodes)) = action { nodes } else { [] }
  }

  /// Returns the requests that carry out this one, in order, once its plan is confirmed. Each is
  /// planned when the one before has succeeded.
  package func parts(of plan: Plan, vms: [VMMetadata]) -> [Request] {
    switch action {
    case .systemDiskWipe(let agents):
      // An agent that an earlier run left unfinished goes first, so that only one is ever down.
      let begun = Set(vms.filter(\.isWipingSystemDisk).map(\.node))
      return (agents.filter(begun.contains) + agents.filter { !begun.contains($0) }).map {
        with(action: .systemDiskWipe([$0]))
      }
    case .undoWipe(let nodes):
      let returning = Set(plan.steps.compactMap(\.id.node)).union(plan.restoredGenerations.keys)
      let start = Action.up(.machines(of: nodes.filter(returning.contains)))
      // Canceling a wipe may uncover a system disk wipe, which has to be undone too.
      let uncovered = vms.filter { $0.isSystemDiskWipeUndoable && $0.isPendingReplacement }.map(
        \.node
      )
      .filter(returning.contains)
      return [self] + (uncovered.isEmpty ? [] : [with(action: .undoWipe(uncovered))])
        + [Request(start, usesPreparedLayer: false)]
    default: return [self]
    }
  }

  var wiping: [NodeName] { if case .wipe(let nodes, _) = action { nodes } else { [] } }

  /// Returns whether the node's old disks are erased. A replacement by `up` or `repair` keeps them.
  package func erasesDisks(of node: NodeName) -> Bool { wiping.contains(node) }

  /// Returns whether the run needs `--yes` or the cluster's name. At a terminal, any other loss
  /// still gets a question.
  func needsConfirmation(_ losses: [Loss]) -> Bool {
    switch action {
    case .wipe, .systemDiskWipe, .restore, .deleteDisks, .destroy, .snapshot(.create, _),
      .rotateKeys:
      true
    case .power, .drain, .undoDrain, .repair(.start): !losses.isEmpty
    case .up, .revoke, .followBoots, .repair, .undoWipe: losses.contains(where: \.needsConsent)
    // `snapshot delete` needs no confirmation for the snapshot itself, which the operator named.
    case .snapshot: losses.contains { $0.losesData && $0.key.object == .data }
    }
  }
}

package enum PowerAction: String, CaseIterable, Sendable { case stop, start, restart }

package enum RunExtent: Hashable, Sendable {
  case cluster(until: Stage)
  /// The given nodes, the masters and the bootstrap node. No other agent is read or changed.
  case nodes([NodeName], until: Stage)
  /// A run that ends once the nodes' VMs accept SSH logins, and installs nothing.
  case machines(of: [NodeName])

  var lastStage: Stage {
    switch self {
    case .cluster(let stage), .nodes(_, let stage): stage
    case .machines: .machines
    }
  }

  package func uninspected(of spec: ClusterSpec) -> Set<NodeName> {
    guard case .nodes(let names, _) = self else { return [] }
    return Set(spec.nodes.lazy.filter(\.role.isAgent).map(\.name)).subtracting(names)
  }
}
