import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests of the parser for the JSON records that all node scripts print.
@Suite(.limited(.io)) struct NodeScriptTests {
  private struct Value: Codable, Hashable { var value: String }

  @Test func nodeScriptRecordRoundTripsThroughJSONEncodingAndParsing() {
    let text = "noise\n" + NodeReport.line("v", Value(value: "a/b\"\n€")) + NodeReport.end
    let report = NodeReport(reading: text)
    #expect(report.records("v") == [Value(value: "a/b\"\n€")])
  }

  @Test func parserSkipsNoiseAndUnrelatedJSON() throws {
    let output =
      "Loaded plugins: fastestmirror\n{\"a\":1}\n{broken\n{\"record\":\"v\"}\n"
      + "{\"record\":\"v\",\"value\":\"x\"}\r\n{\"record\":\"end\"}\n[]\n"
    let report = try NodeReport(
      CommandResult(status: .exited(0), standardOutput: output), of: "reading")
    #expect(report.records("v") == [Value(value: "x")])
  }

  @Test func failedTruncatedOrKilledScriptThrowsAnError() throws {
    let line = NodeReport.line("v", Value(value: "x"))
    let torn = CommandResult(
      status: .exited(0), standardOutput: line, standardError: "a\nlast words\n")
    expectError(.step, "reading was interrupted") {
      try NodeReport(torn, of: "reading", on: "lxzk01")
    }
    let failed = CommandResult(
      status: .exited(3), standardOutput: line + NodeReport.end, standardError: "no space left\n")
    let error = try #require(throws: ForgeError.self) {
      try NodeReport(failed, of: "reading", on: "lxzk01")
    }
    #expect(error.category == .step && error.description.contains("no space left"))
    #expect(error.description.contains("status 3"))
    let killed = CommandResult(status: .signalled("KILL"))
    let signal = try #require(throws: ForgeError.self) { try NodeReport(killed, of: "reading") }
    #expect(signal.disposition == .retry)
  }
}
