import ForgeConfiguration
import ForgeModel
import ForgeSupport

/// The checks of the addresses of the bootstrap node, masters, resolvers and proxies.
extension GenconfReview {
  // MARK: The bootstrap node

  func bootstrap() -> [GenconfFinding] {
    guard let url = given["bootstrap_url"], !reported.contains("bootstrap_url") else { return [] }
    let name = "bootstrap_url"
    let target = URLAuthority(of: url)
    guard ["http://", "https://"].contains(where: url.lowercased().hasPrefix), !target.host.isEmpty
    else {
      if url.hasPrefix("file:///") {
        return [
          finding(
            "bootstrap-url-file", name, "the files must exist at this path on every node",
            "serve them over http://")
        ]
      }
      return [
        finding(
          "bootstrap-url-scheme", name, error: true,
          "\(url.excerpt) is not an http:// URL with a host: nodes cannot download from it",
          "use http://<bootstrap node>:<port>")
      ]
    }
    var findings: [GenconfFinding] = []
    if let fault = target.hostFault {
      findings.append(
        finding("bad-url", name, error: true, fault, "use the bootstrap node's address"))
    }
    if target.portFault != nil {
      findings.append(
        finding(
          "bootstrap-url-port", name, error: true, "\(url.excerpt) has an invalid port",
          "use a port from 1 to 65535"))
    }
    if list("master_list").contains(target.host) {
      findings.append(
        finding(
          "bootstrap-is-master", name,
          "the bootstrap node is also a master, and their ports conflict",
          "use a dedicated bootstrap node"))
    }
    if let cluster, cluster.bootstrap != nil, url != cluster.bootstrapURL {
      findings.append(
        finding(
          "bootstrap-url-not-planned", name, error: true,
          "the bootstrap node in the cluster file serves at \(cluster.bootstrapURL), not at "
            + "\(url.excerpt)",
          (cluster.imported == nil ? "remove it, or " : "") + "set it to \(cluster.bootstrapURL)"))
    }
    return findings
  }

  // MARK: Masters and agents

  func masters() -> [GenconfFinding] {
    let masters = list("master_list")
    var findings: [GenconfFinding] = []
    for name in ["agent_list", "public_agent_list"] {
      let shared = Set(list(name)).intersection(masters).sorted()
      if !shared.isEmpty {
        findings.append(
          finding(
            "agent-is-master", name, error: isSSH,
            "\(shared.joined(separator: ", ")) is also a master", "list each node once"))
      }
    }
    let both = Set(list("agent_list")).intersection(list("public_agent_list")).sorted()
    if !both.isEmpty {
      findings.append(
        finding(
          "agent-is-public", "public_agent_list", error: isSSH,
          "\(both.joined(separator: ", ")) is also a private agent", "list each node once"))
    }
    guard let cluster, !masters.isEmpty else { return findings }
    let planned = cluster.nodes(.master).map(\.address.description)
    if Set(planned) != Set(masters) {
      findings.append(
        finding(
          "masters-not-planned", "master_list", error: true,
          "the masters in the cluster file are \(planned.joined(separator: ", "))",
          "remove it, or list exactly these"))
    }
    let agents = cluster.nodes.filter(\.role.isAgent).map(\.address.description)
    for address in agents where masters.contains(address) {
      findings.append(
        finding(
          "agent-is-master", "master_list", item: address, error: true,
          "\(address) is an agent in the cluster file", "list the masters from the cluster file"))
    }
    return findings
  }

  // MARK: Resolvers

  var resolversKey: String {
    document.keys["resolvers"] == nil && cluster?.network.resolvers.isEmpty == false
      ? "network.resolvers" : "resolvers"
  }

  func resolvers() -> [GenconfFinding] {
    guard given["resolvers"] != nil, !reported.contains("resolvers"), values["resolvers"] != nil
    else { return [] }
    let name = "resolvers"
    let items = list(name)
    if items.isEmpty {
      return [
        finding(
          "no-resolvers", name, "names outside the cluster cannot be resolved",
          "list at least one DNS server")
      ]
    }
    let nodes = list("master_list") + (cluster?.nodes.map(\.address.description) ?? [])
    // Skip the warnings for network.resolvers, because the cluster file's validation already
    // reports them.
    let faults = ResolverProblem.all(in: items, nodes: nodes).filter {
      $0.isFatal || resolversKey == name
    }
    var findings = faults.map { fault in
      finding(
        fault.id, resolversKey, item: fault.index.map { items[$0] }, error: fault.isFatal,
        fault.message, fault.fix)
    }
    for item in items {
      let parts = item.split(separator: ":")
      if parts.count == 2, PythonText.integer(String(parts[1])) != 53 {
        findings.append(
          finding(
            "resolver-port", name, item: item,
            "\(item) is used by DC/OS only: resolv.conf supports only port 53",
            "use a DNS server that listens on port 53"))
      }
    }
    return findings
  }

  // MARK: Proxies and external ZooKeeper

  /// Reports URLs with an invalid host or port, such as placeholders copied from an example.
  func urls() -> [GenconfFinding] {
    let names = [
      "http_proxy", "https_proxy", "cluster_docker_registry_url", "oauth_issuer_url",
      "oauth_auth_redirector", "oauth_auth_host", "exhibitor_address",
      "master_external_loadbalancer",
    ]
    return names.compactMap { name in
      guard let url = given[name], !url.isEmpty, values[name] != nil,
        let fault = URLAuthority(of: url).fault
      else { return nil }
      return finding("bad-url", name, error: true, fault, "use the real host and port")
    }
  }

  func proxies() -> [GenconfFinding] {
    guard values["use_proxy"] == "true" else { return [] }
    // Nodes download DC/OS with curl, whose only wildcard is a lone `*` (see --noproxy in curl(1)).
    let wildcards = list("no_proxy").lazy.filter { $0.contains("*") && $0 != "*" }
    return wildcards.prefix(Self.maximumSuggestions).map { item in
      finding(
        "proxy-wildcard", "no_proxy", item: item, "\(item.excerpt) matches nothing for curl",
        item.hasPrefix("*.") ? "use \(item.dropFirst().excerpt)" : "use full host names or domains")
    }
  }

  /// The hosts in `exhibitor_zk_hosts`, or none if DC/OS rejects or ignores that parameter.
  var zooKeeperHosts: [URLAuthority] {
    guard !reported.contains("exhibitor_zk_hosts"), let text = values["exhibitor_zk_hosts"] else {
      return []
    }
    return text.split(separator: ",").map { URLAuthority(of: $0.trimmingPrefix(" ")) }
  }

  /// Reports a master in `exhibitor_zk_hosts`. Exhibitor starts a master's ZooKeeper only after
  /// reading its configuration from the external one (DC/OS's documentation of
  /// `exhibitor_storage_backend: zookeeper`).
  func zooKeeperFindings() -> [GenconfFinding] {
    let masters = list("master_list")
    let own = zooKeeperHosts.filter {
      masters.contains($0.host) || $0.host == "localhost" || $0.host.hasPrefix("127.")
    }
    guard !own.isEmpty else { return [] }
    return [
      finding(
        "zookeeper-is-master", "exhibitor_zk_hosts",
        error: own.contains { ($0.port ?? "2181") == "2181" },
        "\(own.map(\.host).joined(separator: ", ")) is a master, "
          + "whose ZooKeeper is started by Exhibitor and so cannot hold Exhibitor's configuration",
        "use a ZooKeeper outside the masters, or exhibitor_storage_backend: static")
    ]
  }
}
