package import ForgeModel
package import FoundationXML

/// The XML of libvirt networks (`https://libvirt.org/formatnetwork.html`).
package enum NetworkXML {
  /// Returns the XML of a network whose DHCP server serves only the nodes. Names and the bridge's
  /// MAC address are derived, so defining the network again changes nothing. STP is off because the
  /// bridge cannot have a loop, and STP would block each new port for seconds.
  package static func render(_ network: NetworkDefinition) -> String {
    let forward: XMLElement? =
      switch network.mode {
      case .nat: XMLElement("forward", ["mode": "nat"])
      case .isolated, .bridge: nil
      }
    let hosts = network.hosts.sorted { $0.address < $1.address }
    return XMLElement(
      "network", [:],
      [
        XMLElement("name", text: network.name),
        XMLElement("uuid", text: network.uuid),
        forward,
        XMLElement(
          "bridge", ["name": network.bridge, "stp": "off"]),
        XMLElement("mac", ["address": MACAddress(for: network.gateway).description]),
        XMLElement(
          "domain", ["name": network.domain, "localOnly": network.usesDefaultDomain ? "yes" : "no"]),
        hosts.isEmpty
          ? nil
          : XMLElement("dns", [:], hosts.map { DNSEntry($0, domain: network.domain).element }),
        XMLElement(
          "ip",
          [
            "address": network.gateway.description,
            "netmask": network.cidr.mask.description,
          ],
          [hosts.isEmpty ? nil : XMLElement("dhcp", [:], hosts.map(dhcpElement))]),
      ]
    ).rendered
  }

  package static func temporaryNetworkName(domain uuid: String) -> String { "dcr" + uuid.prefix(8) }

  /// Returns the XML of a temporary network without addresses, which one domain joins briefly to be
  /// reattached to its real bridge. The network has the domain's UUID.
  package static func detour(domain uuid: String) -> String {
    let name = temporaryNetworkName(domain: uuid)
    return XMLElement(
      "network", [:],
      [
        XMLElement("name", text: name), XMLElement("uuid", text: uuid),
        XMLElement("bridge", ["name": name, "stp": "off"]),
      ]
    ).rendered
  }

  package static func dhcpHost(_ host: NetworkDefinition.Host) -> String {
    dhcpElement(host).rendered
  }

  private static func dhcpElement(_ host: NetworkDefinition.Host) -> XMLElement {
    XMLElement(
      "host",
      [
        "mac": host.mac.description, "name": host.name.description,
        "ip": host.address.description,
      ])
  }

  package struct Content: Hashable, Sendable {
    /// The forwarding mode, or nil if it is one that dcosforge never creates.
    package var mode: NetworkSpec.Mode?
    /// The hypervisor host's own address on the network.
    package var gateway: IPv4Address?
    package var bridge: String?
    package var cidr: IPv4Network?
    package var otherRanges: [IPv4Network] = []
    /// The static DHCP entries that have a name, a MAC address and an IPv4 address.
    package var hosts: [NetworkDefinition.Host] = []
    package var dns: [DNSEntry] = []

    package init() {}
  }

  package struct DNSEntry: Hashable, Sendable {
    /// The address as text, because a network that dcosforge does not manage may use IPv6.
    var address: String
    var names: [String]

    package init(_ host: NetworkDefinition.Host, domain: String) {
      address = host.address.description
      names = [host.name.description, "\(host.name).\(domain)"]
    }

    package init(address: String, name: String) {
      self.address = address
      names = [name]
    }

    fileprivate init?(_ element: XMLTree) {
      guard let address = element["ip"] else { return nil }
      self.address = address
      names = element.elements("hostname").map(\.text)
    }

    package var element: XMLElement {
      XMLElement("host", ["ip": address], names.map { XMLElement("hostname", text: $0) })
    }
  }

  package static func read(_ xml: String) -> Content? {
    guard let root = XMLTree(xml, root: "network") else { return nil }
    var content = Content()
    switch root.first("forward").map({ $0["mode"] ?? "nat" }) {
    case nil: content.mode = .isolated
    case "nat": content.mode = .nat
    case "bridge": content.mode = .bridge
    default: content.mode = nil
    }
    content.bridge = root.first("bridge")?["name"]
    content.dns = root.first("dns")?.elements("host").compactMap(DNSEntry.init) ?? []
    let ips = root.elements("ip").filter { ($0["family"] ?? "ipv4") == "ipv4" }
    guard let ip = ips.first else { return content }
    content.gateway = ip["address"].flatMap { IPv4Address($0) }
    content.cidr = range(of: ip)
    content.otherRanges = ips.dropFirst().compactMap(range)
    let hosts = ip.first("dhcp")?.elements("host") ?? []
    content.hosts = hosts.compactMap { host in
      guard let name = host["name"].flatMap({ NodeName($0) }),
        let mac = host["mac"].flatMap({ MACAddress($0) }),
        let address = host["ip"].flatMap({ IPv4Address($0) })
      else { return nil }
      return NetworkDefinition.Host(name: name, mac: mac, address: address)
    }
    return content
  }

  private static func prefixLength(of ip: XMLTree) -> Int? {
    if let prefix = ip["prefix"] { return Int(prefix) }
    return ip["netmask"].flatMap { IPv4Address($0) }?.rawValue.nonzeroBitCount
  }

  private static func range(of ip: XMLTree) -> IPv4Network? {
    guard let address = ip["address"].flatMap({ IPv4Address($0) }) else { return nil }
    // Without a mask, libvirt derives the prefix from the address class (virSocketAddrGetIPPrefix).
    let classfulPrefixLength: Int = [8, 8, 16, 24][Int(address.rawValue >> 30)]
    let prefixLength = Self.prefixLength(of: ip) ?? classfulPrefixLength
    guard (0...32).contains(prefixLength) else { return nil }
    let mask = prefixLength == 0 ? 0 : ~UInt32(0) << UInt32(32 - prefixLength)
    return IPv4Network(
      address: IPv4Address(rawValue: address.rawValue & mask), prefixLength: prefixLength)
  }
}
