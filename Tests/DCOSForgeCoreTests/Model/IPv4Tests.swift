import Testing

@testable import ForgeModel

@Suite struct IPv4Tests {
  @Test(arguments: ["10.1.1.049", "10.1.1", "10.1.1.256", "10.1.1.1.", " 10.1.1.1", "1.2.3.٤", ""])
  func addressParserAcceptsOnlyStrictDottedQuads(_ text: String) {
    #expect(IPv4Address(text) == nil)
  }

  @Test func addressRoundTripsThroughTextAndDeterminesTheMACAddress() throws {
    let address = try #require(IPv4Address("10.1.1.49"))
    #expect(address.rawValue == 0x0A01_0131)
    #expect(address.description == "10.1.1.49")
    #expect(MACAddress(for: address).description == "02:dc:0a:01:01:31")
  }

  @Test func networkComputesMaskBroadcastAndOverlap() throws {
    let network = try #require(IPv4Network("10.1.1.0/24"))
    #expect(network.broadcast.description == "10.1.1.255")
    #expect(network.mask.description == "255.255.255.0")
    #expect(IPv4Network("10.1.1.1/24") == nil)
    #expect(network.overlaps(try #require(IPv4Network("10.0.0.0/8"))))
    #expect(!network.overlaps(try #require(IPv4Network("10.1.2.0/24"))))
  }
}
