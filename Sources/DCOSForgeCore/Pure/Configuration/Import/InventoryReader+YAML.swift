import ForgeModel
import ForgeSupport

/// The parser of DC/OS's config.yaml, YAML inventories and the JSON of `ansible-inventory --list`.
/// It follows Ansible's plugins/inventory/yaml.py and script.py.
extension InventoryReader {
  private struct Member {
    var name: String
    var line: Int
    var value: YAMLNode
  }

  /// The Ansible group for each host list of DC/OS's SSH installer.
  private static let lists = [
    "master_list": "masters", "agent_list": "agents_private", "public_agent_list": "agents_public",
  ]

  mutating func readYAML(_ bytes: [UInt8]) throws(ForgeError) {
    let reading = YAMLReader().read(bytes, file: file)
    if let found = reading.fault, let finding = source.quote(in: [found]).first {
      let hint = finding.position.flatMap { source.hiddenCharacter(near: $0, orBefore: true) }
      throw fault(
        "invalid YAML: \(finding.message)", line: finding.position?.line ?? 1, hint ?? finding.hint)
    }
    if let second = reading.documents.dropFirst().first {
      throw fault(
        "more than one YAML document", line: second.position.line,
        "keep one; --- starts a new document")
    }
    guard let root = reading.documents.first else { return }
    let top = try members(of: root)
    if top.contains(where: { Self.lists[$0.name] != nil }) { return try readConfig(top) }
    for group in top {
      switch group.value.content {
      case .mapping where group.name == "_meta": try readHostVariables(group.value)
      case .mapping: try readGroup(group)
      case .sequence(let items) where items.allSatisfy(Self.isScalar):
        try readHosts(group.value, of: group.name)
      case _ where Self.isNull(group.value): continue
      default: warn("skipped \(group.name.excerpt): it is not a group", line: group.line)
      }
    }
  }

  private mutating func readHostVariables(_ meta: YAMLNode) throws(ForgeError) {
    for part in try members(of: meta) where part.name == "hostvars" {
      for host in try members(of: part.value) {
        set(try settings(in: host.value), of: host.name)
      }
    }
  }

  private mutating func readConfig(_ top: [Member]) throws(ForgeError) {
    // If a key is repeated, the last occurrence wins, as in the DC/OS installer.
    let last = Dictionary(top.map { ($0.name, $0.value.position) }) { _, later in later }
    for member in top {
      guard last[member.name] == member.value.position else {
        if Self.lists[member.name] != nil {
          warn("skipped \(member.name): a later one replaces it", line: member.line)
        }
        continue
      }
      if member.name == "ssh_user" || member.name == "ssh_port" {
        let value = try setting(member.value)
        groupVariables["all", default: [:]]["ansible_" + member.name] = value
      }
      if Self.lists[member.name] == nil, GroupRole(group: member.name) != nil,
        case .sequence(let items) = member.value.content, items.allSatisfy(Self.isScalar)
      {
        try readHosts(member.value, of: member.name)
      }
      guard let group = Self.lists[member.name], !Self.isNull(member.value) else { continue }
      var list = member.value
      var isJSON = false
      // The copy of config.yaml on the nodes stores its lists as JSON strings.
      if case .scalar(let text, _) = list.content {
        let reading = YAMLReader().read(Array(text.utf8), file: file)
        if reading.fault == nil, let parsed = reading.documents.first { list = parsed }
        isJSON = true
      }
      guard case .sequence(let items) = list.content else {
        throw fault(
          "\(member.name) is not a list", line: member.line,
          "use a list such as [10.0.0.1, 10.0.0.2]")
      }
      for item in items {
        let line = isJSON ? member.line : item.position.line
        guard case .scalar(let host, _) = item.content else {
          throw fault("invalid host", line: line, "use one address for each item of the list")
        }
        try add(host: host, to: group, line: line)
      }
    }
  }

  private mutating func readGroup(_ group: Member) throws(ForgeError) {
    for part in try members(of: group.value) {
      switch part.name {
      case "hosts": try readHosts(part.value, of: group.name)
      case "vars":
        let shared = try settings(in: part.value)
        groupVariables[group.name, default: [:]].merge(shared) { _, later in later }
      case "children":
        for child in try names(in: part.value) {
          parents[child.name, default: []].append((group.name, child.line))
          try readGroup(child)
        }
      default:
        warn(
          "skipped \(part.name.excerpt) in group \(group.name.excerpt): expected hosts, children "
            + "or vars", line: part.line)
      }
    }
  }

  private mutating func readHosts(_ node: YAMLNode, of group: String) throws(ForgeError) {
    for host in try names(in: node) {
      let own = try settings(in: host.value)
      try add(pattern: host.name, to: group, own, line: host.line)
    }
  }

  /// Returns the entries of `hosts` or `children`, which may be a mapping, a list or a single name.
  private func names(in node: YAMLNode) throws(ForgeError) -> [Member] {
    switch node.content {
    case .sequence(let items):
      var found: [Member] = []
      for item in items { found += try names(in: item) }
      return found
    case .scalar(let name, _) where !Self.isNull(node):
      let empty = YAMLNode(.mapping([]), position: node.position)
      return [Member(name: name, line: node.position.line, value: empty)]
    default: return try members(of: node)
    }
  }

  private mutating func settings(in node: YAMLNode) throws(ForgeError) -> [String: Setting] {
    var found: [String: Setting] = [:]
    for member in try members(of: node) where shouldRead(member.name, line: member.line) {
      found[member.name] = try setting(member.value)
    }
    return found
  }

  private func setting(_ node: YAMLNode) throws(ForgeError) -> Setting? {
    // The JSON output encodes YAML tags as {"__ansible_vault": TEXT} and {"__ansible_unsafe":
    // TEXT}.
    if case .mapping(let pairs) = node.content, pairs.count == 1,
      case .scalar(let key, _) = pairs[0].key.content, key.hasPrefix("__ansible_")
    {
      return try setting(pairs[0].value)
    }
    guard case .scalar(let text, _) = node.content else {
      throw fault(
        "expected a single value", line: node.position.line, "replace the list or mapping")
    }
    return Self.isNull(node) ? nil : Setting(text: text, line: node.position.line)
  }

  private func members(of node: YAMLNode) throws(ForgeError) -> [Member] {
    if Self.isNull(node) { return [] }
    guard case .mapping(let pairs) = node.content else {
      throw fault("expected a mapping", line: node.position.line, "end each name with a colon")
    }
    // Members merged with `<<` come first, because the last member with a given name wins.
    var merged: [Member] = []
    var own: [Member] = []
    for pair in pairs {
      let line = pair.key.position.line
      guard case .scalar(let name, _) = pair.key.content,
        !name.unicodeScalars.contains(where: \.isInvisibleOrSpace)
      else { throw fault("invalid key", line: line, "use a plain name, and indent with spaces") }
      guard name == "<<" else {
        own.append(Member(name: name, line: line, value: pair.value))
        continue
      }
      var sources = [pair.value]
      if case .sequence(let items) = pair.value.content { sources = items }
      for source in sources.reversed() { merged += try members(of: source) }
    }
    return merged + own
  }

  private static func isScalar(_ node: YAMLNode) -> Bool {
    if case .scalar = node.content { true } else { false }
  }

  private static func isNull(_ node: YAMLNode) -> Bool {
    guard case .scalar(let text, .plain) = node.content else { return false }
    return ["", "~", "null"].contains(text.lowercased())
  }
}
