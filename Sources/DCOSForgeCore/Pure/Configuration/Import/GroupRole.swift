import ForgeModel

/// The node role that the name of an Ansible inventory group implies for its hosts.
struct GroupRole: Hashable {
  /// The reliability with which a name implies a role. A host takes its role from its most certain
  /// group, so that `agents` may contain `agents_public`.
  enum Certainty: Comparable {
    /// A generic name such as `nodes`, whose group may contain all machines.
    case anyNode
    /// A name with "bootstrap", which is weak evidence, as that node may also be a master or agent.
    case bootstrap
    case anyAgent
    case named
    /// One of the groups in inventory.example of dcos/dcos-ansible.
    case exact
  }

  let role: NodeRole
  let certainty: Certainty

  init(_ role: NodeRole, _ certainty: Certainty) {
    self.role = role
    self.certainty = certainty
  }

  /// Infers the role from a group's name. An unrelated word, as in `jenkins_slaves`, gives nil.
  init?(group: String) {
    let exact: [String: NodeRole] = [
      "masters": .master, "agents_private": .agent, "agents_public": .publicAgent,
    ]
    let letters = String(group.prefix(100).lowercased().filter(\.isLetter))
    let isAgent = ["agent", "slave", "worker"].contains { letters.contains($0) }
    if let role = exact[group] {
      self.init(role, .exact)
    } else if letters.contains("bootstrap") {
      self.init(.bootstrap, .bootstrap)
    } else if !Self.hasOnlyKnownWords(letters[...]) {
      return nil
    } else if letters.contains("master") {
      self.init(isAgent ? .agent : .master, isAgent ? .anyNode : .named)
    } else if !isAgent, !letters.contains("node") {
      return nil
    } else if letters.contains("pub") {
      self.init(.publicAgent, .named)
    } else if letters.contains("priv") {
      self.init(.agent, .named)
    } else {
      self.init(.agent, isAgent ? .anyAgent : .anyNode)
    }
  }

  private static let words = [
    "master", "agent", "slave", "worker", "node", "public", "pub", "private", "priv", "dcos",
    "mesos", "cluster", "tag", "role", "host", "server", "list", "ip",
  ].flatMap { [$0, $0 + "s"] }

  private static func hasOnlyKnownWords(_ letters: Substring) -> Bool {
    letters.isEmpty
      || words.contains { letters.hasPrefix($0) && hasOnlyKnownWords(letters.dropFirst($0.count)) }
  }
}
