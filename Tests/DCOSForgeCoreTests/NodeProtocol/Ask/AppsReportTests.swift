import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestSamples

/// Tests of how Marathon's listings are judged. The shapes are those of its RAML files.
struct AppsReportTests {
  typealias Condition = MarathonApp.Replica.Condition

  private func read(apps: String = "", pods: String = "") throws -> [MarathonApp] {
    let output = ClusterQuery.text([
      (.appStatus, HTTPResult(url: "", text: #"{"apps":[\#(apps)]}"#)),
      (.podStatus, HTTPResult(url: "", text: "[\(pods)]")),
      (.queue, HTTPResult(url: "", text: #"{"queue":[]}"#)),
    ])
    let result = CommandResult(status: .exited(0), standardOutput: output)
    return try AppsReport(result, on: Samples.spec.nodes[1]).apps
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
    #expect(apps.first?.replicas.map(\.condition) == [expected])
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
    let replica = try #require(pods.first?.replicas.first)
    #expect(replica.condition == expected && replica.launch == "p.instance-1.c.2")
    #expect(pods[0].killPath(of: replica) == "/v2/pods/p::instances/p.instance-1")
  }

  @Test(arguments: ["web.1?wipe=true", "../web.1", "web 1"])
  func taskIDThatWouldChangeTheRequestOfAKillIsRejected(id: String) {
    expectError(.step, "malformed ID") {
      try read(apps: #"{"id":"/web","instances":1,"tasks":[{"id":"\#(id)","state":""}]}"#)
    }
  }

  @Test func portCountsOnlyIfSomeReplicaListensOnIt() {
    let hosts = ["10.1.1.13", "10.1.1.14"].map(Samples.address)
    var app = MarathonApp(
      id: "/web", instances: 2, replicas: hosts.map { .init(id: "\($0)", .ready, on: $0) })
    app.hasHealthChecks = false
    for index in hosts.indices { app.replicas[index].hostPorts = [80, 81] }
    func conditions(listening: [NodePort]) -> [Condition] {
      var app = app
      app.judge(openPorts: Set(hosts.map { NodePort($0, 5051) } + listening))
      return app.replicas.map(\.condition)
    }
    #expect(conditions(listening: []) == [.ready, .ready])
    #expect(conditions(listening: [NodePort(hosts[0], 81)]) == [.ready, .pending])
  }

  @Test(arguments: [
    (1, 1.0, false, 0), (2, 0, false, 1), (5, 1, false, 4), (5, 0.5, false, 3), (4, 0.5, true, 3),
  ])
  func minimumIsAllButOneUnlessTheAppDeclaresLess(
    instances: Int, share: Double, isResident: Bool, expected: Int
  ) {
    var app = MarathonApp(id: "/web", instances: instances, replicas: [])
    (app.minimumHealthCapacity, app.isResident) = (share, isResident)
    #expect(app.minimum == expected)
  }
}
