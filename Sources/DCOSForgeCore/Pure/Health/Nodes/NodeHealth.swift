package import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// Represents the result of a health check, ordered from best to worst.
package enum HealthState: String, Comparable, CaseIterable, Sendable {
  case ok = "OK"
  /// The cluster file lists the check in `health.ignore`, so its result does not count.
  case ignored = "IGNORED"
  /// The result deserves attention, but the cluster still counts as healthy.
  case warn = "WARN"
  /// The check could not be completed.
  case unknown = "UNKNOWN"
  case fail = "FAIL"

  package static func < (one: HealthState, other: HealthState) -> Bool {
    one.ordinal < other.ordinal
  }

  private static let order = allCases
  private var ordinal: Int { Self.order.firstIndex(of: self) ?? 0 }

  /// This is true for the states that count as healthy, which are OK, ignored and warning.
  package var isGood: Bool { self <= .warn }
}

/// Contains the result of checking one component of a node.
package struct ComponentHealth: Hashable, Sendable {
  package var component: HealthComponent
  /// This is the check's result as it counts toward the cluster's overall health, which is
  /// `ignored` if the cluster file ignores the check.
  package private(set) var state: HealthState
  /// This is the state that the check found. It differs from ``state`` only if the check is
  /// ignored.
  package let found: HealthState
  /// This text tells the operator what the check observed.
  package var evidence: String
  package private(set) var codes: [FaultCode] = []
  /// Lists the systemd units responsible for the problem, as far as the check can tell.
  package private(set) var units: [String] = []
  /// The one of a failed check's units to mend first.
  package internal(set) var unit: String?
  /// The mount point of the file system that is short of space or inodes.
  package private(set) var mount: String?
  /// This is the root cause from which this failure probably results. It is nil for an independent
  /// failure.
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
    mount = observation.mount
  }

  /// This is true if the component is an Exhibitor that is still starting, which takes about a
  /// minute.
  package var isStarting: Bool { codes.contains(.exhibitorStarting) }

  /// Excludes the check from the cluster's verdict, and prefixes ``evidence`` with the state that
  /// the check found.
  mutating func ignore() {
    evidence = found.rawValue.lowercased() + (evidence.isEmpty ? "" : ": \(evidence)")
    state = .ignored
    waitsOn = nil
  }
}

/// Identifies a component on a node as the cause of other failures.
package struct HealthCause: Hashable, Sendable, CustomStringConvertible {
  package var node: NodeName
  package var component: HealthComponent

  package init(node: NodeName, component: HealthComponent) {
    self.node = node
    self.component = component
  }

  /// Returns a text such as `exhibitor on lxzk02`.
  package var description: String { "\(component.rawValue) on \(node)" }
}

