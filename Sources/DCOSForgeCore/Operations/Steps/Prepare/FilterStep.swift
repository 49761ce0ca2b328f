import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// A step that brings one node's packet filter up to date.
struct FilterStep: Step {
  let node: NodeSpec
  /// Whether the operator has agreed to close a node that is in use.
  var closes = false

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    guard let filter = context.packetFilter else { return .unchanged("the cluster stays open") }
    let report = try await context.load(filter, on: node, closes: closes)
    guard report.state == .absent else {
      return report.isChanged == true ? .changed("closed") : .unchanged("already closed")
    }
    guard report.isInUse else { return .unchanged("has no prerequisites yet") }
    // Only a plan that has inspected the node can list what closing it interrupts.
    guard context.blueprint.request.command == .up else {
      return .unchanged(
        "has no packet filter",
        warnings: ["open to other machines until \(dcosforge: "up") closes it"])
    }
    throw ForgeError(
      .step, "is open to other machines", on: "\(node.name)", next: [.run("up", to: "close it")],
      disposition: .replan)
  }
}

/// A step that changes the packet filter on the running nodes that have one.
struct UpdateFiltersStep: Step {
  let update: FilterUpdate

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    func load(on names: [NodeName]) async -> [NodeName: Result<FilterReport, ForgeError>] {
      await context.connections.onEach(
        names.compactMap(context.spec.node), atOnce: context.spec.parallel.steps
      ) { (node) async throws(ForgeError) in
        try await context.load(update.filter, on: node, closes: false)
      }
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
  /// Loads the filter, and returns the node's reading of its live rules.
  fileprivate func load(_ filter: PacketFilter, on node: NodeSpec, closes: Bool)
    async throws(ForgeError) -> FilterReport
  {
    let wasFiltered = blueprint.request.filteredBeforeRestore.contains(node.name)
    var request = FilterRequest(filter, for: node, ssh: spec.ssh, closes: closes || wasFiltered)
    request.wasFiltered = wasFiltered
    request.keepsAllowList = blueprint.request.isRepair
    let result = try await run(.setFilter(request), on: node, timeout: connections.queryTimeout * 2)
    let report = try FilterReport(result, on: node.name)
    let isAsRequested =
      switch report.state {
      case .absent: !(report.isInUse && request.closes)
      case .unloaded: false
      case .loaded(let digest): digest == filter.digest || request.keepsAllowList
      }
    guard isAsRequested else {
      throw ForgeError(
        .step, "the packet filter is not in force after it was loaded", on: "\(node.name)",
        next: [.external(.fixNode, "stop whatever replaces the node's iptables rules")],
        disposition: .retry, code: .filterUnloaded)
    }
    return report
  }
}
