package import ForgeModel
import ForgeSupport

/// The masters and agents in an Ansible inventory (INI, YAML or JSON) or DC/OS's config.yaml.
package struct Inventory: Sendable {
  package struct Host: Hashable, Sendable {
    /// The hostname or address, validated to be safe as an argument to ssh.
    package var host: String
    package var role: NodeRole
    package var user: String?
    package var port: Int?

    package init(host: String, role: NodeRole, user: String? = nil, port: Int? = nil) {
      self.host = host
      self.role = role
      self.user = user
      self.port = port
    }
  }

  /// The hosts in file order, without duplicates. There is at least one.
  package let hosts: [Host]
  /// One line for each part of the file that was skipped or is ambiguous.
  package let warnings: [String]

  /// Parses an inventory, detecting its format from the content.
  package init(_ bytes: [UInt8], file: String) throws(ForgeError) {
    if let encoding = SavedText.foreignEncoding(of: bytes) {
      throw ForgeError(
        .configuration, "the file is \(encoding)", on: file,
        next: [.external(.provideFile, "save it as UTF-8")])
    }
    do throws(ForgeError) {
      (hosts, warnings) = try Self.read(bytes, file: file)
    } catch {
      guard let form = UnsupportedInventory(bytes) else { throw error }
      throw ForgeError(
        .configuration, "the file is \(form.name)", on: file,
        next: [.external(.provideFile, form.advice)])
    }
  }

  private static func read(_ bytes: [UInt8], file: String) throws(ForgeError) -> ([Host], [String])
  {
    let limit = YAMLReader.Limits().bytes
    guard bytes.count <= limit else {
      throw ForgeError(
        .configuration, "the file is larger than \(ByteCount(bytes: Int64(limit)))", on: file,
        next: [.external(.provideFile, "pass an inventory with only this cluster's hosts")])
    }
    var reader = InventoryReader(source: SourceText(bytes), file: file)
    if reader.isYAML { try reader.readYAML(bytes) } else { try reader.readINI() }
    let hosts = try reader.hosts()
    guard !hosts.isEmpty else {
      throw ForgeError(
        .configuration, "no masters or agents found", on: file,
        observed: reader.hasNoGroups
          ? "it is a plain list of hosts, without groups"
          : reader.warnings.prefix(3).joined(separator: "; "),
        next: [
          .external(
            .provideFile,
            "pass an Ansible inventory with the groups masters, agents_private and "
              + "agents_public, or a DC/OS config.yaml with master_list and agent_list")
        ])
    }
    return (hosts, reader.warnings)
  }
}

/// A reader of every supported format into Ansible's model of hosts in nested groups. Only the
/// values that masters and agents use are validated. No message quotes a line of the file, because
/// inventories contain passwords.
struct InventoryReader {
  struct Setting {
    var text: String
    var line: Int
    /// The precedence among definitions of one variable. A host's own ranks highest, then the
    /// deepest group's, then that of the group whose name sorts last.
    var rank = (depth: Int.max, group: "")
  }

  /// The roles and variables of a group or host, including inherited ones.
  private struct Scope {
    var depth = 0
    var roles: Set<GroupRole> = []
    var variables: [String: Setting] = [:]

    mutating func inherit(_ parent: Scope) {
      depth = max(depth, parent.depth + 1)
      roles.formUnion(parent.roles)
      variables.merge(parent.variables) { one, other in one.rank < other.rank ? other : one }
    }

    /// Accesses `ansible_ssh_NAME`, or else `ansible_NAME`, which is Ansible's order of precedence.
    subscript(name: String) -> Setting? {
      variables["ansible_ssh_" + name] ?? variables["ansible_" + name]
    }
  }

