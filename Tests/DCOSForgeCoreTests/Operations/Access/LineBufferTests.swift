import Testing

@testable import ForgeDCOS
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct LineBufferTests {
  private func lines(_ pieces: [String]) -> [String] {
    var buffer = LineBuffer()
    var lines = pieces.flatMap { buffer.take(Array($0.utf8)) }
    if let rest = buffer.end() { lines.append(rest) }
    return lines.map { String(decoding: $0, as: UTF8.self) }
  }

  @Test func outputLinesAreReassembledRegardlessOfChunkBoundaries() {
    let text = "one\n\ntwo\r\nthr\ree\nfour"
    for size in 1...text.utf8.count {
      let bytes = Array(text.utf8)
      let pieces = stride(from: 0, to: bytes.count, by: size).map {
        String(decoding: bytes[$0..<min($0 + size, bytes.count)], as: UTF8.self)
      }
      #expect(lines(pieces) == ["one", "", "two", "thr\ree", "four"])
    }
    #expect(lines([]).isEmpty && lines(["x\n"]) == ["x"])
  }

  @Test func outputLineLongerThan64KiBIsSplitIntoPieces() {
    let long = String(repeating: "x", count: 3 * LineBuffer.limit + 5)
    #expect(lines([long, "\n"]).map(\.count) == [65536, 65536, 65536, 5])
  }
}
