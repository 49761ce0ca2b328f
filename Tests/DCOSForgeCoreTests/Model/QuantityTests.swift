import Testing

@testable import ForgeModel

@Suite struct QuantityTests {
  @Test func byteCountRequiresAWholeNumberAndABinaryUnit() {
    #expect(ByteCount("8GiB") == .gibibytes(8))
    #expect(ByteCount("1536 MiB")?.description == "1536MiB")
    for text in ["8", "8XB", "-1GiB", "GiB", "9999999999999TiB", "1.5GiB"] {
      #expect(ByteCount(text) == nil, "\(text)")
    }
  }

  @Test func dcosVersionsNeedThreeNumbersAndCompareNumerically() throws {
    #expect(try #require(DCOSVersion("1.11.2")) < DCOSVersion(1, 11, 13))
    #expect(DCOSVersion("1.11") == nil)
    #expect(DCOSVersion("1.11.-2") == nil)
  }
}
