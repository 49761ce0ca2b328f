import ForgeDCOS
import ForgeModel

/// Which failure explains the verdict, and which others follow from it.
extension ClusterHealth {
  func rootCause(hasZooKeeperQuorum: Bool) -> HealthCause? {
    // The host comes first: whatever the nodes report may follow from it.
    if let node = nodes.first(where: { $0.role == .master && $0.hostFault?.state == .fail }) {
      return HealthCause(node: node.node, component: .machine)
    }
    let outage =
      verdict == .down ? causeOfOutage(hasZooKeeperQuorum ? .mesosMaster : .exhibitor) : nil
    guard let first = outage ?? firstFailure(where: { _, _ in true }) else { return nil }
    // The rule that blocks a path may be on its other end.
    if first.component == .connectivity {
      return firstFailure { node, check in
        [.address, .firewall].contains(check) && (outage == nil || node.role == .master)
      } ?? first
    }
    guard outage == nil, self[first]?.isStarting == true else { return first }
    return firstFailure { node, check in
      check < .exhibitor && startup(of: check, on: node.node) == nil
        || check != .otherUnits && node.isStopped(check)
    } ?? first
  }

  /// Only what keeps a master out of the quorum that is lost.
  private func causeOfOutage(_ store: HealthComponent) -> HealthCause? {
    let unhealthy = nodes.filter { $0[store]?.state.isGood == false }
    let missing = unhealthy.filter { !$0.waitsForQuorum.contains(store) }
    let suspects = (missing.isEmpty ? unhealthy : missing).map(\.node)
    return firstFailure { node, check in
      guard node.tier(of: check) == .master, check <= store else { return false }
      let isLogLost = missing.contains { $0[store]?.codes == [.replicatedLogLost] }
      if check == .firewall || check == .connectivity { return !isLogLost }
      guard suspects.contains(node.node) else { return false }
      return switch check {
      case .docker: false
      // DC/OS's units refuse to start without a synchronized clock, but keep running.
      case .clock: !isLogLost && node[store]?.units.isEmpty == false && !node.isStopped(store)
      case .exhibitor: !isLogLost
      default: true
      }
    }
  }

  /// In the order of components over all masters, then all agents, then the bootstrap node.
  private func firstFailure(where counts: (NodeHealth, HealthComponent) -> Bool) -> HealthCause? {
    let failing = nodes.filter { $0.state == .fail }
    for tier in [NodeRole.master, .agent, .bootstrap] {
      for component in HealthComponent.allCases {
        let failed = failing.filter {
          $0[component]?.state == .fail && $0.tier(of: component) == tier && counts($0, component)
        }
        if let node = failed.min(by: { $0.rank(component) < $1.rank(component) }) {
          return HealthCause(node: node.node, component: component)
        }
      }
    }
    return nil
  }

  /// Marks the failures that follow from the cause.
  ///
  /// They are what it explains on its own node, and, when it is on a master, DC/OS's parts
  /// elsewhere: those that come later on other masters, and those on agents. Agents do not wait
  /// for each other. Machines of one silent host wait together, as do those with one host fault.
  static func annotate(_ nodes: inout [NodeHealth], waitingOn cause: HealthCause) {
    let causeIsMaster = nodes.contains {
      $0.node == cause.node && $0.tier(of: cause.component) == .master
    }
    let silentHost = nodes.lazy.filter { $0.node == cause.node && $0.hasSilentHost }
      .map(\.machine).first
    let hostFault = nodes.first { $0.node == cause.node && cause.component == .machine }?.hostFault
    for index in nodes.indices {
      if hostFault?.state == .fail, nodes[index].hostFault == hostFault,
        nodes[index].node != cause.node
      {
        for part in nodes[index].components.indices
        where !nodes[index].components[part].state.isGood {
          nodes[index].components[part].waitsOn = cause
        }
        continue
      }
      for part in nodes[index].components.indices
      where nodes[index].components[part].state == .fail {
        let component = nodes[index].components[part].component
        // An agent's own services need only a master's ZooKeeper, Mesos and DNS.
        let isLater =
          nodes[index].role == .master
          ? component > cause.component || nodes[index].waitsForQuorum.contains(component)
          : cause.component <= .dnsForwarder || component >= .otherUnits
        let follows =
          nodes[index].node == cause.node
          ? cause.component.explains(component) && (causeIsMaster || nodes[index].role != .master)
          : nodes[index].machine == silentHost && nodes[index][.machine]?.state == .fail
            || causeIsMaster && component.isOfDCOS && cause.component != .docker && isLater
        if follows { nodes[index].components[part].waitsOn = cause }
      }
    }
  }
}

extension NodeHealth {
  /// Whom a failure of the check concerns: a master's path to an agent costs only that agent.
  fileprivate func tier(of component: HealthComponent) -> NodeRole {
    role.isAgent || component == .connectivity && !isCutOffFromMaster ? .agent : role
  }

  /// Among nodes that fail the same check, the lowest is the cause.
  fileprivate func rank(_ component: HealthComponent) -> Int {
    // A server that runs and finds no quorum waits for one that does not run.
    if waitsForQuorum.contains(component) { return 4 }
    if self[component]?.isStarting == true { return 3 }
    if component == .exhibitor, zooKeeper != nil { return 2 }
    return isStopped(component) ? 0 : 1
  }
}
