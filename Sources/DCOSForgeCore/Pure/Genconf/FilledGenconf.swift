package import ForgeConfiguration
package import ForgeModel

/// DC/OS's config.yaml, completed with the parameters that the cluster file implies. Those that the
/// operator has set are never replaced.
package struct FilledGenconf: Sendable {
  package struct Entry: Sendable {
    package var name: String
    package var value: YAMLNode
    /// The source of the value, as shown to the operator.
    package var origin: String
  }

  /// The operator's parameters in file order, then the added ones by name. There are none if the
  /// file cannot be parsed, in which case the installer receives it unchanged.
  package let entries: [Entry]
  /// The file that the installer receives, which is the input if nothing had to be added.
  package let config: [UInt8]

  package init(config: [UInt8], file: String, cluster: ClusterSpec) {
    let version = cluster.dcos.version
    guard let document = try? PythonYAML.load(config, file: file, version: version),
      case .dictionary = document.value
    else {
      self.init(entries: [], config: config)
      return
    }
    let given = document.nodes.sorted {
      Self.place($0.key, document) < Self.place($1.key, document)
    }
    .map { name, node in
      Entry(name: name, value: node, origin: "\(file) line \(Self.place(name, document).line)")
    }
    let implied = Self.implied(by: cluster, given: document)
      .filter { document.nodes[$0.name] == nil }.sorted { $0.name < $1.name }
    let entries = given + implied
    let written = implied.isEmpty ? nil : Self.text(entries) { _ in nil }
    self.init(entries: entries, config: written.map { Array($0.utf8) } ?? config)
  }

  private init(entries: [Entry], config: [UInt8]) {
    self.entries = entries
    self.config = config
  }

  private static func place(_ name: String, _ document: PythonYAML.Document) -> SourcePosition {
    document.keys[name] ?? SourcePosition(file: "", line: 0, column: 0)
  }

  /// The configuration with a comment that gives the origin of each value.
  package var annotated: String {
    Self.text(entries) { "# \($0.origin)\n" } ?? String(decoding: config, as: UTF8.self)
  }

  /// The added parameters, as YAML lines that can be appended to the operator's config.yaml.
  package var additions: [UInt8] {
    let implied = entries.filter { $0.value.position.line == 0 }
    return Array(("\n" + (Self.text(implied) { _ in nil } ?? "")).utf8)
  }

  static func text(_ entries: [Entry], _ comment: (Entry) -> String?) -> String? {
    var text = ""
    for entry in entries {
      let key = YAMLNode(.scalar(entry.name, .plain), position: entry.value.position)
      let pair = YAMLNode(
        .mapping([YAMLPair(key: key, value: entry.value)]), position: entry.value.position)
      guard let written = YAMLWriter.text(of: pair) else { return nil }
      text += (comment(entry) ?? "") + written
    }
    return text
  }

  // MARK: parameters implied by the cluster file

  private static func implied(by cluster: ClusterSpec, given: PythonYAML.Document) -> [Entry] {
    // No parameter is added for an imported cluster, because its nodes already run with the
    // configuration as it is.
    guard cluster.imported == nil else { return [] }
    var entries = [
      entry("bootstrap_url", cluster.bootstrapURL, "the bootstrap node and dcos.port"),
      entry("cluster_name", cluster.name, "cluster"),
      entry("exhibitor_storage_backend", "static", "the masters are a fixed set"),
      entry("master_discovery", "static", "the masters are a fixed set"),
    ]
    let masters = cluster.nodes(.master).map { scalar($0.address.description) }
    if [nil, "static"].contains(text("master_discovery", in: given)) {
      entries.append(entry("master_list", .sequence(masters), "the master nodes"))
    }
    if !cluster.network.resolvers.isEmpty {
      let resolvers = cluster.network.resolvers.map { scalar($0.description) }
      entries.append(entry("resolvers", .sequence(resolvers), "network.resolvers"))
    }
    // DC/OS copies these to files that every user can read, so the password goes another way.
    if let proxy = cluster.dcosProxy, given.nodes["use_proxy"] == nil {
      entries += [
        entry("use_proxy", "true", "proxy.url"), entry("http_proxy", proxy.publicURL, "proxy.url"),
        entry("https_proxy", proxy.publicURL, "proxy.url"),
        entry("no_proxy", .sequence(proxy.exceptions.map(scalar)), "proxy.no_proxy and the nodes"),
      ]
    }
    // Starting with 1.13, dcos_l4lb_enable_ipv6 must be false if enable_ipv6 is
    // (validate_dcos_l4lb_enable_ipv6 in gen/calc.py of dcos/dcos).
    if text("enable_ipv6", in: given) == "false" {
      entries.append(entry("dcos_l4lb_enable_ipv6", "false", "enable_ipv6"))
    }
    return entries
  }

  private static func text(_ name: String, in document: PythonYAML.Document) -> String? {
    if case .scalar(let text, _) = document.nodes[name]?.content { text } else { nil }
  }

  static func scalar(_ text: String) -> YAMLNode {
    YAMLNode(
      .scalar(text, .singleQuoted), position: SourcePosition(file: "", line: 0, column: 0))
  }

  private static func entry(_ name: String, _ text: String, _ origin: String) -> Entry {
    entry(name, scalar(text).content, origin)
  }

  static func entry(
    _ name: String, _ content: YAMLNode.Content, _ origin: String
  ) -> Entry {
    Entry(
      name: name, value: YAMLNode(content, position: scalar("").position),
      origin: "from the cluster file: \(origin)")
  }
}
