import ForgeModel

/// What the name of an inventory's group says about its hosts.
struct GroupRole: Hashable {
  /// Of a host's groups the most certain one counts, so that `agents` may hold `agents_public`.
  enum Certainty: Comparable {
    /// `nodes`, which may hold all machines.
    case anyNode
    /// A bootstrap node may be a master or an agent too.
    case bootstrap
    case anyAgent
    case named
    /// The groups in inventory.example of dcos/dcos-ansible.
    case exact
  }

  let role: NodeRole
  let certainty: Certainty

  init(_ role: NodeRole, _ certainty: Certainty) {
    self.role = role
    self.certainty = certainty
  }

  /// Nil for a name with other words: `jenkins_slaves` are no agents.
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
    } else {
      self.init(.agent, letters.contains("priv") ? .named : isAgent ? .anyAgent : .anyNode)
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
