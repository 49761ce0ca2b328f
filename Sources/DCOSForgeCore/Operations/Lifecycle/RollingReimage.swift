import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
package import ForgePlanning
import ForgePorts

/// `wipe --keep-data-disks`: asks once, then reimages one agent after the other.
package struct RollingReimage: Sendable {
  private let wanted: WantedCluster
  private let context: ForgeContext

  package init(_ wanted: WantedCluster, context: ForgeContext, force: Bool = false) {
    var wanted = wanted
    wanted.forcesReimage = force
    self.wanted = wanted
    self.context = context
  }

  /// Returns the last agent's report; `stopped` gets the way to go on if that is a failure.
  package func run(
    _ nodes: [NodeSpec], delegate: some RunDelegate, stopped: (Move) -> Void = { _ in }
  ) async throws -> RunReport? {
    try Self.check(nodes)
    var remaining = try await unfinishedFirst(nodes.map(\.name))[...]
    let runner = PlanRunner(.wipe, context: context, delegate: delegate)
    let preview = preparation(of: Array(remaining), wanted)
    let (agreed, consent) = try await runner.confirm(try await preview(), again: preview)
    await agreed.connections.close()
    defer {
      if let next = remaining.first {
        let names = remaining.map(\.description).joined(separator: " ")
        stopped(.reimage(names, to: "continue from \(next)"))
      }
    }
    var report: RunReport?
    while let name = remaining.first {
      let prepare = preparation(of: [name], agreed.blueprint.wanted)
      report = try await delegate.supervise { show in
        try await runner.run(try await prepare(), within: consent, again: prepare, show: show)
      }
      guard report?.status == .success else { break }
      remaining.removeFirst()
    }
    return report
  }

  private static func check(_ nodes: [NodeSpec]) throws(ForgeError) {
    try Wipe.refuseExisting(among: nodes)
    guard let other = nodes.first(where: { !$0.role.isAgent }) else { return }
    throw ForgeError(
      .refused, "only agents can keep their data disks", on: other.name.description,
      observed: "a master gets its data from the others, and the bootstrap node generates its own",
      next: [.external(.changeArguments, "select only agents"), .wipe(other.name.description)],
      disposition: .final)
  }

  /// A repeated command must not take a second agent down beside the one that it left.
  private func unfinishedFirst(_ names: [NodeName]) async throws(ForgeError) -> [NodeName] {
    let vms = ClusterIdentity(wanted.spec).owned(among: try await context.hypervisors.domains())
    let unfinished = Set(vms.map(\.mark).filter(\.isReimaging).map(\.node))
    return names.filter(unfinished.contains) + names.filter { !unfinished.contains($0) }
  }

  private func preparation(of names: [NodeName], _ wanted: WantedCluster) -> PlanRunner.Preparation
  {
    var wanted = wanted
    wanted.reimaging = Set(names)
    let up = Up(wanted, context: context, for: .wipe)
    return { () async throws(ForgeError) in
      var prepared = try await up.prepare(.nodes(names, until: .health))
      prepared.plan.needsConfirmation = true
      return prepared
    }
  }
}
