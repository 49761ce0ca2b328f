/// The rules of a host's firewall, as `nft list ruleset` and `iptables -S` print them.
package struct Firewall: Hashable, Sendable {
  package enum Path: String, CaseIterable, Sendable {
    case forward, input, output
  }

  /// A line of the listing, as lowercase words.
  private struct Rule: Hashable {
    var words: [Substring]
    /// The traffic that the rule's chain filters, by its name: `input` for `ufw-user-input`.
    var path: Path?
    var isLibvirts: Bool
  }

  private var rules: [Rule] = []

  package init(listing: String) {
    var table: [Substring] = []
    var chain: Substring = ""
    for line in listing.lowercased().split(separator: "\n") {
      let words = line.split { " \t\",;".contains($0) }
      guard words.count > 1 else {
        if line == "}" { table = [] }
        continue
      }
      if words[0] == "table" { table = words }
      if ["chain", "-a", "-p"].contains(words[0]) { chain = words[1] }
      guard table.isEmpty || ["ip", "inet"].contains(table[1]) else { continue }
      let path = Path.allCases.first { chain.contains($0.rawValue) }
      rules.append(Rule(words: words, path: path, isLibvirts: table.contains("libvirt_network")))
    }
  }

  /// Whether libvirt's nftables backend has run.
  package var hasLibvirtTable: Bool { rules.contains(where: \.isLibvirts) }

  /// Whether libvirt's iptables backend has run, whose rules come before Docker's and ufw's policy.
  package var hasLibvirtChains: Bool { rules.contains { $0.words.contains("libvirt_fwo") } }

  package func masquerades(_ network: IPv4Network) -> Bool {
    rules.contains { $0.words.contains("\(network)") && $0.words.contains("masquerade") }
  }

  /// Returns whether a policy outside libvirt's table drops the bridge's packets on `path`. Any
  /// rule that accepts the bridge, its subnet or incoming DNS is assumed to take effect.
  package func drops(_ path: Path, from bridge: String, _ network: IPv4Network) -> Bool {
    let name = path.rawValue[...]
    let others = rules.filter { !$0.isLibvirts }
    let hasPolicy = others.contains {
      $0.words == ["-p", name, "drop"]
        || $0.words.contains(["hook", name]) && $0.words.contains(["policy", "drop"])
    }
    func matches(_ word: Substring) -> Bool {
      let isPattern = word.count > 1 && "*+".contains(word.suffix(1))
      return word == bridge || word == "\(network)" || path == .input && word == "53"
        || isPattern && bridge.hasPrefix(word.dropLast())
    }
    return hasPolicy
      && !others.contains {
        ($0.path ?? path) == path && $0.words.contains("accept")
          && $0.words.contains(where: matches)
      }
  }
}
