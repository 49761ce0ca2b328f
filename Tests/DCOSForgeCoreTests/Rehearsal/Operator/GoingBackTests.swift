import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeWorld

/// Tests of the commands that take the masters back in time, and of the disks that return to them.
/// The random operator's judge sees every command.
@Suite(.limited(.cpu)) struct GoingBackTests {
  private static let rehearsal = Rehearsal(Samples.cluster(masters: 1, agents: 2, publicAgents: 0))
  private let agent = Self.rehearsal.spec.nodes(.agent)[0]
  private var user = RandomOperator(Self.rehearsal, seed: 1)

  private var volumes: [String] {
    user.cluster.state.machines.values.filter { $0.name == agent.name }.flatMap(\.residentVolumes)
  }

  private mutating func succeeds(_ line: String) throws -> Bool { try user.run(line) == nil }

  private mutating func befall(_ kind: Incident.Kind) throws {
    try user.make(.incident(Incident(kind: kind, node: agent)))
  }

  private mutating func retireAgent() throws {
    try befall(.missingLine)
    #expect(try succeeds("up"))
  }

  @Test mutating func retiredAgentReturnsWithoutConsentIfTheMastersKnowItsVolumes() throws {
    try user.make(.startApp(agent.name))
    #expect(try succeeds("backup"))
    try retireAgent()
    #expect(try succeeds("restore BACKUP"))
    try user.make(.mend)
    #expect(try succeeds("up </dev/null") && volumes.count == 1)
    let files = user.cluster.state.pools.values.flatMap(\.volumes.keys)
    #expect(!files.contains { $0.hasSuffix(".volumes") })
  }

  @Test(arguments: [Incident.Kind.missingLine, .undefined])
  mutating func newerVolumeOnAKeptDiskNeedsConsentInTheRestoreAndOnItsReturn(_ kind: Incident.Kind)
    throws
  {
    #expect(try succeeds("backup"))
    try user.make(.startApp(agent.name))
    if kind == .missingLine { try retireAgent() } else { try befall(kind) }
    #expect(try user.run("restore BACKUP")?.last?.options == "--destroy-volumes")
    try user.run("restore BACKUP --destroy-volumes")
    if kind == .missingLine { try user.make(.mend) }
    #expect(try !succeeds("up </dev/null") && volumes.count == 1)
    #expect(try succeeds("up") && volumes.isEmpty)
  }

  @Test mutating func volumeOnAKeptDiskNeedsConsentToReturnAfterASnapshotRestore() throws {
    #expect(try succeeds("snapshot create old"))
    try user.make(.startApp(agent.name))
    try befall(.missingLine)
    #expect(try !succeeds("up </dev/null"), "the agent's part of the snapshot is erased")
    #expect(try succeeds("up") && succeeds("snapshot restore old"))
    try user.make(.mend)
    #expect(try !succeeds("up </dev/null") && volumes.count == 1)
    #expect(try succeeds("up") && volumes.isEmpty)
  }

  @Test mutating func agentThatIsOffStopsARestoreUntilItIsStarted() throws {
    try befall(.off)
    let advice = try #require(try user.run("restore BACKUP")?.first?.arguments)
    #expect(try succeeds(advice) && succeeds("restore BACKUP"))
  }

  @Test mutating func appThatIsDeployedDuringARestoreKeepsItsVolumeAndTheClusterRunsOn() throws {
    try user.make(.startAppMeanwhile(agent.name, seconds: 15))
    #expect(try !succeeds("restore BACKUP"))
    #expect(user.log.last?.contains("that the plan did not list") == true)
    #expect(try succeeds("diagnose") && volumes.count == 1)
    #expect(try user.status().unfinishedRestore == nil)
  }

  @Test mutating func consentForAnAgentsKeptDisksDoesNotCoverANewVolumeOnItsRunningVM() throws {
    try befall(.halfInstalled)
    #expect(try succeeds("repair --auto") && succeeds("backup"))
    try user.make(.startAppMeanwhile(agent.name, seconds: 15))
    #expect(try !succeeds("restore BACKUP --destroy-volumes"))
    #expect(try succeeds("diagnose") && volumes.count == 1)
  }

  @Test(arguments: ["", " --only mesos"])
  func commandThatStatusAdvisesFinishesAKilledRestoreAndKeepsWhatWasDeployedSince(options: String)
    throws
  {
    var phases: Set<UnfinishedRestore.Phase> = []
    for change in 1... {
      var test = Self()
      let remedies = try test.user.run(
        "restore BACKUP" + options, interruptedBy: .killAtChange(change))
      guard let restore = try test.user.status().unfinishedRestore else {
        #expect(remedies == nil || test.user.log.last?.hasSuffix("was killed") == true)
        break
      }
      phases.insert(restore.phase)
      if restore.phase == .resumed { try test.user.make(.startApp(agent.name)) }
      #expect(try test.succeeds(try #require(restore.remedy.arguments)), "change \(change)")
      #expect(try test.user.status().unfinishedRestore == nil)
      #expect(test.volumes.count == (restore.phase == .resumed ? 1 : 0))
    }
    #expect(phases == (options.isEmpty ? [.staged, .stopped, .resumed] : [.staged]))
  }

  @Test mutating func restoreOfOtherPartsIsRefusedWhileARestoreKeepsZooKeeperStopped() throws {
    try user.run("restore BACKUP", interruptedBy: .killAtChange(5))
    #expect(try user.status().unfinishedRestore?.phase == .stopped)
    #expect(try user.run("restore BACKUP --only mesos")?.first?.arguments == "restore /backups/0")
  }

  @Test mutating func restoreDoesNotRecordTheBlankVMOfAnInterruptedWipeAsInstalled() throws {
    #expect(try succeeds("wipe \(agent.name)"))
    #expect(try !succeeds("restore BACKUP --only mesos"))
    let domain = user.cluster.state.domains.named("\(Self.rehearsal.spec.name)-\(agent.name)")
    #expect(domain?.record.metadata.map { $0.awaitsInstallation && $0.has(.blank) } == true)
  }
}
