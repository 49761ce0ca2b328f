import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of `logs --app` on a simulated cluster whose agents give prepared answers.
@Suite(.limited(.cpu)) struct AppLogsTests {
  private let cluster: SimulatedCluster

  init() throws { cluster = try SimulatedCluster.installed() }

  private static func uuid(_ digit: Int) -> String {
    String(repeating: "\(digit)", count: 8) + "-7714-11e7-a55c-5ecf1c4671f6"
  }

  /// Returns an executor as an agent's `/state` has it. A task with a time has failed then.
  private static func executor(_ tasks: (id: String, ended: Int?)...) -> String {
    let live = tasks.filter { $0.ended == nil }.map {
      #"{"id":"\#($0.id)","state":"TASK_RUNNING"}"#
    }
    let ended = tasks.compactMap { task in
      task.ended.map {
        #"{"id":"\#(task.id)","state":"TASK_FAILED","statuses":[{"timestamp":\#($0).5}]}"#
      }
    }
    return #"{"directory":"/s","tasks":[\#(live.joined(separator: ","))],"#
      + #""completed_tasks":[\#(ended.joined(separator: ","))]}"#
  }

  private static func state(live: [String] = [], ended: [String] = []) -> String {
    #"{"frameworks":[{"executors":[\#(live.joined(separator: ","))]}],"#
      + #""completed_frameworks":[{"completed_executors":[\#(ended.joined(separator: ","))]}]}"#
  }

  private func read(
    _ app: String, _ states: [String: String] = [:], files: [String]? = nil
  ) throws -> Logs.AppReport {
    try Simulation.run(on: cluster) { cluster in
      var context = cluster.context()
      context.shell = AnsweringShell(base: cluster.shell) { node, task in
        switch task {
        case is QueryRequest<ExecutorsReport>:
          ClusterQuery.text([(.agent, HTTPResult(url: "", text: states["\(node)"] ?? Self.state()))]
          )
        case is TaskOutputRequest: files.map(TaskOutput.text)
        default: nil
        }
      }
      let logs = Logs(
        Samples.spec, keys: Samples.wanted().keys, context: context, redaction: Redaction())
      return try await logs.read(app: app, lines: 100_000, on: Samples.spec.members)
    }.value
  }

  private func addAppWithoutTasks() {
    cluster.change { $0.marathon.replicated["prod/web"] = SimulatedApp(instances: 0) }
  }

  private func text(_ report: Logs.AppReport) -> [String] {
    let text = TaskOutputText(report.outputs, style: TextStyle(isColoured: false))
    return report.outputs.flatMap(text.lines).map(\.content)
  }

  @Test func lastEndedTaskOfAllAgentsIsShownBeforeTheRunningOnes() throws {
    let report = try read(
      "a/web",
      [
        "lxb001": Self.state(
          live: [
            Self.executor(("a_web.instance-\(Self.uuid(1))._app.2", nil)),
            Self.executor(("a_web.v2.\(Self.uuid(2))", nil)),
          ], ended: [Self.executor(("a_web.\(Self.uuid(3))", 10))]),
        "lxb002": Self.state(ended: [
          Self.executor(("a_web.\(Self.uuid(4))", 30)),
          Self.executor(("a_web.\(Self.uuid(5))", 20)),
          Self.executor(("web.\(Self.uuid(6))", 40)),
        ]),
      ], files: ["out\n", "err\n"])
    #expect(
      text(report) == [
        "lxb002  44444444    failed   stdout  out", "lxb002  44444444    failed   stderr  err",
        "lxb001  11111111.2  running  stdout  out", "lxb001  11111111.2  running  stderr  err",
      ])
    #expect(
      report.outputs.first.map(TaskOutputRecord.lines) == [
        #"{"message":"out","node":"lxb002","schema":1,"state":"TASK_FAILED","stream":"stdout","#
          + #""task":"a_web.\#(Self.uuid(4))"}"#
      ])
    #expect(report.failures.isEmpty && report.notes.isEmpty)
  }

  /// The container that failed ends before those that are killed because of it.
  @Test func everyContainerOfAPodsLastEndedInstanceIsShown() throws {
    let id = "pod.instance-\(Self.uuid(1))"
    let pod = Self.executor(("\(id).db", 10), ("\(id).proxy", 11))
    let report = try read("/pod", ["lxb003": Self.state(ended: [pod])])
    #expect(Set(report.outputs.map(\.file.task.shortID)) == ["11111111.db", "11111111.proxy"])
  }

  @Test func agentThatIsOffCostsOnlyItsOwnRows() throws {
    cluster.powerOff(Samples.name("lxb001"))
    let state = Self.state(live: [Self.executor(("web.\(Self.uuid(1))", nil))])
    let report = try read("/web", ["lxb001": state, "lxb002": state])
    #expect(report.failures.map(\.category) == [.unreachable])
    #expect(report.outputs.map(\.node.description) == ["lxb002", "lxb002"])
  }

  @Test func outputIsRedactedCleanedAndLimited() throws {
    let state = Self.state(live: [Self.executor((#"web.\#(Self.uuid(1)).\u001b[2J"#, nil))])
    let flood = String(repeating: "\n", count: ReportText.lineLimit)
    let report = try read(
      "/web", ["lxb001": state], files: ["API_TOKEN=Hunter2Hunter2\n\u{1B}[2Jx\n", flood])
    #expect(report.outputs.first?.lines == ["API_TOKEN=[redacted]", "\u{1B}[2Jx"])
    #expect(report.outputs.last?.lines?.count == ReportText.lineLimit / 2)
    #expect(report.notes.count == 1 && report.notes[0].hasSuffix("older lines are omitted"))
    #expect(!(text(report).prefix(2) + report.notes).joined().contains("\u{1B}"))
  }

  @Test(arguments: ["/prod/wbe", "web"])
  func unknownAppIsRefusedWithTheNearestName(_ name: String) throws {
    addAppWithoutTasks()
    let error = try #require(#expect(throws: ForgeError.self) { try read(name) })
    #expect(
      error.summary == "no app, pod, job or service has this name"
        && error.category == .configuration)
    #expect(error.advice.contains("did you mean /prod/web?"))
  }

  @Test func appWithoutTasksIsOnlyNotedAndSoIsAnyAppWhileMarathonIsDown() throws {
    addAppWithoutTasks()
    #expect(try read("/prod/web").notes.first?.hasPrefix("no task of /prod/web") == true)
    for master in Samples.spec.nodes(.master) {
      cluster.plant(.componentFails(master.name, .marathon))
    }
    #expect(try read("/other").notes.first?.hasPrefix("no task of /other") == true)
  }

  @Test func agentThatAnswersForOtherFilesIsReported() throws {
    let state = Self.state(live: [Self.executor(("web.\(Self.uuid(1))", nil))])
    let report = try read("/web", ["lxb001": state], files: ["one of two"])
    #expect(report.failures.map(\.subject) == ["lxb001"] && report.outputs.isEmpty)
  }
}
