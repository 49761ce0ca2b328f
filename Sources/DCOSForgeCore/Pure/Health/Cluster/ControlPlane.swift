import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol

/// The quorums and leaders of ZooKeeper and Mesos, as seen from all masters together. Only their
/// own responses count, so neither other checks nor ignored checks can affect the result.
struct ControlPlane {
  private let masters: [NodeSpec]
  /// The masters whose VM is stopped, missing or not the cluster's.
  private var stoppedMasters: Set<NodeName> = []
  /// The masters on which both ZooKeeper and Mesos responded or refused the connection.
  private var conclusiveMasters: Set<NodeName> = []
  private var zooKeeperReporters: Set<NodeName> = []
  private var mesosReporters: Set<NodeName> = []
  private var serving: Set<NodeName> = []
  private var zooKeeperLeaders: Set<NodeName> = []
  /// The masters whose replica of the Mesos log is voting. A replica whose state is unknown is
  /// neither here nor in `nonVotingReplicas`.
  private var votingReplicas: Set<NodeName> = []
  private var nonVotingReplicas: Set<NodeName> = []
  /// The Mesos masters that report being elected. `mesosLeaders` have also recovered the registry.
  private var elected: Set<NodeName> = []
  private var mesosLeaders: Set<NodeName> = []

  init(masters: [NodeSpec], observations: [NodeName: NodeObservation]) {
    self.masters = masters
    for name in masters.map(\.name) {
      guard let seen = observations[name] else { continue }
      switch (seen.reading, seen.machine) {
      case (.success(let reading), _): add(reading, of: name)
      case (.failure, .domain(.running)), (.failure, .existing), (.failure, .unknown): break
      case (.failure, .domain), (.failure, .absent), (.failure, .foreign):
        stoppedMasters.insert(name)
      }
    }
  }

  private mutating func add(_ reading: HealthReport, of name: NodeName) {
    let mesos = reading.probes[.mesosMaster]
    if reading.conclusiveZooKeeper != nil {
      zooKeeperReporters.insert(name)
      if reading.inconclusive(.mesosMaster) == nil { conclusiveMasters.insert(name) }
    }
    if let mode = reading.zooKeeper?.mode {
      serving.insert(name)
      if mode == .leader || mode == .standalone && masters.count == 1 {
        zooKeeperLeaders.insert(name)
      }
    }
    if mesos?.isRefused == true { nonVotingReplicas.insert(name) }
    guard let metrics = reading.masterMetrics, let isElected = metrics.isElected else { return }
    mesosReporters.insert(name)
    if metrics.isLogRecovered {
      votingReplicas.insert(name)
    } else {
      nonVotingReplicas.insert(name)
    }
    if isElected { elected.insert(name) }
    if metrics.isLeading { mesosLeaders.insert(name) }
  }

  /// Marks the failures that only a comparison of masters reveals: no leader, or several.
  func annotate(_ nodes: inout [NodeHealth]) {
    annotate(
      &nodes, .exhibitor, leaders: zooKeeperLeaders, of: zooKeeperReporters, "ZooKeeper leader")
    annotate(&nodes, .mesosMaster, leaders: elected, of: mesosReporters, "Mesos master is elected")
  }

  private func annotate(
    _ nodes: inout [NodeHealth], _ component: HealthComponent, leaders: Set<NodeName>,
    of reported: Set<NodeName>, _ what: String
  ) {
    let hasNoLeader = leaders.isEmpty && reported.count == masters.count
    guard leaders.count > 1 || hasNoLeader else { return }
    let names = leaders.sorted().map(\.description).joined(separator: ", ")
    let seen = hasNoLeader ? "no \(what)" : "more than one \(what): \(names)"
    let zooKeeperCode: FaultCode = hasNoLeader ? .noZooKeeperLeader : .twoZooKeeperLeaders
    let code: FaultCode = component == .mesosMaster ? .noMesosLeader : zooKeeperCode
    for index in nodes.indices where nodes[index].role == .master {
      guard hasNoLeader || leaders.contains(nodes[index].node) else { continue }
      for part in nodes[index].components.indices
      where nodes[index].components[part].component == component
        && nodes[index].components[part].state.isGood
      {
        nodes[index].components[part] = ComponentHealth(component, .fail(seen, code))
      }
    }
  }

  var hasZooKeeperQuorum: Bool { serving.count > masters.count / 2 && zooKeeperLeaders.count == 1 }

  /// The verdict `down` if ZooKeeper or Mesos lacks a quorum or a single leader, `unknown` if the
  /// reports do not settle that, or nil if both work.
  var outage: ClusterHealth.Verdict? {
    guard !masters.isEmpty else { return nil }
    let quorum = masters.count / 2 + 1
    let lost =
      max(zooKeeperReporters.count - serving.count, nonVotingReplicas.count) + stoppedMasters.count
    // Count the surviving masters instead of trusting the Mesos leader, which notices a lost quorum
    // only when it next writes to its registry.
    if masters.count - lost < quorum || zooKeeperLeaders.count > 1 { return .down }
    if zooKeeperLeaders.isEmpty, zooKeeperReporters.count == masters.count { return .down }
    if serving.count >= quorum, elected.count == 1, mesosLeaders.count == 1 {
      return votingReplicas.count >= quorum ? nil : .unknown
    }
    // Unless every master is accounted for, the missing leader or quorum could be on a master that
    // has not reported.
    return conclusiveMasters.count + stoppedMasters.count == masters.count ? .down : .unknown
  }
}

extension HealthReport {
  var masterMetrics: MesosMetrics? {
    probes[.mesosMaster].flatMap(MesosMetrics.init)
  }
}
