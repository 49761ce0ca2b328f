import ForgeClusterAccess
package import ForgeEngine
import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning

/// Reimages nodes: DC/OS has no uninstaller, so only a new VM makes a clean node.
///
/// The commit point is the increment of the nodes' generation. After an interruption, any later run
/// that finds VMs of an earlier generation deletes and recreates them.
package struct Wipe: Sendable {
  private let wanted: WantedCluster
  private let context: ForgeContext

  package init(_ wanted: WantedCluster, context: ForgeContext) {
    self.wanted = wanted
    self.context = context
  }

  /// Checks, asks for confirmation, recreates the VMs and continues as far as `extent` says.
  ///
  /// `force` skips the quorum guard and the drains. `first` runs after the confirmation, before
  /// anything else changes.
  package func run(
    _ nodes: [NodeSpec], _ extent: RunExtent, force: Bool = false, delegate: some RunDelegate,
    first: @escaping @Sendable () async throws(ForgeError) -> Void = {}
  ) async throws -> RunReport {
    let vms = try await check(nodes, extent, force: force)
    let waited = try await delegate.confirmReimage(
      of: nodes.map { node in
        guard let (record, mark) = vms[node.name] else { return "\(node.name): no VM" }
        return "\(node.name): domain \(record.name), \(record.state.rawValue), "
          + "generation \(mark.generation)"
          + mark.dataDisks.map { ", data disk \($0.mount) (\($0.size))" }.joined()
      })
    let names = nodes.map(\.name)
    return try await delegate.supervise { show in
      // A master may have failed while the prompt was open.
      let vms = waited ? try await check(nodes, extent, force: force) : vms
      let generations = names.map { ($0, vms[$0]?.mark.generation ?? 0) }
      try await first()
      var renewed = wanted
      renewed.keys = try delegate.renewKeys(past: Dictionary(uniqueKeysWithValues: generations))
      let up = Up(renewed, context: context, command: "wipe", drains: !force, wiping: names)
      return try await up.run(extent, show: show)
    }
  }

  private typealias VMs = [NodeName: (record: DomainRecord, mark: OwnershipMark)]

  /// Throws whatever would refuse the reimage or the run after it; returns the nodes' current VMs.
  private func check(
    _ nodes: [NodeSpec], _ extent: RunExtent, force: Bool
  ) async throws(ForgeError) -> VMs {
    let existing = nodes.filter { $0.existing != nil }
    guard existing.isEmpty else {
      throw ForgeError(
        .refused, "cannot reimage a machine that dcosforge did not create",
        on: existing.map(\.name.description).joined(separator: ", "),
        observed: "an existing machine in the cluster file", advice: ExistingMachine.reimaging,
        disposition: .final)
    }
    let (blueprint, names) = (Blueprint(wanted), nodes.map(\.name))
    let connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    return try await connections.closing { () async throws(ForgeError) in
      let observer = Observer(blueprint: blueprint, context: context, connections: connections)
      let observed = try await observer.observe(without: extent.unasked(of: wanted.spec))
      let domains = blueprint.identity.candidates(among: observed.domains)
      var vms = VMs()
      for node in nodes {
        let place = blueprint.identity.place(of: node, among: domains[node.name, default: []])
        if case .ours(let record, let mark) = place { vms[node.name] = (record, mark) }
      }
      if let refusal = plan(wiping: names, vms, extent, observed).refusals.first { throw refusal }
      if !force, nodes.contains(where: { $0.role == .master }) {
        let survivors = await quorumGuard(wiping: names, blueprint, observed, connections)
        if let refusal = survivors.refusal(wiping: names, of: wanted.spec) { throw refusal }
      }
      return vms
    }
  }

  /// The plan that would follow the commit point.
  private func plan(
    wiping names: [NodeName], _ vms: VMs, _ extent: RunExtent, _ observed: ObservedCluster
  ) -> Plan {
    var (next, remaining) = (wanted, observed)
    for name in names {
      remaining.nodes[name] = nil
      let stored = next.keys.hosts[name]?.generation ?? 1
      next.keys.hosts[name]?.generation = max(stored, vms[name]?.mark.generation ?? 0) + 1
    }
    return Planner(next, observed: remaining, wiping: names).plan(extent)
  }

  /// Queries every master for its role in the ensemble.
  private func quorumGuard(
    wiping nodes: [NodeName], _ blueprint: Blueprint, _ observed: ObservedCluster,
    _ connections: NodeConnections
  ) async -> QuorumGuard {
    let masters = wanted.spec.nodes(.master)
    let round = await connections.readQuorum(masters)
    var standings = QuorumGuard.standings(masters, wiping: nodes, round)
    for master in masters {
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
    return QuorumGuard(masters, standings, isEnsemble: isEnsemble || QuorumGuard.isServing(round))
  }
}
