import Testing

@testable import ForgeModel

/// Tests with listings in the form of nft 1.0.6 and iptables 1.8.9.
struct FirewallTests {
  private static func table(_ name: String, policy: String, rule: String = "") -> String {
    "table \(name) {\n\tchain FORWARD {\n\t\ttype filter hook forward priority filter; "
      + "policy \(policy);\n\t\t\(rule)\n\t}\n}\n"
  }

  private static let libvirt = table(
    "ip libvirt_network", policy: "accept",
    rule: "ip saddr 10.1.1.0/24 iif \"dcf12\" counter accept")

  @Test(arguments: [
    (table("ip filter", policy: "drop"), true), (table("inet own", policy: "drop"), true),
    ("-P FORWARD DROP\n", true), (table("ip filter", policy: "accept"), false),
    (table("ip6 filter", policy: "drop"), false),
    (table("ip filter", policy: "drop", rule: "iifname \"docker0\" counter accept"), true),
    (table("ip filter", policy: "drop", rule: "iifname \"dcf*\" counter accept"), false),
    ("-P FORWARD DROP\n-A DOCKER-USER -i dcf12 -j ACCEPT\n", false),
    ("-P FORWARD DROP\n-A ufw-user-input -i dcf12 -j ACCEPT\n", true),
    ("-P FORWARD DROP\n-A FORWARD -s 10.1.1.0/24 -j ACCEPT\n", false),
  ])
  func onlyAnotherTablesDropPolicyWithoutAnExceptionCutsTheBridgeOff(rules: String, drops: Bool)
    throws
  {
    let firewall = Firewall(listing: rules + Self.libvirt)
    let network = try #require(IPv4Network("10.1.1.0/24"))
    #expect(firewall.hasLibvirtTable)
    #expect(firewall.drops(.forward, from: "dcf12", network) == drops)
  }

  @Test(arguments: [
    ("ufw-user-forward -i dcf12", true), ("ufw-user-input -i dcf12", false),
    ("INPUT -p udp --dport 53", false),
  ])
  func anInputPolicyDropsDNSUnlessAnInputRuleAcceptsIt(rule: String, drops: Bool) throws {
    let firewall = Firewall(listing: "-P INPUT DROP\n-A \(rule) -j ACCEPT\n" + Self.libvirt)
    #expect(
      firewall.drops(.input, from: "dcf12", try #require(IPv4Network("10.1.1.0/24"))) == drops)
  }
}
