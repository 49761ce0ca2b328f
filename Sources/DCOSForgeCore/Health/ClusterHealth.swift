import ForgeNodeProtocol
package import ForgeModel
import ForgeDCOS
import ForgeSupport

/// How the whole cluster is.
package struct ClusterHealth: Hashable, Sendable {
  package enum Verdict: String, Sendable {
    /// Every component of every node is well.
    case healthy
    /// The control plane works; something else does not, or could not be asked.
    case degraded
    /// ZooKeeper has no quorum or Mesos no leader.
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
}

extension ClusterHealth {
  /// Evaluates what was seen of the nodes.
  package init(
    _ observations: [NodeName: NodeObservation], nodes: [NodeSpec], version: DCOSVersion
  ) {
    let masters = nodes.filter { $0.role == .master }
    let ordered =
      masters + nodes.filter(\.role.isAgent) + nodes.filter { $0.role == .bootstrap }
    let clocks = ClockComparison(ordered.compactMap { observations[$0.name]?.clockOffset })
    let neighbours = Self.neighbours(observations)
    let conflicts = Self.addressConflicts(observations, neighbours, nodes: ordered)
    var known: [DCOSVersion: [NodeRole: ComponentUnits]] = [:]
    func units(_ role: NodeRole, _ release: DCOSVersion) -> ComponentUnits {
      let units = known[release]?[role] ?? ComponentUnits(role, release)
      known[release, default: [:]][role] = units
      return units
    }
    var health = ordered.map { node in
      var seen =
        observations[node.name]
        ?? NodeObservation(
          machine: .unknown("was not asked"),
          reading: .failure(ForgeError(.unreachable, "was not asked")))
      seen.knownAddresses += neighbours[node.mac] ?? []
      seen.addressConflict = conflicts[node.name]
      return NodeHealth(
        seen, of: node, version: version, clocks, units(node.role, seen.release ?? version))
    }
    let plane = ControlPlane(masters: masters, observations: observations)
    plane.mark(&health)
    PacketLoss.mark(&health, observations)
    let cause = Self.firstCause(health)
    if let cause { Self.mark(&health, waitingOn: cause) }
    self.init(
      verdict: plane.verdict(health), nodes: health, firstCause: cause)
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
      conflicts[owner.name] = "\(owner.address) is also at \(mac), no machine of this cluster"
    }
    for node in nodes {
      guard case .success(let reading)? = observations[node.name]?.reading else { continue }
      let taken = reading.addresses?.lazy.compactMap { owners[$0] }.first { $0.name != node.name }
      guard let taken else { continue }
      conflicts[node.name] = "it also has \(taken.address), which is \(taken.name)'s"
    }
    return conflicts
  }

  /// Whether everything is well.
  package var isHealthy: Bool { verdict == .healthy }

  /// One line: the verdict and where to look first.
  package var summary: String {
    guard let firstCause, let component = self[firstCause] else {
      let unread = nodes.filter { $0.state == .unknown }.map(\.node.description)
      let names = unread.joined(separator: ", ")
      return verdict.rawValue + (firstUnknown.map { ": not all is known of \(names); \($0)" } ?? "")
    }
    return "\(verdict.rawValue): \(firstCause): \(component.evidence)"
  }

  /// The first check that is unknown, and why; nil when all are known.
  private var firstUnknown: String? {
    nodes.lazy.compactMap { node in
      node.components.first { $0.state == .unknown }.map {
        "\(HealthCause(node: node.node, component: $0.component)): \($0.evidence)"
      }
    }.first
  }

  package subscript(cause: HealthCause) -> ComponentHealth? {
    nodes.first { $0.node == cause.node }?[cause.component]
  }

  /// The first failure in the order of components over all masters, then over all agents, then over
  /// the bootstrap node.
  private static func firstCause(_ nodes: [NodeHealth]) -> HealthCause? {
    let groups: [(NodeHealth) -> Bool] = [
      { $0.role == .master }, { $0.role.isAgent }, { $0.role == .bootstrap },
    ]
    for group in groups {
      let members = nodes.filter { group($0) && $0.state == .fail }
      for component in HealthComponent.allCases {
        let failed = members.filter { $0[component]?.state == .fail }
        // A server that runs and finds no quorum waits for one that does not run.
        let first = component == .exhibitor ? failed.first { !$0.waitsForEnsemble } : nil
        if let node = first ?? failed.first {
          return HealthCause(node: node.node, component: component)
        }
      }
    }
    return nil
  }

  /// Marks the failures that follow from the cause.
  ///
  /// They are what it explains on its own node, and, when it is on a master, DC/OS's parts
  /// elsewhere: those that come later on other masters, all of them on agents. Agents do not wait
  /// for each other. Machines of one silent host wait together.
  private static func mark(_ nodes: inout [NodeHealth], waitingOn cause: HealthCause) {
    let causeIsMaster = nodes.contains { $0.node == cause.node && $0.role == .master }
    let silentHost = nodes.lazy.filter { $0.node == cause.node && $0.hasSilentHost }
      .map(\.machine).first
    for index in nodes.indices {
      for part in nodes[index].components.indices
      where nodes[index].components[part].state == .fail {
        let component = nodes[index].components[part].component
        let isLater =
          component > cause.component || nodes[index].role != .master
          || component == .exhibitor && nodes[index].waitsForEnsemble
        let follows =
          nodes[index].node == cause.node
          ? cause.component.explains(component)
          : nodes[index].machine == silentHost && nodes[index][.machine]?.state == .fail
            || causeIsMaster && component.isOfDCOS && cause.component != .docker && isLater
        if follows { nodes[index].components[part].waitsOn = cause }
      }
    }
  }
}

