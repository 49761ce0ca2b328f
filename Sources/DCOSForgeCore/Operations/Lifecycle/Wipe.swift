import ForgeClusterAccess
package import ForgeEngine
import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts

/// Reimages nodes: DC/OS has no uninstaller, so only a new VM makes a clean node.
///
/// The VMs record the operator's consent first; the commit point is then the increment of the
/// nodes' generation. After an interruption, any later run replaces a VM that has both.
package struct Wipe: Sendable {
  private let wanted: WantedCluster
  private let context: ForgeContext
  private let command: Command
  private let rebooting: Set<NodeName>

  /// Only for the command `wipe` are the old disks erased.
  package init(
    _ wanted: WantedCluster, context: ForgeContext, for command: Command = .wipe,
    rebooting: Set<NodeName> = []
  ) {
    self.wanted = wanted
    self.context = context
    self.command = command
    self.rebooting = rebooting
  }

  /// Checks, asks for confirmation, recreates the VMs and continues as far as `extent` says.
  ///
  /// `force` skips the quorum guard and the drains.
  package func run(
    _ nodes: [NodeSpec], _ extent: RunExtent, force: Bool = false, delegate: some RunDelegate
  ) async throws -> RunReport {
    var runner = PlanRunner(command, context: context, delegate: delegate)
    runner.name = Command.wipe.rawValue
    let preview: PlanRunner.Preparation = { () async throws(ForgeError) in
      try await self.preview(nodes, extent, force: force)
    }
    let (agreed, consent) = try await runner.confirm(try await preview(), again: preview)
    let names = nodes.map(\.name)
    return try await delegate.supervise { [runner] show in
      try await record(on: Set(names))
      let past = nodes.map { ($0.name, agreed.blueprint.generation($0) - 1) }
      var renewed = agreed.blueprint.wanted
      renewed.keys = try delegate.renewKeys(past: Dictionary(uniqueKeysWithValues: past))
      let builder = PlanBuilder(
        renewed, context: context, for: command, drains: !force, wiping: names, rebooting: rebooting
      )
      let prepare: PlanRunner.Preparation = { () async throws(ForgeError) in
        try await builder.prepare(extent)
      }
      return try await runner.run(try await prepare(), within: consent, again: prepare, show: show)
    }
  }

  private func condemn(_ mark: inout OwnershipMark) {
    mark.pending.subtract([.wipe, .replacement])
    mark.pending.insert(command == .wipe ? .wipe : .replacement)
  }

  private func record(on nodes: Set<NodeName>) async throws(ForgeError) {
    let vms = ClusterIdentity(wanted.spec).owned(among: try await context.hypervisors.domains())
    for (record, old) in vms where nodes.contains(old.node) {
      var mark = old
      condemn(&mark)
      try await context.hypervisors.named(record.hypervisor).setMark(mark, uuid: record.uuid)
    }
  }

  static func refuseExisting(among nodes: [NodeSpec]) throws(ForgeError) {
    let existing = nodes.filter { $0.existing != nil }
    guard existing.isEmpty else {
      throw ForgeError(
        .refused, "cannot reimage a machine that dcosforge did not create",
        on: existing.map(\.name.description).joined(separator: ", "),
        observed: "an existing machine in the cluster file", next: [.reimageMachine],
        disposition: .final)
    }
  }

  /// The plan that would follow the commit point; throws if the quorum forbids it.
  private func preview(
    _ nodes: [NodeSpec], _ extent: RunExtent, force: Bool
  ) async throws(ForgeError) -> Prepared {
    try Self.refuseExisting(among: nodes)
    let (blueprint, names) = (Blueprint(wanted), nodes.map(\.name))
    let connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    return try await connections.closing { () async throws(ForgeError) in
      let observer = Observer(blueprint: blueprint, context: context, connections: connections)
      let observed = try await observer.observe(
        without: extent.unasked(of: wanted.spec), forRemoval: true)
      let (next, remaining) = afterCommit(of: Set(names), observed, blueprint.identity)
      let planner = Planner(
        next, observed: remaining, for: command, drains: !force, wiping: names, rebooting: rebooting
      )
      // No agent could be drained, and the nodes that stay would have other keys.
      if !force, let error = planner.ownership.obstacle { throw error.asRefusal }
      var plan = planner.plan(extent)
      if let missing = wanted.missingFile(for: plan) {
        let complete = try await wanted.obtaining(missing, planner, context)
        return try await Wipe(complete, context: context, for: command, rebooting: rebooting)
          .preview(nodes, extent, force: force)
      }
      plan.needsConfirmation = true
      if !force, let refusal = blueprint.unprovedRefusal(wiping: names, observed) { throw refusal }
      let isGuarded = command == .wipe || !plan.rebuildsMasters
      if plan.refusals.isEmpty, isGuarded, !force, nodes.contains(where: { $0.role == .master }) {
        let survivors = await quorumGuard(wiping: names, blueprint, observed, connections)
        if let refusal = survivors.refusal(wiping: names, of: wanted.spec) { throw refusal }
      }
      return Prepared(plan: plan, blueprint: Blueprint(next), connections: connections)
    }
  }

  /// The new generation is above that of the VM and of every kept disk, so that it starts empty.
  private func afterCommit(
    of nodes: Set<NodeName>, _ observed: ObservedCluster, _ identity: ClusterIdentity
  ) -> (WantedCluster, ObservedCluster) {
    var (next, remaining) = (wanted, observed)
    let vms = identity.owned(among: observed.domains).filter { nodes.contains($0.mark.node) }
    let found =
      vms.map { ($0.mark.node, $0.mark.generation) }
      + observed.keptDisks.map { ($0.node, $0.generation) }
    let highest = Dictionary(found, uniquingKeysWith: max)
    for name in nodes {
      remaining.nodes[name] = nil
      let stored = next.keys.hosts[name]?.generation ?? 1
      next.keys.hosts[name]?.generation = max(stored, highest[name] ?? 0) + 1
    }
    let going = Set(vms.map(\.record.uuid))
    for (name, hypervisor) in observed.hypervisors {
      remaining.hypervisors[name]?.domains = hypervisor.domains.map { record in
        guard going.contains(record.uuid), var mark = record.mark else { return record }
        condemn(&mark)
        var record = record
        record.mark = mark
        return record
      }
    }
    return (next, remaining)
  }

  /// Queries every master for its replicas.
  private func quorumGuard(
    wiping nodes: [NodeName], _ blueprint: Blueprint, _ observed: ObservedCluster,
    _ connections: NodeConnections
  ) async -> QuorumGuard {
    let masters = wanted.spec.nodes(.master)
    let round = await connections.readQuorum(masters)
    var standings = QuorumGuard.standings(masters, wiping: nodes, round)
    let planner = Planner(wanted, observed: observed, for: command)
    for master in masters {
      if planner.hasLostDisk(master) { standings[master.name] = .neverInstalled }
      let transition = blueprint.transition(master, among: observed.domains)
      switch (transition, observed.nodes[master.name]) {
      case (.create, _), (.remake, _): standings[master.name] = .neverInstalled
      case (_, .facts(let facts)):
        if !facts.dcos.isFinished { standings[master.name] = .neverInstalled }
      default: break
      }
    }
    let isEnsemble = blueprint.mayBeEnsemble(
      among: observed.domains, volumes: observed.volumes(inPool: blueprint.identity.poolUUID))
    let reader = HealthReader(gating: wanted.spec, context: context, connections: connections)
    return QuorumGuard(
      masters, standings, isEnsemble: isEnsemble || QuorumGuard.mayBeServing(round),
      replicas: isEnsemble ? await reader.replicas(after: round, removing: nodes) : [:])
  }
}
