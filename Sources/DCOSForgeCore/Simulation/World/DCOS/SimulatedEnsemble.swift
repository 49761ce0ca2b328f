package import ForgeModel
package import ForgePorts
import ForgeSupport

/// The ZooKeeper ensemble of a simulated cluster, and the Mesos masters that elect through it.
package struct SimulatedEnsemble: Sendable {
  /// A member as an Exhibitor sees it.
  package struct Member: Hashable, Sendable {
    package var address: IPv4Address
    /// Exhibitor's code: 1 down, 2 not serving, 3 serving.
    package var code: Int
    /// Whether it leads.
    package var isLeader: Bool
  }

  /// The addresses that the installed configuration names.
  package internal(set) var members: [IPv4Address] = []
  /// The leader that a quorum follows.
  package internal(set) var leader: IPv4Address?
  /// A second member that takes itself for the leader, for a moment.
  package internal(set) var secondLeader: IPv4Address?
  /// The members that serve clients, sorted; the leader is one of them.
  package internal(set) var serving: [IPv4Address] = []
  /// Since when every member has served under one leader; nil while that is not so.
  package internal(set) var completeSince: Moment?
  /// When every member served under one leader for the first time.
  package internal(set) var firstComplete: Moment?
  /// The leading Mesos master.
  package internal(set) var mesosLeader: IPv4Address?
  /// The agents that the leading Mesos master lists, sorted.
  package internal(set) var registered: [IPv4Address] = []
  /// The agents that it lists although they have stopped, until they register again.
  var disconnected: Set<IPv4Address> = []
  /// The agents that a drain has deactivated.
  package internal(set) var drained: Set<IPv4Address> = []
  /// Those of them in the state DRAINING.
  var draining: Set<IPv4Address> = []
  /// Every agent that was ever admitted, by ID; one that is neither listed nor gone is unreachable.
  var admitted: [String: (disk: String, number: Int)] = [:]
  /// The unreachable agents that this leader has marked gone only in its registry (MESOS-9545).
  var markingGone: Set<String> = []
  /// The highest agent number at each address: Mesos gives no ID twice.
  var agentNumbers: [IPv4Address: Int] = [:]

  /// The releases of the masters that have ever led Mesos.
  package internal(set) var led: Set<DCOSVersion> = []

  var round = 0
  /// When that master was elected.
  var mesosElected = Moment(sinceStart: .zero)

  /// How many members make a quorum.
  package var quorum: Int { members.count / 2 + 1 }
  /// Whether every member serves under exactly one leader.
  package var isComplete: Bool { completeSince != nil }
}

extension SimulatedWorld {
  /// The id that Mesos gives the agent at the address.
  func agentID(_ address: IPv4Address) -> String {
    let node = disk(at: address).flatMap { machines[$0] }
    let number =
      (node?.hasRegistered == true ? node?.agentNumber : ensemble.agentNumbers[address]) ?? 0
    return "S-\(address)" + (number == 0 ? "" : "-\(number)")
  }

  /// Whether the member runs and is on the network.
  func isConnected(_ address: IPv4Address) -> Bool {
    guard let disk = disk(at: address), let node = machines[disk] else { return false }
    return node.isUp && node.runsZooKeeper && !isCutOff(disk)
  }

  /// Settles the ensemble after a member came, went, or was cut off.
  mutating func membershipChanged() {
    let connected = ensemble.members.filter(isConnected)
    let before = (ensemble.leader, ensemble.serving)
    let following = connected.filter(canFollow)
    if let leader = ensemble.leader, connected.contains(leader),
      following.count >= ensemble.quorum
    {
      ensemble.serving.removeAll { !following.contains($0) }
      for address in following where !ensemble.serving.contains(address) {
        scheduleFollower(address)
      }
    } else {
      ensemble.leader = nil
      ensemble.secondLeader = nil
      ensemble.serving = []
      ensemble.round += 1
      if !zooKeeperCandidates(among: connected).isEmpty {
        schedule(.election(round: ensemble.round), within: timings.election)
      }
    }
    if before != (ensemble.leader, ensemble.serving) { ensembleChanged() }
  }

  private mutating func scheduleFollower(_ address: IPv4Address) {
    guard let disk = disk(at: address) else { return }
    schedule(.follows(round: ensemble.round), within: timings.follow, disk: disk)
  }

