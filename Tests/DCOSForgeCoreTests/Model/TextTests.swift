import ForgeSupport
import Testing

@testable import ForgeModel

@Suite struct TextTests {
  @Test func tableAlignsWideCharactersByTerminalColumns() {
    var table = Table(header: ["NAME", "N", "STATE"], rightAligned: 1..<2)
    table.add(["日本語", "十", "ok"])
    #expect(table.lines == ["NAME     N  STATE", "日本語  十  ok"])
  }

  @Test func quoteBeforeACombiningMarkIsEscapedForTheShell() {
    #expect("'\u{301}\0a".shellQuoted == "''\\''\u{301}a'")
  }

  @Test(arguments: ["10.1.1.1\0x", "::1\0x"])
  func addressFollowedByNULIsRejected(_ text: String) {
    #expect(IPRange(text) == nil)
  }
}
