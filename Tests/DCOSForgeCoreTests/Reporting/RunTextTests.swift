import ForgeSupport
import Testing

@testable import ForgeEvents
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct RunTextTests {
  @Test func planTextAndJSONMatchTheGoldenFiles() throws {
    let plan = try Simulation.run(on: SimulatedCluster(seed: 1)) { cluster in
      try await Workflow(Request(), Samples.wanted(), context: cluster.context()).plan()
    }.value
    let text = PlanResult(Samples.spec, plan).lines.joined(separator: "\n") + "\n"
    try Goldens.expect(text, is: "run/plan.txt")
    try Goldens.expect(PlanRecord(Samples.spec, plan).prettyJSON() + "\n", is: "run/plan.json")
  }

  @Test func runEventsMatchTheGoldenFile() throws {
    let events = try Simulated.up(on: SimulatedCluster(seed: 1), until: .quorum).events
    let lines = events.map { EventRecord($0).json + "\n" }
    try Goldens.expect(lines.joined(), is: "run/events.ndjson")
  }
}
