import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestPlans
@testable import ForgeTestSamples

/// Tests that a plan that erases an agent's disk lists its persistent volumes and tasks.
@Suite struct VolumeLossTests {
  private static let agent = Samples.name("lxb001")
  private static let erasing: [Request.Action] = [
    .wipe([agent], .cluster(until: .health)), .destroy(keepsImage: false),
  ]

  private func volume(_ id: String, role: String = "slave_public") -> PersistentVolume {
    var volume = PersistentVolume(agent: "10.1.1.13", id: id)
    volume.role = role
    volume.size = 2048
    return volume
  }

  private func details(_ action: Request.Action, _ observed: ObservedCluster) -> [String] {
    Samples.plan(action, on: observed).losses.filter { $0.key.node == Self.agent }.map(\.detail)
  }

  @Test(arguments: erasing) func planListsThePersistentVolumesItWouldEraseByAppAndSize(
    _ action: Request.Action
  )
    throws
  {
    var state = try #require(AgentStateReport(note: "S1\na\nb\nc"))
    state.runningNames = ["web", "db.shop", "web"]
    state.volumes = [volume("shop_db#data#4f2a"), volume("77c1", role: "hdfs-role")]
    var observed = Samples.complete()
    observed.agents[Self.agent] = state
    let details = details(action, observed)
    #expect(details.contains("persistent volume of app /shop/db (2GiB)"))
    #expect(details.contains("persistent volume 77c1 of role hdfs-role (2GiB)"))
    #expect(details.contains("3 tasks: db.shop, web (2)"))
    let record = PlanRecord(Samples.spec, Samples.plan(action, on: observed))
    #expect(record.losses.first { $0.app == "/shop/db" }?.size == 2 << 30)
  }

  @Test(arguments: erasing)
  func planListsThePersistentVolumesOfAnUnreachableAgentAsTheMesosLeaderReportsThem(
    _ action: Request.Action
  ) {
    var listed = AgentsReport.Agent(
      hostname: "10.1.1.13", id: "S1", isActive: false, cpus: 1, memory: 1)
    listed.volumes = [volume("db#data#4f2a")]
    var observed = Samples.complete()
    observed.listedAgents = AgentsReport(agents: [listed], source: "")
    #expect(details(action, observed).contains("persistent volume of app /db (2GiB)"))
  }

  @Test(arguments: erasing) func planSaysWhenMesosCannotBeQueriedForTheVolumesItWouldErase(
    _ action: Request.Action
  ) {
    let details = details(action, Samples.complete())
    #expect(details.contains("any persistent volumes; Mesos cannot be asked which"))
  }

  @Test func longListOfAnAgentsTasksIsTruncatedAndSaysHowManyAreOmitted() throws {
    let names = (10..<30).map { "app\($0)" }
    var state = try #require(AgentStateReport(note: (["S1"] + names).joined(separator: "\n")))
    state.runningNames = names
    #expect(state.taskList?.hasPrefix("20 tasks: app10, app11") == true)
    #expect(state.taskList?.hasSuffix("app17, and 12 more") == true)
  }
}
