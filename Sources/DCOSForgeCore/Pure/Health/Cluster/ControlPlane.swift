import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// What only all masters together show: a quorum and one leader, of ZooKeeper and of Mesos.
///
/// It is read from ZooKeeper and Mesos themselves, so that no other check can sway it, nor can
/// ignoring one.
struct ControlPlane {
  private let masters: [NodeSpec]
  /// The masters whose machines do not run.
  private var off: Set<NodeName> = []
  /// Those whose ZooKeeper and Mesos master were both asked, and answered or refused.
  private var answered: Set<NodeName> = []
  /// Those whose ZooKeeper, and those whose Mesos master, reported what they are.
  private var zooKeeperReporters: Set<NodeName> = []
  private var mesosReporters: Set<NodeName> = []
  /// Those whose ZooKeeper serves, and those where it leads (or is alone by plan).
  private var serving: Set<NodeName> = []
  private var zooKeeperLeaders: Set<NodeName> = []
  /// Those whose replica of Mesos's log votes, and those where it certainly does not.
  private var withMesos: Set<NodeName> = []
  private var withoutMesos: Set<NodeName> = []
  /// Those that say that they are elected, and those of them that have recovered their registry.
  private var elected: Set<NodeName> = []
  private var mesosLeaders: Set<NodeName> = []

  init(masters: [NodeSpec], observations: [NodeName: NodeObservation]) {
    self.masters = masters
    for name in masters.map(\.name) {
      guard let seen = observations[name] else { continue }
      switch (seen.reading, seen.machine) {
      case (.success(let reading), _): add(reading, of: name)
      case (.failure, .domain(.running)), (.failure, .existing), (.failure, .unknown): break
      case (.failure, .domain), (.failure, .absent), (.failure, .foreign): off.insert(name)
      }
    }
  }

  private mutating func add(_ reading: HealthReport, of name: NodeName) {
    let mesos = reading.probes[.mesosMaster]
    if reading.conclusiveZooKeeper != nil {
      zooKeeperReporters.insert(name)
      if reading.inconclusive(.mesosMaster) == nil { answered.insert(name) }
    }
    if let mode = reading.zooKeeper?.mode {
      serving.insert(name)
      if mode == .leader || mode == .standalone && masters.count == 1 {
        zooKeeperLeaders.insert(name)
      }
    }
    if mesos?.isRefused == true { withoutMesos.insert(name) }
    guard let metrics = reading.masterMetrics, let isElected = metrics.isElected else { return }
    mesosReporters.insert(name)
    if metrics.isLogRecovered { withMesos.insert(name) } else { withoutMesos.insert(name) }
    if isElected { elected.insert(name) }
    if metrics.isLeading { mesosLeaders.insert(name) }
  }

  /// Marks what is wrong only between masters.
  ///
  /// Nobody leading is wrong once all masters have reported; two leading always is.
  func annotate(_ nodes: inout [NodeHealth]) {
    annotate(
      &nodes, .exhibitor, leaders: zooKeeperLeaders, of: zooKeeperReporters, "ZooKeeper leader")
    annotate(&nodes, .mesosMaster, leaders: elected, of: mesosReporters, "Mesos master is elected")
  }

  private func annotate(
    _ nodes: inout [NodeHealth], _ component: HealthComponent, leaders: Set<NodeName>,
    of reported: Set<NodeName>, _ what: String
  ) {
    let nobody = leaders.isEmpty && reported.count == masters.count
    guard leaders.count > 1 || nobody else { return }
    let names = leaders.sorted().map(\.description).joined(separator: ", ")
    let seen = nobody ? "no \(what)" : "more than one \(what): \(names)"
    let code: FaultCode =
      component == .mesosMaster
      ? .noMesosLeader : nobody ? .noZooKeeperLeader : .twoZooKeeperLeaders
    for index in nodes.indices where nodes[index].role == .master {
      guard nobody || leaders.contains(nodes[index].node) else { continue }
      for part in nodes[index].components.indices
      where nodes[index].components[part].component == component
        && nodes[index].components[part].state.isGood
      {
        nodes[index].components[part] = ComponentHealth(component, .fail(seen, code))
      }
    }
  }

  var hasZooKeeperQuorum: Bool { serving.count > masters.count / 2 && zooKeeperLeaders.count == 1 }

  /// `down` or `unknown`; nil when ZooKeeper and Mesos each have a quorum and one leader.
  var outage: ClusterHealth.Verdict? {
    guard !masters.isEmpty else { return nil }
    let quorum = masters.count / 2 + 1
    let lost = max(zooKeeperReporters.count - serving.count, withoutMesos.count) + off.count
    // A Mesos leader that has lost its quorum notices only when it next writes to its registry.
    if masters.count - lost < quorum || zooKeeperLeaders.count > 1 { return .down }
    if zooKeeperLeaders.isEmpty, zooKeeperReporters.count == masters.count { return .down }
    if serving.count >= quorum, elected.count == 1, mesosLeaders.count == 1 {
      return withMesos.count >= quorum ? nil : .unknown
    }
    // All that is missing could be on a master that has not reported.
    return answered.count + off.count == masters.count ? .down : .unknown
  }
}

extension HealthReport {
  /// The metrics of the node's Mesos master; nil where none answered.
  var masterMetrics: MesosMetrics? {
    func read() -> MesosMetrics? { probes[.mesosMaster].flatMap(MesosMetrics.init) }
    return cache?.value(of: HealthProbe.Kind.mesosMaster, read) ?? read()
  }
}
