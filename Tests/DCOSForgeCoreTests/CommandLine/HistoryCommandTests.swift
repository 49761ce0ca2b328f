import Foundation
import Testing

@testable import ForgeEvents
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests of `history`, `timeline` and `events`.
@Suite(.limited(.io)) struct HistoryCommandTests {
  /// Returns the events of a one-step run that starts `second` seconds after a fixed date.
  private static func run(at second: Int, isKilled: Bool) -> [Event] {
    let id = StepID(.pool)
    var kinds: [Event.Kind] = [
      .runStarted(command: "up", cluster: "north", steps: 1),
      .stepStarted(id, limit: .seconds(60), attempt: 1),
    ]
    if !isKilled {
      kinds.append(.stepFinished(id, .changed("\u{1B}[2Jit")))
      kinds.append(.runFinished(.success, elapsed: .zero))
    }
    return kinds.enumerated().map { index, kind in
      Event(
        elapsed: .seconds(index * 2), wallMilliseconds: Int64(1_700_000_000 + second) * 1000,
        kind: kind)
    }
  }

  private func inDirectory(_ body: (Executable) async throws -> Void) async throws {
    try await Executable.inDirectory { tool in
      try tool.write("version: 1\ncluster: north\n", to: "dcosforge.yaml")
      let state = tool.directory.appending(path: "s/north")
      try FileManager.default.createDirectory(
        at: state, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
      let events = Self.run(at: 0, isKilled: false) + Self.run(at: 60, isKilled: true)
      let lines = events.map { EventRecord($0).json + "\n" } + ["{\"torn\n"]
      let path = state.appending(path: "journal.ndjson")
      try Data(lines.joined().utf8).write(to: path)
      try FileManager.default.setAttributes(
        [.posixPermissions: 0o600], ofItemAtPath: path.path(percentEncoded: false))
      try await body(tool)
    }
  }

  @Test func historyListsRunOutcomesAndCountsUnreadableJournalLines() async throws {
    try await inDirectory { tool in
      let result = try await tool.run("history", "--state-dir", "s")
      let lines = result.standardOutput.split(separator: "\n")
      #expect(result.succeeded && lines.count == 4, "\(result)")
      #expect(lines[1].hasSuffix("done") && lines[2].hasSuffix("killed"))
      #expect(lines[3] == "1 line of the journal could not be read")
    }
  }

  @Test func timelineAndEventsShowTheStepsOfTheSelectedRun() async throws {
    try await inDirectory { tool in
      let timeline = try await tool.run("timeline", "--run", "1", "--state-dir", "s")
      #expect(timeline.standardOutput.contains("pool  cluster    2s"), "\(timeline)")
      let events = try await tool.run("events", "--run", "1", "--state-dir", "s")
      #expect(events.standardOutput.contains("done: it"), "\(events)")
      let killed = try await tool.run("events", "-f", "--state-dir", "s")
      #expect(killed.standardError.contains("killed"), "\(killed)")
      let missing = try await tool.run("timeline", "--run", "7", "--state-dir", "s")
      #expect(missing.status == .exited(3) && missing.standardError.contains("runs 1 to 2"))
    }
  }

  @Test(arguments: [["history"], ["timeline"], ["events", "--run", "1"]])
  func historyTimelineAndEventsPrintVersionedJSON(_ words: [String]) async throws {
    try await inDirectory { tool in
      let result = try await tool.run(words + ["-o", "json", "--state-dir", "s"])
      let texts =
        words[0] == "events"
        ? result.standardOutput.split(separator: "\n").map(String.init) : [result.standardOutput]
      #expect(result.succeeded && !texts.isEmpty)
      for text in texts {
        let value = try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any]
        #expect(value?["schema"] as? Int == 1)
      }
    }
  }
}
