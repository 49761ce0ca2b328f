import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// What was read from the masters within one polling round.
package struct QuorumRound: Hashable, Sendable {
  /// What each master saw, or why it could not be asked.
  package var readings: [NodeName: Result<QuorumReport, ForgeError>]

  package init(_ readings: [NodeName: Result<QuorumReport, ForgeError>]) {
    self.readings = readings
  }

  /// Why masters could not be asked, in the order of their names.
  package var failures: [ForgeError] {
    readings.sorted { $0.key < $1.key }.compactMap {
      if case .failure(let error) = $0.value { error } else { nil }
    }
  }

  /// The error of a master on which the script failed, if no master has reported.
  package var scriptFailure: ForgeError? {
    failures.count == readings.count ? failures.first { $0.category == .step } : nil
  }
}

/// Whether one polling round proves the ZooKeeper quorum.
///
/// Proved means: every master was read; every master got the same answer from every server, namely
/// exactly one leader and all others followers (a single master is standalone); and Exhibitor on
/// every master lists exactly the planned servers, all serving, exactly one of them leading, the
/// same one.
///
/// Less would do for ZooKeeper itself, but not for DC/OS: see ``rule(for:)``.
package enum QuorumEvaluation: Hashable, Sendable {
  /// One thing that is not yet so.
  package struct Reason: Hashable, Sendable, CustomStringConvertible {
    /// The master it is about; nil when it is about the ensemble.
    package var master: NodeName?
    /// What was seen last.
    package var seen: String

    /// Which fault it is, where that is known.
    package var code: FaultCode?

    package init(_ master: NodeName?, _ seen: String, code: FaultCode? = nil) {
      self.code = code
      self.master = master
      self.seen = seen
    }

    /// The master and what was seen.
    package var description: String { master.map { "\($0): \(seen)" } ?? seen }
  }

  /// It is proved; who leads, and what was seen, a line for each master.
  case proved(leader: NodeName, evidence: [String])
  /// It is not proved; never empty, the master that most is wrong with first.
  case notYet([Reason])

  /// Evaluates a round against the planned masters.
  package init(_ round: QuorumRound, masters: [NodeSpec]) {
    var evaluate = QuorumEvaluator(masters: masters)
    let reasons = evaluate.reasons(round)
    if reasons.isEmpty, let leader = evaluate.leader {
      self = .proved(leader: leader.name, evidence: evaluate.evidence(round, leader: leader))
    } else {
      let fallback = Reason(nil, "there are no masters to query")
      self = .notYet(reasons.isEmpty ? [fallback] : reasons)
    }
  }

  /// Why the whole ensemble is demanded before an agent is installed, in one sentence.
  ///
  /// Source: `dcos_internal_utils/exhibitor.py` of the releases 1.11.2 to 2.2.1.
  package static func rule(for version: DCOSVersion) -> String {
    switch version.masterStart {
    case .allMasters:
      "DC/OS \(version) starts no master services until all masters are serving and a leader "
        + "is elected"
    case .majority:
      "DC/OS \(version) starts with a majority of masters; dcosforge waits for all of them so "
        + "that none is left behind"
    case .localServer:
      "DC/OS \(version) starts each master once its local ZooKeeper is serving; dcosforge "
        + "waits for all masters so that none is left behind"
    }
  }
}

extension QuorumRound {
  /// The leader under which every master sees every ZooKeeper serve, whatever Exhibitor says.
  fileprivate func zooKeeperLeader(of masters: [NodeSpec]) -> NodeName? {
    var leaders = Set<NodeName>()
    for observer in masters {
      guard let report = try? readings[observer.name]?.get() else { return nil }
      let modes = masters.map { (name: $0.name, mode: report.servers[$0.address]?.mode) }
      let leading = modes.filter { $0.mode != .follower }
      guard leading.count == 1, leading[0].mode != nil else { return nil }
      leaders.insert(leading[0].name)
    }
    return leaders.count == 1 ? leaders.first : nil
  }
}

/// The working of ``QuorumEvaluation``.
struct QuorumEvaluator {
  let masters: [NodeSpec]
  /// The one leader that all agree on; set by ``reasons(_:)``.
  private(set) var leader: NodeSpec?

