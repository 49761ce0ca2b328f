import ForgeSupport
import ForgeWorld
import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests that control characters in a node's output reach the terminal in no output format.
/// `DCOSFORGE_FUZZ` sets the number of outputs.
@Suite(.limited(.cpu)) struct HostileTextTests {
  /// Color sequences, a single-character CSI, bidirectional overrides, CR, BEL, NUL and DEL.
  private static let controlCharacters =
    "\u{1B}[31m\u{1B}[5m\u{9B}31m\u{202E}\u{2066}\r\u{7}\0\u{7F}"

  /// ``controlCharacters`` escaped for a JSON string.
  private static let escaped =
    #"\u001b[31m\u001b[5m\u009b31m\u202e\u2066\r\u0007\u0000\u007f"#
  /// ``controlCharacters`` escaped twice, for JSON inside a JSON string.
  private static let nested = escaped.replacing("\\", with: #"\\"#)

  /// Text to insert at a byte offset of a node's output.
  private struct Place {
    var offset: Int
    var text: String
  }

  @Test(arguments: [
    ("\u{1B}[33m====> EXECUTING CONFIGURATION\u{1B}[0m\n", "====> EXECUTING CONFIGURATION"),
    ("one\r\n\u{1B}[1;31mtwo\r\n\u{1B}[0m", "two"), ("10%\r20%\r", "20%"), ("\u{1B}[0m\n", nil),
  ])
  func progressLineIsTheLastLineWithoutColorCodes(output: String, line: String?) {
    #expect(ReportText.lastLine(of: Array(output.utf8)) == line)
  }

  // MARK: Inserting control characters

  /// Returns the positions at which to insert control characters. These are the ends of all JSON
  /// strings except keys and record kinds, the ends of lines and nested strings within those
  /// strings, and the ends of lines that are not JSON.
  private static func places(in output: [UInt8]) -> [Place] {
    var places: [Place] = []
    var start = 0
    for line in output.split(separator: 0x0A, omittingEmptySubsequences: false) {
      if line.first == UInt8(ascii: "{") {
        places += placesInJSON(Array(line)).map { Place(offset: start + $0.offset, text: $0.text) }
      } else {
        places.append(Place(offset: start + line.count, text: controlCharacters))
      }
      start += line.count + 1
    }
    return places
  }

  private static func placesInJSON(_ line: [UInt8]) -> [Place] {
    var places: [Place] = []
    var inside: [Place] = []
    var isString = false
    var index = 0
    while index < line.count {
      switch line[index] {
      case UInt8(ascii: "\\") where isString:
        let next = line[index + 1]
        if next == UInt8(ascii: "n") { inside.append(Place(offset: index, text: escaped)) }
        if next == UInt8(ascii: "\"") { inside.append(Place(offset: index, text: nested)) }
        index += 1
      case UInt8(ascii: "\"") where isString:
        isString = false
        let isName = index + 1 < line.count && line[index + 1] == UInt8(ascii: ":")
        if !isName { places += inside + [Place(offset: index, text: escaped)] }
        inside = []
      case UInt8(ascii: "\""): isString = true
      default: break
      }
      index += 1
    }
    let isReport = line.starts(with: #"{"record":"#.utf8)
    return isReport ? Array(places.dropFirst()) : places
  }

  private static func planted(_ output: [UInt8], _ places: some Sequence<Place>) -> CommandResult {
    var changed = output
    for place in places.sorted(by: { $0.offset > $1.offset }) {
      changed.insert(contentsOf: Array(place.text.utf8), at: place.offset)
    }
    return CommandResult(
      status: .exited(0), standardOutput: String(decoding: changed, as: UTF8.self))
  }

  // MARK: Rendering

  /// Returns the text that would reach the terminal for `error`, in every view that shows errors.
  static func shown(_ error: ForgeError) -> [String] {
    let step = PlannedStep(
      .plain(StepID(.preflight, Samples.name("lxzk01"))), reason: "r", limit: .zero)
    let plan = Plan(steps: [step], refusals: [error], warnings: ["\(error)"])
    let kinds: [Event.Kind] = [
      .stepStarted(step.id, limit: .seconds(1), attempt: 1),
      .stepProgress(step.id, detail: error.observed),
      .stepRetrying(step.id, error, delay: .seconds(1)),
      .gateOpened(step.id, evidence: ["\(error)"]),
      .stepFinished(step.id, .failed(error)),
    ]
    let events = kinds.map { Event(elapsed: .seconds(1), wallMilliseconds: 0, kind: $0) }
    let record = StepRecord(
      step: step, outcome: .failed(error), started: .zero, ended: .seconds(1))
    let report = RunReport(plan: plan, records: [record], elapsed: .seconds(1))
    let text = PlainText(nodes: Samples.spec.nodes.map(\.name))
    return HostileNumberTests.clean(
      [error.description] + error.detailLines + events.flatMap { text.lines($0) }
        + PlanResult(Samples.spec, plan).lines + RunSummary(Samples.spec, report).lines)
      + events.map { EventRecord($0).json.escaped } + boardLines(plan, events)
  }

  private static func boardLines(_ plan: Plan, _ events: [Event]) -> [String] {
    var board = LiveBoard(Samples.spec, plan: plan)
    return events.flatMap { event in
      board.apply(event)
      let lines = [false, true].map { isColoured in
        board.lines(
          width: 60, height: 50, elapsed: .seconds(2), style: TextStyle(isColoured: isColoured)
        ).map(\.content)
      }
      #expect(lines[0].allSatisfy { $0.count <= 60 && !$0.contains("\n") })
      return lines.flatMap(\.self)
    }
  }

  private static let ownEscapeSequences = ["0", "1", "2", "31", "32", "33", "34", "35", "36", "96"]
    .map { "\u{1B}[\($0)m" }

  /// Expects no control characters in `texts`, and returns whether any was replaced or escaped.
  private func check(_ texts: [String], _ what: String) -> Bool {
    for text in texts {
      let rest = Self.ownEscapeSequences.reduce(text) { $0.replacing($1, with: "") }
      let bad = rest.unicodeScalars.first {
        $0 != "\n" && $0 != "\t" && $0.properties.generalCategory == .control
          || ["\u{202E}", "\u{2066}"].contains($0)
      }
      #expect(bad == nil, "\(what): \(rest.debugDescription)")
    }
    return texts.contains { $0.contains("\u{FFFD}") || $0.contains(#"\u202e"#) }
  }

  private func shown(_ sample: HostileNumberTests.Sample, _ result: CommandResult) throws
    -> [String]
  {
    do {
      return try HostileNumberTests.shown(sample.task, result, sample.node)
    } catch let error as ForgeError {
      return Self.shown(error)
    }
  }

  // MARK: Tests

  @Test func controlCharactersInTaskOutputNeverReachTheTerminal() throws {
    let quoting: Set = [
      "shell", "facts", "detect-ip", "generate", "serve", "fetch-served", "preflight", "install",
      "read-quorum", "list-agents", "read-health", "read-logs", "ask",
    ]
    var reached: Set<String> = []
    for sample in try HostileNumberTests.samples() {
      let output = Array(sample.output.utf8)
      let places = Self.places(in: output)
      let step = max(1, places.count * 20 / max(700, HostileNumberTests.count))
      let numbers = stride(from: 0, to: places.count, by: step)
      let sampled = TestSize.every(6, of: numbers)
      // Control characters are inserted only at a sample of positions in a node script's output,
      // which may miss every string that is shown to the operator. In that case, more positions are
      // tested until the characters reach a displayed string.
      for number in numbers
      where sampled.contains(number) || quoting.subtracting(reached).contains(sample.task.kind) {
        for chosen in [places[number...number], places[number...]] {
          let texts = try shown(sample, Self.planted(output, chosen))
          if check(texts, "\(sample.task.kind)") { reached.insert(sample.task.kind) }
        }
      }
    }
    #expect(reached.isSuperset(of: quoting))
  }

  /// A failed task's standard error is quoted in the error message.
  @Test func controlCharactersInErrorOutputNeverReachTheTerminal() throws {
    var silent: Set<String> = []
    for sample in try HostileNumberTests.samples() {
      let result = CommandResult(
        status: .exited(1), standardOutput: Self.controlCharacters,
        standardError: "a\(Self.controlCharacters)\nb")
      if !check(try shown(sample, result), sample.task.kind) { silent.insert(sample.task.kind) }
    }
    #expect(silent == ["checksum", "read-logs", "collect-evidence", "prompt"])
  }

  @Test func terminalTextReplacesEscapeCharactersAndInvalidUTF8() {
    let bytes = Array("a\u{1B}[2Jé".utf8) + [0x9B, 0x33, 0x31, 0x6D, 0xC3]
    #expect(TerminalText(bytes: bytes).content == "aé\u{FFFD}31m\u{FFFD}")
  }

  @Test func clearingLinesStartsAtTheFirstColumnSoThatEchoedKeysLeaveNoFragment() {
    #expect(TerminalText.clear(lines: 3).content == "\r\u{1B}[3A\u{1B}[J")
  }
}
