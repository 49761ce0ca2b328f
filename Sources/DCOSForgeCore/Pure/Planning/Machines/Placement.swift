package import ForgeModel

/// An assignment of each node's VM to a hypervisor. An existing VM stays where it is. New VMs are
/// placed by total and allocated memory, because free memory differs each time it is read.
package struct Placement: Hashable, Sendable {
  package private(set) var hypervisors: [NodeName: String] = [:]
  /// The reason for each new VM's hypervisor, or none if the cluster has only one.
  package private(set) var reasons: [NodeName: String] = [:]
  /// The hypervisors, in the order of the cluster file.
  private var hosts: [Host]
  /// The first agent of each hypervisor, in the order of the cluster file.
  private var firstAgents: [NodeName] = []
  /// The next agent in the cluster file, whose address each agent probes to detect a conflict.
  package private(set) var nextAgents: [NodeName: NodeName] = [:]

  /// The nodes placed on one hypervisor. All memory values are in bytes.
  private struct Host: Hashable, Sendable {
    let spec: HypervisorSpec
    /// The memory that the cluster may use.
    let room: Int64
    var masters = 0
    var publicAgents = 0
    var memory: Int64 = 0
    var agentMemory: Int64 = 0

    /// Returns a sort key; the lowest gets the node. It ranks by whether the node's memory fits,
    /// then by the number of masters or public agents if the node is one, then by the share of
    /// memory in use divided by the hypervisor's `weight`.
    func rank(for node: NodeSpec) -> (Int, Int, Double) {
      let taken = memory + node.size.memory.bytes
      let limit = spec.allowsOvercommit ? spec.capacity?.bytes ?? .max : room
      let sameRoleCount =
        switch node.role {
        case .master: masters
        case .publicAgent: publicAgents
        case .agent, .bootstrap: 0
        }
      let share = Double(taken) / Double(max(1, room)) / Double(spec.weight)
      return (taken <= limit ? 0 : 1, sameRoleCount, share)
    }
  }

  /// Returns each host's total memory, less that of the running domains outside the cluster.
  package static func room(
    for spec: ClusterSpec, on hosts: [String: HostFacts], _ domains: [DomainRecord]
  ) -> [String: ByteCount] {
    var room = hosts.mapValues(\.memory)
    for domain in domains where domain.state == .running && domain.metadata?.cluster != spec.name {
      let memory =
        domain.unmanagedDomainMemory ?? domain.metadata?.parts[.memory].flatMap { ByteCount($0) }
      guard let memory, let left = room[domain.hypervisor] else { continue }
      room[domain.hypervisor] = ByteCount(bytes: left.bytes - memory.bytes)
    }
    return room
  }

  package init(_ spec: ClusterSpec, fixedHypervisors: [NodeName: String], room: [String: ByteCount])
  {
    hosts = spec.hypervisors.map {
      Host(spec: $0, room: min(room[$0.name]?.bytes ?? 0, $0.capacity?.bytes ?? .max))
    }
    for node in spec.nodes {
      if let hypervisor = fixedHypervisors[node.name] { put(node, on: hypervisor) }
    }
    let others = spec.nodes.filter { hypervisors[$0.name] == nil && $0.existing == nil }
    // The most constrained nodes are placed first: pinned nodes, then masters, then the rest.
    for node in others where node.hypervisor != nil { place(node) }
    for node in others where node.hypervisor == nil && node.role == .master { place(node) }
    for node in others where node.hypervisor == nil && node.role != .master { place(node) }
    let agents = spec.nodes.filter { $0.role.isAgent && $0.existing == nil }
    let first = Dictionary(agents.map { (self[$0.name], $0.name) }) { first, _ in first }
    firstAgents = spec.hypervisors.compactMap { first[$0.name] }
    for (agent, next) in zip(agents, agents.dropFirst()) { nextAgents[agent.name] = next.name }
  }

  /// Returns the nodes that `node` must reach before DC/OS is installed: the bootstrap node, the
  /// masters, and one agent on each hypervisor. Agents on existing machines are never peers,
  /// because they probe the other nodes themselves.
  package func peers(of node: NodeSpec, in spec: ClusterSpec) -> [NodeSpec] {
    let peers = spec.nodes(.bootstrap) + spec.nodes(.master) + firstAgents.compactMap(spec.node)
    return peers.filter { $0.name != node.name }
  }

  /// Returns the name of the node's hypervisor, which is empty for a single unnamed one.
  package subscript(node: NodeName) -> String { hypervisors[node] ?? "" }

  private mutating func put(_ node: NodeSpec, on hypervisor: String) {
    hypervisors[node.name] = hypervisor
    guard let index = hosts.firstIndex(where: { $0.spec.name == hypervisor }) else { return }
    hosts[index].memory += node.size.memory.bytes
    if node.role.isAgent { hosts[index].agentMemory += node.size.memory.bytes }
    if node.role == .master { hosts[index].masters += 1 }
    if node.role == .publicAgent { hosts[index].publicAgents += 1 }
  }

  /// Places the node on its best allowed host. A tie goes to the first in the cluster file.
  private mutating func place(_ node: NodeSpec) {
    let allowed = hosts.indices.filter { index in
      node.hypervisor.map { $0 == hosts[index].spec.name } ?? !hosts[index].spec.isClosed
    }
    guard let best = allowed.min(by: { hosts[$0].rank(for: node) < hosts[$1].rank(for: node) })
    else { return }
    put(node, on: hosts[best].spec.name)
    guard hosts.count > 1 else { return }
    reasons[node.name] =
      switch node.role {
      case _ where node.hypervisor != nil: "pinned in the cluster file"
      case .master: "fewest masters"
      case .publicAgent: "fewest public agents"
      case .agent, .bootstrap: "most free capacity"
      }
  }

  package func masters(on hypervisor: String) -> Int {
    hosts.first { $0.spec.name == hypervisor }?.masters ?? 0
  }

  /// Returns a sentence on whether the quorum and the agents survive the failure of one host.
  package func survival(of spec: ClusterSpec) -> String? {
    guard spec.hypervisors.count > 1 else { return nil }
    let masters = spec.nodes(.master).count
    let quorumCriticalHosts = spec.hypervisors.map(\.name).filter {
      self.masters(on: $0) * 2 >= masters
    }
    let agentsFitElsewhere = hosts.allSatisfy { lost in
      let left = hosts.filter { $0.spec.name != lost.spec.name && !$0.spec.isClosed }
      let unplacedMemory = left.reduce(lost.agentMemory) { remaining, host in
        let spareMemory = max(0, host.room - host.memory)
        return max(0, remaining - spareMemory)
      }
      return unplacedMemory == 0
    }
    return "If one host fails: "
      + (quorumCriticalHosts.isEmpty
        ? "the quorum holds"
        : "the quorum is lost if it is \(quorumCriticalHosts.joined(separator: " or "))")
      + "; its agents \(agentsFitElsewhere ? "fit" : "do not fit") on the other hosts."
  }
}
