package import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

package struct ClusterHealth: Hashable, Sendable {
  package enum Verdict: String, Sendable {
    /// A cluster in which every check has passed or is ignored.
    case healthy
    /// A cluster whose ZooKeeper and Mesos work, but with a failed or unchecked component, or with
    /// unfinished work.
    case degraded
    /// A cluster whose ZooKeeper or Mesos has no quorum or no leader.
    case down
    /// A cluster with too few responding masters to tell whether ZooKeeper and Mesos work.
    case unknown

    package var exitStatus: ExitStatus {
      switch self {
      case .healthy: .success
      case .degraded: .degraded
      case .down: .down
      case .unknown: .unknown
      }
    }
  }

  package var verdict: Verdict
  /// The masters, the agents and then the bootstrap node, each in the order of the cluster file.
  package var nodes: [NodeHealth]
  /// The failure to investigate first.
  package var firstCause: HealthCause?
  /// The effect of losing one hypervisor, or nil unless there are several and all responded.
  package var survival: String?
  /// A note on which connections between nodes were probed, or nil if all were.
  package var sampling: String?
  /// The outside changes that the configuration files do not reflect. Only `status` sets them.
  package var drift: [Drift] = []
  /// The addresses of registered agents that the cluster file lacks. Only `status` sets them.
  package var unlistedAgents: [String] = []
  /// The reason why the checks are meaningless, such as a cluster with no VMs or other SSH keys.
  package var obstacle: ForgeError?
  /// The run that holds the lease. It is looked up only if the cluster is unhealthy.
  package var run: LockHolder?
  /// Whether most nodes' clocks are more than a minute behind the workstation's.
  package var isBehindWorkstation = false
  /// Whether the VMs' metadata shows that no `up` has finished yet.
  package var isNew = false
  /// One error for each node with an unfinished wipe, with the remaining work and how to continue.
  package var unfinishedWipes: [ForgeError] = []
  package var unfinishedRestore: UnfinishedRestore?
  /// A note for each agent that has persistent volumes on a kept disk, or that takes no tasks.
  package var notes: [ForgeError] = []
  /// The workloads that want members, or nil if they were not asked for.
  package var workloads: [WorkloadHealth]?
  /// The reason why they are unknown, although Marathon seemed to work.
  package var workloadsError: String?
}

extension ClusterHealth {
  package init(
    _ observations: [NodeName: NodeObservation], nodes: [NodeSpec], version: DCOSVersion,
    ignoring ignored: [String] = []
  ) {
    let masters = nodes.filter { $0.role == .master }
    let ordered =
      masters + nodes.filter(\.role.isAgent) + nodes.filter { $0.role == .bootstrap }
    let clocks = ClockComparison(ordered.compactMap { observations[$0.name] })
    let neighbours = Self.neighbours(observations)
    let conflicts = Self.addressConflicts(observations, neighbours, nodes: ordered)
    let addresses = nodes.map(\.address).sorted()
    let responding = Set(
      nodes.filter { (try? observations[$0.name]?.reading.get()) != nil }.map(\.address))
    let drained = observations.values.count { $0.drain != nil }
    var health = ordered.map { node in
      var seen =
        observations[node.name]
        ?? NodeObservation(
          machine: .unknown("was not queried"),
          reading: .failure(ForgeError(.unreachable, "was not queried")))
      seen.knownAddresses += neighbours[node.mac] ?? []
      seen.addressConflict = conflicts[node.name]
      seen.clusterAddresses = addresses
      seen.respondingAddresses = responding
      seen.drainedAgents = drained
      return NodeHealth(seen, of: node, version: version, clocks)
    }
    let plane = ControlPlane(masters: masters, observations: observations)
    plane.annotate(&health)
    LostReplicas(health)?.annotate(&health)
    PacketLoss.annotate(&health, observations)
    let reports = ordered.map { try? observations[$0.name]?.reading.get() }
    Connectivity.annotate(&health, ordered, reports)
    LeaderView.annotate(&health, ordered, reports)
    // During an outage no check is ignored, because any of them may reveal the cause.
    let outage = plane.outage
    if outage == nil, !ignored.isEmpty { Self.ignore(ignored, in: &health) }
    for index in health.indices { health[index].blameFailedRuns() }
    for index in health.indices where health[index].drain != nil { health[index].ignoreFaults() }
    let isHealthy = !health.isEmpty && health.allSatisfy(\.state.isGood)
    self.init(
      verdict: outage ?? (isHealthy ? .healthy : .degraded), nodes: health)
    unfinishedRestore = UnfinishedRestore(among: reports.compactMap { $0?.restoring })
    isBehindWorkstation = (clocks.offsetFromWorkstation ?? 0) < 0
    guard !isHealthy else { return }
    let finder = CauseFinder(health, version: version, hasZooKeeperQuorum: plane.hasZooKeeperQuorum)
    firstCause = finder.firstCause(isDown: verdict == .down)
    if let firstCause { finder.annotate(&self.nodes, firstCause: firstCause) }
  }

