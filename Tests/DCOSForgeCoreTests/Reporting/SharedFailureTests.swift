import ForgeSupport
import Testing

@testable import ForgeConfiguration
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that a failure that is the same on many nodes is reported once.
@Suite(.limited(.cpu)) struct SharedFailureTests {
  private static let agents = ["lxb001", "lxb002", "lxb003"].map { Samples.name($0) }

  @Test(arguments: [
    "a", "lxb00[1-3],lxzk01", "n[08-11,13]", "n[1,3-4]", "n10,n9", "n,n[0-1]", "r1n[1-2],r2n1",
    "n1234567890[1-2]",
  ])
  func nodeSetTextIsUnchangedAfterExpandingItToNamesAndFormattingItAgain(_ text: String) throws {
    #expect(try NodeSet(text).names.reversed().nodeSet == text)
  }

  @Test func failureOnSeveralNodesIsPrintedOnceButRecordedInJSONForEachNode() throws {
    let cluster = SimulatedCluster(seed: 6)
    for agent in Self.agents { cluster.plant(.clockNeverSyncs(agent)) }
    let (report, events) = try Simulated.up(on: cluster)
    let summary = RunSummary(Samples.spec, report).lines
    var filter = PlainFilter(Samples.spec)
    let plain = events.flatMap {
      PlainText(nodes: []).lines($0, sameAs: filter.nodeThatFirstReported($0))
    }
    let records = events.map { EventRecord($0).json }.filter { $0.contains(#""outcome":"failed""#) }
    let told = [summary, plain, records].map { $0.count { $0.contains("clock not synchronized") } }
    #expect(told == [1, 1, 3])
    #expect(summary.contains { $0.hasPrefix("time lxb00[1-3] failed: ") })
    #expect(
      summary.contains { $0.hasSuffix("chronyc sources") }
        && summary.contains { $0.contains("likewise for lxb00") })
    #expect(plain.count { $0.contains("FAILED: same as on lxb00") } == 2)
    #expect(filter.repeatLines.count == 1)
  }

  @Test func mergedFailureKeepsTheDetailsThatDifferBetweenNodes() {
    let errors = zip(Self.agents, ["refused", "no route", "refused"]).map {
      ForgeError(.step, "down", on: "\($0)", observed: $1, note: "wait")
    }
    let other = ForgeError(.step, "down", on: "lxzk01", note: "wipe it")
    let failures = SharedFailure.all(errors + [other], in: Samples.spec)
    #expect(failures.map(\.headline) == ["lxb00[1-3]: down", "lxzk01: down"])
    #expect(
      failures[0].detailLines == [
        "on lxb00[1,3]:", "  refused", "on lxb002:", "  no route", "→ wait",
      ])
    #expect(
      Samples.spec.generalized("lxb0011 lxb001 10.1.1.130 10.1.1.13:22", of: Self.agents[0])
        == "lxb0011 NODE 10.1.1.130 ADDRESS:22")
  }

  @Test func planAndRepairPrintAProblemCommonToSeveralNodesOnce() throws {
    var plan = try Simulation.run(on: SimulatedCluster(seed: 1)) { cluster in
      try await Workflow(Request(), Samples.wanted(), context: cluster.context()).plan()
    }.value
    plan.refusals = Self.agents.map { ForgeError(.refused, "too small", on: "\($0)") }
    for agent in Self.agents { plan.unseen[agent] = "\(agent) is silent" }
    let lines = PlanResult(Samples.spec, plan).lines
    #expect(lines.filter { $0.contains("too small") } == ["refused: lxb00[1-3]: too small"])
    #expect(lines.count { $0.contains("is silent") } == 1)
    let problems = Self.agents.map {
      Problem(.machineStopped, on: $0, seen: "off", .byHand, next: [.edit("start \($0)")])
    }
    #expect(
      ProblemResult(Samples.spec, problems).lines.dropFirst() == [
        "lxb00[1-3]  machine-stopped  by-hand     off", "→ start lxb001",
        "  likewise for lxb00[2-3]",
      ])
  }
}
