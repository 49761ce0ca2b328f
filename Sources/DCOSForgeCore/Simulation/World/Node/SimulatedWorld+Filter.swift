package import ForgeModel
import ForgeNodeProtocol

extension SimulatedNode {
  var filterState: FilterState {
    filter.map { isFilterErased ? .unloaded : .loaded(digest: $0.digest) } ?? .absent
  }

  private var isInUse: Bool { installedRole != nil || generated != nil }

  var filterReport: FilterReport {
    FilterReport(
      filterState, saved: filter.map(SavedFilter.init), isInUse: isInUse,
      clients: clients.joined(separator: ","))
  }

  /// Returns the filter that `set-filter.sh` would load, or nil if it would change nothing.
  fileprivate func filterToLoad(for request: FilterRequest) -> PacketFilter? {
    guard let filter else {
      return (isInUse ? request.isRecorded : isSatisfied("package:ipset")) ? request.filter : nil
    }
    let next = request.isRecorded ? request.filter : filter
    return isFilterErased || next != filter ? next : nil
  }

  /// Returns whether a machine at this address, which `network.allow` does not list, gets through.
  package func accepts(_ address: IPv4Address) -> Bool {
    isFilterErased || filter?.nodes.contains(address) != false
  }
}

extension FilterRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    let filter = try run.node.filterToLoad(for: self)
    if let filter {
      try await run.work(.milliseconds(200)) { world, node in
        world.machines[node.disk]?.filter = filter
        world.machines[node.disk]?.isFilterErased = false
        world.change(.changed(node.name, "packet filter"))
      }
    }
    var report = try run.node.filterReport
    report.isChanged = filter != nil
    return .printed(report)
  }
}

extension SimulatedWorld {
  /// Returns a violation unless every node accepts exactly the nodes of the cluster file.
  func staleFilter(of spec: ClusterSpec) -> String? {
    guard spec.isClosed else { return nil }
    let addresses = Set(spec.nodes.map(\.address))
    var checked: Set<PacketFilter> = []
    for node in spec.nodes.compactMap({ self.node($0.name) }) {
      guard let filter = node.filter, !node.isFilterErased,
        !checked.insert(filter).inserted || filter.nodes == addresses
      else { return "truth: the run succeeds although \(node.name) filters other addresses" }
    }
    return nil
  }
}

extension InvariantState {
  /// Returns a violation if DC/OS is installed or served on an open node, if a node is installed
  /// that the masters or the bootstrap node refuse, or if a filter shuts out a node that still runs.
  func checkFilters(_ name: NodeName, _ task: any NodeTask, _ world: SimulatedWorld) -> String? {
    guard spec.isClosed, let node = world.node(name), let address = node.address else { return nil }
    switch task {
    case is ServeRequest where node.serving == nil && node.filter == nil,
      is InstallRequest where node.filter == nil && node.dcos == .absent:
      return "open: \(type(of: task).name) on \(name) before it has a packet filter"
    case is InstallRequest:
      let refusing = (spec.nodes(.master) + spec.nodes(.bootstrap)).first {
        world.node($0.name)?.accepts(address) == false
      }
      return refusing.map { "open: \(name) is installed although \($0.name) refuses it" }
    case let request as FilterRequest where request.isRecorded && request.filter != node.filter:
      let cut = node.filter?.nodes.subtracting(request.filter.nodes).sorted().first { address in
        world.disk(at: address).flatMap { world.machines[$0] }
          .map { $0.isUp && !$0.disk.hasPrefix("existing/") } == true
      }
      return cut.map { "open: \(name) shuts out \($0), which still runs" }
    default: return nil
    }
  }
}
