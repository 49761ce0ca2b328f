package import ForgeModel
import ForgeNodeProtocol

/// A gate that opens when a run may stop waiting for the ZooKeeper quorum.
///
/// Enough consecutive rounds must verify the quorum, and ZooKeeper must keep its leader and epoch
/// for a stability period, because a single round can catch an ensemble just before it falls apart.
/// The period starts when ZooKeeper itself reports serving, which Exhibitor notices up to 30 s
/// later. It is waived if all servers joined the ensemble long ago.
///
/// What makes a young ensemble fall apart is Exhibitor. It restarts ZooKeeper when its list of
/// servers changes, or after a poll whose result it has recorded as down or not serving
/// (`MonitorRunningInstance.java`). With a static backend, no restart is therefore pending while
/// each Exhibitor is serving or still latent, and shorter evidence is enough.
package struct QuorumGate: Hashable, Sendable {
  package enum State: Hashable, Sendable {
    /// A closed gate, with the number of consecutive good rounds and the last round's problems.
    case awaiting(good: Int, seen: [QuorumEvaluation.Reason])
    /// An open gate, with each master's state in the last round.
    case open(leader: NodeName, evidence: [String])
  }

  private struct Rule: Hashable, Sendable {
    var rounds: Int
    /// The time for which all servers must have been serving in the same term.
    var stability: Duration

    static let full = Rule(rounds: 3, stability: .seconds(10))
    /// The rule for a static backend, and a leader that counts all others as synchronized.
    static let short = Rule(rounds: 2, stability: .seconds(3))
    static let single = Rule(rounds: 1, stability: .zero)
  }

  /// The time between two elections.
  private struct Term: Hashable, Sendable {
    var leader: NodeName
    var epoch: UInt64?
  }

  package let masters: [NodeSpec]
  package private(set) var good = 0
  private let awaitsExhibitor: Bool
  private var rule = Rule.full
  private var term: Term?
  private var stableSince = Duration.zero

  /// Creates a gate. With `awaitsExhibitor`, no Exhibitor may be latent.
  package init(masters: [NodeSpec], awaitsExhibitor: Bool = false) {
    self.masters = masters
    self.awaitsExhibitor = awaitsExhibitor
  }

  /// Creates a gate that opens at the first good round.
  package init(singleReadingOf masters: [NodeSpec]) {
    self.init(masters: masters, awaitsExhibitor: true)
    rule = .single
  }

  /// The number of consecutive good rounds that the gate needs.
  package var needed: Int { rule.rounds }

  package mutating func feed(_ round: QuorumRound, readDuring time: ClosedRange<Duration>) -> State
  {
    let reports = round.readings.compactMapValues { try? $0.get() }
    let current = term(in: reports)
    if current == nil || current != term {
      term = current
      stableSince = time.upperBound
      good = 0
    }
    let isStatic = reports.values.allSatisfy(\.hasStaticBackend)
    switch QuorumEvaluation(round, masters: masters, acceptsLatent: isStatic && !awaitsExhibitor) {
    case .notYet(let reasons):
      good = 0
      return .awaiting(good: 0, seen: reasons)
    case .proved(let leader, let evidence):
      let isSynced = reports[leader]?.syncedFollowers == masters.count - 1 || masters.count == 1
      if rule != .single { rule = isStatic && isSynced && term?.epoch != nil ? .short : .full }
      good += 1
      let isStable =
        max(.zero, time.lowerBound - stableSince) >= rule.stability
        || reports.values.allSatisfy(\.isSettled)
      return good >= needed && isStable
        ? .open(leader: leader, evidence: evidence) : .awaiting(good: good, seen: [])
    }
  }

  /// Returns the term in which every master sees all servers serving, ignoring Exhibitor.
  private func term(in reports: [NodeName: QuorumReport]) -> Term? {
    var terms = Set<Term>()
    for observer in masters {
      guard let servers = reports[observer.name]?.servers else { return nil }
      let leading = masters.filter { servers[$0.address]?.mode != .follower }
      guard leading.count == 1, let answer = servers[leading[0].address], answer.mode != nil else {
        return nil
      }
      terms.insert(Term(leader: leading[0].name, epoch: answer.epoch))
    }
    return terms.count == 1 ? terms.first : nil
  }
}
