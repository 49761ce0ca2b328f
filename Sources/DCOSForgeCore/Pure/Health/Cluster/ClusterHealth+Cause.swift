import ForgeDCOS
import ForgeModel

/// This extension finds the failure that explains the cluster's verdict, and marks the failures
/// that result from it.
extension ClusterHealth {
  func rootCause(hasZooKeeperQuorum: Bool) -> HealthCause? {
    // A fault of a hypervisor takes priority, because it can cause any failure that the nodes
    // report.
    if let node = nodes.first(where: { $0.role == .master && $0.hostFault?.state == .fail }) {
      return HealthCause(node: node.node, component: .machine)
    }
    let outage =
      verdict == .down ? causeOfOutage(hasZooKeeperQuorum ? .mesosMaster : .exhibitor) : nil
    guard let first = outage ?? firstFailure(where: { _, _ in true }) else { return nil }
    // A blocked connection may be caused by the firewall or address of the node at the other end.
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

  /// Finds the cause of a lost ZooKeeper or Mesos quorum, considering only failures that keep a
  /// master out of that quorum.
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
      // An unsynchronized clock keeps DC/OS's units from starting but does not stop running ones,
      // so it counts as the cause only if the ZooKeeper or Mesos unit failed to start.
      case .clock: !isLogLost && node[store]?.units.isEmpty == false && !node.isStopped(store)
      case .exhibitor: !isLogLost
      default: true
      }
    }
  }

  /// Returns the first matching failure.
  ///
  /// Masters are searched first, then agents, then the bootstrap node, each in component order.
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

  /// Marks the failures that result from the root cause.
  ///
  /// On the cause's own node, these are the failures that the cause explains. If the cause is on a
  /// master, they also include the DC/OS components on agents, and those on other masters that
  /// follow the cause in troubleshooting order. A failure on one agent never explains a failure on
  /// another. VMs whose hypervisor does not respond, or has a fault that affects them all, are
  /// marked together.
  static func annotate(_ nodes: inout [NodeHealth], waitingOn cause: HealthCause) {
    let causeIsMaster = nodes.contains {
      $0.node == cause.node && $0.tier(of: cause.component) == .master
    }
    let unreachableHypervisor = nodes.lazy.filter {
      $0.node == cause.node && $0.hasUnreachableHypervisor
    }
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
        // Of the components on a master, an agent's services depend only on ZooKeeper, Mesos and
        // DNS.
        let isLater =
          nodes[index].role == .master
          ? component > cause.component || nodes[index].waitsForQuorum.contains(component)
          : cause.component <= .dnsForwarder || component >= .otherUnits
        let follows: Bool
        if nodes[index].node == cause.node {
          follows =
            cause.component.explains(component) && (causeIsMaster || nodes[index].role != .master)
        } else {
          let sharesHypervisor =
            nodes[index].machine == unreachableHypervisor && nodes[index][.machine]?.state == .fail
          let dependsOnMaster =
            causeIsMaster && component.isDCOSService && cause.component != .docker && isLater
          follows = sharesHypervisor || dependsOnMaster
        }
        if follows { nodes[index].components[part].waitsOn = cause }
      }
    }
  }
}

extension NodeHealth {
  /// Returns the role of the nodes that are affected if this component fails on this node.
  ///
  /// A master's broken connection to an agent counts as an agent failure, because only that agent
  /// is lost.
  fileprivate func tier(of component: HealthComponent) -> NodeRole {
    let affectsOnlyAgents = component == .connectivity && !isCutOffFromMaster
    return role.isAgent || affectsOnlyAgents ? .agent : role
  }

  /// Ranks nodes that fail the same check.
  ///
  /// The node with the lowest rank is the most likely cause.
  fileprivate func rank(_ component: HealthComponent) -> Int {
    // A server that is running but has no quorum ranks last, because it is waiting for a server
    // that is down.
    if waitsForQuorum.contains(component) { return 4 }
    if self[component]?.isStarting == true { return 3 }
    if component == .exhibitor, zooKeeper != nil { return 2 }
    return isStopped(component) ? 0 : 1
  }
}
