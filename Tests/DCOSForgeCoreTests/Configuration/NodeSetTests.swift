import Testing

@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct NodeSetTests {
  @Test(arguments: [
    ("lxcm02", ["lxcm02"]), ("lxzk0[1-3]", ["lxzk01", "lxzk02", "lxzk03"]),
    ("n[08-11]", ["n08", "n09", "n10", "n11"]), ("n[8-11]", ["n8", "n9", "n10", "n11"]),
    ("a[1,3,5-6]z", ["a1z", "a3z", "a5z", "a6z"]), ("a,b[1-2]", ["a", "b1", "b2"]),
    ("r[1-2]n[1-2]", ["r1n1", "r1n2", "r2n1", "r2n2"]), ("n[000-001]", ["n000", "n001"]),
  ])
  func nodeSetExpandsRangesAndListsToNames(_ text: String, _ names: [String]) throws {
    #expect(try NodeSet(text).names.map(\.description) == names)
  }

  @Test func lookupAcceptsNodeNamesQualifiedWithTheClusterDomain() throws {
    var spec = Samples.spec
    spec.network.domain = "dc1.example.com"
    func names(_ text: String) throws -> [String] {
      try NodeLookup(spec).nodes([text]).map(\.name.description)
    }
    #expect(try names("lxzk02.dc1.example.com") == ["lxzk02"])
    #expect(try names("lxb00[1-2].dc1.example.com") == ["lxb001", "lxb002"])
    expectError(.configuration, "not in the cluster file") { try names("lxzk02.dcos-gsi.internal") }
  }

  @Test(arguments: [
    "", "a,", ",a", "a[", "a]", "a[]", "a[1", "a[1-]", "a[-1]", "a[1-2-3]", "a[3-1]", "a[[1]]",
    "a[1-001]", "a[01-100]", "a[x]", "a[1- 2]", "a b", "A", "-a", "a[1-8193]", "a[1-99999999999]",
    "a[1-999][1-999]", "a[٣]",
  ])
  func parserRejectsMalformedNodeSets(_ text: String) {
    #expect(throws: NodeSet.Fault.self) { try NodeSet(text) }
  }

  @Test(arguments: [
    ("a[0001-100]", "0001-0100"), ("a[01-100]", "001-100"), ("a[1-001]", "001-001"),
    ("a[7-3]", "3-7"),
  ])
  func errorForAMalformedNodeRangeSuggestsTheCorrectSpelling(_ text: String, _ right: String) {
    let fault = #expect(throws: NodeSet.Fault.self) { try NodeSet(text) }
    #expect(fault?.reason.hasSuffix(": use \(right)") == true)
  }
}
