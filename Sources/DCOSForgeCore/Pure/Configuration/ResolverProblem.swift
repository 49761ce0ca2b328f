/// A problem in a list of DNS servers, in the cluster file or in DC/OS's config.yaml.
package struct ResolverProblem: Sendable {
  package var id: String
  /// The index of the offending server, or nil if the problem concerns the whole list.
  package var index: Int?
  package var message: String
  package var fix = "use a DNS server outside the cluster"
  /// Whether DC/OS's DNS cannot work at all.
  package var isFatal = false

  /// The addresses where dcos-net listens on port 53. A DNS cache may listen on other local ones.
  private static let dcosNetAddresses = [
    "198.51.100.1", "198.51.100.2", "198.51.100.3", "127.0.0.1", "0.0.0.0",
  ]

  /// Returns the problems in a list of addresses with optional ports, given the nodes' addresses.
  package static func all(in items: [String], nodes: [String]) -> [ResolverProblem] {
    var faults: [ResolverProblem] = []
    if items.count > 3 {
      faults.append(
        ResolverProblem(
          id: "too-many-resolvers",
          message: "\(items.count) resolvers, but resolv.conf supports only three",
          fix: "list at most three"))
    }
    let nodes = Set(nodes)
    var seen: Set<String> = []
    for (index, item) in items.enumerated() {
      let host = String(item.prefix { $0 != ":" })
      let loops = dcosNetAddresses.contains(host) && [host, "\(host):53"].contains(item)
      if !seen.insert(item).inserted {
        faults.append(
          ResolverProblem(
            id: "repeated-resolver", index: index, message: "contains \(item) twice",
            fix: "keep only one"))
      } else if dcosNetAddresses.contains(host) || host.hasPrefix("127.") {
        let effect = loops ? "DNS queries would loop" : "a resolver must run on every node"
        faults.append(
          ResolverProblem(
            id: "resolver-loop", index: index,
            message: "\(host) is an address of the node itself: \(effect)", isFatal: loops))
      } else if nodes.contains(host) {
        faults.append(
          ResolverProblem(
            id: "resolver-is-node", index: index,
            message: "\(host) is a node of the cluster, where DC/OS's own DNS listens"))
      }
    }
    return faults
  }
}
