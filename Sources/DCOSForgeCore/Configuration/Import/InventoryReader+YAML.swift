import ForgeModel

/// DC/OS's config.yaml and Ansible's YAML format.
extension InventoryReader {
  private struct Member {
    var name: String
    var line: Int
    var value: YAMLNode
  }

  /// The lists of DC/OS's SSH installer, and the groups that they stand for.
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
      if case .mapping = group.value.content { try readGroup(group) }
    }
  }

  private mutating func readConfig(_ top: [Member]) throws(ForgeError) {
    // As in the installer, the last of a repeated key counts.
    let last = Dictionary(top.map { ($0.name, $0.value.position) }) { _, later in later }
    for member in top where last[member.name] == member.value.position {
      if member.name == "ssh_user" || member.name == "ssh_port" {
        let value = try setting(member.value)
        groupVariables["all", default: [:]]["ansible_" + member.name] = value
      }
      guard let group = Self.lists[member.name], !Self.isNull(member.value) else { continue }
      var list = member.value
      var isJSON = false
      // The copy of the file on the nodes has its lists as JSON text.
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
      case "hosts":
        for host in try members(of: part.value) {
          let own = try settings(in: host.value)
          try add(pattern: host.name, to: group.name, own, line: host.line)
        }
      case "vars":
        let shared = try settings(in: part.value)
        groupVariables[group.name, default: [:]].merge(shared) { _, later in later }
      case "children":
        for child in try members(of: part.value) {
          parents[child.name, default: []].append((group.name, child.line))
          try readGroup(child)
        }
      default: continue
      }
    }
  }

  private func settings(in node: YAMLNode) throws(ForgeError) -> [String: Setting] {
    var found: [String: Setting] = [:]
    for member in try members(of: node) where Self.variables.contains(member.name) {
      found[member.name] = try setting(member.value)
    }
    return found
  }

  /// Nil for a key without a value.
  private func setting(_ node: YAMLNode) throws(ForgeError) -> Setting? {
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
    var found: [Member] = []
    for pair in pairs {
      guard case .scalar(let name, _) = pair.key.content, name != "<<" else {
        throw fault(
          "merge keys and complex keys are not supported", line: pair.key.position.line,
          "write the values out")
      }
      found.append(Member(name: name, line: pair.key.position.line, value: pair.value))
    }
    return found
  }

  private static func isNull(_ node: YAMLNode) -> Bool {
    guard case .scalar(let text, .plain) = node.content else { return false }
    return ["", "~", "null"].contains(text.lowercased())
  }
}
