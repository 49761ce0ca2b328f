import Testing

@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests of `network.allow` in the cluster file.
@Suite(.limited(.cpu)) struct AllowListTests {
  private func read(_ list: String) -> ClusterFileReader.Reading {
    readClusterFile("version: 1\nnetwork:\n  allow: \(list)\n")
  }

  @Test func entryIsAnAddressOrASectionWithRolesAndPorts() throws {
    let reading = read(
      #"[192.0.2.7, "2001:db8::/32", {from: 10.0.0.0/8, roles: master, ports: [443, 80-90, "8"]}]"#)
    let expected = [
      Samples.allowed("192.0.2.7"), Samples.allowed("2001:db8::/32"),
      Samples.allowed("10.0.0.0/8", roles: [.master], ports: [443...443, 80...90, 8...8]),
    ]
    #expect(reading.findings == [] && reading.cluster?.network.allowed == expected)
    let shown = ClusterFileText.yaml(try #require(reading.settings))
    #expect(readClusterFile(shown).cluster?.network.allowed == expected)
  }

  @Test func emptyListDiffersFromAMissingKey() {
    #expect(read("[]").cluster?.network.allowed == [])
    #expect(readClusterFile("version: 1").cluster?.network.allowed == nil)
  }

  @Test(arguments: [
    ("[10.1.1.1/24]", "for this address alone, write 10.1.1.1"),
    ("[10.0.0.0/33]", "for this address alone"), ("[10.0.0.0/08]", "for this address alone"),
    ("[office.example.com]", "names are not resolved"), ("['10.0.0.1 -j ACCEPT']", "names are"),
    ("[{roles: master}]", "missing the required key"), ("10.0.0.1", "must be a list"),
    ("[{from: 10.0.0.1, ports: 0}]", "a port from 1"), ("[{from: 10.0.0.1, ports: -5}]", "a port"),
    ("[{from: 10.0.0.1, ports: []}]", "for none, remove the entry"),
    ("[{from: 10.0.0.1, roles: []}]", "for all roles"), ("['10.0.0.1:8080']", "under ports"),
    ("[{from: 10.0.0.1, ports: 90-80}]", "lower port first"),
    ("[{from: 10.0.0.1, roles: masters}]", "did you mean master?"),
    ("[{from: 10.0.0.1, port: 80}]", #"did you mean "ports"?"#),
  ])
  func mistakeIsRefusedWithItsPosition(list: String, text: String) throws {
    let reading = read(list)
    let finding = try #require(reading.findings.first)
    #expect(reading.cluster == nil && finding.position?.line == 3)
    #expect("\(finding.message) \(finding.hint)".contains(text))
  }

  @Test(arguments: 0...32)
  func rangeContainsTheSameAddressesAsAnIPv4Network(length: Int) throws {
    let base = 0xC633_64A7 & ~(UInt32.max >> length)
    let network = try #require(IPv4Network("\(IPv4Address(rawValue: base))/\(length)"))
    let range = try #require(IPRange(network.description))
    for bit in 0..<32 {
      let address = IPv4Address(rawValue: base ^ 1 << bit)
      #expect(range.contains(try #require(IPRange("\(address)"))) == network.contains(address))
    }
    #expect(!range.contains(try #require(IPRange("::1"))))
  }
}
