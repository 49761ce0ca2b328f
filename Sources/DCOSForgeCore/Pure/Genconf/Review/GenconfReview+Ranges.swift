import ForgeDCOS
import ForgeModel
import ForgeSupport

/// The checks for conflicts with the address ranges that DC/OS and Docker reserve on every node.
extension GenconfReview {
  struct AddressRange {
    var name: String
    /// The parameter that sets the range, or an empty string if it cannot be configured.
    var parameter: String
    var first: UInt32
    var last: UInt32
    /// Whether every node routes the whole range, rather than only the parts in use.
    var isRouted = false

    /// Returns whether the address, which must be in this range, is surely unreachable for DC/OS.
    fileprivate func shadows(_ outer: ExternalAddress) -> Bool {
      outer.isUsedByDCOS && (isRouted || outer.parameter == "master_list")
    }
  }

  /// An address that nodes must reach, and which therefore must be outside the reserved ranges.
  fileprivate struct ExternalAddress {
    var what: String
    var parameter: String
    var item: String
    var address: IPv4Address
    var isUsedByDCOS = true
  }

  private func externalAddresses() -> [ExternalAddress] {
    func outer(_ what: String, _ parameter: String, _ item: String) -> ExternalAddress? {
      IPv4Address(URLAuthority(of: item).host).map {
        ExternalAddress(what: what, parameter: parameter, item: item, address: $0)
      }
    }
    var found = list("master_list").map { outer("the master", "master_list", $0) }
    // Skip the addresses of DC/OS's own DNS, which the resolver check reports separately.
    found += list("resolvers").filter { !$0.hasPrefix("198.51.100.") }
      .map { outer("the resolver", resolversKey, $0) }
    // A proxy that genconf does not name is derived from `proxy.url`, which is checked below.
    let proxies = ["http_proxy", "https_proxy"].filter { document.keys[$0] != nil }
    for name in ["bootstrap_url"] + proxies + ["exhibitor_address"] where !reported.contains(name) {
      found.append(values[name].flatMap { outer("the address", name, $0) })
    }
    found += zooKeeperHosts.map { outer("the ZooKeeper", "exhibitor_zk_hosts", $0.host) }
    return found.compactMap(\.self) + plannedAddresses
  }

  /// The addresses in the cluster file that the nodes connect to.
  private var plannedAddresses: [ExternalAddress] {
    guard let cluster else { return [] }
    let resolvers = cluster.network.resolvers.map(\.description)
    let timeServers = cluster.time.servers.compactMap { server -> String? in
      if case .host(let host) = server { host } else { nil }
    }
    let repositories = cluster.packages.repositories.flatMap { [$0.baseURL, $0.key ?? ""] }
    let pulled = cluster.dcos.nginxArchive == nil ? [cluster.dcos.nginxImage] : []
    let lists: [(what: String, key: String, items: [String])] = [
      ("the resolver", "network.resolvers", resolvers.filter { !$0.hasPrefix("198.51.100.") }),
      ("the address", "proxy.url", [cluster.site.proxy?.url ?? ""]),
      ("the time server", "time.servers", timeServers),
      ("the repository", "packages.repositories", repositories),
      ("the registry", "dcos.nginx.image", pulled),
    ]
    return lists.flatMap { what, key, items in
      items.compactMap { item in
        IPv4Address(URLAuthority(of: item).host).map {
          ExternalAddress(what: what, parameter: key, item: item, address: $0, isUsedByDCOS: false)
        }
      }
    }
  }

  /// Reports addresses in a subnet that libvirt manages, where only the nodes and the gateway are.
  func vacantAddresses() -> [GenconfFinding] {
    guard let cluster, cluster.imported == nil, cluster.network.mode != .bridge else { return [] }
    var seen = Set(cluster.nodes.map(\.address) + [cluster.network.gateway])
    return plannedAddresses.filter {
      cluster.network.cidr.contains($0.address) && seen.insert($0.address).inserted
    }
    .map {
      finding(
        "network-overlap", $0.parameter, item: $0.item,
        "\($0.what) \($0.address) is inside the nodes' own network \(cluster.network.cidr), but is "
          + "neither a node nor the gateway",
        "use the gateway \(cluster.network.gateway) for the host, or choose another network.cidr")
    }
  }

