/// A route to a node in a table that a policy rule selects before the main one, as VPNs do. It wins
/// over the route of the VMs' bridge, however wide it is.
package struct PolicyRoute: Hashable, Sendable {
  package var address: IPv4Address
  package var interface: String
  package var table: String

  /// Parses the output of `ip rule show` and `ip route get`, such as `5270: from all lookup 52` and
  /// `10.1.1.49 dev vpn0 table 52 src 100.64.0.7`.
  package static func all(in output: String) -> [PolicyRoute] {
    let lines = output.split(separator: "\n").map { $0.split(whereSeparator: \.isWhitespace) }
    func value(of key: Substring, in words: [Substring]) -> String? {
      words.drop { $0 != key }.dropFirst().first.map(String.init)
    }
    let rules = lines.filter { $0.first?.hasSuffix(":") == true }
    // wg-quick, and the advised exemption, have the main table consulted before the VPN's.
    func selectsMainTable(_ rule: [Substring], for address: IPv4Address) -> Bool {
      var words = rule.dropFirst().trimmingPrefix(["from", "all"])
      if words.first == "to", IPv4Network(words.dropFirst().first ?? "")?.contains(address) == true
      {
        words = words.dropFirst(2)
      }
      return words.starts(with: ["lookup", "main"])
    }
    return lines.compactMap { words in
      guard let address = words.first.flatMap({ IPv4Address($0) }),
        let interface = value(of: "dev", in: words), let table = value(of: "table", in: words),
        rules.prefix(while: { !selectsMainTable($0, for: address) })
          .contains(where: { value(of: "lookup", in: $0) == table })
      else { return nil }
      return PolicyRoute(address: address, interface: interface, table: table)
    }
  }

  package var text: String { "routes \(address) via \(interface) (table \(table)), not to the VMs" }

  /// Returns the command that lets the main table decide first for the nodes' subnet.
  package static func exemption(of subnet: IPv4Network, at uri: String) -> AdvisedCommand {
    .onHypervisor(
      ["ip", "rule", "add", "to", "\(subnet)", "lookup", "main", "pref", "1"], uri: uri)
  }
}
