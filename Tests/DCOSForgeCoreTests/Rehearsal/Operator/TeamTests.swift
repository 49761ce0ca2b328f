import Testing

@testable import ForgeEngine
@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of operators who join, leave and rotate keys. ``RandomOperator`` judges every command.
@Suite(.limited(.cpu)) struct TeamTests {
  private static let rehearsal = Rehearsal(Samples.cluster(masters: 1, agents: 2, publicAgents: 0))

  @discardableResult
  private func play(_ moves: [Move]) throws -> RandomOperator {
    var user = try RandomOperator(team: Self.rehearsal, seed: 1)
    do {
      for move in moves { try user.make(move) }
    } catch {
      Issue.record("\(error)\n\(user.log.joined(separator: "\n"))")
    }
    return user
  }

  private func team(_ moves: Team.Move...) -> [Move] { moves.map(Move.team) }

  @Test func twoOperatorsTakeTurnsAndEachReachesTheNodesThatTheOtherCreates() throws {
    try play(
      team(.wipeAgent, .join(.bob), .wipeAgent, .takeOver(.bob), .wipeAgent, .takeOver(.ann))
        + [.grant(.key(.cy))])
  }

  @Test func removedLineRevokesTheStateDirectoryAlsoOnLayersSnapshotsAndKeptDisks() throws {
    try play(
      team(.join(.bob), .wipeAgent, .snapshot, .join(.cy)) + [.revoke(.key(.bob))]
        + team(.restore, .retireAgent) + [.revoke(.key(.cy))] + team(.returnAgent, .wipeAgent))
  }

  @Test(arguments: TestSize.sample([true, false]), [true, false])
  func diskFromBeforeAnAdoptionNeverReturnsWithRevokedKeys(isSnapshot: Bool, passesIdentity: Bool)
    throws
  {
    var user = try play(
      [.grant(.key(.bob))] + team(isSnapshot ? .snapshot : .retireAgent, .takeOver(.bob))
        + [.revoke(.key(.ann))] + team(.rotate()))
    user.team?.passesIdentity = passesIdentity
    let returning: Team.Move = isSnapshot ? .restore : .returnAgent
    if passesIdentity { return try user.make(returning) }
    let changes = user.cluster.state.changes
    expectError(.refused, "would return with revoked keys") { try user.make(returning) }
    #expect(user.cluster.state.changes == changes)
  }

  @Test(arguments: TestSize.sample(Array(50...58)))
  func snapshotOfAnUnfinishedRotationCanBeRestored(killedAtChange change: Int) throws {
    try play(team(.rotate(killedAtChange: change), .snapshot, .restore))
  }

  @Test func keyThatAnOperatorRotatedInIsRevokedWithTheirLine() throws {
    try play(
      team(.join(.bob), .takeOver(.bob), .rotate(), .takeOver(.ann)) + [.revoke(.key(.bob))]
        + team(.join(.bob)))
  }

  @Test func rotatedKeysStayOutWhenAStoppedNodeASnapshotOrAKeptDiskReturns() throws {
    try play(
      team(.join(.bob), .wipeAgent, .snapshot) + [.run("stop a1")] + team(.rotate())
        + [.run("start a1")] + team(.restore, .retireAgent, .rotate(), .returnAgent, .wipeAgent))
  }

  @Test(arguments: TestSize.sample(1...9))
  func killedRotationsLockNobodyOutAndAnyOperatorCanFinishThem(first: Int) throws {
    let kills = stride(from: first, to: 90, by: 9).map { Move.team(.rotate(killedAtChange: $0)) }
    try play(
      team(.join(.bob)) + kills + team(.takeOver(.bob)) + [.grant(.key(.cy))]
        + team(.rotate(), .takeOver(.ann)) + [.revoke(.key(.cy))])
  }

  @Test func keysShowsWhatEachNodeAcceptsAndWhichNodesItCouldNotRead() throws {
    let user = try play(team(.join(.bob)) + [.run("stop a1")])
    let (spec, keys) = (user.wanted.spec, user.wanted.keys)
    let names = spec.nodes.map(\.name)
    let stranger = HostKey.line(of: Array(repeating: 7, count: 32)) + " stranger"
    let disk = try #require(user.cluster.state.node(names[0])).disk
    user.cluster.change { $0.machines[disk]?.keys.file.append("no-pty " + stranger) }
    let listing = try Simulation.run(on: user.cluster) { cluster in
      try await KeyListing(spec, keys: keys, context: cluster.context(of: spec))
    }.value
    let record = KeyListingRecord(cluster: spec.name, listing)
    #expect(record.unread == ["\(names[2])"])
    #expect(
      record.keys.map { "\($0.origin) \($0.nodes.count)" } == [
        "this-state-directory 3", "listed 3", "listed 3", "listed 3", "other-state-directory 3",
        "unlisted 1",
      ])
    let lines = KeyListingResult(cluster: "dcos", listing).lines
    #expect(lines.contains { $0.contains(" bob ") && $0.contains("other state directory") })
    #expect(lines.last?.contains("unlisted, with options") == true)
  }
}
