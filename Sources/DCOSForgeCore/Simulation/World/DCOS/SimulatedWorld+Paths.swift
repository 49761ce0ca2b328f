import ForgeDCOS
import ForgeModel

/// TCP connectivity between nodes, and its effect on ZooKeeper and Mesos. The ports come from
/// `gen/dcos-config.yaml` in dcos/dcos. They are deliberately not shared with the health checks, so
/// that the simulation can expose a wrong port there.
extension SimulatedWorld {
  /// Returns whether packets between running VMs arrive at the port, even if nothing listens.
  package func reaches(from source: SimulatedNode, to target: SimulatedNode, port: Int) -> Bool {
    isLinked(source, to: target) && !drops(from: source, to: target, port: port)
  }

  /// Returns whether packets between the VMs arrive at every port that no fault blocks.
  func isLinked(_ source: SimulatedNode, to target: SimulatedNode) -> Bool {
    guard source.isUp, target.isUp else { return false }
    return source.disk == target.disk
      || !isCutOff(source.disk) && !isCutOff(target.disk)
        && source.address.map(target.accepts) != false
  }

  func drops(from source: SimulatedNode, to target: SimulatedNode, port: Int) -> Bool {
    source.disk != target.disk && drops(source.name, target.name, port)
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

  /// Returns whether no fault drops packets to the port, whether or not the VMs run.
  func isOpen(_ source: IPv4Address, _ target: IPv4Address, _ port: Int) -> Bool {
    guard !faults.isEmpty, source != target, let from = name(at: source), let to = name(at: target)
    else { return true }
    return !drops(from, to, port)
  }

  private func machine(at address: IPv4Address) -> SimulatedNode? {
    disk(at: address).flatMap { machines[$0] }
  }

  // MARK: ZooKeeper

  /// Returns whether two ZooKeeper servers can exchange votes, which needs port 3888 both ways. The
  /// server with the higher ID closes an incoming connection and connects back
  /// (`QuorumCnxManager.java`). The model is pessimistic, because one direction is enough if that
  /// server happens to connect first.
  private func canExchangeVotes(_ one: IPv4Address, _ other: IPv4Address) -> Bool {
    isOpen(one, other, 3888) && isOpen(other, one, 3888)
  }

  func voters(for candidate: IPv4Address, among members: [IPv4Address]) -> [IPv4Address] {
    members.filter { canExchangeVotes($0, candidate) && isOpen($0, candidate, 2888) }
  }

  func zooKeeperCandidates(among members: [IPv4Address]) -> [IPv4Address] {
    members.filter { voters(for: $0, among: members).count >= ensemble.quorum }
  }

  /// Returns whether the member can follow the leader. A follower needs only port 2888. A joining
  /// member first needs votes from the leader and a quorum (`FastLeaderElection.java`).
  func canFollow(_ member: IPv4Address) -> Bool {
    guard let leader = ensemble.leader, isOpen(member, leader, 2888) else { return false }
    let serving = ensemble.serving
    return serving.contains(member)
      || canExchangeVotes(member, leader)
        && serving.count { canExchangeVotes(member, $0) } >= min(serving.count, ensemble.quorum)
  }

  // MARK: Mesos

  /// Returns whether the master can reach a quorum of the replicas of Mesos's log. Both directions
  /// must be open, because Mesos's libprocess sends its replies over a separate connection.
  func canWriteLog(_ master: IPv4Address, replicas: [IPv4Address]) -> Bool {
    replicas.count { isOpen(master, $0, 5050) && isOpen($0, master, 5050) } >= ensemble.quorum
  }

  /// Returns whether a task launched on the agent would run, regardless of any drain.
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