  private static let variables: Set<String> = [
    "ansible_host", "ansible_user", "ansible_port", "ansible_ssh_host", "ansible_ssh_user",
    "ansible_ssh_port",
  ]
  /// The login variables that are not read, each with the command-line option to use instead.
  private static let unsupportedVariables = [
    "ansible_ssh_common_args": "--jump or --ssh-config", "ansible_ssh_args": "--ssh-config",
    "ansible_ssh_extra_args": "--jump or --ssh-config", "ansible_private_key_file": "--identity",
    "ansible_ssh_private_key_file": "--identity",
  ]
  /// The most host entries, which bounds the work on repeated host ranges. It exceeds the maximum
  /// number of nodes because a host may be in several groups.
  private static let maximumEntries = 8 * NodeSet.maximumCount
  private static let maximumNesting = 32
  /// RFC 1035's limit for a hostname, in bytes.
  private static let maximumNameLength = 253

  let source: SourceText
  let file: String
  var groupVariables: [String: [String: Setting]] = [:]
  var parents: [String: [(name: String, line: Int)]] = [:]
  private var entries: [(name: String, group: String, line: Int)] = []
  private var hostScopes: [String: Scope] = [:]
  private var groupScopes: [String: Scope] = [:]
  private(set) var warnings: [String] = []
  private var warned: Set<String> = []

  var hasNoGroups: Bool { !entries.isEmpty && entries.allSatisfy { $0.group == "ungrouped" } }

  init(source: SourceText, file: String) {
    self.source = source
    self.file = file
  }

  /// Returns an error about a line of the file, and names any invisible character on that line.
  func fault(_ summary: String, line: Int, _ advice: String) -> ForgeError {
    let text = source.line(at: SourcePosition(file: file, line: line, column: 1)) ?? ""
    let hidden = text.unicodeScalars.filter { !$0.isASCII }.compactMap { SavedText.name(of: $0) }
    return ForgeError(
      .configuration, summary, on: "\(file):\(line)",
      observed: hidden.first.map { "the line has \($0)" } ?? "",
      next: [.external(.provideFile, advice)])
  }

  mutating func warn(_ text: String, line: Int) {
    if warned.insert(text).inserted { warnings.append("\(file):\(line): \(text)") }
  }

  mutating func shouldRead(_ variable: String, line: Int) -> Bool {
    if let option = Self.unsupportedVariables[variable] {
      warn("\(variable) is not read; use \(option)", line: line)
    }
    return Self.variables.contains(variable)
  }

  // MARK: adding hosts

  mutating func set(_ variables: [String: Setting], of host: String) {
    hostScopes[host, default: Scope()].variables.merge(variables) { _, later in later }
  }

  mutating func add(
    host name: String, to group: String, _ variables: [String: Setting] = [:], line: Int
  ) throws(ForgeError) {
    entries.append((name, group, line))
    set(variables, of: name)
    guard hostScopes.count <= NodeSet.maximumCount, entries.count <= Self.maximumEntries else {
      throw tooManyHostsError(line: line)
    }
  }

  /// Adds the hosts of a pattern such as `agent[01:20].example.com:2222`.
  mutating func add(
    pattern: String, to group: String, _ variables: [String: Setting], line: Int
  ) throws(ForgeError) {
    guard !pattern.isIPv6Address, pattern.utf8.count <= Self.maximumNameLength else {
      return try add(host: pattern, to: group, variables, line: line)
    }
    var rest = pattern[...]
    var own = variables
    if let colon = rest.lastIndex(of: ":"), !rest[colon...].contains("]") {
      let port = Setting(text: String(rest[colon...].dropFirst()), line: line)
      own.merge(["ansible_port": port]) { given, _ in given }
      rest = rest[..<colon]
    }
    if rest.hasPrefix("["), rest.hasSuffix("]"), rest.dropFirst().dropLast().isIPv6Address {
      return try add(host: String(rest.dropFirst().dropLast()), to: group, own, line: line)
    }
    var names = [""]
    while let opening = rest.firstIndex(of: "[") {
      guard let closing = rest[opening...].firstIndex(of: "]"),
        let items = Self.items(inRange: rest[opening..<closing].dropFirst())
      else {
        throw fault(
          "invalid host range or section header", line: line,
          "use an ascending range such as agent[01:20] or agent-[a:f], or a header such as "
            + "[masters]")
      }
      guard names.count * items.count <= NodeSet.maximumCount else {
        throw tooManyHostsError(line: line)
      }
      let text = String(rest[..<opening])
      names = names.flatMap { head in items.map { "\(head)\(text)\($0)" } }
      rest = rest[closing...].dropFirst()
    }
    for name in names { try add(host: name + String(rest), to: group, own, line: line) }
  }

