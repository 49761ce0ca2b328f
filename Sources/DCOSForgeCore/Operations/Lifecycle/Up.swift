import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
package import ForgePlanning

/// Brings a cluster to the state that its cluster file describes, or resumes an interrupted run.
package struct Up: Sendable {
  private let builder: PlanBuilder

  /// All but the first two are those of `Planner`.
  package init(
    _ wanted: WantedCluster, context: ForgeContext, for command: Command = .up, drains: Bool = true,
    wiping: [NodeName] = [], rebooting: Set<NodeName> = []
  ) {
    builder = PlanBuilder(
      wanted, context: context, for: command, drains: drains, wiping: wiping, rebooting: rebooting)
  }

  var context: ForgeContext { builder.context }

  /// Observes and plans; changes nothing.
  package func plan(
    _ extent: RunExtent = .cluster(until: .health)
  ) async throws(ForgeError) -> Plan {
    try await builder.connections.closing { () async throws(ForgeError) in
      try await prepare(extent, awaitingShutdowns: false).plan
    }
  }

  /// Plans and runs; nodes that nothing else repairs get new VMs once the operator has agreed.
  package func run(
    _ extent: RunExtent = .cluster(until: .health), delegate: some RunDelegate
  ) async throws -> RunReport {
    let prepared = try await prepare(extent)
    let (wanted, command) = (prepared.blueprint.wanted, builder.command)
    guard !prepared.plan.reimages.isEmpty else {
      return try await PlanRunner(command, context: context, delegate: delegate)
        .run(prepared) { () async throws(ForgeError) in try await prepare(extent) }
    }
    // The confirmation may take long, and the nodes get new host keys.
    await prepared.connections.close()
    delegate.showRefusals(of: prepared.plan)
    return try await Wipe(wanted, context: context, for: command, rebooting: builder.rebooting)
      .run(prepared.plan.reimages.compactMap(wanted.spec.node), extent, delegate: delegate)
  }

  /// Observes and plans, and leaves the connections open for the run.
  func prepare(_ extent: RunExtent = .cluster(until: .health), awaitingShutdowns: Bool = true)
    async throws(ForgeError) -> Prepared
  {
    try await builder.prepare(extent, awaitingShutdowns: awaitingShutdowns)
  }
}
