package import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// How the whole cluster is.
package struct ClusterHealth: Hashable, Sendable {
  package enum Verdict: String, Sendable {
    /// Every component of every node is well, or ignored.
    case healthy
    /// The control plane works; something else does not, or could not be asked.
    case degraded
    /// ZooKeeper or Mesos has no quorum or no leader.
    case down
    /// Too little could be asked to say.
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
  /// The nodes: masters first, then agents, then the bootstrap node, each in the cluster's order.
  package var nodes: [NodeHealth]
  /// Where to look first; nil when nothing failed.
  package var firstCause: HealthCause?
  /// What the loss of one host would do, in words; nil unless there are several and all answered.
  package var survival: String?
  /// Which paths between nodes were probed; nil if all were.
  package var sampling: String?
  /// What was changed outside dcosforge, and is not in the files; only `status` looks.
  package var drift: [Drift] = []
  /// The addresses of agents that Mesos has and the cluster file lacks; only `status` looks.
  package var unlistedAgents: [String] = []
  /// Why the nodes' checks say nothing about this cluster: it has no VMs, or not these keys.
  package var obstacle: ForgeError?
  /// The run that holds the lease; read only if the cluster is unhealthy.
  package var run: LockHolder?
  /// Whether most clocks are more than a minute behind this machine's.
  package var lagsWorkstation = false
  /// Whether the VMs' metadata shows that no `up` has finished yet.
  package var isNew = false
  /// For each node whose wipe is unfinished: what is left of it, and the ways on.
  package var unfinishedWipes: [ForgeError] = []
}

extension ClusterHealth {
  /// Evaluates what was seen of the nodes; `ignoring` names checks that do not count.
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
    // In an outage the cause is wanted, whichever check shows it.
    let outage = plane.outage
    if outage == nil, !ignored.isEmpty { Self.ignore(ignored, in: &health) }
    let isHealthy = !health.isEmpty && health.allSatisfy(\.state.isGood)
    self.init(
      verdict: outage ?? (isHealthy ? .healthy : .degraded), nodes: health)
    lagsWorkstation = clocks.offsetFromWorkstation ?? 0 < 0
    firstCause = isHealthy ? nil : rootCause(hasZooKeeperQuorum: plane.hasZooKeeperQuorum)
    if let firstCause { Self.annotate(&self.nodes, waitingOn: firstCause) }
  }

  private static func ignore(_ checks: [String], in nodes: inout [NodeHealth]) {
    for index in nodes.indices {
      for part in nodes[index].components.indices
      where checks.contains(nodes[index].components[part].component.rawValue) {
        nodes[index].components[part].ignore()
      }
    }
  }

  /// Where the nodes that were read last met others, by hardware address.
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

  /// The nodes that have another's address beside their own, and those whose address a stranger
  /// has.
  private static func addressConflicts(
    _ observations: [NodeName: NodeObservation], _ neighbours: [MACAddress: [IPv4Address]],
    nodes: [NodeSpec]
  ) -> [NodeName: String] {
    let owners = Dictionary(nodes.map { ($0.address, $0) }) { first, _ in first }
    let own = Set(nodes.map(\.mac))
    var conflicts: [NodeName: String] = [:]
    // A router may answer for many addresses.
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

  /// Whether everything is well.
  package var isHealthy: Bool { verdict == .healthy }

  /// The first failed check of each node, unless it only waits for a quorum.
  package var causes: [HealthCause] {
    nodes.compactMap { node in
      node.components.first { $0.state == .fail }.flatMap {
        node.waitsForQuorum.contains($0.component)
          ? nil : HealthCause(node: node.node, component: $0.component)
      }
    }
  }

  /// The code of the first cause; nil when nothing failed, or its fault is not known.
  package var faultCode: FaultCode? {
    firstCause.flatMap { self[$0] }.flatMap(KnownFaults.of)?.code
  }

  /// One line: the verdict and where to look first.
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

  /// The warnings about the host or the clocks, and that tasks, a failover or an installation would
  /// fail.
  package var risks: [ComponentHealth] {
    nodes.flatMap { node in
      node.components.filter {
        $0.state == .warn
          && [.machine, .clock, .connectivity, .frameworks, .taskLaunch, .installer]
            .contains($0.component)
      }
    }
  }

  /// The first check that is unknown; nil when all are known.
  private var firstUnknown: HealthCause? {
    nodes.lazy.compactMap { node in
      let unknown = node.components.filter { $0.state == .unknown }
      // Without a report, the address check does not say why.
      return (unknown.first { $0.component != .address } ?? unknown.first).map {
        HealthCause(node: node.node, component: $0.component)
      }
    }.first
  }

  private var ignored: [(node: NodeName, part: ComponentHealth)] {
    nodes.flatMap { node in node.components.filter { $0.state == .ignored }.map { (node.node, $0) }
    }
  }

  /// What the ignored checks found: a line for each check and finding, with its nodes.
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

  /// The way on where the first failing check is wrong, to be appended to other advice; empty where
  /// ignoring it would not help, as for those in `needed`, and for ZooKeeper and Mesos themselves.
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
