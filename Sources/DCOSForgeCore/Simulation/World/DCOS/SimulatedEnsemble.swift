package import ForgeModel
package import ForgePorts
import ForgeSupport

/// The simulated ZooKeeper ensemble, and the Mesos masters that elect their leader through it.
package struct SimulatedEnsemble: Sendable {
  /// An entry of Exhibitor's cluster status.
  package struct Member: Hashable, Sendable {
    package var address: IPv4Address
    /// Exhibitor's status code: 1 for down, 2 for not serving, and 3 for serving.
    package var code: Int
    package var isLeader: Bool
  }

  /// The masters' addresses from the installed configuration.
  package internal(set) var members: [IPv4Address] = []
  package internal(set) var leader: IPv4Address?
  /// The member that also claims to lead while the `twoLeaders` fault lasts.
  package internal(set) var secondLeader: IPv4Address?
  /// The members that serve clients, sorted and including the leader.
  package internal(set) var serving: [IPv4Address] = []
  /// The moment since which every member has been serving under a single leader, if they are.
  package internal(set) var completeSince: Moment?
  package internal(set) var firstComplete: Moment?
  package internal(set) var mesosLeader: IPv4Address?
  /// The agents that are registered with the Mesos leader, sorted.
  package internal(set) var registered: [IPv4Address] = []
  /// The stopped agents that the Mesos leader still lists until they register again.
  var disconnected: Set<IPv4Address> = []
  /// The moment at which each stopped agent was last in touch with a Mesos leader. An agent stays
  /// in the registry until it has missed its pings, so a new leader awaits it.
  var silentSince: [IPv4Address: Moment] = [:]

  package internal(set) var drained: Set<IPv4Address> = []
  /// The agents in `drained` that are only deactivated, and so keep their tasks.
  var deactivated: Set<IPv4Address> = []
  /// The maintenance schedule, as JSON.
  var windows = "{}"
  /// The drained agents that are still in Mesos's `DRAINING` state.
  var draining: Set<IPv4Address> = []
  /// Each agent that Mesos has admitted, by ID: its system disk and the counter in that ID. An
  /// agent that Mesos neither lists nor has marked gone is unreachable.
  var admitted: [String: (disk: String, number: Int)] = [:]
  /// The unreachable agents that the leader has marked gone in its registry. It still treats them
  /// as in transition, and rejects a second request (MESOS-9545).
  var markingGone: Set<String> = []
  /// The highest number in an agent ID at each address, because Mesos never reuses an ID.
  var agentNumbers: [IPv4Address: Int] = [:]
  /// The number that has registered last, which is a lower one after `wipe --undo`.
  var lastNumbers: [IPv4Address: Int] = [:]

  /// The DC/OS versions that any master has run as the Mesos leader.
  package internal(set) var led: Set<DCOSVersion> = []

  var round = 0
  var mesosElected = Moment(sinceStart: .zero)

  package var quorum: Int { members.count / 2 + 1 }
  package var isComplete: Bool { completeSince != nil }
}

extension SimulatedWorld {
  func agentID(_ address: IPv4Address) -> String {
    let node = disk(at: address).flatMap { machines[$0] }
    let last = ensemble.lastNumbers[address] ?? ensemble.agentNumbers[address]
    let number = (node?.hasRegistered == true ? node?.agentNumber : last) ?? 0
    return "S-\(address)" + (number == 0 ? "" : "-\(number)")
  }

  func isConnected(_ address: IPv4Address) -> Bool {
    guard let disk = disk(at: address), let node = machines[disk] else { return false }
    return node.isUp && node.runsZooKeeper && !isCutOff(disk)
  }

