import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of reading runs back from the journal and showing where they spent their time.
@Suite(.limited(.cpu)) struct TimelineTests {
  private static func up() throws -> (report: RunReport, events: [Event]) {
    let log = EventLog()
    let report = try Simulation.run(on: SimulatedCluster(seed: 1)) { cluster in
      try await Workflow(Request(), Samples.wanted(), context: cluster.context(log)).run()
    }.value
    return (report, log.all)
  }

  private static func journal(_ lines: [String], in scratch: Scratch) throws -> JournalReader {
    let path = scratch.file("journal")
    try Data(lines.map { $0 + "\n" }.joined().utf8).write(to: URL(filePath: path))
    try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: path)
    return JournalReader(path: path)
  }

  @Test func runReadBackFromTheJournalHasTheSameStepsAndOutcomesAsTheOriginalRun() throws {
    let (report, events) = try Self.up()
    let scratch = try Scratch()
    var reader = try Self.journal(events.map { EventRecord($0).json }, in: scratch)
    let run = try RunHistory(try reader.next()).run(nil)
    #expect(reader.unreadable == 0 && run.status == .success && run.planned == run.records.count)
    #expect(run.records.map(\.step.id) == report.records.map(\.step.id))
    #expect(run.records.map(\.outcome) == report.records.map(\.outcome))
    #expect(CriticalPath(run.records).steps == CriticalPath(report.records).steps)
  }

  @Test func everyEventKindRoundTripsThroughJSON() throws {
    let id = StepID(.pool, on: "hv1")
    let node = StepID(.machine, Samples.name("lxzk01"), on: "hv1")
    let error = ForgeError(.step, "it broke", on: "x", observed: "\u{1B}[2J", note: "mend it")
    let kinds: [Event.Kind] = [
      .runStarted(command: "up", cluster: "c", steps: 2),
      .stepStarted(node, limit: .seconds(60), attempt: 1, after: [id, StepID(.network)]),
      .stepProgress(node, detail: "30%"), .stepRetrying(node, error, delay: .seconds(3)),
      .gateOpened(id, evidence: ["a", "b"]), .interrupted(again: false), .interrupted(again: true),
      .stepFinished(id, .changed("d")), .stepFinished(id, .unchanged("")),
      .stepFinished(id, .failed(error)), .stepFinished(id, .skipped(because: node, "so")),
      .stepFinished(id, .stopped), .runFinished(.step, elapsed: .seconds(5)),
    ]
    for kind in kinds {
      let event = Event(elapsed: .seconds(5), wallMilliseconds: 1_700_000_000_500, kind: kind)
      #expect(Event(line: EventRecord(event).json.utf8) == event)
    }
  }

  @Test(arguments: [
    "{\"torn", "null", "[]", "{}", String(repeating: "[", count: 100_000),
    "\u{0}\u{FF}", "{\"schema\":1,\"event\":\"step-started\",\"step\":\"nonsense\"}",
    """
    {"schema":1,"event":"run-started","time":"2024-01-01T00:00:00.201Z","elapsed_ms":\
    9223372036854775807,"command":"up","cluster":"c","steps":1}
    """,
    """
    {"schema":1,"event":"run-finished","time":"2024-01-01T00:00:00.201Z","elapsed_ms":1,"exit":77}
    """,
    """
    {"schema":1,"event":"interrupted","time":"99999999999999-01-01T00:00:00.201Z","elapsed_ms":1}
    """,
  ]) func invalidJournalLineIsSkippedAndCounted(_ line: String) throws {
    let start = Event(
      elapsed: .zero, wallMilliseconds: 0, kind: .runStarted(command: "up", cluster: "c", steps: 1))
    let scratch = try Scratch()
    var reader = try Self.journal([EventRecord(start).json, line], in: scratch)
    #expect(try reader.next() == [start] && reader.unreadable == 1)
    #expect(try reader.next().isEmpty)
  }

  @Test func lastRunsAreFoundWithoutParsingTheEarlierOnes() throws {
    func run(_ command: String, steps: Int) -> [String] {
      let kinds: [Event.Kind] = [
        .runStarted(command: command, cluster: "c", steps: steps),
        .runFinished(.success, elapsed: .zero),
      ]
      return kinds.map { EventRecord(Event(elapsed: .zero, wallMilliseconds: 0, kind: $0)).json }
    }
    let recent = run("up", steps: 1) + [""] + run("stop", steps: 0) + run("start", steps: 1)
    let scratch = try Scratch()
    var reader = try Self.journal(run("wipe", steps: 1) + ["{\"torn"] + recent, in: scratch)
    var again = reader
    let runs = try reader.lastRuns(2) { $0.planned > 0 }
    #expect(runs.map(\.command) == ["up", "start"] && runs.allSatisfy { $0.status == .success })
    #expect(reader.unreadable == 0)
    #expect(try again.lastRuns(9) { _ in true }.map(\.command) == ["wipe", "up", "stop", "start"])
    #expect(again.unreadable == 1)
  }

  @Test func unfinishedRunCountsAsKilledUnlessItStillHoldsTheLock() throws {
    let (_, events) = try Self.up()
    let half = Array(events.prefix(events.count / 2))
    let history = RunHistory(half + events + half, isHeld: true)
    #expect(history.runs.map(history.ending) == [.killed, .ended(.success), .running])
    let dead = RunHistory(half)
    #expect(dead.ending(of: try dead.run(1)) == .killed)
    let lines = TimelineResult(dead, try dead.run(1), comparedWith: nil, columns: 100).lines
    #expect(lines[0].contains("killed"))
    #expect(HistoryResult(dead).lines[1].hasSuffix("killed"))
    // Steps that were running at the time of the kill are listed too.
    #expect(try dead.run(1).records.contains { $0.outcome == .stopped })
    expectError(.configuration, "the journal has runs 1 to 1") { try dead.run(2) }
    expectError(.configuration, "the journal has runs 1 to 1") { try dead.run(0) }
    expectError(.configuration, "no runs recorded yet") { try RunHistory([]).run(nil) }
  }

  /// Three steps: `a` takes 5 seconds, `b` takes 2 seconds, and `c` waits for both.
  private static let three: [StepRecord] = {
    func step(_ name: String, _ after: [String] = []) -> PlannedStep {
      PlannedStep(
        .plain(StepID(.machine, Samples.name(name))), reason: "",
        after: after.map { StepID(.machine, Samples.name($0)) }, limit: .seconds(60))
    }
    func record(_ step: PlannedStep, _ started: Int, _ ended: Int) -> StepRecord {
      StepRecord(
        step: step, outcome: .changed(""), started: .seconds(started), ended: .seconds(ended))
    }
    return [
      record(step("b"), 0, 2), record(step("a"), 0, 5), record(step("c", ["a", "b"]), 5, 9),
    ]
  }()

  @Test func slackIsHowMuchLongerAStepCouldTakeWithoutDelayingTheRun() throws {
    let timeline = Timeline(Self.three)
    #expect(timeline.bars.map { $0.id.node?.description } == ["b", "a", "c"])
    #expect(timeline.bars.map(\.slack) == [.seconds(3), .zero, .zero])
    #expect(timeline.bars.map(\.isCritical) == [false, true, true])
  }

  @Test func timelineShowsTheTimeDifferencesBetweenTwoRuns() throws {
    let (_, events) = try Self.up()
    var slow = events
    for index in slow.indices { slow[index].elapsed = slow[index].elapsed * 2 }
    let history = RunHistory(events + slow)
    let text = TimelineResult(
      history, try history.run(2), comparedWith: try history.run(1), columns: 120)
    #expect(text.lines[1].hasPrefix("run 1 took ") && text.lines[1].contains(": +"))
    #expect(text.lines.contains { $0.contains("RUN 1") })
    #expect(text.lines.allSatisfy { $0.count <= 120 })
    let record = TimelineRecord(
      history, try history.run(2), comparedWith: try history.run(1))
    #expect(record.steps.allSatisfy { ($0.differenceMilliseconds ?? -1) >= 0 })
    #expect(history.predecessor(of: try history.run(2))?.number == 1)
  }
}