/// Contains the health of one node and its components.
package struct NodeHealth: Hashable, Sendable {
  package var node: NodeName
  package var role: NodeRole
  package var machine: NodeObservation.Machine
  /// This is the name of the node's hypervisor. It is empty if the cluster has only one hypervisor,
  /// or if the node has no VM.
  package var hypervisor: String
  /// This is the fault of the hypervisor host, if any, that affects this node.
  package var hostFault: HostFault?
  /// This is the ZooKeeper server's mode. It is nil on agents, and if the server is not serving.
  package var zooKeeper: ZooKeeperResponse.Mode?
  /// This is true if the node gave a conclusive report on its ZooKeeper, even if ZooKeeper is down.
  var hasZooKeeperReport = false
  /// This is true if the node's ZooKeeper is the leader or a standalone server.
  package var leadsZooKeeper: Bool { zooKeeper == .leader || zooKeeper == .standalone }
  /// These components are running, but are waiting for a quorum of masters.
  var waitsForQuorum: Set<HealthComponent> = []
  /// This is true if the node's ZooKeeper has loaded its data, with or without a quorum.
  package var runsZooKeeper: Bool { zooKeeper != nil || waitsForQuorum.contains(.exhibitor) }
  /// This is true if the `connectivity` check fails because of a blocked path to a master.
  var isCutOffFromMaster = false
  /// This is the state of the master's replicas of the Mesos log, CockroachDB and etcd, or nil if
  /// the node is not a master.
  var replicas: Replicas?
  /// This is true if the node's replica of the Mesos log is empty. It is nil unless the node is a
  /// master that responded.
  package var hasEmptyReplica: Bool? { replicas?.isLogEmpty }
  package var units = NodeUnits()
  /// This is the time from connecting to receiving the report. It is nil if the node did not
  /// respond.
  package var took: Duration?
  /// The components are in troubleshooting order.
  package var components: [ComponentHealth]

  /// Describes the installed DC/OS version and configuration, such as `1.11.2
  /// (dcos-config--setup_1f…)`. It is nil if DC/OS is not installed or the node did not respond.
  package var release: String?

  /// This is the DC/OS configuration that is active on the node. It is nil unless that
  /// configuration may differ from the one that dcosforge has recorded.
  package var active: ActiveConfiguration?
  /// This is the number of agents that Mesos lists. It is nil unless the node is the Mesos leader
  /// and reported that number.
  package var listedAgents: Int?
  package var leadsMesos = false

  /// This is true if the node's hypervisor could not be queried.
  var hasUnreachableHypervisor: Bool { if case .unknown = machine { true } else { false } }

  /// Returns the worst state among the components that are not ignored.
  package var state: HealthState {
    components.lazy.map { $0.state == .ignored ? .ok : $0.state }.max() ?? .unknown
  }

  package subscript(component: HealthComponent) -> ComponentHealth? {
    components.first { $0.component == component }
  }

  /// Evaluates the observation of a node. `version` is the DC/OS version that the cluster file
  /// specifies.
  init(
    _ seen: NodeObservation, of node: NodeSpec, version: DCOSVersion, _ clocks: ClockComparison
  ) {
    let installed = seen.release ?? version
    if case .success(let reading) = seen.reading {
      units = NodeUnits(reading, role: node.role, version: installed)
    }
    let host = HostEvaluator(
      seen: seen, node: node, release: installed, units: units, clocks: clocks)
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
      if let metrics = reading.masterMetrics, metrics.isLeading {
        leadsMesos = true
        listedAgents = metrics.agents
      }
      zooKeeper = reading.zooKeeper?.mode
      hasZooKeeperReport = reading.conclusiveZooKeeper != nil
      if reading.zooKeeper == .notServing { waitsForQuorum.insert(.exhibitor) }
      if reading.masterMetrics.map({ $0.isElected == true && !$0.isLeading }) == true {
        waitsForQuorum.insert(.mesosMaster)
      }
      let evaluator = HealthEvaluator(
        reading: reading, node: node, version: version, units: units, network: seen.network)
      self.components =
        components.filter { $0 <= .clock }.map(host.health)
        + components.filter { $0 > .clock }.map {
          $0.isDCOSService ? evaluator.health($0) : host.health($0)
        }
      if !reading.isComplete { markSlow() }
    case .failure(let error):
      self.components = components.map { component in
        guard component > .ssh else { return host.health(component) }
        return ComponentHealth(component, .unknown, error.summaryWithCause)
      }
    }
    attributeUnknownChecks()
  }

  /// Records a result derived from other nodes' reports, unless the component's own check found
  /// something worse.
  mutating func add(_ observation: Observation, to component: HealthComponent) {
    guard let index = components.firstIndex(where: { $0.component == component }),
      components[index].state <= observation.state
    else { return }
    components[index] = ComponentHealth(component, observation)
  }

  /// Fails the check of each service whose last scheduled run failed, if that is why DC/OS's own
  /// checks fail: they fail for any failed unit.
  mutating func blameFailedRuns() {
    // Without dcos-gen-resolvconf, the node does not ask dcos-net, and no check gets that far.
    let isNameless = self[.dnsForwarder]?.units.contains("dcos-net.service") == true
    let failed = units.failedRuns.filter {
      self[.nodeChecks]?.state == .fail || isNameless && $0 == "dcos-gen-resolvconf.service"
    }
    guard let other = self[.otherUnits], other.state != .ignored, other.state != .unknown,
      !failed.isEmpty
    else { return }
    let own = Observation(other.state, other.evidence, other.codes).about(other.units)
    let runs = failed.map {
      Observation.fail(units.observation(of: $0).seen, .unitDown).about([$0])
    }
    add(.worst(of: [own] + runs), to: .otherUnits)
  }

  /// For each check that a slow node did not finish, replaces the message with the number of checks
  /// that the node did complete.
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

  /// Attributes the unknown checks to the VM, address or SSH failure that made the node
  /// unreachable.
  private mutating func attributeUnknownChecks() {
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
  /// Summarizes how many masters have a serving ZooKeeper, and which one is the leader. A master
  /// that may be running but could not be queried counts as unknown.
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
