import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestSamples

/// Tests of how Marathon's listings are judged. The shapes are those of its RAML files.
struct WorkloadsReportTests {
  typealias Condition = Workload.Member.Condition

  private func report(
    apps: String = "", pods: String = "", queue: String = "", deployments: String = "",
    agents: String = ""
  )
    throws -> WorkloadsReport
  {
    let output = WorkloadSamples.output(
      apps: apps, pods: pods, queue: queue, deployments: deployments, agents: agents)
    return try WorkloadsReport(output, on: Samples.spec.nodes[1])
  }

  private func read(apps: String = "", pods: String = "") throws -> [Workload] {
    var report = try report(apps: apps, pods: pods)
    report.judge(answers: [:])
    return report.workloads
  }

  private static func result(_ isAlive: Bool, at second: Int) -> String {
    let field = isAlive ? "lastSuccess" : "lastFailure"
    return #"{"alive":\#(isAlive),"\#(field)":"2024-01-01T00:00:\#(second).000Z"}"#
  }

  private static func failedAfterSuccess(at second: Int) -> String {
    result(false, at: 40).dropLast() + #","lastSuccess":"2024-01-01T00:00:\#(second).000Z"}"#
  }

  private static let passed = result(true, at: 40)

  @Test(arguments: [
    ("TASK_RUNNING", [passed, passed], Condition.ready), ("TASK_RUNNING", [], .pending),
    ("TASK_RUNNING", [passed], .pending),
    ("TASK_RUNNING", [passed, #"{"alive":false}"#], .pending),
    ("TASK_RUNNING", [passed, result(true, at: 20)], .pending),
    ("TASK_RUNNING", [passed, result(false, at: 20)], .pending),
    ("TASK_RUNNING", [passed, result(false, at: 40)], .failing),
    ("TASK_RUNNING", [passed, failedAfterSuccess(at: 20)], .pending),
    ("TASK_RUNNING", [passed, failedAfterSuccess(at: 35)], .failing),
    ("TASK_KILLING", [passed, passed], .failing), ("TASK_UNREACHABLE", [passed, passed], .ended),
    ("TASK_KILLED", [passed, passed], .ended),
  ])
  func taskIsReadyOnlyWithAGoodResultOfItsOwnForEachCheck(
    state: String, results: [String], expected: Condition
  ) throws {
    let apps = try read(
      apps: """
        {"id":"/web","instances":2,"healthChecks":[{},{}],"tasks":[{"id":"web.1","host":"10.1.1.13",
        "state":"\(state)","startedAt":"2024-01-01T00:00:30.000Z",
        "healthCheckResults":[\(results.joined(separator: ","))]}]}
        """)
    #expect(apps.first?.members.map(\.condition) == [expected])
  }

  @Test(arguments: [
    ("STABLE", "TASK_RUNNING", "", Condition.ready), ("STAGING", "TASK_STAGING", "", .pending),
    ("DEGRADED", "TASK_RUNNING", "health-unreported-by-mesos", .pending),
    ("DEGRADED", "TASK_RUNNING", "health-reported-by-mesos", .failing),
    ("DEGRADED", "TASK_UNREACHABLE", "", .ended), ("PENDING", "TASK_KILLED", "", .ended),
  ])
  func podInstanceIsJudgedByItsStatusAndNamedByItsTask(
    status: String, state: String, reason: String, expected: Condition
  ) throws {
    let pods = try read(
      pods: """
        {"id":"/p","spec":{},"instances":[{"id":"p.instance-1","status":"\(status)","containers":[
        {"status":"\(state)","containerId":"p.instance-1.c.2",
        "conditions":[{"value":"false","reason":"\(reason)"}]}]}]}
        """)
    let replica = try #require(pods.first?.members.first)
    #expect(replica.condition == expected && replica.launch == "p.instance-1.c.2")
    #expect(pods[0].killPath(of: replica) == "/v2/pods/p::instances/p.instance-1")
  }

  @Test(arguments: ["web.1?wipe=true", "../web.1", "web 1"])
  func taskIDThatWouldChangeTheRequestOfAKillIsRejected(id: String) {
    expectError(.step, "malformed ID") {
      try read(apps: #"{"id":"/web","instances":1,"tasks":[{"id":"\#(id)","state":""}]}"#)
    }
  }

  @Test func portCountsOnlyOnceSomeReplicaHasListenedOnIt() {
    let hosts = ["10.1.1.13", "10.1.1.14"].map(Samples.address)
    var sightings = Sightings()
    func conditions(listening: [NodePort], at now: Int64) -> [Condition] {
      var app = Workload(
        .app, "/web", wanted: 2, members: hosts.map { .init(id: "\($0)", .ready, on: $0) })
      for index in hosts.indices {
        app.members[index].hostPorts = [80, 81]
        app.members[index].judge(openPorts: Set(hosts.map { NodePort($0, 5051) } + listening))
      }
      sightings.judge(&app, at: now)
      return app.members.map(\.condition)
    }
    #expect(conditions(listening: [], at: 100) == [.ready, .ready])
    #expect(conditions(listening: [NodePort(hosts[0], 81)], at: 101) == [.ready, .pending])
    #expect(conditions(listening: [NodePort(hosts[1], 81)], at: 102) == [.pending, .pending])
    #expect(conditions(listening: [NodePort(hosts[1], 81)], at: 112) == [.pending, .ready])
  }

  @Test(arguments: [
    (#""portDefinitions":[{"name":"a"},{"name":"web"}]"#, "/up", "http://10.1.1.13:81/up"),
    (#""portDefinitions":[{"name":"web"}]"#, "@evil/a b", "http://10.1.1.13:80/%40evil/a%20b"),
    (
      #""container":{"portMappings":[{"containerPort":1},{"name":"web","hostPort":0}]}"#, "/",
      "http://10.1.1.13:80/"
    ),
    (#""container":{"portMappings":[{"name":"web","containerPort":7}]}"#, "/", "http://9.0.0.2:7/"),
  ])
  func readinessCheckIsAskedWhereMarathonWouldAsk(ports: String, path: String, url: String) throws {
    let listed = try report(
      apps: """
        {"id":"/web","instances":1,\(ports),"readinessChecks":[{"portName":"web","path":"\(path)",
        "httpStatusCodesForReady":[204]}],"tasks":[{"id":"web.1","host":"10.1.1.13","ports":[80,81],
        "state":"TASK_RUNNING","ipAddresses":[{"ipAddress":"9.0.0.2"}]}]}
        """)
    #expect(listed.urlsToProbe == [url])
    for status in [200, 204] {
      var report = listed
      report.judge(answers: [url: HTTPResult(http: status, url: url)])
      #expect(report.workloads[0].readyCount == (status == 204 ? 1 : 0))
    }
  }

  @Test(arguments: [("[]", 2), ("[{}]", 1)])
  func taskIsJudgedByTheChecksOfItsOwnVersion(oldChecks: String, ready: Int) throws {
    let versions = ["00:10.000Z", "00:20.500Z", "00:30.000Z"].map { "2024-01-01T00:\($0)" }
    let tasks = zip(versions, ["", "", Self.passed]).enumerated().map { index, task in
      #"{"id":"web.\#(index)","state":"TASK_RUNNING","version":"\#(task.0)","#
        + #""healthCheckResults":[\#(task.1)]}"#
    }
    var report = try report(
      apps: """
        {"id":"/web","instances":2,"healthChecks":[{}],"tasks":[\(tasks.joined(separator: ","))],
        "versionInfo":{"lastConfigChangeAt":"2024-01-01T00:00:20.5Z"}}
        """)
    let path = "/v2/apps/web/versions/" + versions[0]
    #expect(report.versionPaths == [path])
    let old = HTTPResult(
      url: "", text: #"{"id":"/web","instances":2,"healthChecks":\#(oldChecks)}"#)
    report.apply(versions: [path: try #require(Checks(definition: old))])
    report.judge(answers: [:])
    #expect(report.workloads[0].readyCount == ready)
  }

  @Test(arguments: [("29.999", false), ("30.000", true)])
  func refusalCountsOnlyIfItIsNoOlderThanTheWait(second: String, counts: Bool) throws {
    let queue = """
      {"count":1,"since":"2024-01-01T00:00:30.000Z","delay":{"overdue":true},"app":{"id":"/web"},
      "processedOffersSummary":{"lastUnusedOfferAt":"2024-01-01T00:00:\(second)Z",
      "rejectSummaryLastOffers":[{"reason":"InsufficientMemory","declined":3,"processed":3}]}}
      """
    let app = try report(apps: WorkloadSamples.app, queue: queue).workloads[0]
    #expect(app.queue?.count == 1 && (app.queue?.reason != nil) == counts)
  }

  @Test(arguments: [
    ("RestartPod", "10.123456789", 0), ("RestartPod", "09.000", 1), ("ScalePod", "09.000", 0),
  ])
  func instanceOfAPodIsOldOnlyDuringARestartToAnotherVersion(
    action: String, second: String, old: Int
  ) throws {
    let pod = """
      {"id":"/p","spec":{"version":"2024-01-01T00:00:10.123Z"},"instances":[{"id":"p.1",
      "status":"STABLE","specReference":"/v2/pods/p::versions/2024-01-01T00:00:\(second)Z"}]}
      """
    let deployment = #"{"steps":[{"actions":[{"action":"\#(action)","pod":"/p"}]}]}"#
    let members = try report(pods: pod, deployments: deployment).workloads[0].members
    #expect(members.count { $0.oldVersion != nil } == old)
  }

  @Test(arguments: [("S1", Condition.ready), ("S2", .unreachable)])
  func taskOfAnAgentWhoseAddressAnotherHasTakenIsNotReady(present: String, expected: Condition)
    throws
  {
    let app =
      #"{"id":"/web","instances":1,"tasks":[{"id":"web.1","state":"TASK_RUNNING","#
      + #""host":"10.1.1.13","slaveId":"S1"}]}"#
    let agent = #"{"id":"\#(present)","hostname":"10.1.1.13","active":true}"#
    #expect(
      try report(apps: app, agents: agent).workloads[0].members.map(\.condition) == [expected])
  }

  @Test(arguments: [
    (1, 1.0, false, 0), (2, 0, false, 1), (5, 1, false, 4), (5, 0.5, false, 3), (4, 0.5, true, 3),
  ])
  func minimumIsAllButOneUnlessTheAppDeclaresLess(
    instances: Int, share: Double, isResident: Bool, expected: Int
  ) {
    var app = Workload(.app, "/web", wanted: instances, members: [])
    (app.minimumHealthCapacity, app.hasVolumes) = (share, isResident)
    #expect(app.minimum == expected)
  }
}
