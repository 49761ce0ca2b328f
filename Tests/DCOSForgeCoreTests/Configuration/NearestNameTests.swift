import Testing

@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct NearestNameTests {
  @Test func editDistanceIsSymmetricAndCountsTranspositionAsOneEdit() {
    let cases = [
      ("", "", 0), ("abc", "", 3), ("abc", "abc", 0), ("abc", "acb", 1), ("abc", "abcd", 1),
      ("abc", "axc", 1), ("kitten", "sitting", 3),
    ]
    for (one, other, distance) in cases {
      #expect(editDistance(Array(one.utf8), Array(other.utf8)) == distance)
      #expect(editDistance(Array(other.utf8), Array(one.utf8)) == distance)
    }
  }

  @Test func nearestSuggestsOnlySimilarNames() {
    let known = ["names", "role", "address", "mac", "authorized_keys"]
    #expect(nearest(to: "adress", among: known) == "address")
    #expect(nearest(to: "AuthorizedKeys", among: known) == "authorized_keys")
    #expect(nearest(to: "name", among: known) == "names")
    #expect(nearest(to: "ip", among: known) == nil)
    #expect(nearest(to: String(repeating: "a", count: 1 << 20), among: known) == nil)
    #expect(nearest(to: "x", among: []) == nil)
  }
}
