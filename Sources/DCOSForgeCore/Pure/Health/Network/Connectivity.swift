import Algorithms
import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// An evaluation of each node's TCP probes against the state that their targets report. A probe
/// that fails because its target node or service is down is not a network failure.
struct Connectivity {
  private struct Peer {
    var spec: NodeSpec
    var health: NodeHealth
    var report: HealthReport

    func listener(_ port: Int) -> HealthReport.Listener? {
      report.listeners.first { $0.port == port && $0.accepts(at: spec.address) }
    }
  }

  private struct BlockedPath {
    var target: Peer
    var number: Int
    var reason: String
    /// The DC/OS port that was probed, or nil for the web server on the bootstrap node.
    var port: ClusterPort? { target.spec.role == .bootstrap ? nil : ClusterPort(rawValue: number) }
  }

  /// Short reasons for the connect(2) errors that a route or packet filter causes. A blackhole
  /// route yields EINVAL (ip-route(8)).
  private static let routingErrors = [
    "No route to host": "no route", "Network is unreachable": "no route",
    "Invalid argument": "blackhole route", "Permission denied": "prohibited",
    "Operation not permitted": "prohibited",
  ]
  /// The time that a service may need after its start to bind its port.
  private static let settledSeconds: Int64 = 45

  private var peers: [String: Peer] = [:]
  private var counts: [NodeRole: Int] = [:]

  /// Adds the connectivity results to each node's health. The arrays must be in the same order.
  static func annotate(_ nodes: inout [NodeHealth], _ specs: [NodeSpec], _ reports: [HealthReport?])
  {
    guard reports.contains(where: { $0?.failedPortProbes.isEmpty == false }) else { return }
    var cluster = Connectivity()
    for (index, spec) in specs.enumerated() {
      cluster.counts[spec.role, default: 0] += 1
      cluster.peers[spec.address.description] = reports[index].map {
        Peer(spec: spec, health: nodes[index], report: $0)
      }
    }
    for index in nodes.indices where reports[index]?.failedPortProbes.isEmpty == false {
      guard let source = cluster.peers[specs[index].address.description] else { continue }
      cluster.annotate(&nodes[index], source)
    }
    cluster.markDeadListeners(&nodes)
    cluster.markOutdatedFilters(&nodes)
  }

  /// Fails the `firewall` check of a node that others cannot reach, if its filter is outdated.
  private func markOutdatedFilters(_ nodes: inout [NodeHealth]) {
    let cutOff = Set(nodes.filter { $0[.connectivity]?.state == .fail }.map(\.node))
    let targets = Set(
      peers.values.filter { cutOff.contains($0.spec.name) }.flatMap(\.report.failedPortProbes)
        .compactMap { peers[$0.server]?.spec.name })
    for index in nodes.indices where targets.contains(nodes[index].node) {
      let checks = nodes[index].components
      guard let part = checks.firstIndex(where: { $0.codes.contains(.filterOutdated) }) else {
        continue
      }
      nodes[index].components[part] = ComponentHealth(
        .firewall, .fail(checks[part].evidence, .filterOutdated))
    }
  }

  /// Warns about ZooKeeper servers that do not listen on the election port. ZooKeeper keeps serving
  /// after its election listener has exited (`QuorumCnxManager.java`).
  private func markDeadListeners(_ nodes: inout [NodeHealth]) {
    let port = ClusterPort.zooKeeperElection.rawValue
    let serving = peers.values.filter {
      !$0.report.listeners.isEmpty && $0.health[.exhibitor]?.state == .ok
    }
    let dead = serving.filter { $0.listener(port) == nil }.map(\.spec.name)
    // If no server listens on this port, the ensemble has a single server or uses a different port.
    guard dead.count < serving.count else { return }
    let seen = "ZooKeeper does not listen on TCP \(port), and cannot vote until it is restarted"
    for index in nodes.indices where dead.contains(nodes[index].node) {
      nodes[index].add(.warn(seen), to: .connectivity)
      nodes[index].replicas?.problems[.zooKeeper] = seen
    }
  }

