/// The rules of a host's firewall, as `nft list ruleset` and `iptables -S` print them.
package struct Firewall: Hashable, Sendable {
  package enum Path: String, CaseIterable, Sendable {
    case forward, input, output
  }

  /// A table that keeps a bridge's packets from passing, or may do so.
  package struct Obstacle: Hashable, Sendable {
    package var table: String
    /// Whether the table has no rule about the bridge whose effect is unknown.
    package var isCertain: Bool
  }

  /// A line of the listing, as lowercase words.
  private struct Rule: Hashable {
    var table: String
    var words: [Substring]
    /// The traffic that the rule's chain filters, by its hook or its name: `ufw-user-input`.
    var path: Path?
    /// Whether every packet on the path enters the rule's chain.
    var isInBaseChain: Bool

    /// The verdict of a chain's policy, or of a rule without conditions.
    var fixedVerdict: Substring? {
      guard isInBaseChain else { return nil }
      if isPolicy { return words.last }
      if words[0] == "-a" { return words.count > 3 && words[2] == "-j" ? words[3] : nil }
      // nft prints a rule's conditions before its statements.
      let verdict = words.first { ["accept", "drop", "reject"].contains($0) }
      return ["counter", "log", verdict].contains(words[0]) ? verdict : nil
    }

    var isPolicy: Bool { words[0] == "-p" || words[0] == "type" }

    /// Whether the rule accepts new connections from interfaces and addresses that it does not name.
    var acceptsUnnamedSources: Bool {
      guard words.contains("accept"), !isPolicy else { return false }
      return words.contains("!=")
        || Set(words).isDisjoint(with: ["ct", "iif", "iifname", "saddr"])
    }
  }

  /// The table of iptables, in which libvirt's iptables backend puts its rules first.
  package static let iptablesTable = "ip filter"
  private static let libvirtTable = "ip libvirt_network"
  /// firewalld rejects what no zone accepts, and libvirt gives each of its bridges a zone.
  private static let firewalldTable = "inet firewalld"

  private var rules: [Rule] = []
  /// Whether the listing has the tables that only `nft` shows.
  package var hasAllTables = true

  package init(listing: String) {
    var table = Self.iptablesTable
    var chain: (path: Path?, isBase: Bool) = (nil, false)
    var isNativeChain = false
    for line in listing.split(separator: "\n") {
      let words = line.lowercased().split { " \t\",;".contains($0) }
      if line == "}" { table = Self.iptablesTable }
      guard let first = words.first, first != "}" else { continue }
      if first == "table", words.count > 2 { table = "\(words[1]) \(words[2])" }
      if ["chain", "-a", "-p"].contains(first), words.count > 1 {
        // iptables names its base chains in capitals. Its rules do not override another base chain.
        isNativeChain = first == "chain" && line.contains(words[1])
        let path = Path.allCases.first { words[1].contains($0.rawValue) }
        chain = (path, first != "chain" && path?.rawValue[...] == words[1])
      } else if first == "type", words.count > 3, words[2] == "hook" {
        chain = (Path(rawValue: String(words[3])), words[1] == "filter")
      }
      guard table.hasPrefix("ip ") || table.hasPrefix("inet ") else { continue }
      let isApart = table == Self.iptablesTable && isNativeChain && chain.isBase
      let owner = isApart ? "\(table) (a chain of its own)" : table
      rules.append(Rule(table: owner, words: words, path: chain.path, isInBaseChain: chain.isBase))
    }
  }

  /// Whether libvirt's nftables backend has run.
  package var hasLibvirtTable: Bool { rules.contains { $0.table == Self.libvirtTable } }

  /// Whether libvirt's iptables backend has run.
  package var hasLibvirtChains: Bool { rules.contains { $0.words.contains("libvirt_fwo") } }

  package func masquerades(_ network: IPv4Network) -> Bool {
    rules.contains { $0.words.contains("\(network)") && $0.words.contains("masquerade") }
  }

  /// Returns the tables that stop the bridge's packets on `path`. A packet must pass every table, so
  /// each is judged alone. A rule that accepts the bridge, its subnet or incoming DNS is assumed to
  /// take effect.
  package func obstacles(on path: Path, from bridge: String, _ network: IPv4Network) -> [Obstacle] {
    func concernsBridge(_ word: Substring) -> Bool {
      if let range = IPv4Network(word) {
        return range.prefixLength <= network.prefixLength && range.overlaps(network)
      }
      let isPattern = word.count > 1 && "*+".contains(word.suffix(1))
      return word == bridge || path == .input && word == "53"
        || isPattern && bridge.hasPrefix(word.dropLast())
    }
    let stops: Set<Substring?> = ["drop", "reject"]
    let tables = Dictionary(grouping: rules.filter { ($0.path ?? path) == path }, by: \.table)
    return tables.sorted { $0.key < $1.key }.compactMap { table, rules in
      guard table != Self.libvirtTable, table != Self.firewalldTable else { return nil }
      let own = rules.filter { $0.words.contains(where: concernsBridge) }
      guard !own.contains(where: { $0.words.contains("accept") }) else { return nil }
      let fixed = rules.filter { $0.path == path }
      let verdict = fixed.first {
        !$0.isPolicy && (stops.union(["accept"])).contains($0.fixedVerdict)
      }
      let drops =
        verdict.map { stops.contains($0.fixedVerdict) }
        ?? fixed.contains { $0.isPolicy && stops.contains($0.fixedVerdict) }
      guard drops || own.contains(where: { $0.words.contains { stops.contains($0) } }) else {
        return nil
      }
      let mayAccept =
        rules.contains { $0.words.contains { $0.hasPrefix("@") } }
        || table != Self.iptablesTable && fixed.contains(where: \.acceptsUnnamedSources)
      return Obstacle(table: table, isCertain: drops && own.isEmpty && !mayAccept)
    }
  }
}
