import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests of the parsers on responses from real Mesos, which `lab/release/record` records.
@Suite(.limited(.cpu)) struct RecordedAnswerTests {
  private static let versions = ["1.5.3", "1.9.0"]
  private static let url = "http://10.1.1.49:5050/"
  private let node = Samples.spec.nodes(.master)[0]

  private func answer(_ version: String, _ name: String) throws -> HTTPResult {
    let file = URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "../Recorded/mesos-\(version)/\(name).json")
    return HTTPResult(url: Self.url, text: try String(contentsOf: file, encoding: .utf8))
  }

  private func result(_ output: String) -> CommandResult {
    CommandResult(status: .exited(0), standardOutput: output)
  }

  private func agents(
    _ version: String, _ state: String, master: HTTPResult = HTTPResult(url: url)
  ) throws -> AgentsReport {
    let output = AgentsReport.text(master: master, slaves: try answer(version, "slaves-\(state)"))
    return try AgentsRequest(at: node.address).report(of: result(output), on: node.name)
  }

  @Test(arguments: versions) func masterIsLeadingOnlyIfElectedAndItsRegistryIsRecovered(
    _ version: String
  ) throws {
    let masters = try ["leader", "follower", "no-quorum"].map {
      try #require(MesosMetrics(try answer(version, "metrics-\($0)")))
    }
    #expect(masters.map(\.isElected) == [true, false, true])
    #expect(masters.map(\.isLeading) == [true, false, false])
    #expect(masters.map(\.isLogRecovered) == [true, true, true])
  }

  @Test(arguments: versions) func healthyAgentIsParsedAsActiveWithResources(_ version: String)
    throws
  {
    let agent = try #require(try agents(version, "healthy").agents?.first)
    #expect(agent.isActive && !agent.isDeactivated && agent.drain == nil)
    #expect(agent.cpus > 0 && agent.memory > 0)
    #expect(agent.canDrain == (version != "1.5.3"))
  }

  @Test(arguments: [AgentsReport.DrainState.draining, .drained])
  func drainingAndDrainedAgentsAreParsedAsDeactivated(_ state: AgentsReport.DrainState) throws {
    let agent = try #require(try agents("1.9.0", state.rawValue.lowercased()).agents?.first)
    #expect(agent.drain == state && agent.isDeactivated && !agent.isActive)
  }

  @Test(arguments: versions) func agentRecoveredFromTheRegistryIsReportedAsAwaitingReregistration(
    _ version: String
  ) throws {
    let list = try agents(version, "recovered")
    #expect(list.agents == [] && list.awaited.count == 1)
  }

  @Test(arguments: versions) func agentListFromMasterWithoutQuorumIsIgnored(_ version: String)
    throws
  {
    let master = HTTPResult(http: 503, url: Self.url, text: "Master has not finished recovery")
    let list = try agents(version, "no-quorum", master: master)
    #expect(list.agents == nil && list.source.contains("has not recovered its registry"))
  }

  @Test(arguments: versions) func agentStateReportsAgentIDAndRunningTasks(_ version: String) throws
  {
    let output = ClusterQuery.text([(.agent, try answer(version, "agent-state"))])
    let state = try AgentStateReport(result(output), on: node)
    #expect(state.id.hasSuffix("-S0") && state.running.count == 1)
    #expect(MesosMetrics(try answer(version, "metrics-agent"))?.isRegistered == true)
  }

  @Test(arguments: [(0.0, true), (3, true), (10, false)])
  func agentRegistrationThatPredatesTheRunningAgentProcessIsNotCountedAsCurrent(
    startsLater: Double, isCurrent: Bool
  ) throws {
    let output = ClusterQuery.text([(.agent, try answer("1.9.0", "agent-state"))])
    var state = try AgentStateReport(result(output), on: node)
    state.startTime? += startsLater
    #expect(try agents("1.9.0", "drained").agents?.first?.isRegistration(of: state) == isCurrent)
  }

  @Test(arguments: versions) func stateSummaryListsActiveServicesWithTaskCounts(_ version: String)
    throws
  {
    let output = ClusterQuery.text([
      (.summary, try answer(version, "state-summary")), (.master, HTTPResult(url: Self.url)),
    ])
    let services = try ServicesReport(result(output), on: node).services
    #expect(services.contains { $0.isActive && $0.tasks == 1 })
  }
}
