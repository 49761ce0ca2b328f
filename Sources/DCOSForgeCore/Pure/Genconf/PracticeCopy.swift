import ForgeConfiguration
package import ForgeModel

/// A cluster's DC/OS configuration, adapted for a separate cluster on which to rehearse upgrades.
/// The copy must never join or contact the original.
package struct PracticeCopy: Sendable {
  /// Addresses that the copy's network must not overlap.
  private struct ReservedRange {
    var name: String
    var span: ClosedRange<UInt32>
  }

  package let omitted: [String]
  private let kept: [FilledGenconf.Entry]
  private let given: [String: String]
  private let reservedRanges: [ReservedRange]
  private let file: String

  package init(of source: ClusterSpec, config: [UInt8], file: String) throws(ForgeError) {
    let version = source.dcos.version
    guard let document = try? PythonYAML.load(config, file: file, version: version),
      case .dictionary(let pairs) = document.value
    else {
      throw ForgeError(
        .configuration, "the DC/OS configuration cannot be parsed", on: file,
        next: [.run("validate -c ORIGINAL", to: "see why")])
    }
    let given = GenconfTexts(pairs).texts
    let clusterSpecific = Self.clusterSpecific(
      among: Array(document.nodes.keys), given: given, to: source)
    omitted = clusterSpecific.sorted()
    kept = document.nodes.filter { !clusterSpecific.contains($0.key) }
      .sorted { $0.value.position < $1.value.position }
      .map { FilledGenconf.Entry(name: $0.key, value: $0.value, origin: file) }
    reservedRanges = Self.reservedRanges(of: source, given: given)
    self.given = given
    self.file = file
  }

  // MARK: parameters

  /// The parameters that, like those with ``clusterSpecificPrefixes``, tie a copy to the original.
  /// For example, masters that share Exhibitor's storage form one ZooKeeper ensemble. The sources
  /// are `gen/calc.py` and `gen/dcos-config.yaml` of 1.11.13 to 2.2.1.
  private static let clusterSpecificNames: Set<String> = [
    "agent_list", "bootstrap_id", "bootstrap_url", "cluster_name", "enable_mesos_ipv6_discovery",
    "extra_ssh_options", "master_discovery", "master_external_loadbalancer", "master_list",
    "num_masters", "process_timeout", "public_agent_list",
  ]
  private static let clusterSpecificPrefixes = [
    "aws_", "exhibitor_", "fault_domain_detect_", "ip6_detect_", "ip_detect_", "rexray_", "s3_",
    "ssh_",
  ]

  /// The ranges where a new VM reaches no DNS server: loopback, link-local and Docker's bridge.
  private static let unreachable = ["127.0.0.0/8", "169.254.0.0/16", "172.17.0.0/16"]
    .compactMap { IPv4Network($0) }

  private static func clusterSpecific(
    among names: [String], given: [String: String], to source: ClusterSpec
  ) -> Set<String> {
    var own = Set(source.nodes.map(\.address))
    if !source.hypervisors.isEmpty, source.network.mode != .bridge {
      own.insert(source.network.gateway)
    }
    var found: Set<String> = []
    // `no_proxy` and `exhibitor_admin_password` are skipped even if they contain one of the
    // original's addresses, because neither makes a node connect to another machine.
    for name in names where name != "no_proxy" && name != "exhibitor_admin_password" {
      let named = addresses(in: given[name] ?? "")
      let isClusterSpecific =
        clusterSpecificNames.contains(name)
        || clusterSpecificPrefixes.contains { name.hasPrefix($0) }
      let isUnreachable =
        name == "resolvers"
        && unreachable.contains { range in named.contains(where: range.contains) }
      if isClusterSpecific || isUnreachable || !own.isDisjoint(with: named) { found.insert(name) }
    }
    // With use_proxy, DC/OS requires both proxies, so omitting one means omitting all proxy
    // settings.
    if !found.isDisjoint(with: ["http_proxy", "https_proxy"]) {
      let proxy = ["use_proxy", "http_proxy", "https_proxy", "no_proxy"]
      found.formUnion(proxy.filter { names.contains($0) })
    }
    return found
  }

  private static func addresses(in text: String) -> [IPv4Address] {
    text.split { !$0.isNumber && $0 != "." }.compactMap { IPv4Address($0) }
  }

  /// Returns the copy's config.yaml, without the parameters that dcosforge fills in.
  package func config(for copy: ClusterSpec) throws(ForgeError) -> [UInt8] {
    var entries = kept
    if !entries.contains(where: { $0.name == "resolvers" }) {
      entries.append(list("resolvers", [copy.network.gateway.description]))
    }
    // Add the practice cluster's nodes to no_proxy, because the proxy cannot reach their network.
    if given["use_proxy"] == "true", !omitted.contains("use_proxy") {
      let exceptions: [String] = (try? GenconfRule.texts(given["no_proxy"] ?? "[]")) ?? []
      entries.removeAll { $0.name == "no_proxy" }
      entries.append(list("no_proxy", exceptions + copy.nodes.map(\.address.description)))
    }
    guard let text = FilledGenconf.text(entries, { _ in nil }) else {
      throw ForgeError(
        .configuration, "the DC/OS configuration has a value that cannot be copied", on: file)
    }
    let head = """
      # The DC/OS configuration of a practice copy; it may contain the original's secrets.
      \(ShippedGenconf.derivedNote).

      """
    return Array((head + text).utf8)
  }

  private func list(_ name: String, _ items: [String]) -> FilledGenconf.Entry {
    FilledGenconf.entry(name, YAMLNode.Content.sequence(items.map(FilledGenconf.scalar)), name)
  }

  // MARK: the network

  private static func reservedRanges(of source: ClusterSpec, given: [String: String])
    -> [ReservedRange]
  {
    func single(_ address: IPv4Address, _ what: String) -> ReservedRange {
      ReservedRange(name: "\(address) (\(what))", span: address.rawValue...address.rawValue)
    }
    var found = source.nodes.map { single($0.address, "node \($0.name)") }
    // If the real cluster has no hypervisors, it has no libvirt network that its practice copy must
    // avoid.
    if !source.hypervisors.isEmpty {
      let cidr = source.network.cidr
      found.append(ReservedRange(name: "the original's network \(cidr)", span: span(of: cidr)))
    }
    for name in given.keys.sorted() where name != "no_proxy" {
      found += addresses(in: given[name] ?? "").map { single($0, name) }
    }
    // The practice cluster's network must also avoid the default address ranges of later DC/OS
    // versions, because that cluster exists to rehearse upgrades.
    var values = given
    for parameter in GenconfParameters.all where values[parameter.name] == nil {
      values[parameter.name] = parameter.defaultValue(in: source.dcos.version)
    }
    for range in GenconfReview.ranges(with: values) {
      found.append(ReservedRange(name: range.name, span: range.first...range.last))
    }
    return found
  }

  private static func span(of network: IPv4Network) -> ClosedRange<UInt32> {
    network.address.rawValue...network.broadcast.rawValue
  }

  private func reservedRange(in network: IPv4Network) -> ReservedRange? {
    let wanted = Self.span(of: network)
    return reservedRanges.first { $0.span.overlaps(wanted) }
  }

  /// Returns a private /24 that the original does not use.
  package func freeNetwork() throws(ForgeError) -> IPv4Network {
    // Try high subnet numbers for the practice cluster, because the real cluster's site may use
    // more subnets than its nodes reveal, and sites usually allocate from the bottom.
    for (head, tail) in [("10.", ".1.0/24"), ("192.168.", ".0/24"), ("172.16.", ".0/24")] {
      for number in 201...254 {
        guard let network = IPv4Network("\(head)\(number)\(tail)") else { continue }
        if reservedRange(in: network) == nil { return network }
      }
    }
    throw ForgeError(
      .configuration, "no free subnet found for the copy",
      next: [.external(.changeArguments, "choose one with --cidr")])
  }

  package func check(_ network: IPv4Network) throws(ForgeError) {
    guard let found = reservedRange(in: network) else { return }
    throw ForgeError(
      .configuration, "--cidr \(network) overlaps \(found.name)",
      next: [.external(.changeArguments, "choose another subnet, or omit --cidr to get a free one")]
    )
  }
}