  private func annotate(_ node: inout NodeHealth, _ source: Peer) {
    var blocked: [BlockedPath] = []
    var isIncomplete = false
    for knock in source.report.failedPortProbes {
      guard let target = peers[knock.server], target.spec.name != node.node else { continue }
      if knock.lostPacketSize != nil { continue }
      var path = BlockedPath(target: target, number: knock.port, reason: "")
      guard knock.isRefused ? wasListening(path, for: source) : wouldRespond(path) else { continue }
      let reason =
        knock.isRefused
        ? "rejected" : knock.status == 124 ? "timed out" : Self.routingErrors[knock.error]
      isIncomplete = isIncomplete || knock.status == 125
      if knock.status == 125, target.spec.role == .master {
        node.replicas?.problems[.zooKeeper] = Replicas.unverifiedPaths
      }
      if knock.status == 69 {
        node.add(.warn("not checked: \(knock.error)", .probeFailed), to: .connectivity)
      }
      guard let reason,
        !blocked.contains(where: {
          $0.number == knock.port && $0.target.spec.name == target.spec.name
        })
      else { continue }
      path.reason = reason
      blocked.append(path)
      if let port = path.port { node.replicas?.blocked[target.spec.name, default: []].append(port) }
    }
    node.isCutOffFromMaster = blocked.contains {
      $0.target.spec.role == .master && impact(of: $0, from: source, among: blocked).state == .fail
    }
    if !blocked.isEmpty {
      node.add(finding(blocked, from: source), to: .connectivity)
    } else if isIncomplete {
      node.add(source.report.timedOut("a TCP probe"), to: .connectivity)
    }
    markLargePacketLoss(&node, source)
  }

  /// Reports paths that drop large packets because of a small MTU. Mesos's pings still pass on such
  /// a path, so agents stay registered while larger messages never arrive.
  private func markLargePacketLoss(_ node: inout NodeHealth, _ source: Peer) {
    let failedPortProbes = source.report.failedPortProbes.filter { $0.lostPacketSize != nil }
    let targets = failedPortProbes.compactMap { peers[$0.server] }
    guard let mtu = failedPortProbes.first?.lostPacketSize, !targets.isEmpty else { return }
    let masters = targets.filter { $0.spec.role == .master }
    // Packet loss affects all ports, so it blocks every data store that the masters replicate.
    for master in masters {
      node.replicas?.blocked[master.spec.name, default: []] += ReplicatedStore.allCases.flatMap(
        \.ports)
    }
    let involvesLeader = ([source] + targets).contains {
      $0.report.masterMetrics?.isElected == true
    }
    let state: HealthState = involvesLeader ? .fail : .warn
    guard state > (node[.connectivity]?.state ?? .ok) else { return }
    let isBetweenMasters = source.spec.role == .master && !masters.isEmpty
    node.isCutOffFromMaster = involvesLeader && isBetweenMasters
    let cost = isBetweenMasters ? "the masters cannot replicate" : "large tasks cannot start"
    let seen =
      "small packets pass to and from \(targets.map(\.spec.name).nodeSet), but large ones do "
      + "not: the path's MTU is below the node's \(mtu)" + (involvesLeader ? ", so \(cost)" : "")
    node.add(Observation(state, seen, [.pathMTU]), to: .connectivity)
  }

  /// Returns whether the target was certainly listening, so that a refusal came from a filter.
  private func wasListening(_ path: BlockedPath, for source: Peer) -> Bool {
    let target = path.target
    let component = path.port?.component ?? .installer
    guard target.listener(path.number) != nil else { return false }
    // These ports are bound only after a leader election, which may have finished after the probe.
    if [.zooKeeperQuorum, .marathonDriver, .metronomeDriver].contains(path.port) { return false }
    // A busy target node may report its service's uptime well after its port was probed, so that
    // delay is subtracted from the uptime.
    let delay = max(0, (target.report.time?.ended ?? 0) - (source.report.time?.began ?? 0)) / 1000
    let age = target.report.age(of: component, on: target.spec.role).map { $0 - delay }
    let isServiceHealthy = target.health[component]?.state.isGood == true
    return isServiceHealthy ? (age ?? .max) > Self.settledSeconds : (age ?? 0) > Startup.seconds
  }

  /// Returns whether the target was up, and so would have accepted or refused a connection.
  private func wouldRespond(_ path: BlockedPath) -> Bool {
    let target = path.target
    guard let port = path.port else { return target.health[.installer]?.state == .ok }
    if let unit = port.optionalUnit, target.report.units[unit] == nil { return false }
    if let listener = target.listener(path.number) {
      // A full listen queue indicates a hung service, which the service's own check reports.
      return !listener.isFull || target.health[port.component]?.state == .ok
    }
    return target.health.runsZooKeeper || target.report.probes[.mesosAgent]?.isGood == true
  }

