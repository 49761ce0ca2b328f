package import ForgeModel

/// A lookup of nodes by the names and addresses that dcosforge, libvirt or DC/OS print.
package struct NodeLookup: Sendable {
  private let spec: ClusterSpec
  private let isErasing: Bool
  private var names: Set<NodeName> = []
  private var aliases: [String: Set<NodeName>] = [:]

  package init(_ spec: ClusterSpec, erasing: Bool = false) {
    self.spec = spec
    isErasing = erasing
    for node in spec.nodes {
      add(node.name, aliases: ["\(node.address)", node.existing?.login?.host])
      if node.existing == nil { add(node.name, aliases: ["\(node.mac)"]) }
    }
  }

  /// Registers a node, which need not be in the cluster file, or adds aliases to one.
  package mutating func add(_ name: NodeName, aliases more: [String?]) {
    names.insert(name)
    for case let alias? in ["\(name).\(spec.domain)", "\(spec.name)-\(name)"] + more {
      aliases[alias.lowercased(), default: []].insert(name)
    }
  }

  package func find(_ texts: [String]) throws(ForgeError) -> (
    names: Set<NodeName>, unknown: [String]
  ) {
    var found = Set<NodeName>()
    var unknown: [String] = []
    var words: [String] = []
    for text in texts { words += try Self.words(in: text) }
    for (index, word) in words.enumerated() {
      let host = aliases[word] == nil ? Self.host(in: word) : word
      if let name = NodeName(host), names.contains(name) {
        found.insert(name)
      } else if host == "master.mesos" {
        // `master.mesos` looks like a single node but matches every master, so commands that erase
        // nodes refuse it.
        guard !isErasing else {
          throw ForgeError(
            .configuration, "matches every master", on: word,
            next: [.external(.changeArguments, "name the nodes to erase")])
        }
        found.formUnion(spec.nodes(.master).map(\.name))
      } else if let matches = aliases[host] {
        guard matches.count == 1 else {
          throw ForgeError(
            .configuration, "matches several nodes", on: word,
            next: [
              .external(
                .changeArguments, "use a name: " + matches.sorted().map(\.description).brief)
            ])
        }
        found.formUnion(matches)
      } else if word != "and" || index == 0 {
        unknown.append(host.isEmpty ? word : host)
      }
    }
    return (found, unknown)
  }

  /// Returns the named nodes in file order. `observed` is a detail for an unknown name's error.
  package func nodes(_ texts: [String], observed: String = "") throws(ForgeError) -> [NodeSpec] {
    let (found, unknown) = try find(texts)
    guard let word = unknown.first else { return spec.nodes.filter { found.contains($0.name) } }
    // A known node name with a different domain is suggested but not accepted, because it may
    // belong to another cluster.
    let near = NodeName(word.prefix { $0 != "." }).flatMap(spec.node)
    let all = spec.nodes.map(\.name.description).joined(separator: ", ")
    throw ForgeError(
      .configuration, "not in the cluster file", on: word, observed: observed,
      next: [
        .external(
          .changeArguments,
          near.map { "did you mean \($0.name)?" } ?? "the cluster's nodes are \(all)")
      ])
  }

  private static func words(in text: String) throws(ForgeError) -> [String] {
    let lower = text.lowercased()
    // Remove the brackets around a JSON or YAML list, such as the value of master_list.
    let list =
      lower.contains { $0.isLetter || $0 == "." } ? lower.wholeMatch(of: /\[([^\]]*)\]/) : nil
    var isInside = false
    let items = (list?.1 ?? lower[...]).split { character in
      if "[]".contains(character) { isInside = character == "[" }
      return !isInside && (character.isWhitespace || ",\"'".contains(character))
    }
    var words: [String] = []
    do throws(NodeSet.Fault) {
      guard !items.isEmpty else { throw NodeSet.Fault(reason: "an empty name") }
      for item in items { words += try NodeSet(item, onlyNames: false).texts }
    } catch {
      throw ForgeError(
        .configuration, "invalid node name or node set", on: text, observed: error.reason,
        next: [.external(.changeArguments, "use a name, an address, or a set such as lxb00[1-3]")])
    }
    return words
  }

  /// Extracts the host from `(HOST)`, `HOST.`, `HOST:PORT`, a URL, or a Mesos or dcos-net process
  /// ID. `USER@HOST` and subnets are unchanged, because they mean more than a host.
  private static func host(in word: String) -> String {
    var host = word[...]
    if host.hasPrefix("("), host.hasSuffix(")") { host = host.dropFirst().dropLast() }
    if let scheme = host.firstRange(of: "://") {
      host = host[scheme.upperBound...].prefix { $0 != "/" }
    }
    if let process = ["master@", "slave(1)@", "navstar@"].first(where: { host.hasPrefix($0) }) {
      host = host.dropFirst(process.count)
    }
    if let colon = host.firstIndex(of: ":"),
      host[colon...].dropFirst().prefix(while: { $0 != "/" }).allSatisfy(\.isNumber)
    {
      host = host[..<colon]
    }
    return String(host.hasSuffix(".") ? host.dropLast() : host)
  }
}
