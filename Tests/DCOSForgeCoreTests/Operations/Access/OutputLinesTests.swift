import Testing

@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeWorkflows

@Suite(.limited(.cpu)) struct OutputLinesTests {
  private func parts(of text: String, inChunksOf size: Int) -> [OutputLines] {
    var buffer = OutputLines.Buffer(node: Samples.name("m1"), isError: false)
    let bytes = Array(text.utf8)
    let parts = stride(from: 0, to: bytes.count, by: size).map {
      buffer.take(Array(bytes[$0..<min($0 + size, bytes.count)]))
    }
    return (parts + [buffer.flush()]).compactMap(\.self)
  }

  @Test(arguments: 1...20) func outputOnlyGainsTheNodesNameRegardlessOfChunkBoundaries(_ size: Int)
  {
    let parts = parts(of: "one\n\ntwo\r\nthr\ree\nfour", inChunksOf: size)
    let expected = Array("m1: one\nm1: \nm1: two\r\nm1: thr\ree\nm1: four".utf8)
    #expect(parts.flatMap(\.prefixed) == expected)
    #expect(parts.flatMap(\.completed) == expected + [0x0A])
  }

  @Test func eachEmptyLineGainsTheNodesName() {
    let parts = parts(of: String(repeating: "\n", count: 1000), inChunksOf: 1000)
    #expect(parts.flatMap(\.prefixed) == Array(String(repeating: "m1: \n", count: 1000).utf8))
  }

  @Test func veryLongLineIsPassedOnEarlyAndIsSplitOnlyAmongOtherNodes() {
    let half = String(repeating: "x", count: OutputLines.Buffer.limit)
    let parts = parts(of: "\(half)\(half)\nend\n", inChunksOf: 1 << 16)
    #expect(parts.count == 3)
    let isWhole = parts.flatMap(\.prefixed) == Array("m1: \(half)\(half)\nm1: end\n".utf8)
    let isSplit =
      parts.flatMap(\.completed) == Array("m1: \(half)\nm1: \(half)\nm1: end\n".utf8)
    #expect(isWhole && isSplit)
  }
}
