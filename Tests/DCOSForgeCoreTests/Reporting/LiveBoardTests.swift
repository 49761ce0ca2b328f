import Testing

@testable import ForgeEvents
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of the status board that is redrawn on the terminal during a run.
@Suite(.limited(.cpu)) struct LiveBoardTests {
  /// Returns a board of seven nodes, with a failed step on the last master and a running step on
  /// the last agent.
  private static func board(expected: Duration? = nil) throws -> LiveBoard {
    let plan = try Simulation.run(on: SimulatedCluster(seed: 1)) { cluster in
      try await Workflow(Request(), Samples.wanted(), context: cluster.context()).plan()
    }.value
    var board = LiveBoard(Samples.spec, plan: plan, expected: expected)
    func first(_ name: String) throws -> StepID {
      try #require(plan.steps.first { $0.id.node == Samples.name(name) }).id
    }
    let kinds: [Event.Kind] = [
      .runStarted(command: "up", cluster: "c", steps: plan.steps.count),
      .stepStarted(try first("lxzk03"), limit: .seconds(60), attempt: 1),
      .stepFinished(try first("lxzk03"), .failed(ForgeError(.step, "it broke"))),
      .stepStarted(try first("lxb003"), limit: .seconds(60), attempt: 1),
    ]
    for kind in kinds { board.apply(Event(elapsed: .zero, wallMilliseconds: 0, kind: kind)) }
    return board
  }

  private static func lines(_ height: Int) throws -> [String] {
    try board().lines(
      width: 79, height: height, elapsed: .seconds(1), style: TextStyle(isColoured: false)
    ).map(\.content)
  }

  @Test(arguments: 1...12) func progressDisplayNeverExceedsTheTerminalHeight(_ height: Int) throws {
    let count = try Self.lines(height).count
    #expect(count <= height && count >= min(height, 8))
  }

  @Test func progressDisplayShowsEveryNodeWhenTheTerminalHasRoom() throws {
    let lines = try Self.lines(10)
    #expect(lines[0].hasPrefix("c  up  1s  1 of "))
    #expect(lines[1].contains(" mach prer boot "))
    #expect(lines[2].contains("lxcm02") && lines[9].contains("cluster"))
  }

  @Test(arguments: [
    (Duration.seconds(0), "  about 8 min left"), (.seconds(60), "  about 7 min left"),
    (.seconds(479), "  about 1 min left"), (.seconds(480), "  longer than expected"),
  ])
  func progressHeaderShowsTheRemainingTimeOnlyWhenThereIsAnEstimate(
    _ elapsed: Duration, _ text: String
  )
    throws
  {
    let board = try Self.board(expected: .seconds(480))
    let style = TextStyle(isColoured: false)
    let head = board.lines(width: 99, height: 1, elapsed: elapsed, style: style)[0].content
    #expect(head.hasSuffix(text))
    #expect(try !Self.lines(1)[0].contains("left"))
  }

  @Test func progressDisplayShowsFailedAndRunningNodesFirstWhenTheTerminalIsTooShort() throws {
    #expect(try Self.lines(2)[1].contains("✗"))
    let four = try Self.lines(4)
    #expect(four[1].contains("lxzk03") && four[1].contains("it broke"))
    #expect(four[2].contains("lxb003") && four[2].contains("/1m00s"))
    #expect(four[3] == "  … and 4 more")
    let five = try Self.lines(5)
    #expect(five[1].contains("lxcm02") && five[4] == "  … and 3 more")
  }

  /// Nodes that have made the same progress share a row.
  @Test func progressDisplayForFiftyNodesFitsOnAn80By24Terminal() throws {
    let spec = Samples.cluster(masters: 5, agents: 44, publicAgents: 0)
    let steps = spec.nodes.flatMap { node in
      [StepKind.machine, .prerequisites].map {
        PlannedStep(.plain(StepID($0, node.name)), reason: "", limit: .seconds(600))
      }
    }
    var board = LiveBoard(spec, plan: Plan(steps: steps))
    func apply(_ kind: Event.Kind) {
      board.apply(Event(elapsed: .zero, wallMilliseconds: 0, kind: kind))
    }
    for (index, node) in spec.nodes.enumerated() where index > 0 {
      let id = StepID(.machine, node.name)
      apply(.stepStarted(id, limit: .seconds(600), attempt: 1))
      apply(.stepProgress(id, detail: "word \(index)"))
      if index > 30 { apply(.stepFinished(id, .changed(""))) }
    }
    let style = TextStyle(isColoured: false)
    let lines = board.lines(width: 80, height: 24, elapsed: .seconds(9), style: style).map(
      \.content)
    #expect(lines.count <= 24 && lines.allSatisfy { $0.count <= 80 })
    #expect(lines.contains { $0.contains(" agents  ●") && $0.hasSuffix("machine 9s/10m00s") })
    #expect(lines.contains { $0.contains(" agents  ✓") })
    #expect(lines.last?.hasSuffix("word 30") == true)
    #expect(!lines.contains { $0.contains(" more") })
  }

  @Test func aSteadyWaitIsNamedOnceItIsUnusualAndThenEveryMinute() {
    let id = StepID(.drain, Samples.name("lxb001"))
    var reminder = WaitReminder()
    func note(_ second: Int, _ kind: Event.Kind) {
      reminder.note(Event(elapsed: .seconds(second), wallMilliseconds: 0, kind: kind))
    }
    note(10, .stepStarted(id, limit: .zero, attempt: 1))
    note(11, .stepProgress(id, detail: "no leader"))
    let due = (11...200).filter { reminder.due(at: .seconds($0)).map(\.status) == ["no leader"] }
    #expect(due.count == 3 && due[0] <= 70 && due[2] - due[0] == 120)
    note(201, .stepFinished(id, .stopped))
    #expect(reminder.due(at: .seconds(999)).isEmpty)
  }

  @Test func plainOutputShowsEveryEventButProgress() throws {
    let id = StepID(.installMaster, Samples.name("lxzk01"))
    var filter = PlainFilter(Samples.spec)
    func shows(_ second: Int, _ kind: Event.Kind) -> Bool {
      filter.shows(Event(elapsed: .seconds(second), wallMilliseconds: 0, kind: kind))
    }
    #expect(shows(10, .stepStarted(id, limit: .zero, attempt: 1)))
    #expect(!shows(199, .stepProgress(id, detail: "PASS")))
    #expect(shows(200, .stepRetrying(id, .stopped, delay: .zero)))
    #expect(shows(200, .gateOpened(id, evidence: [])) && shows(201, .stepFinished(id, .stopped)))
  }
}
