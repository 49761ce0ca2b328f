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
    ("-P FORWARD DROP\n-A FORWARD -s 10.0.0.0/8 -j ACCEPT\n", false),
    ("-P FORWARD DROP\n-A FORWARD -s 10.1.1.0/28 -j ACCEPT\n", true),
    ("-P FORWARD DROP\n-A FORWARD -j ACCEPT\n", false),
    ("-P FORWARD ACCEPT\n-A FORWARD -j REJECT --reject-with icmp-host-prohibited\n", true),
    ("-P FORWARD ACCEPT\n-A DOCKER-ISOLATION-STAGE-2 -j DROP\n", false),
    (table("inet own", policy: "accept", rule: "counter packets 0 bytes 0 drop"), true),
    (table("inet own", policy: "accept", rule: "log prefix \"denied: \" drop"), true),
    (table("inet own", policy: "accept", rule: "ct state invalid counter drop"), false),
    (table("inet own", policy: "drop", rule: "ct state established,related accept"), true),
    ("-P FORWARD DROP\n-A FORWARD -m policy --dir in --pol ipsec -j ACCEPT\n", true),
    (table("ip filter", policy: "drop").lowercased() + "-A LIBVIRT_FWO -i dcf12 -j ACCEPT\n", true),
    (table("inet firewalld", policy: "accept", rule: "reject with icmpx admin-prohibited"), false),
    (
      table("inet firewalld", policy: "accept", rule: "iifname \"dcf12\" accept")
        + "-P FORWARD DROP\n", true
    ),
    (table("inet own", policy: "drop") + "-A FORWARD -i dcf12 -j ACCEPT\n", true),
  ])
  func onlyAnotherTablesDropPolicyWithoutAnExceptionCutsTheBridgeOff(rules: String, drops: Bool)
    throws
  {
    let firewall = Firewall(listing: rules + Self.libvirt)
    let network = try #require(IPv4Network("10.1.1.0/24"))
    #expect(firewall.hasLibvirtTable)
    #expect(
      firewall.obstacles(on: .forward, from: "dcf12", network).map(\.isCertain)
        == (drops ? [true] : []))
  }

  @Test(arguments: [
    ("ufw-user-forward -i dcf12", true), ("ufw-user-input -i dcf12", false),
    ("INPUT -p udp --dport 53", false),
  ])
  func anInputPolicyDropsDNSUnlessAnInputRuleAcceptsIt(rule: String, drops: Bool) throws {
    let firewall = Firewall(listing: "-P INPUT DROP\n-A \(rule) -j ACCEPT\n" + Self.libvirt)
    let network = try #require(IPv4Network("10.1.1.0/24"))
    #expect(firewall.obstacles(on: .input, from: "dcf12", network).isEmpty == !drops)
  }

  @Test(arguments: [
    table("inet own", policy: "drop", rule: "iifname @trusted accept"),
    table("inet own", policy: "drop", rule: "oifname \"eth0\" accept"),
    table("inet own", policy: "drop", rule: "iifname != \"wan0\" accept"),
    table("inet own", policy: "drop", rule: "iifname \"dcf12\" jump guests"),
    "-P FORWARD ACCEPT\n-A FORWARD -s 10.0.0.0/8 -p tcp -j DROP\n",
  ])
  func tableWhoseEffectIsUnknownIsNeitherPassedNorBlamed(rules: String) throws {
    let network = try #require(IPv4Network("10.1.1.0/24"))
    let found = Firewall(listing: rules).obstacles(on: .forward, from: "dcf12", network)
    #expect(found.map(\.isCertain) == [false])
  }
}
