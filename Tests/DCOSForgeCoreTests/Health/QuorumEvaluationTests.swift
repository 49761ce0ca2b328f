import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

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

  /// The master with the blocked port sees its own server, but the other masters do not.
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

  /// Returns whether the quorum is verified, independently of ``QuorumEvaluation``.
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