  init(masters: [NodeSpec]) { self.masters = masters }

  /// What speaks against the proof; empty when nothing does.
  mutating func reasons(_ round: QuorumRound) -> [QuorumEvaluation.Reason] {
    var reasons: [QuorumEvaluation.Reason] = []
    var readings: [(observer: NodeSpec, reading: QuorumReport)] = []
    for master in masters {
      switch round.readings[master.name] {
      case nil: reasons.append(.init(master.name, "was not queried"))
      case .failure(let error):
        reasons.append(.init(master.name, "query failed: \(error.summaryWithCause)"))
      case .success(let reading):
        if reading.observer == master.address {
          readings.append((master, reading))
        } else {
          reasons.append(
            .init(master.name, "does not have its configured address \(master.address)"))
        }
      }
    }
    var complaints: [(weight: Int, reason: QuorumEvaluation.Reason)] = []
    for server in masters { complaints += zooKeeper(server, readings) }
    for (observer, reading) in readings { complaints += exhibitor(on: observer, reading) }
    // What several masters complain of is nearer to the cause than what one does.
    let order = complaints.indices.sorted {
      (complaints[$1].weight, $0) < (complaints[$0].weight, $1)
    }
    reasons += order.map { complaints[$0].reason }
    return reasons + leaders(readings)
  }

  /// What the observers see of one server that is not good, grouped by what they see.
  private func zooKeeper(
    _ server: NodeSpec, _ readings: [(observer: NodeSpec, reading: QuorumReport)]
  ) -> [(weight: Int, reason: QuorumEvaluation.Reason)] {
    var observations: [(answer: ZooKeeperAnswer?, observers: [String])] = []
    for (observer, reading) in readings {
      let answer = reading.servers[server.address]
      let isGood =
        switch answer?.mode {
        case .leader?, .follower?: masters.count > 1
        case .standalone?: masters.count == 1
        case nil: false
        }
      guard !isGood else { continue }
      let name = observer.name == server.name ? "itself" : observer.name.description
      if let index = observations.firstIndex(where: { $0.answer == answer }) {
        observations[index].observers.append(name)
      } else {
        observations.append((answer, [name]))
      }
    }
    return observations.map { answer, observers in
      let seen = answer?.observation ?? "was not queried"
      let names = observers.joined(separator: ", ")
      // One that runs without a quorum waits for the others, and one that nobody listens on may
      // still begin: what answers nothing at all is nearer to the cause.
      let kind = answer == .notServing ? 0 : answer == .refused ? 1 : 2
      let weight = observers.count + kind * masters.count
      let code: FaultCode? =
        switch answer {
        case .refused?: .exhibitorDown
        case .unreachable?: .portsSilent
        case .hanging?: .zooKeeperHangs
        default: nil
        }
      let text = "ZooKeeper on \(server.address) \(seen), as seen from \(names)"
      return (weight, .init(server.name, text, code: code))
    }
  }

  private func exhibitor(
    on observer: NodeSpec, _ reading: QuorumReport
  ) -> [(weight: Int, reason: QuorumEvaluation.Reason)] {
    guard case .servers(let servers) = reading.exhibitor else {
      guard case .failed(let why) = reading.exhibitor else { return [] }
      return [(1, .init(observer.name, "Exhibitor: \(why)"))]
    }
    let listed = servers.map(\.hostname)
    guard listed.sorted() == masters.map(\.address.description).sorted() else {
      let seen = listed.isEmpty ? "no servers" : listed.joined(separator: ", ")
      return [(1, .init(observer.name, "Exhibitor lists \(seen), not the planned masters"))]
    }
    return servers.compactMap { server in
      guard server.code != 3 else { return nil }
      let subject = masters.first { $0.address.description == server.hostname }
      return (
        1,
        .init(
          subject?.name,
          "Exhibitor on \(observer.name) reports \(server.description) (code \(server.code))")
      )
    }
  }

