import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct ZooKeeperAnswerTests {
  static let srvr = """
    Zookeeper version: 3.4.10-39d3a4f269333c922ed3db283be479f9deacaa0f, built on 03/23/2017 10:13 \
    GMT
    Latency min/avg/max: 0/0/11
    Received: 34
    Sent: 33
    Connections: 1
    Outstanding: 0
    Zxid: 0x100000003
    Mode: follower
    Node count: 4

    """

  @Test func zooKeeperModeIsParsedOnlyFromACompleteSrvrResponse() {
    func answer(_ text: String, status: Int = 0, error: String = "") -> ZooKeeperResponse {
      ZooKeeperResponse(.init(server: "10.1.1.49", status: status, text: text, error: error))
    }
    #expect(answer(Self.srvr) == .serving(.follower, zxid: "0x100000003"))
    #expect(
      answer(Self.srvr.replacing("follower", with: "leader"))
        == .serving(.leader, zxid: "0x100000003"))
    #expect(answer("This ZooKeeper instance is not currently serving requests\n") == .notServing)
    // The reply `imok`, an unknown mode and a timeout say nothing about a ZooKeeper server's role
    // in the quorum.
    #expect(answer("imok").mode == nil)
    #expect(answer("Zxid: 0x1\nMode: observer\n").mode == nil)
    #expect(answer(Self.srvr, status: 124).mode == nil)
    #expect(answer("", status: 124) == .unreachable("timed out"))
    let refused = "_: connect: Connection refused\n_: line 1: /dev/tcp/x/2181: Connection refused"
    #expect(answer("", status: 1, error: refused) == .unreachable("connection refused"))
    #expect(
      answer("", status: 1, error: "bash: /dev/tcp/10.1.1.50/2181: No route to host")
        == .unreachable("No route to host"))
    #expect(answer("") == .unreachable("connection closed without a response"))
    #expect(answer("HTTP/1.1 400 Bad Request") == .garbled("HTTP/1.1 400 Bad Request"))
  }

  @Test func exhibitorServerListIsParsedAndOtherResponsesAreFailures() {
    let text =
      #"[{"code":3,"description":"serving","hostname":"10.1.1.50","isLeader":true},"#
      + #"{"code":1,"hostname":"10.1.1.49"}]"#
    #expect(
      ExhibitorResponse(HTTPResult(url: "x", text: text))
        == .servers([
          .init(hostname: "10.1.1.49", code: 1, description: "code 1", isLeader: false),
          .init(hostname: "10.1.1.50", code: 3, description: "serving", isLeader: true),
        ]))
    for reading in [
      HTTPResult(status: 7, http: 0, url: "x"), HTTPResult(http: 500, url: "x"),
      HTTPResult(url: "x", text: "<html>"), HTTPResult(url: "x", text: #"{"a":1}"#),
    ] {
      guard case .failed = ExhibitorResponse(reading) else {
        Issue.record("\(reading) was taken for an answer")
        continue
      }
    }
  }

  @Test func mastersZooKeeperProbeOutputIsParsedAndRejectedIfTruncated() throws {
    var lines = NodeReport.line("observer", QuorumReport.ObserverRecord(address: "10.1.1.49"))
    lines += NodeReport.line(
      "zookeeper", ZooKeeperResponse.Record(server: "10.1.1.49", text: Self.srvr))
    lines += NodeReport.line(
      "zookeeper", ZooKeeperResponse.Record(server: "10.1.1.50", status: 124))
    let reading = try QuorumReport(
      CommandResult(status: .exited(0), standardOutput: lines + NodeReport.end),
      on: Samples.name("lxzk01"))
    #expect(reading.observer == Samples.address("10.1.1.49"))
    #expect(reading.servers[Samples.address("10.1.1.49")]?.mode == .follower)
    #expect(reading.exhibitor == .failed("not queried"))
    #expect(throws: ForgeError.self) {
      try QuorumReport(
        CommandResult(status: .exited(0), standardOutput: lines), on: Samples.name("lxzk01"))
    }
  }
}

/// Contains each master's view of a healthy ensemble, which tests can then alter.
struct QuorumSample {
  var masters = Samples.spec.nodes(.master)
  var round = QuorumRound([:])

