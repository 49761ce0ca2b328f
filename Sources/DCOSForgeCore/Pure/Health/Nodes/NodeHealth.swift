package import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// How well something is.
package enum HealthState: String, Comparable, CaseIterable, Sendable {
  /// As it should be.
  case ok = "OK"
  /// The cluster file says to ignore the check, whatever it found.
  case ignored = "IGNORED"
  /// Worth a look; the cluster is not hurt.
  case warn = "WARN"
  /// It could not be asked.
  case unknown = "UNKNOWN"
  /// It is not as it should be.
  case fail = "FAIL"

  /// Orders from well to ill.
  package static func < (one: HealthState, other: HealthState) -> Bool {
    one.ordinal < other.ordinal
  }

  private static let order = allCases
  private var ordinal: Int { Self.order.firstIndex(of: self) ?? 0 }

  /// Whether it counts as well.
  package var isGood: Bool { self <= .warn }
}

/// How one component of a node is.
package struct ComponentHealth: Hashable, Sendable {
  package var component: HealthComponent
  /// How it counts.
  package private(set) var state: HealthState
  /// What the check found; the same as ``state`` unless it is ignored.
  package let found: HealthState
  /// What was seen.
  package var evidence: String
  /// The faults that were seen.
  package private(set) var codes: [FaultCode] = []
  /// The units that are at fault, as far as the check can tell.
  package private(set) var units: [String] = []
  /// The first cause that this failure probably follows from; nil when it stands for itself.
  package var waitsOn: HealthCause?

  package init(
    _ component: HealthComponent, _ state: HealthState, _ evidence: String,
    waitsOn: HealthCause? = nil
  ) {
    self.component = component
    self.state = state
    found = state
    self.evidence = evidence
    self.waitsOn = waitsOn
  }

  init(_ component: HealthComponent, _ observation: Observation) {
    self.init(component, observation.state, observation.seen)
    codes = observation.codes
    units = observation.units
  }

  /// Whether it is an Exhibitor in its first minute.
  package var isStarting: Bool { codes.contains(.exhibitorStarting) }

  /// Takes the check out of the verdict; the evidence keeps what it found.
  mutating func ignore() {
    evidence = found.rawValue.lowercased() + (evidence.isEmpty ? "" : ": \(evidence)")
    state = .ignored
    waitsOn = nil
  }
}

/// A component on a node, as the cause of other failures.
package struct HealthCause: Hashable, Sendable, CustomStringConvertible {
  package var node: NodeName
  package var component: HealthComponent

  package init(node: NodeName, component: HealthComponent) {
    self.node = node
    self.component = component
  }

  /// `exhibitor on lxzk02`.
  package var description: String { "\(component.rawValue) on \(node)" }
}

