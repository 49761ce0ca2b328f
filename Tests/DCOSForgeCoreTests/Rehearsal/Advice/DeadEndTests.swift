import Testing

@testable import ForgeModel
@testable import ForgeRehearsal
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// These tests check that, as long as a copy of the data exists, following dcosforge's advice makes
/// the cluster healthy and erases nothing.
@Suite(.limited(.cpu)) struct DeadEndTests {
  private static let topologies = [
    (masters: 3, hosts: 1, version: DCOSVersion(2, 2, 1)), (3, 3, DCOSVersion(1, 11, 2)),
    (1, 1, DCOSVersion(1, 13, 9)), (5, 2, DCOSVersion(2, 2, 1)),
  ].map { masters, hosts, version in
    var spec = Samples.cluster(masters: masters, agents: 2, publicAgents: 0)
    for index in spec.nodes.indices.suffix(2) {
      spec.nodes[index].size.dataDisks = [DataDisk(mount: "/dcos/volume0", size: .gibibytes(1))]
    }
    spec.dcos.version = version
    spec.spread(over: hosts)
    return Rehearsal(spec)
  }

  @discardableResult
  private func expectRecovery(
    from incidents: [Incident], with command: String, on topology: Int = 0, seed: Int = 1
  ) throws -> [String] {
    var user = AdvisedOperator(Self.topologies[topology], seed: UInt64(seed), incidents)
    if let failure = try user.recover(with: command) {
      let log = user.log.joined(separator: "\n")
      Issue.record(
        "\(failure)\nseed \(seed), topology \(topology): \(incidents)\n\(log)"
      )
    }
    return user.log
  }

  /// Creates one failure of each kind, the first on master m1, the second on m2, and so on.
  private func incidents(_ kinds: [Incident.Kind]) -> [Incident] {
    zip(kinds, Self.topologies[0].spec.nodes(.master)).map(Incident.init)
  }

  @Test(arguments: 0..<4) func randomFailuresAreResolvedByFollowingDcosforgesAdvice(topology: Int)
    throws
  {
    for round in 0..<TestSize.seeds(default: 1) { try expectRecovery(seed: 4 * round + topology) }
  }

  /// Each of these random seeds once led to advice from dcosforge that did not recover the cluster.
  ///
  /// Each is paired with a kind of failure that the seed must still produce.
  private static let regressions: [(Int, Incident.Kind)] = [
    (28, .missingMaster), (219, .otherAddress), (447, .addedMasters),
    (464, .reinstalledHost),
    (764, .missingMaster), (825, .systemDiskLost), (1948, .serviceDown), (2118, .serviceDown),
    (2225, .failedRevert), (3616, .portsBlocked), (4573, .portsBlocked), (7300, .systemDiskLost),
    (4701, .portsBlocked), (6653, .portsBlocked), (8988, .missingMaster), (9560, .portsBlocked),
    (7650, .paused),
  ]

  @Test(arguments: TestSize.every(6, of: regressions))
  func regressionFailuresAreResolvedByFollowingDcosforgesAdvice(seed: Int, kind: Incident.Kind)
    throws
  {
    #expect(try expectRecovery(seed: seed).contains { $0.kind == kind })
  }

  @discardableResult
  private func expectRecovery(seed: Int) throws -> [Incident] {
    let incidents = Incident.drawn(seed: UInt64(seed), for: Self.topologies[seed % 4].spec)
    let command = ["up", "repair --auto", "start", "diagnose"][seed / 4 % 4]
    try expectRecovery(from: incidents, with: command, on: seed % 4, seed: seed)
    return incidents
  }

  @Test(
    arguments: [
      [.machineLost, .machineLost], [.undefinedPool], [.reinstalledHost], [.failedRevert],
      [.systemDiskLost, .tornZooKeeper], [.off, .filesDeleted], [.hostFull],
      [.addedMasters, .powerCut],
    ] as [[Incident.Kind]])
  func followingTheAdviceThatUpPrintsRecoversTheClusterFromFailures(of kinds: [Incident.Kind])
    throws
  {
    try expectRecovery(from: incidents(kinds), with: "up")
  }

  @Test(
    arguments: [
      [.tornZooKeeper, .off], [.lostLog, .lostLog, .off], [.clock, .paused],
      [.clock, .clock, .clock],
    ]
      as [[Incident.Kind]])
  func oneAutomaticRepairFixesSeveralSimultaneousFailures(_ kinds: [Incident.Kind]) throws {
    let log = try expectRecovery(from: incidents(kinds), with: "repair --auto")
    #expect(log.prefix(2) == ["repair --auto succeeded", "diagnose: healthy"])
  }

  @Test func startStopsWaitingAndNamesTheCauseWhenZooKeeperDataIsCorrupt() throws {
    let log = try expectRecovery(from: incidents([.tornZooKeeper]), with: "start")
    #expect(log[0].contains("code 7: m1: stopped waiting: ZooKeeper cannot load its data"))
  }
}
