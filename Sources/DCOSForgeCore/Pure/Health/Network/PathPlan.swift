import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// Assigns the node-to-node connectivity probes, so that the number that any node sends or receives
/// stays bounded as the cluster grows.
package struct PathPlan: Sendable {
  /// At most this many agents probe the masters and are probed by them.
  static let agentLimit = 32
  /// Each agent probes at most this many other agents. It probes only agents of its own role,
  /// because public agents may be in a DMZ.
  static let peerLimit = 3

  package private(set) var targets: [NodeName: [HealthRequest.Target]] = [:]
  /// Describes how the probes were limited to a sample. It is nil if every path is probed.
  package private(set) var sampling: String?

  /// Plans the probes for the given hour. The sample of agents changes once an hour, which leaves
  /// enough time for a monitoring alert to fire.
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
