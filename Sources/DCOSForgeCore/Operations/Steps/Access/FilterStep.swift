import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// A step that brings one node's packet filter up to date.
struct FilterStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    guard let filter = context.packetFilter else { return .unchanged("the cluster stays open") }
    let blueprint = context.blueprint
    // Only a plan that has read a master's filter can tell what the first record would change.
    if !blueprint.access.isNetworkRecorded, blueprint.request.accessSource == .file,
      !node.role.isAgent
    {
      throw ForgeError(
        .step, "has no record of network.allow yet", on: "\(node.name)",
        next: [.run("up", to: "write it")], disposition: .replan)
    }
    let report = try await context.load(filter, on: node)
    guard report.state == .absent else {
      return report.isChanged == true
        ? .changed("packet filter loaded") : .unchanged("packet filter is current")
    }
    guard report.isInUse else { return .unchanged("has no prerequisites yet") }
    return .unchanged(
      "has no packet filter",
      warnings: blueprint.request.accessSource == .file
        ? [] : ["open to other machines until \(dcosforge: "up") closes it"])
  }
}

/// A step that changes the packet filter on the running nodes that have one.
struct UpdateFiltersStep: Step {
  let update: FilterUpdate

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    func load(on names: [NodeName]) async -> [NodeName: Result<FilterReport, ForgeError>] {
      await context.connections.onEach(
        names.compactMap(context.spec.node), atOnce: context.spec.parallel.steps
      ) { (node) async throws(ForgeError) in try await context.load(update.filter, on: node) }
    }
    let unselected = await load(on: update.unselected)
    let selected = await load(on: update.selected)
    for name in update.selected { _ = try selected[name]?.get() }
    let missed = update.unselected.filter { (try? unselected[$0]?.get()) == nil }
    let warnings =
      missed.isEmpty
      ? [] : ["not updated on \(missed.nodeSet); run \(dcosforge: "up") once they respond"]
    let changed = [unselected, selected].joined().count { (try? $0.value.get())?.isChanged == true }
    return changed == 0
      ? .unchanged("no filter has changed", warnings: warnings)
      : .changed("on \(changed.of("node"))", warnings: warnings)
  }
}

extension StepContext {
  /// The attempts to load a filter. At a boot, another firewall may replace the rules meanwhile.
  private static let filterAttempts = 3

  /// Loads the filter, and returns the node's reading of its live rules.
  fileprivate func load(_ filter: PacketFilter, on node: NodeSpec)
    async throws(ForgeError) -> FilterReport
  {
    let isRecorded = blueprint.access.isNetworkRecorded
    let request = FilterRequest(filter, for: node, ssh: spec.ssh, isRecorded: isRecorded)
    for _ in 1...Self.filterAttempts {
      let report = try await run(request, on: node, timeout: connections.queryTimeout * 2)
      switch report.state {
      case .absent where !(report.isInUse && isRecorded): return report
      case .loaded(let digest) where digest == filter.digest || !isRecorded: return report
      case .absent, .loaded, .unloaded, .failed: continue
      }
    }
    throw ForgeError(
      .step, "the packet filter is not in force after it was loaded", on: "\(node.name)",
      next: [.external(.fixNode, "stop whatever replaces the node's iptables rules")],
      disposition: .afterFix, code: .filterUnloaded)
  }
}
