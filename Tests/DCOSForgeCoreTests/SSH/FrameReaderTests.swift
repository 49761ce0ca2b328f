import Testing

@testable import ForgeKeys
@testable import ForgeSSH
@testable import ForgeTestBasics

@Suite(.limited(.cpu)) struct FrameReaderTests {
  private let nonce = "0123456789abcdef"

  private func frame(_ body: String, noise: String = "") -> [UInt8] {
    Array("\(noise)\u{1E}\(nonce) 4711\n\(body)\u{1E}\(nonce) 7\nlate".utf8)
  }

  @Test(arguments: [
    "", "x", "two\nlines\n", "\u{1E}", "\u{1E}0123456789abcdeF 3\n", "\u{1E}\u{1E}",
  ])
  func commandStartAndEndMarkersAreFoundHoweverTheOutputIsSplitIntoChunks(_ body: String) {
    let bytes = frame(body, noise: "Welcome\n\u{1E}")
    for size in 1...bytes.count {
      var reader = FrameReader(nonce: nonce)
      var got: [UInt8] = []
      for start in stride(from: 0, to: bytes.count, by: size) {
        got += reader.feed(Array(bytes[start..<min(start + size, bytes.count)]))
      }
      #expect(got == Array(body.utf8))
      #expect(reader.processID == 4711)
      #expect(reader.status == 7)
      #expect(reader.hasEnded)
      #expect(reader.noise == Array("Welcome\n\u{1E}".utf8))
    }
  }

  @Test func endMarkerWithAnInvalidExitStatusIsTreatedAsCommandOutput() {
    var reader = FrameReader(nonce: nonce)
    let body = "\u{1E}\(nonce) 123456789012345\n"
    #expect(reader.feed(frame(body)) == Array(body.utf8))
    #expect(reader.status == 7)
  }

  @Test func commandDoesNotCountAsFinishedUntilItsEndMarkerHasFullyArrived() {
    let bytes = frame("body")
    for count in 0..<(bytes.count - "late".utf8.count) {
      var reader = FrameReader(nonce: nonce)
      _ = reader.feed(Array(bytes.prefix(count)))
      #expect(!reader.hasEnded)
      #expect(reader.status == nil)
    }
  }

  @Test func textThatPrecedesACommandsStartMarkerIsKeptOnlyUpTo2048Bytes() {
    var reader = FrameReader(nonce: nonce)
    for _ in 0..<100 { _ = reader.feed([UInt8](repeating: 65, count: 1000)) }
    #expect(reader.noise.count == 2048)
  }
}
