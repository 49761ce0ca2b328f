import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeReporting
@testable import ForgeState
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of operators who join, leave and rotate keys. ``RandomTeam`` judges every command.
@Suite(.limited(.cpu)) struct RandomTeamTests {
  @discardableResult
  private func play(_ moves: [RandomTeam.Move], seed: UInt64 = 1) throws -> RandomTeam {
    var team = try RandomTeam(seed: seed)
    do {
      for move in moves { try team.make(move) }
    } catch {
      Issue.record("\(error)\n\(team.log.joined(separator: "\n"))")
    }
    return team
  }

  @Test(arguments: 1...UInt64(TestSize.seeds(default: 1)))
  func onlyTheRightKeysLogInAfterEachCommandOfARandomSequence(seed: UInt64) throws {
    try play(RandomTeam.moves(seed: seed, count: 20) + [.up], seed: seed)
  }

  @Test func twoOperatorsTakeTurnsAndEachReachesTheNodesThatTheOtherCreates() throws {
    try play([
      .wipeAgent, .join(.bob), .wipeAgent, .takeOver(.bob), .up, .wipeAgent, .takeOver(.ann), .up,
    ])
  }

  @Test func removedLineRevokesTheStateDirectoryAlsoOnLayersSnapshotsAndKeptDisks() throws {
    try play([
      .join(.bob), .wipeAgent, .snapshot, .join(.cy), .leave(.bob), .restore, .retireAgent,
      .leave(.cy), .returnAgent, .wipeAgent,
    ])
  }

  @Test(arguments: TestSize.sample([true, false]), [true, false])
  func diskFromBeforeAnAdoptionNeverReturnsWithRevokedKeys(isSnapshot: Bool, passesIdentity: Bool)
    throws
  {
    var team = try RandomTeam(seed: 1)
    team.passesIdentity = passesIdentity
    let moves: [RandomTeam.Move] = [
      .list(.bob), isSnapshot ? .snapshot : .retireAgent, .takeOver(.bob), .leave(.ann), .rotate(),
    ]
    for move in moves { try team.make(move) }
    let returning: RandomTeam.Move = isSnapshot ? .restore : .returnAgent
    if passesIdentity { return try team.make(returning) }
    let changes = team.cluster.state.changes
    expectError(.refused, "would return with revoked keys") { try team.make(returning) }
    #expect(team.cluster.state.changes == changes)
  }

  @Test(arguments: TestSize.sample(Array(50...58)))
  func snapshotOfAnUnfinishedRotationCanBeRestored(killedAtChange change: Int) throws {
    try play([.rotate(killedAtChange: change), .snapshot, .restore])
  }

  @Test func keyThatAnOperatorRotatedInIsRevokedWithTheirLine() throws {
    try play([.join(.bob), .takeOver(.bob), .rotate(), .takeOver(.ann), .leave(.bob), .join(.bob)])
  }

  @Test func rotatedKeysStayOutWhenAStoppedNodeASnapshotOrAKeptDiskReturns() throws {
    try play([
      .join(.bob), .wipeAgent, .snapshot, .stopAgent, .rotate(), .startAgent, .restore,
      .retireAgent, .rotate(), .returnAgent, .wipeAgent,
    ])
  }

  @Test(arguments: TestSize.sample(1...9))
  func killedRotationsLockNobodyOutAndAnyOperatorCanFinishThem(first: Int) throws {
    let kills = stride(from: first, to: 90, by: 9).map {
      RandomTeam.Move.rotate(killedAtChange: $0)
    }
    try play([.join(.bob)] + kills + [.takeOver(.bob), .up, .rotate(), .takeOver(.ann), .up])
  }

  @Test func keysShowsWhatEachNodeAcceptsAndWhichNodesItCouldNotRead() throws {
    let team = try play([.join(.bob), .stopAgent])
    let (spec, directory) = (team.spec, try team.directory(of: .ann))
    let names = spec.nodes.map(\.name)
    let stranger = HostKey.line(of: Array(repeating: 7, count: 32)) + " stranger"
    let disk = try #require(team.cluster.state.node(names[0])).disk
    team.cluster.change { $0.machines[disk]?.keys.file.append("no-pty " + stranger) }
    let listing = try Simulation.run(on: team.cluster) { cluster in
      try await KeyListing(
        spec, keys: directory.readKeys(for: spec).all,
        context: RandomTeam.context(spec, directory, cluster))
    }.value
    let record = KeyListingRecord(cluster: spec.name, listing)
    #expect(record.unread == ["\(names[2])"])
    #expect(
      record.keys.map { "\($0.origin) \($0.nodes.count)" } == [
        "this-state-directory 3", "listed 3", "listed 3", "other-state-directory 3", "unlisted 1",
      ])
    let lines = KeyListingText(listing).lines
    #expect(lines.contains { $0.contains(" bob ") && $0.contains("other state directory") })
    #expect(lines.last?.contains("unlisted, with options") == true)
  }
}