/// How one node's components are, in the order to look at them.
package struct NodeHealth: Hashable, Sendable {
  package var node: NodeName
  package var role: NodeRole
  package var machine: NodeObservation.Machine
  /// The name of its hypervisor; empty with only one, and where there is no machine.
  package var hypervisor: String
  /// What the hypervisor host shows that concerns it.
  package var hostFault: HostFault?
  /// The part that its ZooKeeper plays; nil on agents and where it does not serve.
  package var zooKeeper: ZooKeeperAnswer.Mode?
  /// Whether the node has reported on its ZooKeeper.
  var hasZooKeeperReport = false
  /// Whether its ZooKeeper is the leader, or the only server.
  package var leadsZooKeeper: Bool { zooKeeper == .leader || zooKeeper == .standalone }
  /// Its components that run and only wait for a quorum of the other masters.
  var waitsForQuorum: Set<HealthComponent> = []
  /// Whether its ZooKeeper has loaded its data, with or without a quorum.
  package var runsZooKeeper: Bool { zooKeeper != nil || waitsForQuorum.contains(.exhibitor) }
  /// Whether its `connectivity` fails because of a path to a master.
  var isCutOffFromMaster = false
  /// Nil unless it is a master.
  var replicas: Replicas?
  /// Whether its replica of Mesos's log is empty; nil unless it is a master that answered.
  package var hasEmptyReplica: Bool? { replicas?.isLogEmpty }
  /// The units that are not active, by name.
  package var inactiveUnits: [String: UnitState] = [:]
  /// By unit: seconds since it started.
  var ages: [String: Int64] = [:]
  /// How long connecting and answering took; nil when it did not answer.
  package var took: Duration?
  /// Its components in order.
  package var components: [ComponentHealth]

  /// DC/OS on it, such as `1.11.2 (dcos-config--setup_1f…)`; nil where none is, or it did not
  /// answer.
  package var release: String?

  /// What is active, where that may not be what dcosforge has recorded.
  package var active: ActiveConfiguration?
  /// How many agents Mesos lists; nil unless the node is the leader, and says so.
  package var listedAgents: Int?
  /// Whether it is the leading Mesos master.
  package var leadsMesos = false

  /// Whether its hypervisor could not be asked.
  var hasSilentHost: Bool { if case .unknown = machine { true } else { false } }

  /// The worst state of its components that are not ignored.
  package var state: HealthState {
    components.lazy.map { $0.state == .ignored ? .ok : $0.state }.max() ?? .unknown
  }

  /// Its component of that kind.
  package subscript(component: HealthComponent) -> ComponentHealth? {
    components.first { $0.component == component }
  }

  /// Evaluates what was seen of the node.
  ///
  /// `version` is what the cluster file wants.
  init(
    _ seen: NodeObservation, of node: NodeSpec, version: DCOSVersion, _ clocks: ClockComparison
  ) {
    let host = HostEvaluator(
      seen: seen, node: node, release: seen.release ?? version, clocks: clocks)
    let components = HealthComponent.list(for: node.role)
    self.node = node.name
    role = node.role
    machine = seen.machine
    hypervisor = seen.hypervisor
    took = seen.exchange.map { .milliseconds($0.received - $0.began) }
    hostFault = seen.hostFault
    if node.role == .master { replicas = Replicas(seen.reading) }
    switch seen.reading {
    case .success(let reading):
      let dcos = reading.installation
      release = dcos.release.flatMap { $0.isEmpty ? nil : "\($0) (\(dcos.configuration ?? ""))" }
      active = reading.active
      ages = reading.ages
      if let metrics = reading.masterMetrics, metrics.isLeading {
        leadsMesos = true
        listedAgents = metrics.agents
      }
      zooKeeper = reading.zooKeeper?.mode
      hasZooKeeperReport = reading.conclusiveZooKeeper != nil
      inactiveUnits = reading.units.filter { $0.value.active != "active" }
      if reading.zooKeeper == .notServing { waitsForQuorum.insert(.exhibitor) }
      if reading.masterMetrics.map({ $0.isElected == true && !$0.isLeading }) == true {
        waitsForQuorum.insert(.mesosMaster)
      }
      func inside() -> [ComponentHealth] {
        let evaluate = HealthEvaluator(reading: reading, node: node, version: version)
        return components.filter { $0 > .clock }.map {
          $0.isOfDCOS ? evaluate.health($0) : host.health($0)
        }
      }
      let wanted = Wanted(role: node.role, address: node.address, version: version)
      // What a rule with an address means depends on the other nodes.
      let cache =
        reading.filter?.text.utf8.contains(UInt8(ascii: "/")) == true ? nil : reading.cache
      self.components =
        components.filter { $0 <= .clock }.map(host.health)
        + (cache?.value(of: wanted, inside) ?? inside())
      if !reading.isWhole { markSlow() }
    case .failure(let error):
      self.components = components.map { component in
        guard component > .ssh else { return host.health(component) }
        return ComponentHealth(component, .unknown, error.summaryWithCause)
      }
    }
    markUnread()
  }

  /// Records what other nodes show of a component, unless its own check found worse.
  mutating func add(_ observation: Observation, to component: HealthComponent) {
    guard let index = components.firstIndex(where: { $0.component == component }),
      components[index].state <= observation.state
    else { return }
    components[index] = ComponentHealth(component, observation)
  }

  /// What the components after the clock follow from, beside the node's report.
  private struct Wanted: Hashable {
    var role: NodeRole
    var address: IPv4Address
    var version: DCOSVersion
  }

  /// Says of each part that a slow node did not answer in time how many it did.
  private mutating func markSlow() {
    let parts = components.indices.filter { ![.machine, .ssh].contains(components[$0].component) }
    let missing = parts.filter {
      components[$0].state == .unknown && !components[$0].codes.contains(.probeFailed)
    }
    let time = took.map { " within \($0.brief)" } ?? ""
    for index in missing {
      components[index].evidence =
        "slow: \(parts.count - missing.count) of \(parts.count) checks completed\(time)"
    }
  }

  /// What could not be asked waits on what kept us out.
  private mutating func markUnread() {
    guard let barrier = components.first(where: { $0.component <= .ssh && $0.state == .fail })
    else {
      return
    }
    for index in components.indices
    where components[index].state == .unknown && components[index].component > barrier.component {
      components[index].waitsOn = HealthCause(node: node, component: barrier.component)
    }
  }
}

extension ClusterHealth {
  /// How many masters' ZooKeeper is serving; one that may run and could not be asked is unknown.
  package var zooKeeperSummary: String {
    let masters = nodes.filter { $0.role == .master }
    let serving = masters.count { $0.zooKeeper != nil }
    let unknown = masters.count { master in
      let isCutOffByHost = master.hostFault != nil && master.machine == .domain(.running)
      return !master.hasZooKeeperReport && (master[.machine]?.state != .fail || isCutOffByHost)
    }
    if unknown > 0, unknown == masters.count { return "unknown, no master could be queried" }
    let leaders = masters.filter(\.leadsZooKeeper).map(\.node.description).joined(separator: ", ")
    return "\(serving) of \(masters.count) serving" + (unknown > 0 ? ", \(unknown) unknown" : "")
      + (leaders.isEmpty ? ", no leader found" : ", leader \(leaders)")
  }
}
