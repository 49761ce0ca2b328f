import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// The ZooKeeper and Exhibitor reports of all masters in one polling round.
package struct QuorumRound: Hashable, Sendable {
  package var readings: [NodeName: Result<QuorumReport, ForgeError>]

  package init(_ readings: [NodeName: Result<QuorumReport, ForgeError>]) {
    self.readings = readings
  }

  package var failures: [ForgeError] {
    readings.sorted { $0.key < $1.key }.compactMap {
      if case .failure(let error) = $0.value { error } else { nil }
    }
  }

  /// The error of a master on which the probe itself failed, provided that no master has reported.
  package var scriptFailure: ForgeError? {
    failures.count == readings.count ? failures.first { $0.category == .step } : nil
  }
}

/// The verdict of one polling round on the ZooKeeper quorum.
///
/// The quorum is verified if every master has reported, all see the same single leader with all
/// other servers as followers (or the only master is standalone), and every Exhibitor lists exactly
/// the planned servers, all serving, with that leader. ZooKeeper itself needs only a majority, but
/// DC/OS needs more. See ``rule(for:)``.
package enum QuorumEvaluation: Hashable, Sendable {
  package struct Reason: Hashable, Sendable, CustomStringConvertible {
    /// The master at fault, or nil if the problem concerns the whole ensemble.
    package var master: NodeName?
    package var seen: String

    package var code: FaultCode?

    package init(_ master: NodeName?, _ seen: String, code: FaultCode? = nil) {
      self.code = code
      self.master = master
      self.seen = seen
    }

    package var description: String { master.map { "\($0): \(seen)" } ?? seen }
  }

  /// A verified quorum, with one line of evidence for each master.
  case proved(leader: NodeName, evidence: [String])
  /// An unverified quorum, with at least one reason and the most likely cause first.
  case notYet([Reason])

  /// Evaluates a round. With `acceptsLatent`, an Exhibitor need not have made its first poll.
  package init(_ round: QuorumRound, masters: [NodeSpec], acceptsLatent: Bool = false) {
    var evaluate = QuorumEvaluator(masters: masters, acceptsLatent: acceptsLatent)
    let reasons = evaluate.reasons(round)
    if reasons.isEmpty, let leader = evaluate.leader {
      self = .proved(leader: leader.name, evidence: evaluate.evidence(round, leader: leader))
    } else {
      let fallback = Reason(nil, "there are no masters to query")
      self = .notYet(reasons.isEmpty ? [fallback] : reasons)
    }
  }

  /// Returns a sentence on why all masters must be serving before an agent is installed. The source
  /// is `dcos_internal_utils/exhibitor.py` of DC/OS 1.11.2 to 2.2.1.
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

struct QuorumEvaluator {
  let masters: [NodeSpec]
  var acceptsLatent = false
  var leader: NodeSpec?

  private func isExcused(_ server: ExhibitorResponse.Server) -> Bool {
    acceptsLatent && server.code == 0
  }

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
    var weightedReasons: [(weight: Int, reason: QuorumEvaluation.Reason)] = []
    for server in masters { weightedReasons += zooKeeper(server, readings) }
    for (observer, reading) in readings { weightedReasons += exhibitor(on: observer, reading) }
    // Put the most likely cause first. A problem's weight grows with its severity and with the
    // number of masters that report it.
    let order = weightedReasons.indices.sorted {
      (weightedReasons[$1].weight, $0) < (weightedReasons[$0].weight, $1)
    }
    reasons += order.map { weightedReasons[$0].reason }
    return reasons + leaders(readings)
  }

  /// Returns one problem for each distinct bad response that the masters get from a server.
  private func zooKeeper(
    _ server: NodeSpec, _ readings: [(observer: NodeSpec, reading: QuorumReport)]
  ) -> [(weight: Int, reason: QuorumEvaluation.Reason)] {
    var observations: [(answer: ZooKeeperResponse?, observers: [String])] = []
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
    let answersAnotherMaster = readings.contains { observer, reading in
      let answer = reading.servers[server.address]
      return observer.name != server.name && (answer?.mode != nil || answer == .notServing)
    }
    return observations.map { answer, observers in
      let seen = answer?.observation ?? "was not queried"
      let names = observers.joined(separator: ", ")
      // A server that responds to no other master is the most likely cause. One that refuses
      // connections may still be starting, one that answers some masters may have dropped a
      // connection in an election, and one that runs without a quorum is waiting for the others.
      let mayRecover = answer == .refused || answersAnotherMaster
      let severity = if answer == .notServing { 0 } else if mayRecover { 1 } else { 2 }
      let weight = observers.count + severity * masters.count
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
      guard server.code != 3, !isExcused(server) else { return nil }
      let subject = masters.first { $0.address.description == server.hostname }
      return (
        1,
        .init(
          subject?.name,
          "Exhibitor on \(observer.name) reports \(server.description) (code \(server.code))")
      )
    }
  }

  /// Sets `leader`, and returns the reasons why ZooKeeper and Exhibitor do not agree on one.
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
      let unpolled = servers.filter(isExcused).map(\.hostname)
      if said != seen.filter({ !unpolled.contains($0.address.description) }) {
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

  func evidence(_ round: QuorumRound, leader: NodeSpec) -> [String] {
    let count = masters.count
    let by = count == 1 ? "by itself" : "by all \(count) masters"
    return masters.map { master in
      guard case .success(let reading)? = round.readings[master.name],
        case .serving(let mode, let zxid)? = reading.servers[master.address]
      else { return "\(master.name): no data" }
      return "\(master.name) (\(master.address)): ZooKeeper \(mode.rawValue), confirmed \(by)"
        + (zxid.isEmpty ? "" : ", zxid \(zxid)")
        + (reading.syncedFollowers.map { ", \($0.of("follower")) in sync" } ?? "")
        + "; Exhibitor: \(summary(of: reading.exhibitor, leader: leader))"
    }
  }

  private func summary(of exhibitor: ExhibitorResponse, leader: NodeSpec) -> String {
    let count = masters.count
    guard case .servers(let servers) = exhibitor, servers.contains(where: isExcused) else {
      return "\(count) of \(count) serving, leader \(leader.name)"
    }
    return "lists all \(count), and has no restart pending"
  }
}