/// What only all masters together show: one ZooKeeper leader, one elected Mesos master.
private struct ControlPlane {
  let masters: [NodeSpec]
  /// The masters whose ZooKeeper and Mesos master were both asked, and answered or refused.
  private let answered: Set<NodeName>
  /// Those whose ZooKeeper, and those whose Mesos master, reported what they are.
  private let zooKeeperReporters, mesosReporters: Set<NodeName>
  /// Those whose ZooKeeper leads (or is alone by plan).
  private let zooKeeperLeaders: Set<NodeName>
  /// Those that say that they are elected.
  private let elected: Set<NodeName>

  init(masters: [NodeSpec], observations: [NodeName: NodeObservation]) {
    self.masters = masters
    var answered: Set<NodeName> = []
    var zooKeeperReporters: Set<NodeName> = []
    var mesosReporters: Set<NodeName> = []
    var leaders = Set<NodeName>()
    var elected = Set<NodeName>()
    for master in masters {
      guard case .success(let reading)? = observations[master.name]?.reading else { continue }
      if reading.zooKeeper != nil { zooKeeperReporters.insert(master.name) }
      if reading.zooKeeper != nil, reading.probes[.mesosMaster] != nil {
        answered.insert(master.name)
      }
      switch reading.zooKeeper?.mode {
      case .leader?: leaders.insert(master.name)
      case .standalone? where masters.count == 1: leaders.insert(master.name)
      default: break
      }
      func read() -> MesosMetrics? { reading.probes[.mesosMaster].flatMap(MesosMetrics.init) }
      let metrics = reading.cache?.value(of: HealthProbe.Kind.mesosMaster, read) ?? read()
      if metrics?["master/elected"] != nil { mesosReporters.insert(master.name) }
      if metrics?["master/elected"] == 1 { elected.insert(master.name) }
    }
    self.answered = answered
    self.zooKeeperReporters = zooKeeperReporters
    self.mesosReporters = mesosReporters
    zooKeeperLeaders = leaders
    self.elected = elected
  }

  /// Marks what is wrong only between masters.
  ///
  /// Nobody leading is wrong once all masters have reported; two leading always is.
  func mark(_ nodes: inout [NodeHealth]) {
    mark(&nodes, .exhibitor, leaders: zooKeeperLeaders, of: zooKeeperReporters, "ZooKeeper leads")
    mark(&nodes, .mesosMaster, leaders: elected, of: mesosReporters, "Mesos master is elected")
  }

  private func mark(
    _ nodes: inout [NodeHealth], _ component: HealthComponent, leaders: Set<NodeName>,
    of reported: Set<NodeName>, _ what: String
  ) {
    let nobody = leaders.isEmpty && reported.count == masters.count
    guard leaders.count > 1 || nobody else { return }
    let names = leaders.sorted().map(\.description).joined(separator: ", ")
    let seen = nobody ? "no \(what)" : "more than one \(what): \(names)"
    for index in nodes.indices where nodes[index].role == .master {
      guard nobody || leaders.contains(nodes[index].node) else { continue }
      for part in nodes[index].components.indices
      where nodes[index].components[part].component == component
        && nodes[index].components[part].state.isGood
      {
        nodes[index].components[part] = ComponentHealth(component, .fail, seen)
      }
    }
  }

  /// The verdict over the marked nodes.
  func verdict(_ nodes: [NodeHealth]) -> ClusterHealth.Verdict {
    if !nodes.isEmpty, nodes.allSatisfy(\.state.isGood) { return .healthy }
    // What does not run serves nobody.
    func isOff(_ node: NodeHealth) -> Bool {
      node[.machine]?.state == .fail && !node.hasSilentHost && node[.exhibitor]?.state == .unknown
    }
    let members = nodes.filter { $0.role == .master }
    let states = members.filter { !isOff($0) }.compactMap { $0[.exhibitor]?.state }
    let quorum = masters.count / 2 + 1
    let serving = states.filter(\.isGood).count
    let failed = states.filter { $0 == .fail }.count + members.filter(isOff).count
    if masters.count - failed < quorum { return .down }
    if serving >= quorum, elected.count == 1 { return .degraded }
    // All that is missing could be on a master that has not reported.
    return answered.count == masters.count ? .down : .unknown
  }
}