  init(masters count: Int = 3, leader: Int = 1) {
    masters = (0..<count).map { index in
      NodeSpec(
        name: Samples.name("lxzk0\(index + 1)"), role: .master,
        address: Samples.must(IPv4Address("10.1.1.\(49 + index)")))
    }
    for master in masters {
      var servers: [IPv4Address: ZooKeeperResponse] = [:]
      var listed: [ExhibitorResponse.Server] = []
      for (index, server) in masters.enumerated() {
        let ensembleMode: ZooKeeperResponse.Mode = index == leader ? .leader : .follower
        let mode: ZooKeeperResponse.Mode = count == 1 ? .standalone : ensembleMode
        servers[server.address] = .serving(mode, zxid: "0x1")
        listed.append(
          .init(
            hostname: server.address.description, code: 3, description: "serving",
            isLeader: index == leader || count == 1))
      }
      round.readings[master.name] = .success(
        QuorumReport(observer: master.address, servers: servers, exhibitor: .servers(listed)))
    }
  }

  mutating func change(_ observer: Int, _ body: (inout QuorumReport) -> Void) {
    let name = masters[observer].name
    guard case .success(var reading)? = round.readings[name] else {
      Issue.record("\(name) has no report to change")
      return
    }
    body(&reading)
    round.readings[name] = .success(reading)
  }

  mutating func set(_ answer: ZooKeeperResponse, of server: Int, seenBy observers: [Int]) {
    let address = masters[server].address
    for observer in observers { change(observer) { $0.servers[address] = answer } }
  }

  mutating func exhibitor(
    of observer: Int, _ body: (inout [ExhibitorResponse.Server]) -> Void
  ) {
    change(observer) { reading in
      guard case .servers(var servers) = reading.exhibitor else {
        Issue.record("master \(observer) has no Exhibitor list to change")
        return
      }
      body(&servers)
      reading.exhibitor = .servers(servers)
    }
  }

  /// This is true if every master has a report with a nonempty Exhibitor server list, which a test
  /// needs before it can alter the reports at random.
  var isComplete: Bool {
    masters.allSatisfy { master in
      guard case .success(let reading)? = round.readings[master.name],
        case .servers(let servers) = reading.exhibitor
      else { return false }
      return !servers.isEmpty
    }
  }

  var evaluation: QuorumEvaluation { QuorumEvaluation(round, masters: masters) }
  var reasons: [String] {
    guard case .notYet(let reasons) = evaluation else { return [] }
    return reasons.map(\.description)
  }
}