  /// Updates the ensemble after a member has started, stopped or lost its network.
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
      case .twoLeaders(let lasting)? = triggerFault(where: {
        if case .twoLeaders = $0 { true } else { false }
      })
    {
      ensemble.secondLeader = rival
      schedule(.secondLeaderEnds, after: lasting)
    }
    ensembleChanged()
  }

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

  mutating func endSecondLeader() {
    guard ensemble.secondLeader != nil else { return }
    ensemble.secondLeader = nil
    ensembleChanged()
  }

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
    if ensemble.mesosLeader != nil { fillMesosLogs() }
    scheduleMesosElection()
    advanceStartups()
    guard isComplete else { return }
    if let index = faults.firstIndex(where: {
      if case .leaderFlaps(let times, _) = $0 { times > 0 } else { false }
    }), case .leaderFlaps(let times, let after) = faults[index] {
      emit(.fault(faults[index]))
      faults[index] = .leaderFlaps(times: times - 1, after: after)
      schedule(.flaps(round: ensemble.round), after: after)
    }
  }

  /// Whether Mesos can elect a leader. Initializing its replicated log needs all masters. After
  /// that, a quorum of the masters that have the log is enough.
  private var canElectMesos: Bool {
    let holders = ensemble.serving.count {
      disk(at: $0).flatMap { machines[$0]?.hasMesosLog } == true
    }
    return ensemble.isComplete || holders >= ensemble.quorum
  }

  mutating func scheduleMesosElection() {
    guard ensemble.mesosLeader == nil, canElectMesos else { return }
    schedule(.mesosElection(round: ensemble.round), within: timings.mesosElection)
  }

  private mutating func fillMesosLogs() {
    for disk in ensemble.serving.compactMap(disk) { machines[disk]?.hasMesosLog = true }
  }

  mutating func electMesosMaster(round: Int) {
    guard round == ensemble.round, ensemble.mesosLeader == nil, canElectMesos else { return }
    let serving = ensemble.serving
    let running = serving.filter {
      disk(at: $0).flatMap { machines[$0] }.map { hasPassed(.mesos, $0) } == true
    }
    guard !running.isEmpty else { return }
    let candidates = running.filter { canWriteLog($0, replicas: serving) }
    guard !candidates.isEmpty else {
      // No master can reach a quorum of the replicated log, so each elected master exits after
      // `registry_fetch_timeout`, and another election follows.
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
    advanceStartups()
  }

  mutating func register(_ disk: String) {
    if let node = machines[disk], node.isGone, node.isUp, ensemble.mesosLeader != nil {
      journal.append(
        JournalLine(
          moment: now, node: node.name, unit: "dcos-mesos-slave.service",
          text: "Agent asked to shut down by master because 'Agent has been marked gone'"))
      return schedule(.registers, after: .seconds(20), disk: disk)
    }
    guard let node = machines[disk], let address = node.address, node.isUp,
      node.installedRole?.isAgent == true, let leader = ensemble.mesosLeader,
      !ensemble.registered.contains(address), !node.isGone, !node.isFenced, !node.isHeld,
      !node.attributes.isIncompatible, node.failedMounts.isEmpty,
      !node.startup.pending.contains(.mesos),
      !faults.contains(.neverRegisters(node.name))
    else { return }
    guard isOpen(address, leader, 5050), isOpen(leader, address, 5051) else {
      // The retry delay is `REGISTER_RETRY_INTERVAL_MAX` from Mesos's `src/slave/constants.hpp`.
      return schedule(.registers, after: .seconds(60), disk: disk)
    }
    if !node.withholdsDisks, let mount = node.unreservedDisks.first {
      violation = violation ?? "volumes: \(node.name) offers \(mount) with another app's files"
    }
    ensemble.registered = (ensemble.registered + [address]).sorted()
    ensemble.disconnected.remove(address)
    ensemble.silentSince[address] = nil
    // A node that has never registered gets a new agent ID.
    let highest = ensemble.agentNumbers[address] ?? -1
    let number = node.hasRegistered ? node.agentNumber : highest + 1
    if !node.hasRegistered {
      ensemble.drained.remove(address)
      ensemble.draining.remove(address)
      ensemble.deactivated.remove(address)
    }
    // The master removes the previous agent that had this address (`Master::_registerSlave`).
    if !node.hasRegistered, highest >= 0 { ensemble.admitted[agentID(address)] = nil }
    machines[disk]?.hasRegistered = true
    machines[disk]?.attributes.checkpoint = (node.attributes.running, node.boots)
    machines[disk]?.agentNumber = number
    ensemble.agentNumbers[address] = max(highest, number)
    ensemble.lastNumbers[address] = number
    ensemble.admitted[agentID(address)] = (disk, number)
    emit(.registered(node.name))
    launchResidentApps()
    scheduleLaunches()
    schedule(.settles, within: timings.settling, disk: disk)
  }

  mutating func pollExhibitor(_ disk: String, started: Moment) {
    guard let node = machines[disk], node.exhibitorStarted == started else { return }
    let view = exhibitorView
    if view != node.exhibitorView {
      machines[disk]?.exhibitorView = view
      emit(.exhibitor(node.name, serving: view.count { $0.code == 3 }))
      advanceStartup(disk)
    }
    schedule(.exhibitorPolls(started), after: exhibitorPeriod, disk: disk)
  }

  /// Exhibitor's polling interval, from `start_exhibitor.py` in dcos/dcos.
  var exhibitorPeriod: Duration {
    ensemble.members.count == 1 ? .seconds(2) : timings.exhibitorPoll
  }

  /// The member states that an Exhibitor would see at this moment.
  var exhibitorView: [SimulatedEnsemble.Member] {
    let misreported = misreportedMember
    return ensemble.members.map { address in
      let isServing = ensemble.serving.contains(address) && address != misreported
      let runs = self.disk(at: address).flatMap { machines[$0] }.map { $0.isUp && $0.runsZooKeeper }
      let codeIfNotServing = runs == true ? 2 : 1
      return SimulatedEnsemble.Member(
        address: address, code: isServing ? 3 : codeIfNotServing,
        isLeader: isServing && address == ensemble.leader)
    }
  }

  private var misreportedMember: IPv4Address? {
    for case .exhibitorDisagrees(let lasting) in faults {
      if let first = ensemble.firstComplete, now.since(first) >= lasting { continue }
      return ensemble.members.last
    }
    return nil
  }
}