  private static func ignore(_ checks: [String], in nodes: inout [NodeHealth]) {
    for index in nodes.indices {
      for part in nodes[index].components.indices
      where checks.contains(nodes[index].components[part].component.rawValue) {
        nodes[index].components[part].ignore()
      }
    }
  }

  /// Merges the nodes' neighbor (ARP) tables.
  private static func neighbours(
    _ observations: [NodeName: NodeObservation]
  ) -> [MACAddress: [IPv4Address]] {
    var seen: [MACAddress: Set<IPv4Address>] = [:]
    for observation in observations.values {
      guard case .success(let reading) = observation.reading else { continue }
      for entry in reading.neighbours { seen[entry.mac, default: []].insert(entry.address) }
    }
    return seen.mapValues { $0.sorted() }
  }

  /// Describes each node's address conflict with another node or a machine outside the cluster.
  private static func addressConflicts(
    _ observations: [NodeName: NodeObservation], _ neighbours: [MACAddress: [IPv4Address]],
    nodes: [NodeSpec]
  ) -> [NodeName: String] {
    let owners = Dictionary(nodes.map { ($0.address, $0) }) { first, _ in first }
    let own = Set(nodes.map(\.mac))
    var conflicts: [NodeName: String] = [:]
    // Skip MAC addresses with several IP addresses, because a router may respond for many.
    for (mac, addresses) in neighbours.sorted(by: { $0.key.rawValue < $1.key.rawValue })
    where !own.contains(mac) && addresses.count == 1 {
      guard let owner = owners[addresses[0]], owner.existing == nil else { continue }
      conflicts[owner.name] =
        "\(owner.address) is also used by \(mac), which is not in this cluster"
    }
    for node in nodes {
      guard case .success(let reading)? = observations[node.name]?.reading else { continue }
      let taken = reading.addresses?.lazy.compactMap { owners[$0] }.first { $0.name != node.name }
      guard let taken else { continue }
      conflicts[node.name] = "also has \(taken.address), which belongs to \(taken.name)"
    }
    return conflicts
  }

  package var isHealthy: Bool { verdict == .healthy }

  /// Each node's first failed check that no other failure on that node causes. A node is left out
  /// if that check is only waiting for a quorum.
  package var causes: [HealthCause] {
    nodes.compactMap { node in
      node.components.first { $0.state == .fail && $0.waitsOn?.node != node.node }.flatMap {
        node.waitsForQuorum.contains($0.component)
          ? nil : HealthCause(node: node.node, component: $0.component)
      }
    }
  }

  package var faultCode: FaultCode? {
    firstCause.flatMap { self[$0] }.flatMap(KnownFaults.of)?.code
  }

