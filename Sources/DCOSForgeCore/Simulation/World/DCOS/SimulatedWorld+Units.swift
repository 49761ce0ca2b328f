package import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePorts

/// The uptime of a node's systemd units, and the ports that they listen on.
extension SimulatedWorld {
  /// Returns the time since the component's unit started, or nil if it is stopped or has failed. A
  /// unit that is still waiting for a quorum or a leader counts as started.
  package func unitAge(_ component: HealthComponent, on node: SimulatedNode) -> Duration? {
    guard node.isUp, !faults.contains(.componentFails(node.name, component)),
      !isDown(component, on: node),
      HealthComponent.list(for: node.installedRole ?? .bootstrap).contains(component)
    else { return nil }
    let started: Moment? =
      switch component {
      case .clock: node.booted
      case .docker: node.isSatisfied("docker:service") ? node.booted : nil
      case .exhibitor: node.exhibitorStarted
      case .mesosAgent where node.isFenced || node.isGone || node.attributes.isIncompatible: nil
      case .mesosMaster, .mesosAgent:
        node.dcosStarted.map { max($0, node.mesosStarted, node.electing) }
      default: component.isDCOSService ? node.dcosStarted : nil
      }
    return started.map { now.since($0) }
  }

  /// Returns the sorted TCP ports on which DC/OS or its installer listens for other nodes. They
  /// come from `gen/dcos-config.yaml` and `packages/` in dcos/dcos.
  package func listeningPorts(of node: SimulatedNode) -> [Int] {
    guard node.isListening else { return [] }
    var ports: [Int] = []
    func add(_ component: HealthComponent, _ numbers: Int..., if listens: Bool = true) {
      if listens, unitAge(component, on: node) != nil { ports += numbers }
    }
    if let serving = node.serving { add(.docker, serving.port, if: now >= node.dockerStarted) }
    add(.dnsForwarder, 62501)
    add(.mesosAgent, 5051)
    add(.agentRouter, 61001)
    guard node.installedRole == .master, let address = node.address else { return ports.sorted() }
    let hasPeers = ensemble.members.count > 1
    add(.exhibitor, 8181)
    add(.exhibitor, 2181, if: node.runsZooKeeper)
    add(.exhibitor, 3888, if: node.runsZooKeeper && hasPeers)
    add(.exhibitor, 2888, if: mode(of: address) == .leader)
    add(.mesosMaster, 5050, if: runsMesosMaster(node))
    guard node.isSettled else { return ports.sorted() }
    let version = DCOSVersion(release(of: node)) ?? .default
    add(.adminRouter, 80, 443)
    add(.otherUnits, 26257, if: version >= DCOSVersion(1, 13, 0))
    add(.otherUnits, 2379, 2380, if: version >= DCOSVersion(2, 1, 0))
    guard let leader = ensemble.mesosLeader, ensemble.serving.contains(address) else {
      return ports.sorted()
    }
    add(.marathon, 8080)
    add(.jobs, 9000)
    // The simulated Marathon and Metronome have their leader on the same master as Mesos.
    add(.marathon, 15101, if: leader == address)
    add(.jobs, 15201, if: leader == address)
    return ports.sorted()
  }
}
