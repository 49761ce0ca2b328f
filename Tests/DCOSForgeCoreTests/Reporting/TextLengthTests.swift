import ForgeNodeProtocol
import ForgeSupport
import Testing

/// Tests that untrusted text is cut to a bounded size, even if its characters have many scalars.
@Suite struct TextLengthTests {
  /// A single character of 10,001 Unicode scalars.
  private static let long = "e" + String(repeating: "\u{301}", count: 10_000)

  @Test func characterWithThousandsOfScalarsIsTruncated() {
    #expect(Self.long.count == 1)
    #expect(Self.long.excerpt.utf8.count < 200)
    #expect(Self.long.cut(to: 10).utf8.count < 200)
    #expect(ReportText.tail(Self.long).utf8.count < 1000)
  }

  @Test func textIsTruncatedOnlyWhenItExceedsTheLimit() {
    let text = String(repeating: "é", count: 60)
    #expect(text.excerpt == text && (text + "é").excerpt == text + "…")
    #expect("a\u{1B}b".excerpt == "a\\u{1b}b")
    #expect("abcd".cut(to: 4) == "abcd" && "abcde".cut(to: 4) == "abc…" && "a".cut(to: 0) == "")
    #expect("日次集計".cut(to: 8) == "日次集計" && "日次集計".cut(to: 6) == "日次…")
  }
}
