package import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// Summarizes the health of the whole cluster.
package struct ClusterHealth: Hashable, Sendable {
  package enum Verdict: String, Sendable {
    /// Every health check of every node has passed or is ignored.
    case healthy
    /// ZooKeeper and Mesos work, but another component has failed or could not be checked.
    case degraded
    /// ZooKeeper or Mesos has no quorum or no leader.
    case down
    /// Too few masters responded to tell whether ZooKeeper and Mesos work.
    case unknown

    /// The exit code of `status`.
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
  /// Masters come first, then agents, then the bootstrap node, each in the order of the cluster
  /// file.
  package var nodes: [NodeHealth]
  /// This is the failure to investigate first, or nil if nothing failed.
  package var firstCause: HealthCause?
  /// Describes what would happen if one hypervisor failed. It is nil unless the cluster has several
  /// hypervisors and all of them responded.
  package var survival: String?
  /// Describes the sample of node-to-node connections that was probed. It is nil if all connections
  /// were probed.
  package var sampling: String?
  /// Lists changes that were made outside dcosforge and are not reflected in the configuration
  /// files. Only `status` fills this in.
  package var drift: [Drift] = []
  /// Lists the addresses of agents that are registered with Mesos but missing from the cluster
  /// file. Only `status` fills this in.
  package var unlistedAgents: [String] = []
  /// Explains why the nodes' health checks cannot give meaningful results, for example because the
  /// cluster has no VMs or was created with other SSH keys.
  package var obstacle: ForgeError?
  /// This is the dcosforge run that currently holds the cluster's lock. The holder is looked up
  /// only if the cluster is unhealthy.
  package var run: LockHolder?
  /// This is true if most nodes' clocks are more than a minute behind the workstation's.
  package var isBehindWorkstation = false
  /// This is true if the VMs' metadata shows that no `up` has finished yet.
  package var isNew = false
  /// Contains one error for each node with an unfinished wipe, which describes the remaining work
  /// and how to continue.
  package var unfinishedWipes: [ForgeError] = []
  /// One note for each agent whose persistent volumes lie on a kept disk, or that a run has left
  /// drained.
  package var notes: [ForgeError] = []
}

extension ClusterHealth {
  /// Evaluates the observations of all nodes. `ignoring` names the checks that must not affect the
  /// verdict.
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
    var health = ordered.map { node in
      var seen =
        observations[node.name]
        ?? NodeObservation(
          machine: .unknown("was not queried"),
          reading: .failure(ForgeError(.unreachable, "was not queried")))
      seen.knownAddresses += neighbours[node.mac] ?? []
      seen.addressConflict = conflicts[node.name]
      seen.clusterAddresses = addresses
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
    let isHealthy = !health.isEmpty && health.allSatisfy(\.state.isGood)
    self.init(
      verdict: outage ?? (isHealthy ? .healthy : .degraded), nodes: health)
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

  /// Merges the nodes' neighbor (ARP) tables into a list of IP addresses for each MAC address.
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

  /// Describes the address conflict of each affected node. A node either also uses another node's
  /// address, or shares its address with a machine outside the cluster.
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

  /// The first failed check of each node that nothing on that node blocks, unless that check is
  /// only waiting for a quorum.
  package var causes: [HealthCause] {
    nodes.compactMap { node in
      node.components.first { $0.state == .fail && $0.waitsOn?.node != node.node }.flatMap {
        node.waitsForQuorum.contains($0.component)
          ? nil : HealthCause(node: node.node, component: $0.component)
      }
    }
  }

  /// Returns the fault code of the failure to investigate first, or nil if nothing failed or that
  /// failure is not a known fault.
  package var faultCode: FaultCode? {
    firstCause.flatMap { self[$0] }.flatMap(KnownFaults.of)?.code
  }

  /// Returns one line with the verdict and the failure to investigate first.
  package var summary: String {
    if let obstacle { return "\(verdict.rawValue): \(obstacle.summary)" }
    guard let firstCause, let component = self[firstCause] else {
      let unread = nodes.filter { $0.state == .unknown }.map(\.node.description)
      let names = unread.joined(separator: ", ")
      if let unknown = firstUnknown {
        let evidence = self[unknown]?.evidence ?? ""
        return "\(verdict.rawValue): incomplete results for \(names); \(unknown): \(evidence)"
      }
      let checks = Set(ignored.map(\.part.component)).sorted().map(\.rawValue)
      let risks = Set(self.risks.map(\.component)).sorted().map(\.rawValue)
      return verdict.rawValue
        + (risks.isEmpty ? "" : ", with warnings: \(risks.joined(separator: ", "))")
        + (checks.isEmpty ? "" : ", ignoring \(checks.joined(separator: ", "))")
    }
    return "\(verdict.rawValue): \(firstCause): \(component.evidence)"
  }

  /// Returns the warnings that deserve mention in the summary. They concern the hypervisor or the
  /// clocks, or predict that tasks, a failover or an installation would fail.
  package var risks: [ComponentHealth] {
    nodes.flatMap { node in
      node.components.filter {
        $0.state == .warn
          && [.machine, .clock, .connectivity, .frameworks, .taskLaunch, .installer]
            .contains($0.component)
      }
    }
  }

  /// Returns the first check whose result is unknown, or nil if there is none.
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
    nodes.flatMap { node in node.components.filter { $0.state == .ignored }.map { (node.node, $0) }
    }
  }

  /// Describes the problems that ignored checks found, with one line for each distinct problem and
  /// the nodes that have it.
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

  /// Returns a suggestion to ignore the first failing check, for appending to other advice. The
  /// result is empty if ignoring the check would not help, which is the case for the checks in
  /// `needed` and for ZooKeeper and Mesos themselves.
  package func ignoreAdvice(except needed: [HealthComponent] = []) -> String {
    guard verdict == .degraded, let check = (firstCause ?? firstUnknown)?.component, check > .ssh,
      !(needed + [.exhibitor, .mesosMaster, .mesosAgent]).contains(check)
    else { return "" }
    return
      "; if the check does not apply to this cluster, add \(check.rawValue) to health.ignore in "
      + "the cluster file"
  }

  package subscript(cause: HealthCause) -> ComponentHealth? {
    nodes.first { $0.node == cause.node }?[cause.component]
  }
}