  /// Whether all agree on one leader.
  private mutating func leaders(
    _ readings: [(observer: NodeSpec, reading: QuorumReport)]
  ) -> [QuorumEvaluation.Reason] {
    var reasons: [QuorumEvaluation.Reason] = []
    var all = Set<NodeName>()
    for (observer, reading) in readings {
      let seen = masters.filter { master in
        switch reading.servers[master.address]?.mode {
        case .leader?, .standalone?: true
        case .follower?, nil: false
        }
      }
      all.formUnion(seen.map(\.name))
      if seen.count != 1 {
        reasons.append(.init(nil, "seen from \(observer.name), \(Self.leading(seen))"))
      }
      guard case .servers(let servers) = reading.exhibitor else { continue }
      let said = masters.filter { master in
        servers.contains { $0.isLeader && $0.hostname == master.address.description }
      }
      if said != seen {
        reasons.append(
          .init(nil, "Exhibitor on \(observer.name) reports that \(Self.leading(said))"))
      }
    }
    if all.count > 1 {
      let names = all.sorted().map(\.description).joined(separator: " and ")
      reasons.append(.init(nil, "\(names) were both leader within one round; checking again"))
    }
    leader = all.count == 1 ? masters.first { all.contains($0.name) } : nil
    return reasons
  }

  private static func leading(_ nodes: [NodeSpec]) -> String {
    switch nodes.count {
    case 0: "there is no leader"
    case 1: "\(nodes[0].name) is the leader"
    default: "\(nodes.map(\.name.description).joined(separator: ", ")) are leaders"
    }
  }

  /// A line for each master, for the journal.
  func evidence(_ round: QuorumRound, leader: NodeSpec) -> [String] {
    let count = masters.count
    let by = count == 1 ? "by itself" : "by all \(count) masters"
    return masters.map { master in
      guard case .success(let reading)? = round.readings[master.name],
        case .serving(let mode, let zxid)? = reading.servers[master.address]
      else { return "\(master.name): no data" }
      return "\(master.name) (\(master.address)): ZooKeeper \(mode.rawValue), confirmed \(by)"
        + (zxid.isEmpty ? "" : ", zxid \(zxid)")
        + "; Exhibitor: \(count) of \(count) serving, leader \(leader.name)"
    }
  }
}

/// Opens after enough good rounds in a row, once ZooKeeper has kept its leader for long enough.
///
/// One round can catch an ensemble in the moment before it falls apart. Exhibitor learns only up to
/// 30 s later that ZooKeeper serves, so the time counts from when ZooKeeper itself says so. An
/// ensemble whose servers all joined long ago need not be watched for that time.
package struct QuorumGate: Hashable, Sendable {
  /// Where the gate stands after a round.
  package enum State: Hashable, Sendable {
    /// Still shut: how many good rounds in a row there were, and what was seen last.
    case awaiting(good: Int, seen: [QuorumEvaluation.Reason])
    /// Open: the leader, and the evidence of the last round.
    case open(leader: NodeName, evidence: [String])
  }

  /// The planned masters.
  package let masters: [NodeSpec]
  /// How many good rounds in a row open the gate.
  package let needed: Int
  /// How many there were.
  package private(set) var good = 0
  /// For how long all servers must have served under the leader, in every round.
  private let stability: Duration
  private var leader: NodeName?
  private var stableSince = Duration.zero

  /// Makes a shut gate.
  package init(masters: [NodeSpec], needed: Int = 3, stability: Duration = .seconds(10)) {
    self.masters = masters
    self.needed = needed
    self.stability = stability
  }

  /// Takes in the round that was read during this time.
  package mutating func feed(_ round: QuorumRound, readDuring time: ClosedRange<Duration>) -> State
  {
    let current = round.zooKeeperLeader(of: masters)
    if current == nil || current != leader {
      leader = current
      stableSince = time.upperBound
      good = 0
    }
    switch QuorumEvaluation(round, masters: masters) {
    case .notYet(let reasons):
      good = 0
      return .awaiting(good: 0, seen: reasons)
    case .proved(let leader, let evidence):
      good += 1
      let isStable =
        max(.zero, time.lowerBound - stableSince) >= stability
        || round.readings.values.allSatisfy { (try? $0.get())?.isSettled == true }
      guard good >= needed, isStable else {
        return .awaiting(good: good, seen: [])
      }
      return .open(leader: leader, evidence: evidence)
    }
  }
}