@Suite(.limited(.cpu)) struct QuorumEvaluationTests {
  @Test(arguments: [1, 3, 5]) func healthyEnsembleIsVerifiedAndItsLeaderNamed(_ count: Int) {
    let leader = count == 1 ? 0 : 1
    guard
      case .proved(let name, let evidence) = QuorumSample(masters: count, leader: leader).evaluation
    else {
      Issue.record("not proved")
      return
    }
    #expect(name.description == "lxzk0\(leader + 1)")
    #expect(evidence.count == count)
    #expect(evidence[0].hasPrefix("lxzk01 (10.1.1.49): ZooKeeper "))
  }

  /// The port of one master is blocked, so that master sees its own server but the other masters do
  /// not.
  @Test func masterWithBlockedPortIsListedFirstAmongReasonsForAnUnverifiedQuorum() {
    var sample = QuorumSample()
    sample.set(.unreachable("timed out"), of: 2, seenBy: [0, 1])
    sample.exhibitor(of: 0) { $0[2].code = 1 }
    #expect(
      sample.reasons.first
        == "lxzk03: ZooKeeper on 10.1.1.51 unreachable on port 2181 (timed out), "
        + "as seen from lxzk01, lxzk02")
  }

  /// A ZooKeeper follower closes its client connections when it loses its leader.
  @Test func deadLeaderIsReportedBeforeAFollowerThatDroppedOneConnection() {
    var sample = QuorumSample()
    for waiting in [0, 1] { sample.set(.notServing, of: waiting, seenBy: [0, 1, 2]) }
    sample.set(.unreachable("connection closed without a response"), of: 0, seenBy: [1])
    sample.set(.refused, of: 2, seenBy: [0, 1, 2])
    #expect(sample.reasons.first?.hasPrefix("lxzk03: ") == true)
  }

  /// One master is unreachable, and the other two have not formed a quorum yet, as every master
  /// reports.
  @Test(arguments: [
    (ZooKeeperResponse.notServing, "running without"), (.refused, "unreachable on port 2181 (conn"),
  ])
  func unreachableMasterIsReportedBeforeMastersThatMerelyWaitForAQuorum(
    _ answer: ZooKeeperResponse, _ seen: String
  ) {
    var sample = QuorumSample()
    for waiting in [0, 2] { sample.set(answer, of: waiting, seenBy: [0, 1, 2]) }
    sample.set(.unreachable("timed out"), of: 1, seenBy: [0, 1, 2])
    #expect(sample.reasons.first?.hasPrefix("lxzk02: ZooKeeper on 10.1.1.50 unreachable") == true)
    #expect(sample.reasons[1].hasPrefix("lxzk01: ZooKeeper on 10.1.1.49 \(seen)"))
  }

  @Test func quorumIsNotVerifiedIfAnyMastersReportIsMissingOrInconsistent() {
    var flaws: [(String, (inout QuorumSample) -> Void)] = []
    flaws.append(("unread", { $0.round.readings[$0.masters[2].name] = nil }))
    flaws.append(
      (
        "unreachable",
        { $0.round.readings[$0.masters[0].name] = .failure(ForgeError(.unreachable, "no answer")) }
      ))
    flaws.append(("wrong node", { $0.change(1) { $0.observer = Samples.address("10.1.1.51") } }))
    flaws.append(("no own address", { $0.change(1) { $0.observer = nil } }))
    flaws.append(("not asked", { $0.change(1) { $0.servers[Samples.address("10.1.1.49")] = nil } }))
    flaws.append(("not serving", { $0.set(.notServing, of: 2, seenBy: [0, 1, 2]) }))
    flaws.append(
      ("standalone", { $0.set(.serving(.standalone, zxid: ""), of: 2, seenBy: [0, 1, 2]) }))
    flaws.append(
      ("two leaders", { $0.set(.serving(.leader, zxid: ""), of: 2, seenBy: [0, 1, 2]) }))
    flaws.append(
      ("no leader", { $0.set(.serving(.follower, zxid: ""), of: 1, seenBy: [0, 1, 2]) }))
    flaws.append(
      (
        "the leader moves within the round",
        { sample in
          sample.set(.serving(.follower, zxid: ""), of: 1, seenBy: [2])
          sample.set(.serving(.leader, zxid: ""), of: 0, seenBy: [2])
          sample.exhibitor(of: 2) {
            $0[0].isLeader = true
            $0[1].isLeader = false
          }
        }
      ))
    flaws.append(("Exhibitor silent", { $0.change(0) { $0.exhibitor = .failed("HTTP 500") } }))
    flaws.append(("Exhibitor lists fewer", { $0.exhibitor(of: 0) { $0.removeLast() } }))
    flaws.append(("Exhibitor lists more", { $0.exhibitor(of: 1) { $0.append($0[0]) } }))
    flaws.append(
      ("Exhibitor lists others", { $0.exhibitor(of: 1) { $0[0].hostname = "10.1.1.9" } }))
    flaws.append(("Exhibitor: down", { $0.exhibitor(of: 2) { $0[0].code = 1 } }))
    flaws.append(("Exhibitor: nobody leads", { $0.exhibitor(of: 2) { $0[1].isLeader = false } }))
    flaws.append(
      (
        "Exhibitor: another leads",
        {
          $0.exhibitor(of: 2) {
            $0[0].isLeader = true
            $0[1].isLeader = false
          }
        }
      ))
    flaws.append(("Exhibitor: two lead", { $0.exhibitor(of: 2) { $0[0].isLeader = true } }))
    for (name, alter) in flaws {
      var sample = QuorumSample()
      alter(&sample)
      #expect(!sample.reasons.isEmpty, "\(name)")
    }
  }

  @Test func quorumIsNotVerifiedWithoutMastersOrWithSingleMasterInLeaderMode() {
    #expect(QuorumEvaluation(QuorumRound([:]), masters: []) != .notYet([]))
    guard case .notYet = QuorumEvaluation(QuorumRound([:]), masters: []) else {
      Issue.record("proved by nobody")
      return
    }
    // A single master should be standalone. If it leads or follows, it belongs to an ensemble that
    // is not in the cluster file.
    var sample = QuorumSample(masters: 1)
    sample.set(.serving(.leader, zxid: ""), of: 0, seenBy: [0])
    #expect(!sample.reasons.isEmpty)
  }

  @Test func quorumExplanationSaysWhatTheMesosMasterWaitsForInEachDCOSVersion() {
    #expect(
      QuorumEvaluation.rule(for: DCOSVersion(1, 11, 2)).contains("until all masters are serving"))
    #expect(QuorumEvaluation.rule(for: DCOSVersion(2, 0, 6)).contains("majority"))
    #expect(QuorumEvaluation.rule(for: DCOSVersion(2, 2, 0)).contains("its local ZooKeeper"))
  }

  @Test func quorumVerdictMatchesAnIndependentImplementationOnRandomMasterReports() {
    var random = SeededNumbers(seed: 20_260_101)
    var proved = 0
    for _ in 0..<3_000 {
      var sample = QuorumSample(
        masters: [1, 3, 5][random.below(3)], leader: 0)
      for _ in 0..<random.below(4) where sample.isComplete { alter(&sample, &random) }
      let isProved = sample.reasons.isEmpty
      #expect(isProved == satisfiesQuorumDefinition(sample))
      if isProved { proved += 1 }
    }
    // Between 10% and 90% of the 3,000 random samples must show a quorum, so that both outcomes are
    // well tested.
    #expect((300...2_700).contains(proved))
  }

  private func alter(_ sample: inout QuorumSample, _ random: inout SeededNumbers) {
    let count = sample.masters.count
    let observer = random.below(count)
    let server = random.below(count)
    let answers: [ZooKeeperResponse] = [
      .serving(.leader, zxid: "0x2"), .serving(.follower, zxid: "0x2"),
      .serving(.standalone, zxid: "0x2"), .notServing, .unreachable("x"), .garbled("x"),
    ]
    switch random.below(8) {
    case 0, 1:
      sample.set(answers[random.below(answers.count)], of: server, seenBy: [observer])
    case 2:
      // This alteration keeps the masters' reports consistent, because all masters see the same new
      // ZooKeeper leader.
      for index in 0..<count where count > 1 {
        sample.set(
          .serving(index == server ? .leader : .follower, zxid: ""), of: index,
          seenBy: Array(0..<count))
      }
      for index in 0..<count where count > 1 {
        sample.exhibitor(of: index) { servers in
          for each in servers.indices {
            servers[each].isLeader = servers[each].hostname == "10.1.1.\(49 + server)"
          }
        }
      }
    case 3:
      sample.exhibitor(of: observer) { servers in
        servers[random.below(servers.count)].code = random.below(4)
      }
    case 4:
      sample.exhibitor(of: observer) { servers in
        servers[random.below(servers.count)].isLeader.toggle()
      }
    case 5: sample.exhibitor(of: observer) { $0.removeLast() }
    case 6: sample.change(observer) { $0.observer = nil }
    default: sample.round.readings[sample.masters[observer].name] = nil
    }
  }

  /// Returns whether the quorum is verified, using an implementation that is independent of
  /// ``QuorumEvaluation``.
  private func satisfiesQuorumDefinition(_ sample: QuorumSample) -> Bool {
    let addresses = sample.masters.map(\.address)
    var leaders: [String] = []
    for master in sample.masters {
      guard case .success(let reading)? = sample.round.readings[master.name],
        reading.observer == master.address, case .servers(let listed) = reading.exhibitor,
        listed.count == addresses.count
      else { return false }
      for address in addresses {
        let entries = listed.filter { $0.hostname == "\(address)" }
        guard entries.count == 1, entries[0].code == 3 else { return false }
        switch (reading.servers[address]?.mode, addresses.count) {
        case (.standalone?, 1): leaders.append("\(address)")
        case (.leader?, 2...): leaders.append("\(address)")
        case (.follower?, 2...): break
        default: return false
        }
      }
      leaders += listed.filter(\.isLeader).map(\.hostname)
    }
    // Each master must name the same leader twice, once through ZooKeeper and once through
    // Exhibitor.
    return leaders.count == 2 * addresses.count && Set(leaders).count == 1
  }
}

@Suite(.limited(.cpu)) final class QuorumGateTests {
  private var now = Duration.zero

  /// Advances the time by `pause`, and returns the time span of one poll of all masters that takes
  /// no time.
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