  /// Chooses a leader among the connected members.
  mutating func elect(round: Int) {
    guard round == ensemble.round, ensemble.leader == nil else { return }
    let connected = ensemble.members.filter(isConnected)
    let candidates = zooKeeperCandidates(among: connected)
    guard !candidates.isEmpty else { return }
    let leader = candidates[draw.index(below: candidates.count)]
    let voters = voters(for: leader, among: connected)
    let others = voters.filter { $0 != leader }
    ensemble.leader = leader
    ensemble.serving = [leader]
    beginEpoch(of: leader, among: voters)
    for address in others { scheduleFollower(address) }
    if let rival = others.first,
      case .twoLeaders(let lasting)? = strike(where: {
        if case .twoLeaders = $0 { true } else { false }
      })
    {
      ensemble.secondLeader = rival
      schedule(.secondLeaderEnds, after: lasting)
    }
    ensembleChanged()
  }

  /// Lets a member serve under the leader.
  mutating func follow(_ disk: String, round: Int) {
    guard round == ensemble.round, ensemble.leader != nil, let address = machines[disk]?.address,
      isConnected(address), canFollow(address), !ensemble.serving.contains(address)
    else { return }
    ensemble.serving = (ensemble.serving + [address]).sorted()
    if let data = ensemble.leader.flatMap(self.disk).flatMap({ machines[$0]?.data }) {
      machines[disk]?.data = data
    }
    ensembleChanged()
  }

  /// Ends the second leader's error.
  mutating func endSecondLeader() {
    guard ensemble.secondLeader != nil else { return }
    ensemble.secondLeader = nil
    ensembleChanged()
  }

  /// Lets the ensemble lose its leader and elect again.
  mutating func flap(round: Int) {
    guard round == ensemble.round, ensemble.leader != nil else { return }
    ensemble.leader = nil
    ensemble.serving = []
    ensemble.secondLeader = nil
    ensemble.round += 1
    ensembleChanged()
    schedule(.election(round: ensemble.round), within: timings.election)
  }

  private mutating func ensembleChanged() {
    let isComplete =
      ensemble.leader != nil && ensemble.secondLeader == nil
      && ensemble.serving.count == ensemble.members.count
    if isComplete {
      ensemble.completeSince = ensemble.completeSince ?? now
      ensemble.firstComplete = ensemble.firstComplete ?? now
    } else {
      ensemble.completeSince = nil
    }
    emit(
      .ensemble(
        leader: ensemble.leader.flatMap(name), serving: ensemble.serving.compactMap(name)))
    if let leader = ensemble.mesosLeader, !ensemble.serving.contains(leader) {
      ensemble.mesosLeader = nil
      if let disk = disk(at: leader) { machines[disk]?.electing = now }
      ensemble.registered = []
      ensemble.disconnected = []
      emit(.mesosLeader(nil))
    }
    if ensemble.mesosLeader != nil {
      fillMesosLogs()
    } else if canElectMesos {
      schedule(.mesosElection(round: ensemble.round), within: timings.mesosElection)
    }
    guard isComplete else { return }
    if let index = faults.firstIndex(where: {
      if case .leaderFlaps(let times, _) = $0 { times > 0 } else { false }
    }), case .leaderFlaps(let times, let after) = faults[index] {
      emit(.fault(faults[index]))
      faults[index] = .leaderFlaps(times: times - 1, after: after)
      schedule(.flaps(round: ensemble.round), after: after)
    }
  }

  /// Whether Mesos can elect: its replicated log is begun by all masters together, and goes on with
  /// a quorum of those that hold it.
  private var canElectMesos: Bool {
    let holders = ensemble.serving.count {
      disk(at: $0).flatMap { machines[$0]?.hasMesosLog } == true
    }
    return ensemble.isComplete || holders >= ensemble.quorum
  }

  /// Lets the serving masters catch up with Mesos' replicated log.
  private mutating func fillMesosLogs() {
    for disk in ensemble.serving.compactMap(disk) { machines[disk]?.hasMesosLog = true }
  }