  /// Expands `FIRST:LAST[:STEP]` like `expand_hostname_range` in Ansible's
  /// plugins/inventory/__init__.py. The result is cut off at one item more than the node limit.
  private static func items(inRange text: Substring) -> [String]? {
    let bounds = text.split(separator: ":", omittingEmptySubsequences: false).map { String($0) }
    guard (2...3).contains(bounds.count), let step = UInt16(bounds.count == 3 ? bounds[2] : "1"),
      step > 0
    else { return nil }
    let letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ".map { String($0) }
    if let first = letters.firstIndex(of: bounds[0]), let last = letters.firstIndex(of: bounds[1]),
      first <= last
    {
      return stride(from: first, through: last, by: Int(step)).map { letters[$0] }
    }
    let width = bounds[0].hasPrefix("0") ? bounds[0].count : 1
    guard let first = UInt32(bounds[0].isEmpty ? "0" : bounds[0]), let last = UInt32(bounds[1]),
      first <= last, width == 1 || width == bounds[1].count
    else { return nil }
    let end = min(Int(last), Int(first) + NodeSet.maximumCount * Int(step))
    return stride(from: Int(first), through: end, by: Int(step)).map { $0.zeroPadded(to: width) }
  }

  private func tooManyHostsError(line: Int) -> ForgeError {
    fault(
      "too many hosts", line: line,
      "list only this cluster's hosts, at most \(NodeSet.maximumCount)")
  }

  // MARK: the result

  mutating func hosts() throws(ForgeError) -> [Inventory.Host] {
    for entry in entries {
      let group = try scope(of: entry.group, level: 0, line: entry.line)
      hostScopes[entry.name]?.inherit(group)
    }
    var found: [(host: Inventory.Host, certainty: GroupRole.Certainty, line: Int)] = []
    var indexes: [String: Int] = [:]
    for entry in entries {
      guard let certainty = hostScopes[entry.name]?.roles.map(\.certainty).max() else { continue }
      let roles = groupScopes[entry.group]?.roles ?? []
      for role in NodeRole.allCases
      where role != .bootstrap && roles.contains(GroupRole(role, certainty)) {
        let host: Inventory.Host
        do { host = try checkedHost(entry.name, role: role, line: entry.line) } catch {
          // A group whose role was only guessed from its name may be unrelated to DC/OS, so its
          // invalid hosts are skipped.
          guard certainty != .exact else { throw error }
          warn("skipped a host of group \(entry.group.excerpt): \(error)", line: entry.line)
          continue
        }
        // The key includes the port, because nodes behind a port forwarder share one host.
        let key = "\(host.host.lowercased()):\(host.port ?? 22)"
        guard let index = indexes[key] else {
          indexes[key] = found.count
          found.append((host, certainty, entry.line))
          continue
        }
        let earlier = found[index]
        if earlier.certainty < certainty { found[index] = (host, certainty, entry.line) }
        guard earlier.certainty == certainty, earlier.host.role != role else { continue }
        let text = "\(host.host) has two roles, \(earlier.host.role.rawValue) and \(role.rawValue)"
        guard certainty != .exact else {
          throw fault(text, line: entry.line, "remove it here or on line \(earlier.line)")
        }
        warn(text, line: entry.line)
      }
    }
    warnOfHostsWithoutRole(besides: Set(found.map { $0.host.host.lowercased() }))
    return found.map(\.host)
  }

