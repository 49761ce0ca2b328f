import Testing

@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct DurationSyntaxTests {
  @Test(arguments: [("90s", 90), ("10m", 600), ("1h30m", 5400), ("2h5s", 7205), ("0s", 0)])
  func parserSumsHoursMinutesAndSeconds(_ text: String, _ seconds: Int) {
    #expect(Duration(text) == .seconds(seconds))
  }

  @Test(arguments: [("1m30s", 90), ("1h30m", 5400), ("0s", 0), ("48h", 172_800)])
  func durationIsFormattedInClusterFileSyntax(_ text: String, _ seconds: Int) {
    #expect(Duration.seconds(seconds).fileForm == text)
  }

  @Test(arguments: [
    "", "10", "m", "1m1m", "1s1m", "1.5h", "-1s", " 1s", "1d", "1H", "99999999h", "١s", "1h5",
  ])
  func parserRejectsMalformedDurations(_ text: String) {
    #expect(Duration(text) == nil)
  }
}
