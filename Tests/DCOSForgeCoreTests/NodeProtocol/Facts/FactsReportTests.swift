import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests of the parser for the facts that a node reports about itself.
@Suite(.limited(.cpu)) struct FactsReportTests {
  private let node = Samples.name("lxzk01")

  @Test(arguments: [
    DCOSState.absent, .installing, .installed(.master), .installed(.agent),
    .installed(.publicAgent),
    .broken("left over: /opt/mesosphere"),
  ])
  func nodeFactsAreUnchangedAfterBeingPrintedAndParsedAgain(_ state: DCOSState) throws {
    var facts = FactsReport(
      hostname: "lxzk01", prerequisites: [PrerequisiteRecord(item: "docker", state: .missing)],
      clock: ClockRecord(isSynchronised: true, errorMilliseconds: 1.25, source: "chronyd"),
      isTimeSet: true, dcos: state, generated: "abc", served: Samples.served)
    facts.master = .init(release: "1.12.5", activated: 1_700_000_000, electing: 0)
    facts.filter = FilterReport(.absent, isInUse: false)
    let result = CommandResult(status: .exited(0), standardOutput: FactsReport.text(facts))
    #expect(try FactsReport(result, on: node) == facts)
  }

  @Test func factsFromANodeAreRejectedIfRequiredLinesAreMissing() throws {
    let clock = ClockRecord(isSynchronised: false, errorMilliseconds: nil, source: "nothing")
    let result = CommandResult(status: .exited(0), standardOutput: clock.output)
    expectError(.step, "returned no valid node record") {
      try FactsReport(result, on: node)
    }
    #expect(try ClockRecord(result, on: node) == clock)
  }

  @Test func dcosInstallationThatDoesNotHaveExactlyOneKnownNodeRoleIsReportedAsBroken() throws {
    for roles in ["", "master slave", "minuteman"] {
      let state = try InstallationRecord(state: "installed", roles: roles).state(on: "lxzk01")
      guard case .broken = state else {
        Issue.record("\(roles) was taken for a role")
        continue
      }
    }
  }
}
