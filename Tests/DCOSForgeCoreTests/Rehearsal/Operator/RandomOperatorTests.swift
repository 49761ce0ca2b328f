import FoundationEssentials
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeRehearsal
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeWorld

/// Tests of long random sequences of commands, interruptions, edits and accidents. Every command is
/// judged, and each sequence ends by following the advice until the cluster is healthy.
@Suite(.limited(.cpu)) struct RandomOperatorTests {
  private static let topologies = [
    (masters: 3, hosts: 1, version: DCOSVersion(2, 2, 1)), (3, 3, DCOSVersion(1, 11, 2)),
    (1, 1, DCOSVersion(1, 13, 9)), (5, 2, DCOSVersion(2, 2, 1)),
  ].map { masters, hosts, version in
    var spec = Samples.cluster(masters: masters, agents: 2, publicAgents: 0)
    spec.nodes[spec.nodes.count - 1].size.dataDisks = [
      DataDisk(mount: "/dcos/volume0", size: .gibibytes(1))
    ]
    spec.dcos.version = version
    spec.spread(over: hosts)
    return Rehearsal(spec)
  }

  /// The commands with which the operator begins to recover.
  private static let goals = ["up", "repair --auto", "start", "diagnose"]

  /// One sequence on one cluster.
  private struct Trial {
    var moves: [Move]
    var topology = 0
    var seed = 1
    var goal = "up"
    var meetsEveryIncident = false
    var hasTeam = false

    func play() -> (violation: Violation?, log: [String]) {
      var user = RandomOperator(topologies[topology], seed: UInt64(seed))
      user.meetsEveryIncident = meetsEveryIncident
      do {
        if hasTeam { user = try RandomOperator(team: topologies[topology], seed: UInt64(seed)) }
        for move in moves { try user.make(move) }
        // A kept disk may need someone's own key, which the advice leaves to the operator.
        if hasTeam { try user.make(.team(.returnAgent)) }
        try user.recover(with: goal)
        return (nil, user.log)
      } catch {
        let violation = error as? Violation ?? Violation("the simulation fails", "\(error)")
        return (violation, user.log + user.lastSteps)
      }
    }

    /// Drops moves and interruptions for as long as the sequence still breaks the rule.
    func shrunk(breaking rule: String) -> Trial {
      var best = self
      var length = max(1, moves.count / 2)
      while true {
        let before = best.moves.description
        for start in stride(from: best.moves.count - length, through: 0, by: -length)
        where start + length <= best.moves.count {
          let options =
            [[]]
            + (length == 1 ? [best.moves[start].uninterrupted] : []).compactMap {
              $0.map { [$0] }
            }
          for replacement in options {
            var candidate = best
            candidate.moves.replaceSubrange(start..<start + length, with: replacement)
            guard candidate.play().violation?.rule == rule else { continue }
            best = candidate
            break
          }
        }
        if length == 1, best.moves.description == before { return best }
        length = max(1, length / 2)
      }
    }

    /// Records the shortest form of any violation as an issue, and returns the log.
    @discardableResult
    func expectNoViolation(sourceLocation: SourceLocation = #_sourceLocation) -> [String] {
      let (found, log) = play()
      guard let found else { return log }
      let shortest = environment["DCOSFORGE_NO_SHRINK"] == nil ? shrunk(breaking: found.rule) : self
      let (violation, commands) = shortest.play()
      Issue.record(
        """
        DCOSFORGE_OPERATOR=\(seed) on topology \(topology): \(violation ?? found)
        \(commands.joined(separator: "\n"))
        moves: \(shortest.moves)
        """, sourceLocation: sourceLocation)
      return log
    }
  }

  private static let environment = ProcessInfo.processInfo.environment

  /// The seeds to run, unless `DCOSFORGE_OPERATOR` lists others, as in `7,100-199`.
  private static let seeds: [Int] =
    environment["DCOSFORGE_OPERATOR"]?.split(separator: ",").flatMap { part in
      let ends = part.split(separator: "-").compactMap { Int($0) }
      return Array(ends[0]...ends[ends.count - 1])
    } ?? Set(0..<TestSize.seeds(default: 1)).union([3, 7]).sorted()

  @Test(arguments: seeds) func noSequenceOfMovesSurprisesTheOperator(seed: Int) {
    let hasTeam = AccessMoveGenerator.hasTeam(seed: UInt64(seed))
    let topology = hasTeam ? 2 : [0, 1, 0, 2, 0, 1, 3][seed % 7]
    Trial(
      moves: MoveGenerator.moves(seed: UInt64(seed), for: Self.topologies[topology].spec),
      topology: topology, seed: seed, goal: Self.goals[seed % 4], hasTeam: hasTeam
    ).expectNoViolation()
  }

  /// Returns one incident of each kind, the first on master m1, the second on m2, and so on.
  private func incidents(_ kinds: [Incident.Kind]) -> [Move] {
    zip(kinds, Self.topologies[0].spec.nodes(.master)).map {
      .incident(Incident(kind: $0, node: $1))
    }
  }

  @Test(
    arguments: TestSize.every(
      4,
      of: [
        [.machineLost, .machineLost], [.undefinedPool], [.reinstalledHost], [.failedRevert],
        [.systemDiskLost, .tornZooKeeper], [.off, .filesDeleted], [.hostFull],
        [.addedMasters, .powerCut],
      ] as [[Incident.Kind]]))
  func followingTheAdviceThatUpPrintsRecoversTheClusterFromFailures(of kinds: [Incident.Kind]) {
    let log = Trial(moves: incidents(kinds)).expectNoViolation()
    #expect(log.count { $0.hasPrefix("# ") } == kinds.count)
  }

  @Test(
    arguments: TestSize.every(
      4,
      of: [
        [.tornZooKeeper, .off], [.lostLog, .lostLog, .off], [.clock, .paused],
        [.clock, .clock, .clock],
      ] as [[Incident.Kind]]))
  func oneAutomaticRepairFixesSeveralSimultaneousFailures(_ kinds: [Incident.Kind]) {
    let log = Trial(moves: incidents(kinds), goal: "repair --auto").expectNoViolation()
    #expect(
      log.dropFirst(kinds.count).prefix(2)
        == ["dcosforge repair --auto succeeded", "dcosforge diagnose: healthy"])
  }

  @Test func startStopsWaitingAndNamesTheCauseWhenZooKeeperDataIsCorrupt() {
    let log = Trial(moves: incidents([.tornZooKeeper]), goal: "start").expectNoViolation()
    #expect(log[1].contains("code 7: m1: stopped waiting: ZooKeeper cannot load its data"))
  }

  @Test func restartDoesNotWaitForAnAgentWhoseInstallationIsBroken() {
    let agent = Self.topologies[0].spec.nodes(.agent)[0]
    let moves: [Move] = [
      .incident(Incident(kind: .halfInstalled, node: agent)), .run("restart a1"),
    ]
    #expect(Trial(moves: moves).expectNoViolation()[1].contains("installation is broken"))
  }

  @Test func upOfTheOnlyAgentInTheFileRetiresNoOther() {
    let agent = Self.topologies[0].spec.nodes(.agent)[1]
    Trial(moves: [.incident(Incident(kind: .missingLine, node: agent)), .run("up a1")])
      .expectNoViolation()
  }

  @Test func wipeReleasesTheVolumeOfAnAgentThatAnUndoHasBroughtBack() {
    let moves: [Move] = [
      .startApp(Samples.name("a2")),
      .run("wipe a2 m3 --rejoin --no-prepared-layer", .stopAtRecord(5)), .run("up"),
      .run("wipe a2 --undo"), .run("wipe a2 --rejoin --no-prepared-layer"),
    ]
    Trial(moves: moves, seed: 102).expectNoViolation()
  }

  @Test func upReturnsToServiceAnAgentWhoseDrainEndedBeforeItWasInstalled() {
    let lines = ["drain a2", "wipe a2", "drain a2 --undo", "up"]
    Trial(moves: lines.map { .run($0) }, topology: 2, seed: 0).expectNoViolation()
  }

  @Test func mesosDNSIsNotRestartedUnderAnAgentThatHasLeftTheFile() {
    let agent = Self.topologies[2].spec.nodes(.agent)[1]
    let moves: [Move] = [
      .incident(Incident(kind: .missingLine, node: agent)), .run("stop --all"), .run("up"),
    ]
    Trial(moves: moves, topology: 2, seed: 0).expectNoViolation()
  }

  @Test func refusedUpRevokesAKeyOnAnAgentWhoseAddressWasEdited() throws {
    var user = RandomOperator(Self.topologies[2], seed: 0)
    let agent = Self.topologies[2].spec.nodes(.agent)[1]
    var hasKey: Bool? {
      user.cluster.state.node(agent.name)?.authorizedKeys.contains(Person.bob.key.publicKey)
    }
    try user.make(.grant(.key(.bob)))
    #expect(hasKey == true)
    try user.make(.incident(Incident(kind: .otherAddress, node: agent)))
    try user.make(.revoke(.key(.bob)))
    #expect(user.log.last?.hasPrefix("dcosforge up failed") == true)
    #expect(hasKey == false)
  }

  @Test(
    arguments: TestSize.sample([
      156, 60, 157, 182, 187, 468, 503, 980, 1533, 1572, 1784, 1785, 1807, 1816, 1851, 1923,
    ]))
  func sequenceThatOnceBrokeARuleKeepsAll(seed: Int) {
    noSequenceOfMovesSurprisesTheOperator(seed: seed)
  }

  @Test func upIsRefusedUntilAnInterruptedRestoreIsRepeated() {
    let log = Trial(moves: [.run("restore BACKUP", .killAtChange(13))]).expectNoViolation()
    #expect(log[1].hasPrefix("dcosforge up failed: dcos_gsi: a restore is unfinished"))
  }

  /// Incidents that once led to advice that did not recover the cluster. The seed selects the
  /// topology and the first command.
  private static let regressions: [(seed: Int, incidents: String)] = [
    (28, "missingMaster m3"), (219, "otherAddress a2"), (447, "systemDiskLost a2, addedMasters m1"),
    (464, "otherUser a1, reinstalledHost m3"), (764, "paused a2, serviceDown m1, missingMaster m2"),
    (825, "systemDiskLost m3, systemDiskLost a1, overlay m2"),
    (1948, "serviceDown m3, systemDiskLost m1, systemDiskLost a2"),
    (2118, "serviceDown m1, systemDiskLost a2, machineLost boot"),
    (2225, "systemDiskLost m2, missingLine a1, failedRevert m1"),
    (3616, "tornZooKeeper m1, portsBlocked m2, powerCut m3"),
    (4573, "tornZooKeeper m1, portsBlocked m3"), (7300, "systemDiskLost m1, tornZooKeeper m2"),
    (4701, "tornZooKeeper m1, portsBlocked m2, undefinedPool a1"),
    (6653, "tornZooKeeper m3, portsBlocked m2, failedRevert boot"),
    (8988, "missingMaster m2, reinstalledHost a2"),
    (9560, "tornZooKeeper m3, tornZooKeeper m1, portsBlocked m2"),
    (7650, "paused a2, systemDiskLost a1, failedRevert m1"),
    (360, "halfInstalled m2, serviceDown m1"),
  ]

  @Test(arguments: TestSize.every(20, of: regressions))
  func adviceRecoversFromIncidentsThatOnceLedToADeadEnd(seed: Int, incidents: String) throws {
    let spec = Self.topologies[seed % 4].spec
    let all = try incidents.split(separator: ", ").map { text in
      let words = text.split(separator: " ")
      return Incident(
        kind: try #require(Incident.Kind.allCases.first { "\($0)" == words[0] }),
        node: try #require(spec.node(Samples.name(String(words[1])))))
    }
    // The failed restore comes first, because it needs a working cluster.
    let moves = (all.filter { $0.kind == .failedRevert } + all.filter { $0.kind != .failedRevert })
    let log = Trial(
      moves: moves.map(Move.incident), topology: seed % 4, seed: seed,
      goal: Self.goals[seed / 4 % 4], meetsEveryIncident: true
    ).expectNoViolation()
    #expect(log.count { $0.hasPrefix("# ") } == all.count)
  }
}
