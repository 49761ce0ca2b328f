import Testing

@testable import ForgeSSH
@testable import ForgeTestBasics

@Suite(.limited(.cpu)) struct TailTests {
  @Test(arguments: 1...12) func tailIsTheSameHoweverTheOutputIsSplitIntoChunks(size: Int) {
    let bytes = [UInt8](1...12)
    var tail: [UInt8] = []
    for start in stride(from: 0, to: bytes.count, by: size) {
      tail.append(Array(bytes.dropFirst(start).prefix(size)), keepingLast: 5)
    }
    #expect(tail == [8, 9, 10, 11, 12])
  }
}