  /// Warns about hosts without a role. They are skipped, as an inventory may list a whole site.
  private mutating func warnOfHostsWithoutRole(besides known: Set<String>) {
    var named: Set<String> = []
    let skipped = entries.filter { entry in
      let scope = hostScopes[entry.name] ?? Scope()
      let isKnown =
        scope["port"] == nil && known.contains((scope["host"]?.text ?? entry.name).lowercased())
      return scope.roles.isEmpty && !isKnown && named.insert(entry.name).inserted
    }
    let groups = Dictionary(grouping: skipped, by: \.group)
    for (group, members) in groups.sorted(by: {
      ($0.value[0].line, $0.key) < ($1.value[0].line, $1.key)
    }) {
      let names = members.prefix(3).map { Self.isHost($0.name) ? $0.name : "line \($0.line)" }
      let more = members.count > names.count ? " and \(members.count - names.count) more" : ""
      warn(
        "skipped \(names.joined(separator: ", "))\(more): group \(group.excerpt) names no role; "
          + "list nodes under masters, agents_private or agents_public", line: members[0].line)
    }
  }

  private mutating func scope(of group: String, level: Int, line: Int) throws(ForgeError) -> Scope {
    if let known = groupScopes[group] { return known }
    guard level <= Self.maximumNesting else {
      throw fault(
        "a group contains itself, or is nested more than \(Self.maximumNesting) levels deep",
        line: line, "remove the group from these children")
    }
    var result = Scope()
    if group != "all" {
      result.inherit(try scope(of: "all", level: 0, line: line))
      for parent in parents[group] ?? [] {
        result.inherit(try scope(of: parent.name, level: level + 1, line: parent.line))
      }
    }
    if let role = GroupRole(group: group) { result.roles.insert(role) }
    for (name, setting) in groupVariables[group] ?? [:] {
      let rank = (depth: result.depth, group: group)
      result.variables[name] = Setting(text: setting.text, line: setting.line, rank: rank)
    }
    groupScopes[group] = result
    return result
  }

  private mutating func checkedHost(_ name: String, role: NodeRole, line: Int) throws(ForgeError)
    -> Inventory.Host
  {
    let settings = hostScopes[name] ?? Scope()
    var address = literal("host", in: settings) ?? Setting(text: name, line: line)
    var login = literal("user", in: settings)
    // Ansible passes USER@HOST to ssh unchanged, so that form is valid in an inventory.
    if let sign = address.text.lastIndex(of: "@") {
      login = login ?? Setting(text: String(address.text[..<sign]), line: address.line)
      address.text = String(address.text[sign...].dropFirst())
    }
    guard Self.isHost(address.text) else {
      throw fault(
        "invalid host", line: address.line,
        "use an address, or a host name of letters, digits, dots, hyphens and underscores "
          + "that does not start with a hyphen")
    }
    let user = try value(of: login, ScalarType<String>.login, "SSH user")
    let number = literal("port", in: settings)
    let port = try value(of: number, ScalarType<Int>.integer(1...65535), "SSH port")
    return Inventory.Host(host: address.text, role: role, user: user, port: port)
  }

  /// Returns the variable, or warns if only Ansible can evaluate it (Jinja2 or Vault).
  private mutating func literal(_ name: String, in scope: Scope) -> Setting? {
    guard let setting = scope[name] else { return nil }
    let isTemplate = setting.text.contains("{{") || setting.text.contains("{%")
    guard isTemplate || setting.text.hasPrefix("$ANSIBLE_VAULT") else { return setting }
    let form = isTemplate ? "a Jinja2 template" : "encrypted with Ansible Vault"
    warn("ansible_\(name) is not read: it is \(form)", line: setting.line)
    return nil
  }

  private static func isHost(_ text: String) -> Bool {
    guard text.utf8.count <= maximumNameLength else { return false }
    if text.isIPv6Address { return true }
    return !text.hasPrefix("-") && !text.hasPrefix(".")
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
      && URLAuthority(of: text).hostFault == nil
  }

  private func value<Value: Sendable>(
    of setting: Setting?, _ type: ScalarType<Value>, _ what: String
  ) throws(ForgeError) -> Value? {
    guard let setting else { return nil }
    do throws(ScalarError) { return try type.read(setting.text) } catch {
      throw fault(
        "invalid \(what)", line: setting.line,
        "use \(error.reason.isEmpty ? type.name : error.reason)")
    }
  }
}
