import ForgeDCOS
import ForgeModel

/// The TCP paths between nodes, and what depends on them.
///
/// The ports are from dcos/dcos `gen/dcos-config.yaml`. They are repeated here so that the world
/// can contradict the health checks.
extension SimulatedWorld {
  /// Whether packets arrive, whether or not anything listens; none arrive at a VM that is off.
  package func reaches(from source: SimulatedNode, to target: SimulatedNode, port: Int) -> Bool {
    guard source.isUp, target.isUp else { return false }
    return source.disk == target.disk
      || !isCutOff(source.disk) && !isCutOff(target.disk) && !drops(source.name, target.name, port)
  }

  private func drops(_ source: NodeName, _ target: NodeName, _ port: Int) -> Bool {
    faults.contains { fault in
      switch fault {
      case .pathBlocked(source, target, let blocked): blocked == nil || blocked == port
      case .portsBlocked(target): [2181, 2888, 3888].contains(port)
      case .portsBlocked(source): [2888, 3888].contains(port)
      default: false
      }
    }
  }

  /// Whether no fault drops the packets; the state of the two VMs is left to the caller.
  func isOpen(_ source: IPv4Address, _ target: IPv4Address, _ port: Int) -> Bool {
    guard !faults.isEmpty, source != target, let from = name(at: source), let to = name(at: target)
    else { return true }
    return !drops(from, to, port)
  }

  private func machine(at address: IPv4Address) -> SimulatedNode? {
    disk(at: address).flatMap { machines[$0] }
  }

  // MARK: ZooKeeper

  /// The server with the higher ID closes a connection and calls back (`QuorumCnxManager.java`).
  ///
  /// Pessimistic: one direction is enough when that server happens to call first.
  private func exchangeVotes(_ one: IPv4Address, _ other: IPv4Address) -> Bool {
    isOpen(one, other, 3888) && isOpen(other, one, 3888)
  }

  /// The members that could elect and then follow the candidate, itself included.
  func voters(for candidate: IPv4Address, among members: [IPv4Address]) -> [IPv4Address] {
    members.filter { exchangeVotes($0, candidate) && isOpen($0, candidate, 2888) }
  }

  func zooKeeperCandidates(among members: [IPv4Address]) -> [IPv4Address] {
    members.filter { voters(for: $0, among: members).count >= ensemble.quorum }
  }

  /// A follower needs only 2888.
  ///
  /// One that joins must first hear of the leader from the leader
  /// itself and from a quorum (`FastLeaderElection.java`).
  func canFollow(_ member: IPv4Address) -> Bool {
    guard let leader = ensemble.leader, isOpen(member, leader, 2888) else { return false }
    let serving = ensemble.serving
    return serving.contains(member)
      || exchangeVotes(member, leader)
        && serving.count { exchangeVotes(member, $0) } >= min(serving.count, ensemble.quorum)
  }

  // MARK: Mesos

  /// Both directions count, because libprocess replies over a connection of its own.
  func canWriteLog(_ master: IPv4Address, replicas: [IPv4Address]) -> Bool {
    replicas.count { isOpen(master, $0, 5050) && isOpen($0, master, 5050) } >= ensemble.quorum
  }

  /// Whether a task that is launched on the agent now would run; drains are not considered.
  package func taskWouldStart(on agent: SimulatedNode) -> Bool {
    guard let elected, elected.isRecovered, let leader = machine(at: elected.address),
      let address = agent.address, ensemble.registered.contains(address)
    else { return false }
    return reaches(from: leader, to: agent, port: 5051)
      && reaches(from: agent, to: leader, port: 5050)
      && !faults.contains(.executorsFail(agent.name))
      && !faults.contains(.componentFails(agent.name, .mesosAgent))
  }
}