  /// Lets one of the serving masters lead Mesos; agents register with it.
  mutating func electMesosMaster(round: Int) {
    guard round == ensemble.round, ensemble.mesosLeader == nil, canElectMesos else { return }
    let serving = ensemble.serving
    let candidates = serving.filter { canWriteLog($0, replicas: serving) }
    guard !candidates.isEmpty else {
      // Each elected master exits after `registry_fetch_timeout`, and the next one tries.
      return schedule(.mesosElection(round: round), after: .seconds(60))
    }
    let leader = candidates[draw.index(below: candidates.count)]
    ensemble.mesosLeader = leader
    ensemble.mesosElected = now
    ensemble.markingGone = []
    if let node = disk(at: leader).flatMap({ machines[$0] }),
      let release = DCOSVersion(release(of: node))
    {
      ensemble.led.insert(release)
    }
    fillMesosLogs()
    emit(.mesosLeader(name(at: leader)))
    for node in nodes where node.isUp {
      switch node.installedRole {
      case .master: schedule(.settles, within: timings.settling, disk: node.disk)
      case .agent, .publicAgent: schedule(.registers, within: timings.registration, disk: node.disk)
      case .bootstrap, nil: break
      }
    }
  }

  /// Registers an agent with the leading master; does nothing while none leads.
  mutating func register(_ disk: String) {
    guard let node = machines[disk], let address = node.address, node.isUp,
      node.installedRole?.isAgent == true, let leader = ensemble.mesosLeader,
      !ensemble.registered.contains(address), !node.isGone, !node.isFenced,
      !node.attributes.isIncompatible, node.failedMounts.isEmpty,
      !faults.contains(.neverRegisters(node.name))
    else { return }
    guard isOpen(address, leader, 5050), isOpen(leader, address, 5051) else {
      // `REGISTER_RETRY_INTERVAL_MAX` in Mesos's `src/slave/constants.hpp`.
      return schedule(.registers, after: .seconds(60), disk: disk)
    }
    if !node.withholdsDisks, let mount = node.unreservedDisks.first {
      violation = violation ?? "volumes: \(node.name) offers \(mount) with another app's files"
    }
    ensemble.registered = (ensemble.registered + [address]).sorted()
    ensemble.disconnected.remove(address)
    // A new machine is a new agent.
    let highest = ensemble.agentNumbers[address] ?? -1
    let number = node.hasRegistered ? node.agentNumber : highest + 1
    if !node.hasRegistered {
      ensemble.drained.remove(address)
      ensemble.draining.remove(address)
    }
    // The master removes the agent that had this address (`Master::_registerSlave`).
    if !node.hasRegistered, highest >= 0 { ensemble.admitted[agentID(address)] = nil }
    machines[disk]?.hasRegistered = true
    machines[disk]?.attributes.checkpoint = (node.attributes.running, node.boots)
    machines[disk]?.agentNumber = number
    ensemble.agentNumbers[address] = max(highest, number)
    ensemble.admitted[agentID(address)] = (disk, number)
    emit(.registered(node.name))
    schedule(.settles, within: timings.settling, disk: disk)
  }

  /// Lets a master's Exhibitor look at the ensemble, and again after the pause.
  mutating func pollExhibitor(_ disk: String, started: Moment) {
    guard let node = machines[disk], node.exhibitorStarted == started else { return }
    let view = exhibitorView
    if view != node.exhibitorView {
      machines[disk]?.exhibitorView = view
      emit(.exhibitor(node.name, serving: view.count { $0.code == 3 }))
    }
    schedule(.exhibitorPolls(started), after: exhibitorPeriod, disk: disk)
  }

  /// Source: dcos/dcos `start_exhibitor.py`.
  var exhibitorPeriod: Duration {
    ensemble.members.count == 1 ? .seconds(2) : timings.exhibitorPoll
  }

  /// What a poll would find now.
  var exhibitorView: [SimulatedEnsemble.Member] {
    let doubted = doubtedMember
    return ensemble.members.map { address in
      let isServing = ensemble.serving.contains(address) && address != doubted
      let runs = self.disk(at: address).flatMap { machines[$0] }.map { $0.isUp && $0.runsZooKeeper }
      return SimulatedEnsemble.Member(
        address: address, code: isServing ? 3 : runs == true ? 2 : 1,
        isLeader: isServing && address == ensemble.leader)
    }
  }

  /// The member that Exhibitors wrongly see as not serving now.
  private var doubtedMember: IPv4Address? {
    for case .exhibitorDisagrees(let lasting) in faults {
      if let first = ensemble.firstComplete, now.since(first) >= lasting { continue }
      return ensemble.members.last
    }
    return nil
  }
}
