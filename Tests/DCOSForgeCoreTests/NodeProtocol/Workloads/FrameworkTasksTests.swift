import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestSamples

/// Tests of how the tasks of other frameworks become workloads, in the shapes of `GET_TASKS`.
struct FrameworkTasksTests {
  private static let healthCheck = #""health_check":{"type":"HTTP"},"#
  private static let scheduler = """
    {"id":"/ring","instances":1,"labels":{"DCOS_COMMONS_API_VERSION":"v1",
    "DCOS_SERVICE_NAME":"ring","DCOS_SERVICE_PORT_INDEX":"1"},
    "tasks":[{"id":"ring.1","host":"10.1.1.14","ports":[80,81],
    "state":"TASK_RUNNING"}]}
    """

  private static func task(
    _ id: String, _ state: String = "RUNNING", from start: Int = 1, to end: Int? = nil,
    fields: String = healthCheck, status: String = #","healthy":true"#
  ) -> String {
    """
    {"task_id":{"value":"\(id)"},"framework_id":{"value":"F"},"agent_id":{"value":"S"},\(fields)
    "state":"TASK_\(state)",
    "statuses":[{"timestamp":\(start).5},{"timestamp":\(end ?? start).5\(status)}]}
    """
  }

  private static func labels(_ pod: String, _ index: Int) -> String {
    #""labels":{"labels":[{"key":"task_type","value":"\#(pod)"},"#
      + #"{"key":"index","value":"\#(index)"}]},"#
  }

  private func report(_ tasks: [String], of name: String = "ring", apps: String = "") throws
    -> WorkloadsReport
  {
    let master = Samples.spec.nodes(.master)[0]
    let output = WorkloadSamples.output(
      apps: apps, agents: #"{"id":"S","hostname":"10.1.1.13","active":true}"#,
      frameworks: #"{"id":"F","name":"\#(name)","active":true,"TASK_RUNNING":1}"#)
    var report = try WorkloadsReport(output, on: master)
    let list = #"{"get_tasks":{"tasks":[\#(tasks.joined(separator: ","))]}}"#
    let text = FrameworkTasks.text(HTTPResult(url: "", text: list))
    report.add(
      try FrameworkTasks(CommandResult(status: .exited(0), standardOutput: text), on: master.name))
    return report
  }

  @Test(arguments: [
    (healthCheck, #","healthy":true"#, Workload.Member.Condition.ready),
    (healthCheck, "", .pending),
    (healthCheck, #","healthy":false"#, .failing),
    ("", #","check_status":{"command":{}}"#, .pending),
    ("", #","check_status":{"command":{"exit_code":1}}"#, .pending),
    ("", #","check_status":{"command":{"exit_code":0}}"#, .ready),
    ("", #","check_status":{"http":{"status_code":503}}"#, .pending),
    ("", #","check_status":{"http":{"status_code":200}}"#, .ready),
    ("", #","check_status":{"tcp":{"succeeded":true}}"#, .ready),
    (healthCheck, #","healthy":true,"check_status":{"tcp":{"succeeded":false}}"#, .pending),
  ])
  func memberIsReadyOnlyOnceItsCheckAndItsHealthCheckPass(
    fields: String, status: String, expected: Workload.Member.Condition
  ) throws {
    let service = try #require(
      report([Self.task("a", fields: fields, status: status)]).workloads.first)
    #expect(service.id == "service ring" && service.members.map(\.condition) == [expected])
    #expect(service.members[0].address == Samples.address("10.1.1.13"))
  }

  @Test(arguments: [
    ("KILLED", "REASON_AGENT_DRAINING", 5, 2), ("KILLED", "REASON_AGENT_DRAINING", 20, 1),
    ("UNREACHABLE", "REASON_AGENT_REMOVED", 5, 2), ("FAILED", "REASON_EXECUTOR_TERMINATED", 5, 2),
    ("KILLED", "", 5, 1), ("FINISHED", "", 5, 1),
  ])
  func serviceWantsAMemberThatItHasLostUntilItLaunchesAnother(
    state: String, reason: String, otherLaunch: Int, wanted: Int
  ) throws {
    let lost = Self.task("a", state, to: 10, status: #","reason":"\#(reason)""#)
    #expect(
      try report([lost, Self.task("b", from: otherLaunch)]).workloads.map(\.wanted) == [wanted])
  }

  @Test func tasksOfOnePodOfTheSDKAreOneMemberAndEachKindOfPodIsAService() throws {
    let tasks = [("a", "name", 0), ("b", "name", 0), ("c", "name", 1), ("d", "data", 0)].map {
      Self.task($0, fields: Self.labels($1, $2))
    }
    let services = try report(tasks, of: "hdfs").workloads
    #expect(
      services.map { "\($0.id) \($0.wanted)" } == ["service hdfs/data 1", "service hdfs/name 2"])
  }

  @Test func taskWithoutACheckAVolumeOrAPortIsTakenToEndByItself() throws {
    let batch = try report([Self.task("a", fields: "", status: "")], of: "spark").workloads
    let run = Self.task("prod_backup_20240101000000abcde.0a1b2c3d-0000", fields: Self.healthCheck)
    let jobs = try report([run], of: "metronome").workloads
    #expect((batch + jobs).map(\.id) == ["job spark", "job prod.backup"])
  }

  @Test(arguments: [
    (200, 200, Workload.Scheduler.idle), (200, 404, .idle), (200, 0, .away),
    (200, 202, .busy("its recovery plan is not complete")),
    (417, 200, .busy("its deploy plan has errors")),
  ])
  func serviceOfTheSDKIsJudgedByItsPlans(deploy: Int, recovery: Int, expected: Workload.Scheduler)
    throws
  {
    var report = try report([Self.task("a")], apps: Self.scheduler)
    let url = "http://10.1.1.14:81/v1/plans/"
    #expect(report.planURLs == [url + "deploy", url + "recovery"])
    report.judge(answers: [
      url + "deploy": HTTPResult(http: deploy, url: ""),
      url + "recovery": HTTPResult(http: recovery, url: ""),
    ])
    #expect(report.workloads.last?.scheduler == expected)
    #expect(report.workloads.last?.signal == "its plans and health checks")
  }
}
