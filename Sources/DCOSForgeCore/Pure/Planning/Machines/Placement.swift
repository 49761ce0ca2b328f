package import ForgeModel

/// The hypervisor of each node's machine: where it stands, or where it will be made.
///
/// A machine that stands stays where it is. The others are placed by the size of the hosts and what
/// is promised there, not by what is free at the moment: that differs at each look.
package struct Placement: Hashable, Sendable {
  /// The names of the hypervisors, by node.
  package private(set) var hypervisors: [NodeName: String] = [:]
  /// Why each machine that is to be made goes there; empty with one hypervisor.
  package private(set) var reasons: [NodeName: String] = [:]
  /// In the order of the file.
  private var hosts: [Host]
  /// The first agent of the file on each hypervisor.
  private var firstAgents: [NodeName] = []
  /// The agent that follows each in the file; it looks whether another machine has that address.
  package private(set) var nextAgents: [NodeName: NodeName] = [:]

  /// A host with what is placed on it; memory is in bytes.
  private struct Host: Hashable, Sendable {
    let spec: HypervisorSpec
    /// The memory that the cluster can have there.
    let room: Int64
    var masters = 0
    var publicAgents = 0
    var memory: Int64 = 0
    var agentMemory: Int64 = 0

    /// The host with the lowest rank gets the node: one with room, with the fewest of its kind
    /// where there are few of these, and then the emptiest.
    func rank(for node: NodeSpec) -> (Int, Int, Double) {
      let taken = memory + node.size.memory.bytes
      let limit = spec.allowsOvercommit ? spec.capacity?.bytes ?? .max : room
      let alike = node.role == .master ? masters : node.role == .publicAgent ? publicAgents : 0
      let share = Double(taken) / Double(max(1, room)) / Double(spec.weight)
      return (taken <= limit ? 0 : 1, alike, share)
    }
  }

  /// The memory of each host that is not promised to the running domains of others.
  package static func room(
    for spec: ClusterSpec, on hosts: [String: HostFacts], _ domains: [DomainRecord]
  ) -> [String: ByteCount] {
    var room = hosts.mapValues(\.memory)
    for domain in domains where domain.state == .running && domain.metadata?.cluster != spec.name {
      let memory =
        domain.unmarkedMemory ?? domain.metadata?.parts[.memory].flatMap { ByteCount($0) }
      guard let memory, let left = room[domain.hypervisor] else { continue }
      room[domain.hypervisor] = ByteCount(bytes: left.bytes - memory.bytes)
    }
    return room
  }

  /// Places the nodes of a cluster.
  ///
  /// - Parameters:
  ///   - standing: The hypervisors of machines that stay where they are.
  ///   - room: The memory that others leave on each host.
  package init(_ spec: ClusterSpec, standing: [NodeName: String], room: [String: ByteCount]) {
    hosts = spec.hypervisors.map {
      Host(spec: $0, room: min(room[$0.name]?.bytes ?? 0, $0.capacity?.bytes ?? .max))
    }
    for node in spec.nodes {
      if let hypervisor = standing[node.name] { put(node, on: hypervisor) }
    }
    let others = spec.nodes.filter { hypervisors[$0.name] == nil && $0.existing == nil }
    // Those with the least choice come first.
    for node in others where node.hypervisor != nil { place(node) }
    for node in others where node.hypervisor == nil && node.role == .master { place(node) }
    for node in others where node.hypervisor == nil && node.role != .master { place(node) }
    let agents = spec.nodes.filter { $0.role.isAgent && $0.existing == nil }
    let first = Dictionary(agents.map { (self[$0.name], $0.name) }) { first, _ in first }
    firstAgents = spec.hypervisors.compactMap { first[$0.name] }
    for (agent, next) in zip(agents, agents.dropFirst()) { nextAgents[agent.name] = next.name }
  }

  /// The nodes that a node must reach before DC/OS is installed: the bootstrap node, the masters,
  /// and one agent on each hypervisor.
  ///
  /// An existing machine that is an agent looks for the others itself.
  package func peers(of node: NodeSpec, in spec: ClusterSpec) -> [NodeSpec] {
    let peers = spec.nodes(.bootstrap) + spec.nodes(.master) + firstAgents.compactMap(spec.node)
    return peers.filter { $0.name != node.name }
  }

  /// The name of a node's hypervisor; empty for the only one.
  package subscript(node: NodeName) -> String { hypervisors[node] ?? "" }

  private mutating func put(_ node: NodeSpec, on hypervisor: String) {
    hypervisors[node.name] = hypervisor
    guard let index = hosts.firstIndex(where: { $0.spec.name == hypervisor }) else { return }
    hosts[index].memory += node.size.memory.bytes
    if node.role.isAgent { hosts[index].agentMemory += node.size.memory.bytes }
    if node.role == .master { hosts[index].masters += 1 }
    if node.role == .publicAgent { hosts[index].publicAgents += 1 }
  }

  /// Of equal hosts the first in the file gets the node.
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

  /// The masters that are on a hypervisor.
  package func masters(on hypervisor: String) -> Int {
    hosts.first { $0.spec.name == hypervisor }?.masters ?? 0
  }

  /// What the loss of one host does, in words; nil with one hypervisor.
  package func survival(of spec: ClusterSpec) -> String? {
    guard spec.hypervisors.count > 1 else { return nil }
    let masters = spec.nodes(.master).count
    let vital = spec.hypervisors.map(\.name).filter { self.masters(on: $0) * 2 >= masters }
    let isRoomy = hosts.allSatisfy { lost in
      let left = hosts.filter { $0.spec.name != lost.spec.name && !$0.spec.isClosed }
      return left.reduce(lost.agentMemory) { max(0, $0 - max(0, $1.room - $1.memory)) } == 0
    }
    return "If one host fails: "
      + (vital.isEmpty
        ? "the quorum holds" : "the quorum is lost if it is \(vital.joined(separator: " or "))")
      + "; its agents \(isRoomy ? "fit" : "do not fit") on the other hosts."
  }
}
