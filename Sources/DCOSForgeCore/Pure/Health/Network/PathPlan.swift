import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// The node-to-node probes, whose number per node stays bounded as the cluster grows.
package struct PathPlan: Sendable {
  /// The maximum number of agents that probe the masters and are probed by them.
  static let agentLimit = 32
  /// The maximum number of other agents that an agent probes. Private and public agents probe only
  /// their own kind, because public agents may be in a DMZ.
  static let peerLimit = 3

  package private(set) var targets: [NodeName: [HealthRequest.Target]] = [:]
  /// A note on which connections are probed, or nil if all are.
  package private(set) var sampling: String?

  /// Plans the probes. A large cluster's sample of agents changes only with `hour`, so that a
  /// failure is reported for long enough to fire a monitoring alert.
  package init(_ spec: ClusterSpec, hour: Int) {
    let masters = spec.nodes(.master)
    let agents = spec.nodes.filter(\.role.isAgent)
    let first = agents.count > Self.agentLimit ? max(0, hour) * Self.agentLimit : 0
    let sample = (0..<min(agents.count, Self.agentLimit)).map {
      agents[(first + $0) % agents.count]
    }
    for master in masters { add(from: master, to: masters + sample, spec) }
    for agent in sample { add(from: agent, to: masters, spec) }
    for node in masters + sample { add(from: node, to: spec.nodes(.bootstrap), spec) }
    var limits: [String] = []
    for ring in [spec.nodes(.agent), spec.nodes(.publicAgent)] where ring.count > 1 {
      let steps = 1...min(Self.peerLimit, ring.count - 1)
      for (index, agent) in ring.enumerated() {
        add(from: agent, to: steps.map { ring[(index + $0) % ring.count] }, spec)
      }
      if steps.count < ring.count - 1 { limits = ["each agent probes \(Self.peerLimit) others"] }
    }
    if sample.count < agents.count {
      limits.append(
        "the masters probe \(sample.count) of \(agents.count) agents each hour, or those of --node")
    }
    sampling = limits.isEmpty ? nil : limits.joined(separator: "; ")
  }

  private mutating func add(from source: NodeSpec, to others: [NodeSpec], _ spec: ClusterSpec) {
    for target in others where target.name != source.name {
      let ports =
        target.role == .bootstrap
        ? [Int(spec.dcos.port)]
        : ClusterPort.list(from: source.role, to: target.role, spec.dcos.version).map(\.rawValue)
      targets[source.name, default: []].append(.init(target.address, ports: ports))
    }
  }
}
