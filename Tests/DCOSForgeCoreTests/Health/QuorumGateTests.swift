import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) final class QuorumGateTests {
  private var now = Duration.zero

  /// Advances the time by `pause`, and returns the time span of an instantaneous poll.
  private func nextRound(after pause: Duration = .seconds(5)) -> ClosedRange<Duration> {
    now += pause
    return now...now
  }

  private func opens(_ gate: inout QuorumGate, _ sample: QuorumSample, after seconds: Int) -> Bool {
    let state = gate.feed(sample.round, readDuring: nextRound(after: .seconds(seconds)))
    return if case .open = state { true } else { false }
  }

  @Test func healthyPollsInQuickSuccessionConfirmTheQuorumOnlyAfterTenSeconds() {
    let good = QuorumSample()
    var gate = QuorumGate(masters: good.masters)
    let opened = (0...10).map { _ in opens(&gate, good, after: 1) }
    #expect(opened.firstIndex(of: true) == 10)
  }

  @Test(arguments: [(3, true), (2, false)])
  func threeQuickPollsConfirmTheQuorumOnlyIfEveryZooKeeperServerJoinedLongAgo(
    settled: Int, isOpen: Bool
  ) {
    var sample = QuorumSample()
    for observer in 0..<settled { sample.change(observer) { $0.isSettled = true } }
    var gate = QuorumGate(masters: sample.masters)
    #expect((1...3).map { _ in opens(&gate, sample, after: 1) } == [false, false, isOpen])
  }

  @Test func pollsWithStaleExhibitorStatusCountTowardMinimumWaitButDoNotConfirmTheQuorum() {
    let good = QuorumSample()
    var lagging = good
    lagging.exhibitor(of: 0) { $0[0].code = 1 }
    var gate = QuorumGate(masters: good.masters)
    let opened = [(lagging, 1), (lagging, 30), (good, 1), (good, 1), (good, 1)].map {
      opens(&gate, $0, after: $1)
    }
    #expect(opened == [false, false, false, false, true])
  }

  /// An ensemble with a static backend, whose Exhibitors have not polled yet.
  private static var young: QuorumSample {
    var sample = QuorumSample()
    for observer in 0..<3 {
      sample.change(observer) { $0.hasStaticBackend = true }
      sample.exhibitor(of: observer) { servers in
        for index in servers.indices { (servers[index].code, servers[index].isLeader) = (0, false) }
      }
    }
    sample.change(1) { $0.syncedFollowers = 2 }
    return sample
  }

  enum Flaw: CaseIterable {
    case none, followerLags, followersUnknown, sharedBackend, restartPending, notServingAtLastPoll
    case otherServers, otherLeader, restore
  }

  /// The second at which the gate opens, of polls that come every second.
  @Test(arguments: zip(Flaw.allCases, [3, 10, 10, nil, nil, nil, nil, nil, nil]))
  func shortEvidenceIsEnoughOnlyIfNoExhibitorCanRestartZooKeeper(flaw: Flaw, second: Int?) {
    var sample = Self.young
    switch flaw {
    case .none, .restore: break
    case .followerLags: sample.change(1) { $0.syncedFollowers = 1 }
    case .followersUnknown: sample.change(1) { $0.syncedFollowers = nil }
    case .sharedBackend: sample.change(2) { $0.hasStaticBackend = false }
    case .restartPending: sample.exhibitor(of: 0) { $0[2].code = 1 }
    case .notServingAtLastPoll: sample.exhibitor(of: 0) { $0[2].code = 2 }
    case .otherServers: sample.exhibitor(of: 0) { $0.removeLast() }
    case .otherLeader: sample.exhibitor(of: 0) { ($0[2].code, $0[2].isLeader) = (3, true) }
    }
    var gate = QuorumGate(masters: sample.masters, awaitsExhibitor: flaw == .restore)
    #expect((0...60).map { _ in opens(&gate, sample, after: 1) }.firstIndex(of: true) == second)
  }

  @Test func electionThatKeepsTheLeaderRestartsTheWait() {
    var reelected = Self.young
    reelected.set(.serving(.leader, zxid: "0x200000000"), of: 1, seenBy: [0, 1, 2])
    var gate = QuorumGate(masters: reelected.masters)
    let opened = [Self.young, reelected, reelected].map { opens(&gate, $0, after: 3) }
    #expect(opened == [false, false, true])
  }

  @Test func threeConsecutiveHealthyPollsConfirmTheQuorum() {
    let good = QuorumSample()
    var gate = QuorumGate(masters: good.masters)
    #expect(gate.feed(good.round, readDuring: nextRound()) == .awaiting(good: 1, seen: []))
    #expect(gate.feed(good.round, readDuring: nextRound()) == .awaiting(good: 2, seen: []))
    guard case .open(let leader, let evidence) = gate.feed(good.round, readDuring: nextRound())
    else {
      Issue.record("still shut")
      return
    }
    #expect(leader.description == "lxzk02" && evidence.count == 3)
  }

  @Test func unhealthyPollResetsTheCountOfHealthyPollsNeededToConfirmTheQuorum() {
    let good = QuorumSample()
    var bad = good
    bad.set(.notServing, of: 0, seenBy: [0, 1, 2])
    var gate = QuorumGate(masters: good.masters)
    for _ in 0..<2 { _ = gate.feed(good.round, readDuring: nextRound()) }
    guard case .awaiting(good: 0, let seen) = gate.feed(bad.round, readDuring: nextRound()) else {
      Issue.record("the bad round counted")
      return
    }
    #expect(seen.first?.master == Samples.name("lxzk01"))
    for count in 1...2 {
      #expect(gate.feed(good.round, readDuring: nextRound()) == .awaiting(good: count, seen: []))
    }
  }

  @Test func leaderChangeResetsTheCountOfHealthyPollsNeededToConfirmTheQuorum() {
    let one = QuorumSample(leader: 1)
    let other = QuorumSample(leader: 2)
    var gate = QuorumGate(masters: one.masters)
    for round in [one, one, other, other, one, one] {
      guard case .awaiting = gate.feed(round.round, readDuring: nextRound()) else {
        Issue.record("opened on changing leaders")
        return
      }
    }
    guard case .open = gate.feed(one.round, readDuring: nextRound()) else {
      Issue.record("still shut")
      return
    }
  }
}
