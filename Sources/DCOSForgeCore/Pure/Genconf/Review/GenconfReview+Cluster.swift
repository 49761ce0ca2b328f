import ForgeConfiguration
import ForgeModel
import ForgeSupport

/// The checks for values, such as `bootstrap_url` or `master_list`, at odds with the cluster file.
extension GenconfReview {
  /// The resolver of the bundled example, which is the default network's gateway.
  private static let shippedResolver = "10.1.1.1"

  func staleValueFindings() -> [GenconfFinding] {
    guard let cluster, cluster.imported == nil else { return [] }
    return [name(of: cluster), resolvers(of: cluster), peer(of: cluster)].compactMap(\.self)
  }

  private func name(of cluster: ClusterSpec) -> GenconfFinding? {
    guard let name = given["cluster_name"], name != cluster.name else { return nil }
    return finding(
      "name-not-planned", "cluster_name",
      "\(name.excerpt) differs from the name in the cluster file, \(cluster.name)",
      "remove it, unless the dashboard should show a different name")
  }

  private func resolvers(of cluster: ClusterSpec) -> GenconfFinding? {
    let written = given["resolvers"] == nil ? [] : list("resolvers")
    let hosts = Set(written.map { URLAuthority(of: $0).host })
    let planned = cluster.network.nameServers.map(\.description)
    // If the cluster file does not set `network.resolvers`, any resolver other than the one in the
    // example configuration is assumed to be the operator's deliberate choice.
    guard !hosts.isEmpty, hosts != Set(planned),
      !cluster.network.resolvers.isEmpty || hosts == [Self.shippedResolver]
    else { return nil }
    guard !planned.isEmpty else {
      return finding(
        "resolvers-not-planned", "resolvers",
        "\(Self.shippedResolver) is the resolver of the example, and a bridge provides none",
        "list your network's name servers here and in network.resolvers")
    }
    let key = cluster.network.resolvers.isEmpty ? "the gateway" : "network.resolvers"
    let isShadowed = ranges().contains { range in
      cluster.network.nameServers.contains { (range.first...range.last).contains($0.rawValue) }
    }
    let faults = ResolverProblem.all(in: planned, nodes: cluster.nodes.map(\.address.description))
    let wanted = planned.joined(separator: ", ")
    return finding(
      "resolvers-not-planned", "resolvers",
      "\(written.joined(separator: ", ").excerpt) differs from \(key) "
        + "in the cluster file, \(wanted)",
      isShadowed || !faults.isEmpty
        ? "correct \(key) first" : "use [\(wanted)]: DC/OS replaces the nodes' resolvers with these"
    )
  }

  /// Warns if the `peer=` address in `ip-detect` is outside the nodes' network. The shipped script
  /// finds a node's address as the source of the route to that peer.
  private func peer(of cluster: ClusterSpec) -> GenconfFinding? {
    guard let script = DetectScripts(given: given).ipDetect(among: contents),
      let line = script.split(separator: "\n").first(where: { $0.hasPrefix("peer=") }),
      let peer = IPv4Address(line.dropFirst("peer=".count)), !cluster.network.cidr.contains(peer),
      let master = cluster.nodes(.master).first
    else { return nil }
    return finding(
      "peer-not-planned", "ip_detect_filename",
      "ip-detect looks up the route to \(peer), outside the nodes' network \(cluster.network.cidr)",
      "set peer=\(master.address) in the script")
  }
}