  /// Summarizes what `source` cannot reach, with failures before warnings.
  private func finding(_ blocked: [BlockedPath], from source: Peer) -> Observation {
    let ordered = (ClusterPort.allCases.map(Optional.some) + [nil]).flatMap { port in
      blocked.filter { $0.port == port }
    }
    let judged = ordered.map { (path: $0, impact: impact(of: $0, from: source, among: blocked)) }
    let ports = judged.gathered { "\($0.path.number) \($0.path.reason) \($0.impact.seen)" }.map {
      (path: $0[0].path, impact: $0[0].impact, targets: names($0.map(\.path.target), from: source))
    }
    let ranked =
      ports.filter { $0.impact.state == .fail } + ports.filter { $0.impact.state != .fail }
    let clauses = ranked.gathered { "\($0.targets) \($0.path.reason)" }.map { same -> String in
      let numbers = same.map(\.path.number).sorted().map(String.init).joined(separator: ", ")
      let costs = same.map(\.impact.seen).uniqued(on: \.self).prefix(2)
      return "cannot reach \(same[0].targets) on TCP \(numbers) (\(same[0].path.reason)): "
        + costs.joined(separator: ", and ")
    }
    let more = clauses.count > 4 ? ["and \(clauses.count - 4) more"] : []
    let worst = ranked[0].impact
    return Observation(
      worst.state, (clauses.prefix(4) + more).joined(separator: "; "),
      worst.codes.isEmpty ? [.pathBlocked] : worst.codes)
  }

  private func peerCount(of source: Peer) -> Int {
    let others = counts[source.spec.role, default: 1] - 1
    return source.spec.role == .master ? others : min(others, PathPlan.peerLimit)
  }

  /// Names the targets of a blocked path. If they are all of the node's peers, every node gets the
  /// same wording, so that the report can merge the findings.
  private func names(_ targets: [Peer], from source: Peer) -> String {
    let role = source.spec.role
    guard targets.count > 1, targets.count == peerCount(of: source),
      targets.allSatisfy({ $0.spec.role == role })
    else { return targets.map(\.spec.name).nodeSet }
    return role == .master ? "the other masters" : "the other agents"
  }

  /// Returns a failure if the blocked path stops work now, or a warning if it would do so later.
  private func impact(
    of path: BlockedPath, from source: Peer, among blocked: [BlockedPath]
  ) -> Observation {
    let target = path.target
    let masters = counts[.master, default: 0]
    let isLeader = source.report.masterMetrics?.isElected == true
    func count(_ port: ClusterPort) -> Int {
      blocked.count { $0.port == port && $0.target.spec.role == target.spec.role }
    }
    guard let port = path.port else { return .warn("this node cannot be reinstalled or upgraded") }
    switch port {
    case .zooKeeperElection, .zooKeeperQuorum:
      return [source, target].contains { $0.report.zooKeeper == .notServing }
        ? .fail("ZooKeeper cannot join a quorum", .portsSilent)
        : .warn("ZooKeeper's next election may fail", .portsSilent)
    case .zooKeeperClient:
      return count(port) == masters
        ? .fail("this agent cannot find the Mesos leader")
        : .warn("ZooKeeper clients cannot fail over there")
    case .mesosMaster where target.report.masterMetrics?.isElected == true:
      return .fail(
        source.spec.role.isAgent
          ? "no task can start here" : "this master is cut off from the Mesos leader")
    case .mesosMaster where source.spec.role.isAgent:
      return .warn("no task could start here after a failover")
    case .mesosMaster:
      return isLeader && masters - count(port) <= masters / 2
        ? .fail("the Mesos leader cannot write its registry")
        : .warn("Mesos's log may have no quorum after a failover")
    case .mesosAgent where source.spec.role.isAgent:
      let isCutOff = min(count(port), count(.dcosNet)) == peerCount(of: source)
      return isCutOff && source.spec.role == .agent
        ? .fail("its tasks are cut off") : .warn("their tasks may not reach each other")
    case .mesosAgent:
      return isLeader
        ? .fail("no task can start there") : .warn("no task could start there after a failover")
    case .marathonDriver, .metronomeDriver:
      let name = port == .marathonDriver ? "Marathon" : "Metronome"
      return isLeader && target.listener(path.number) != nil
        ? .fail("\(name) gets no offers") : .warn("\(name) may get no offers after a failover")
    case .etcdPeer: return .warn("etcd cannot replicate there")
    case .cockroachDB: return .warn("CockroachDB cannot replicate there")
    case .etcdClient: return .warn("Calico cannot use that etcd member")
    case .marathon, .metronome: return .warn("API requests cannot be forwarded to a leader there")
    case .exhibitor: return .warn("services that wait for Exhibitor may not start")
    case .agentRouter: return .warn("logs and metrics from there are unavailable")
    case .dcosNet: return .warn("dcos-net cannot exchange DNS and VIP records")
    }
  }
}
