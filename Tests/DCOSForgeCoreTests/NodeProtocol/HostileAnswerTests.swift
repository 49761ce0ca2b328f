import ForgeSupport
import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests that every node task's parser quickly returns or throws a `ForgeError` on hostile output.
/// With `DCOSFORGE_TEST_LARGE`, oversized outputs grow to each task's output limit.
@Suite(.limited(.cpu)) struct HostileAnswerTests {
  @Test func everyTaskParserHandlesMaliciousOutputQuicklyWithoutCrashing() throws {
    let samples = try HostileNumberTests.samples()
    for sample in samples {
      // The test output is capped at 9 MiB. The output limit for definitions is ten times
      // as large, and `ReadScriptTests` covers that limit.
      let limit = TestSize.isLarge ? min(sample.task.outputLimit, 9 << 20) : 5000
      for answer in HostileResponse.allCases {
        let (output, errors) = answer.output(like: sample.output, limit: limit)
        var result = CommandResult(
          status: .exited(0), standardOutput: String(decoding: output, as: UTF8.self),
          standardError: String(decoding: errors, as: UTF8.self))
        let seconds = processorSeconds {
          for status in [CommandResult.Status.exited(0), .exited(255), .signalled("KILL")] {
            result.status = status
            do {
              _ = try HostileNumberTests.shown(sample.task, result, sample.node)
            } catch {
              #expect(error is ForgeError, "\(sample.task.kind), \(answer): \(error)")
            }
          }
        }
        #expect(seconds < 15, "\(sample.task.kind), \(answer)")
      }
    }
  }

  /// Unreadable objects, records, errors, container log lines and empty lines all count.
  @Test(arguments: TestSize.sample(["{}", #"{"record":"journal","now":1}"#, "oops", "0 x", ""]))
  func journalParserIgnoresEntriesBeyondItsLineLimitAndThrows(_ filler: String) throws {
    let entry = Array(SampleOutput.entry(1, #""x""#).utf8)
    var reading = LogReport(SmallWorld.node(1).name)
    _ = reading.feed(Array(String(repeating: filler + "\n", count: ReportText.lineLimit - 1).utf8))
    #expect(reading.feed(entry).count == 1)
    try reading.checkLineLimit()
    #expect(reading.feed(entry).isEmpty)
    expectError(.step, "sent more than 50000 lines") { try reading.checkLineLimit() }
  }

  /// A node's script embeds the output of programs such as `ss` in a single JSON record.
  @Test func parsersOfProgramOutputFromNodesIgnoreLinesBeyondTheLineLimit() {
    let readers: [(line: String, finds: (String) -> Bool)] = [
      ("tcp LISTEN 0 1 *:53 *:*", { !ListeningSocket.parse($0).isEmpty }),
      ("Id=a.service", { !UnitState.parse($0).isEmpty }),
      ("Traceback (most recent call last):", { !GenerateReport.parse(log: $0).isEmpty }),
      ("task", { AgentStateReport(note: $0)?.running.contains("task") == true }),
      ("version 1.13.7", { GenerationInputs(text: $0).version != nil }),
    ]
    let filler = String(repeating: "-\n", count: ReportText.lineLimit - 1)
    for (line, finds) in readers {
      #expect(finds(filler + line), "\(line)")
      #expect(!finds(filler + "-\n" + line), "\(line)")
    }
  }

  @Test func errorExcerptUsesOnlyTheLastBytesOfANodesOutput() {
    for (blanks, expected) in [(ReportText.tailLimit - 2, "a\nb"), (ReportText.tailLimit, "b")] {
      let text = "a" + String(repeating: "\n", count: blanks) + "b"
      #expect(ReportText.tail(text) == expected)
      #expect(NodeReport.tail(CommandResult(status: .exited(1), standardError: text)) == expected)
    }
  }

  @Test func everyTaskHasABoundedOutputLimitFarAboveItsNormalOutput() throws {
    for sample in try HostileNumberTests.samples() {
      #expect(sample.output.utf8.count * 10 < sample.task.outputLimit, "\(sample.task.kind)")
      // Listing all definitions or all agents may have a higher output limit, because those queries
      // run on only one master at a time.
      let most =
        switch sample.task {
        case is QueryRequest<Definitions>, is QueryRequest<WorkloadsReport>, is AgentsRequest,
          is FrameworkTasksRequest, is GetRequest,
          is ListingRequest:
          90 << 20
        default: 9 << 20
        }
      #expect(sample.task.outputLimit <= most)
    }
  }

  @Test func jsonDecoderRejectsDocumentsThatAreTooDeepOrHaveTooManyValues() throws {
    func nested(_ depth: Int) -> String {
      String(repeating: "[", count: depth) + String(repeating: "]", count: depth)
    }
    let deep = nested(ForeignJSON.depthLimit)
    let value = try #require(ReportText.decode(JSONValue.self, from: deep))
    #expect(try value.lineJSON() == deep)
    for depth in [ForeignJSON.depthLimit + 1, 100_000] {
      #expect(ReportText.decode(JSONValue.self, from: nested(depth)) == nil)
    }
    // Brackets inside a string do not count toward the depth.
    let quoted = #"{"a":"\"\#(nested(100_000))"}"#
    #expect(ReportText.decode([String: String].self, from: quoted)?["a"]?.count == 200_001)
    let many = "[\(String(repeating: "1,", count: ForeignJSON.valueLimit))1]"
    #expect(ReportText.decode([Int].self, from: many) == nil)
    #expect(ReportText.decode([Int].self, from: String(many.suffix(20_000))) == nil)
    #expect(ReportText.decode([Int].self, from: "[" + many.suffix(20_000))?.count == 10_000)
  }

  @Test func unitIsDroppedIfItsNameIsUnsafeInAnAdvisedCommand() {
    let characters = (0...0x2FF).compactMap(Unicode.Scalar.init).map(String.init)
    let accepted = { (name: (String) -> String) in
      characters.filter { UnitState.parse("Id=\(name($0))\n")[name($0)] != nil }.joined()
    }
    let (digits, letters) = ("0123456789", "abcdefghijklmnopqrstuvwxyz")
    #expect(accepted { "\($0)a.service" } == digits + letters.uppercased() + letters)
    #expect(accepted { "a\($0).service" } == "-.\(digits):@\(letters.uppercased())_\(letters)")
    #expect(UnitState.parse("Id=\n").isEmpty)
  }

  @Test func nodeScriptOutputWithTooManyJSONRecordsIsRejected() throws {
    let line = "{\"record\":\"a\"}\n"
    for (count, isRead) in [
      (NodeReport.objectLimit - 1, true), (NodeReport.objectLimit, false),
    ] {
      let output = String(repeating: line, count: count) + NodeReport.end
      let report = try? NodeReport(
        CommandResult(status: .exited(0), standardOutput: output), of: "reading")
      #expect((report != nil) == isRead)
    }
  }
}
