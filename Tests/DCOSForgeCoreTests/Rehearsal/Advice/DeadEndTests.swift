import Testing

@testable import ForgeModel
@testable import ForgeRehearsal
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// While a copy of the data exists, the advice leads back to healthy and erases nothing.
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
  private func recover(
    from incidents: [Incident], with command: String, on topology: Int = 0, seed: Int = 1
  ) throws -> [String] {
    var user = AdvisedOperator(Self.topologies[topology], seed: UInt64(seed), incidents)
    if let failure = try user.recover(with: command) {
      Issue.record(
        "\(failure)\nseed \(seed), topology \(topology): \(incidents)\n\(user.log.joined(separator: "\n"))"
      )
    }
    return user.log
  }

  /// On m1, m2 and so on.
  private func incidents(_ kinds: [Incident.Kind]) -> [Incident] {
    zip(kinds, Self.topologies[0].spec.nodes(.master)).map(Incident.init)
  }

  @Test(arguments: 0..<4) func randomIncidents(topology: Int) throws {
    for round in 0..<TestSize.seeds(default: 3) {
      try recover(
        from: Incident.drawn(
          seed: UInt64(4 * round + topology), for: Self.topologies[topology].spec),
        with: ["up", "repair --auto", "start", "diagnose"][round % 4], on: topology,
        seed: 4 * round + topology)
    }
  }

  @Test(
    arguments: [
      [.machineLost, .machineLost], [.undefinedPool], [.reinstalledHost], [.failedRevert],
      [.systemDiskLost, .tornZooKeeper], [.off, .filesDeleted], [.hostFull],
      [.addedMasters, .powerCut],
    ] as [[Incident.Kind]])
  func upLeadsOut(of kinds: [Incident.Kind]) throws {
    try recover(from: incidents(kinds), with: "up")
  }

  @Test(
    arguments: [
      [.tornZooKeeper, .off], [.lostLog, .lostLog, .off], [.clock, .paused],
      [.clock, .clock, .clock],
    ]
      as [[Incident.Kind]])
  func oneRepairConverges(_ kinds: [Incident.Kind]) throws {
    let log = try recover(from: incidents(kinds), with: "repair --auto")
    #expect(log.prefix(2) == ["repair --auto succeeded", "diagnose: healthy"])
  }

  @Test func aWaitEndsWithItsCause() throws {
    let log = try recover(from: incidents([.tornZooKeeper]), with: "start")
    #expect(log[0].contains("code 7: m1: stopped waiting: ZooKeeper cannot load its data"))
  }
}