  func overlaps() -> [GenconfFinding] {
    guard !values.isEmpty else { return [] }
    let addresses = externalAddresses()
    let network = cluster.map {
      (
        $0.network.cidr.address.rawValue & $0.network.cidr.mask.rawValue,
        $0.network.cidr.broadcast.rawValue
      )
    }
    return ranges().flatMap { range -> [GenconfFinding] in
      let isChosen = document.keys[range.parameter] != nil
      if let cluster, cluster.imported == nil, let (first, last) = network, first <= range.last,
        range.first <= last
      {
        let used = cluster.nodes.map(\.address) + [cluster.network.gateway]
        let containsUsedAddress = used.contains { (range.first...range.last).contains($0.rawValue) }
        return [
          finding(
            "network-overlap", range.parameter, error: containsUsedAddress,
            "the nodes' network \(cluster.network.cidr) overlaps \(range.name)",
            range.parameter.isEmpty
              ? "choose another network.cidr in the cluster file"
              : "set \(range.parameter) to an unused address range")
        ]
      }
      let inside = addresses.filter { (range.first...range.last).contains($0.address.rawValue) }
      if isChosen, let outer = inside.first {
        return [
          finding(
            "network-overlap", range.parameter, error: range.shadows(outer),
            "\(outer.what) \(outer.address) is inside \(range.name)",
            "choose an unused address range")
        ]
      }
      return Set(inside.map(\.parameter)).sorted().compactMap { name in
        guard let outer = inside.first(where: { $0.parameter == name }) else { return nil }
        return finding(
          "network-overlap", name, item: outer.item, error: range.shadows(outer),
          "\(outer.what) \(outer.address) is inside \(range.name), which is reserved on every node",
          range.parameter.isEmpty
            ? "use an address outside that range"
            : "use an address outside that range, or change \(range.parameter)")
      }
    }
  }

  /// Reports the nodes of an imported cluster, which defines no network, inside a reserved range.
  /// Only a range that an upgrade introduces is an error, because the cluster may already run with
  /// the others, and an error would block `plan` and `repair`.
  func importedOverlaps() -> [GenconfFinding] {
    guard let cluster, cluster.imported != nil, !values.isEmpty else { return [] }
    let checked = Set(externalAddresses().map(\.address))
    let nodes = cluster.nodes.filter { !checked.contains($0.address) }
    return ranges().compactMap { range in
      let inside = nodes.filter { (range.first...range.last).contains($0.address.rawValue) }
      guard let first = inside.first else { return nil }
      let node = "\(first.name) (\(first.address))"
      let more = inside.count - 1
      return finding(
        "network-overlap", range.parameter,
        error: range.parameter == "calico_network_cidr" && installed?.hasCalico == false,
        (more == 0 ? "\(node) is" : "\(node) and \(more.of("other node")) are")
          + " inside \(range.name), which is reserved on every node",
        range.parameter.isEmpty
          ? "use addresses outside that range"
          : "set \(range.parameter) to an unused address range")
    }
  }

  private static func range(
    _ name: String, _ parameter: String, _ network: PythonValue?, isRouted: Bool = false
  ) -> AddressRange? {
    guard let network, case .v4(let bits, let length)? = PythonNetwork(network) else { return nil }
    return AddressRange(
      name: name, parameter: parameter, first: bits, last: bits | UInt32.max >> UInt32(length),
      isRouted: isRouted)
  }

  /// Docker's predicted bridge network, the first default range that overlaps no route or resolver
  /// (`FindAvailableNetwork` in libnetwork's netutils/utils_linux.go).
  private var dockerBridge: IPv4Network? {
    let ranges =
      (17...31).map { "172.\($0).0.0/16" } + (0..<16).map { "192.168.\($0 * 16).0/20" }
    let local =
      list("master_list").compactMap { IPv4Address($0) }
      + (cluster?.network.nameServers ?? [])
    return ranges.lazy.compactMap { IPv4Network($0) }.first { range in
      cluster?.network.cidr.overlaps(range) != true && !local.contains(where: range.contains)
    }
  }

  func ranges() -> [AddressRange] {
    let docker = dockerBridge.flatMap {
      Self.range("Docker's bridge \($0)", "", .string("\($0)"), isRouted: true)
    }
    return [docker].compactMap(\.self) + Self.ranges(with: values)
  }

  /// Returns the ranges that DC/OS reserves with these values, regardless of the nodes' network.
  static func ranges(with values: [String: String]) -> [AddressRange] {
    var ranges: [AddressRange?] = [
      range("DC/OS's own DNS 198.51.100.0/29", "", .string("198.51.100.0/29"), isRouted: true)
    ]
    if let bridge = values["dcos_ucr_default_bridge_subnet"] {
      ranges.append(
        range(
          "Mesos's bridge \(bridge)", "dcos_ucr_default_bridge_subnet", .string(bridge),
          isRouted: true))
    }
    if let first = values["dcos_l4lb_min_named_ip"].flatMap({ IPv4Address($0) }),
      let last = values["dcos_l4lb_max_named_ip"].flatMap({ IPv4Address($0) }), first <= last
    {
      ranges.append(
        AddressRange(
          name: "the VIP range \(first) to \(last)", parameter: "dcos_l4lb_min_named_ip",
          first: first.rawValue, last: last.rawValue))
    }
    if values["dcos_overlay_enable"] != "false", let text = values["dcos_overlay_network"],
      let overlay = try? PythonJSON.load(text)
    {
      ranges.append(
        range("the overlay's VTEP subnet", "dcos_overlay_network", overlay["vtep_subnet"]))
      if case .list(let overlays)? = overlay["overlays"] {
        ranges += overlays.map { range("an overlay network", "dcos_overlay_network", $0["subnet"]) }
      }
    }
    if let calico = values["calico_network_cidr"] {
      ranges.append(range("Calico's network \(calico)", "calico_network_cidr", .string(calico)))
    }
    return ranges.compactMap(\.self)
  }
}