  package var summary: String {
    if let obstacle { return "\(verdict.rawValue): \(obstacle.summary)" }
    guard let firstCause, let component = self[firstCause] else {
      let unread = nodes.filter { $0.state == .unknown }.map(\.node.description)
      let names = unread.joined(separator: ", ")
      if let unknown = firstUnknown {
        let evidence = self[unknown]?.evidence ?? ""
        return "\(verdict.rawValue): incomplete results for \(names); \(unknown): \(evidence)"
      }
      if verdict == .degraded, case let work = unfinishedWorkPhrases, !work.isEmpty {
        return "\(verdict.rawValue): \(work.joined(separator: "; "))"
      }
      let checks = Set(ignored.map(\.part.component)).sorted().map(\.rawValue)
      let risks = Set(self.risks.map(\.component)).sorted().map(\.rawValue) + workloadPhrases
      return verdict.rawValue
        + (risks.isEmpty ? "" : ", with warnings: \(risks.joined(separator: ", "))")
        + (checks.isEmpty ? "" : ", ignoring \(checks.joined(separator: ", "))")
    }
    return "\(verdict.rawValue): \(firstCause): \(component.evidence)"
  }

  /// The warnings to mention in the summary. They concern the hypervisor, the clocks or the
  /// packet filter, or predict that tasks, a failover or an installation would fail.
  package var risks: [ComponentHealth] {
    nodes.flatMap { node in
      node.components.filter {
        $0.state == .warn
          && ([.machine, .clock, .connectivity, .frameworks, .taskLaunch, .installer]
            .contains($0.component) || $0.codes.contains(.nodeOpen)
            || $0.codes.contains(.filterOutdated) || $0.codes.contains(.siteFirewallFailed))
      }
    }
  }

  /// The workloads that have been short for longer than a start takes.
  package var shortWorkloads: [WorkloadHealth] { workloads?.filter(\.isOverdue) ?? [] }

  /// A phrase for the short workloads that leave the verdict alone, or for unknown ones.
  package var workloadPhrases: [String] {
    guard workloadsError == nil else { return ["the workloads are unknown"] }
    let short = shortWorkloads.filter { !$0.lacksVolume }.map(\.id)
    return short.isEmpty ? [] : ["\(short.brief) \(short.count == 1 ? "is" : "are") short"]
  }

  private var firstUnknown: HealthCause? {
    nodes.lazy.compactMap { node in
      let unknown = node.components.filter { $0.state == .unknown }
      // Among the checks with an unknown result, the address check is named last, because it
      // gives no reason when a node sent no health report.
      return (unknown.first { $0.component != .address } ?? unknown.first).map {
        HealthCause(node: node.node, component: $0.component)
      }
    }.first
  }

  private var ignored: [(node: NodeName, part: ComponentHealth)] {
    nodes.filter { $0.drain == nil }.flatMap { node in
      node.components.filter { $0.state == .ignored }.map { (node.node, $0) }
    }
  }

  /// One line for each distinct problem that ignored checks found, with the nodes that have it.
  package var ignoredFindings: [String] {
    let found = Dictionary(grouping: ignored.filter { $0.part.found != .ok }, by: \.part)
    return found.sorted {
      ($0.key.component, $0.key.evidence) < ($1.key.component, $1.key.evidence)
    }
    .map { part, places in
      let names = places.prefix(3).map(\.node.description).joined(separator: ", ")
      let more = places.count > 3 ? " and \(places.count - 3) more" : ""
      return "\(part.component.rawValue) on \(names)\(more): \(part.evidence)"
    }
  }

  /// Returns a suggestion to ignore the first failing check, for appending to other advice. It is
  /// empty where that would not help, as for ZooKeeper, Mesos and the checks in `needed`.
  package func ignoreAdvice(except needed: [HealthComponent] = []) -> String {
    guard verdict == .degraded, let check = (firstCause ?? firstUnknown)?.component, check > .ssh,
      !(needed + [.exhibitor, .mesosMaster, .mesosAgent, .access]).contains(check)
    else { return "" }
    return
      "; if the check does not apply to this cluster, add \(check.rawValue) to health.ignore in "
      + "the cluster file"
  }

  package subscript(cause: HealthCause) -> ComponentHealth? {
    nodes.first { $0.node == cause.node }?[cause.component]
  }
}
