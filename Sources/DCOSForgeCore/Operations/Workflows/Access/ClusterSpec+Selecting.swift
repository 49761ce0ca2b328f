import ForgeConfiguration
package import ForgeModel
package import ForgeNodeProtocol

extension ClusterSpec {
  /// Returns the named nodes in the order of the cluster file. `listing` resolves names that only
  /// Mesos knows, such as agent IDs. Such names are rejected if the command is `erasing` the nodes.
  package func nodes(
    named texts: [String], erasing: Bool = false,
    listing: () async throws(ForgeError) -> [NodesReport.Member]
  ) async throws(ForgeError) -> [NodeSpec] {
    guard !texts.isEmpty else { return [] }
    var lookup = NodeLookup(self, erasing: erasing)
    let unknown = try lookup.find(texts).unknown
    guard let word = unknown.first, mayBeKnownToMesos(word) else { return try lookup.nodes(texts) }
    let members: [NodesReport.Member]
    do { members = try await listing() } catch {
      guard error.category != .interrupted else { throw error }
      return try lookup.nodes(texts, observed: "cannot look it up in Mesos: \(error.summary)")
    }
    let names = Dictionary(nodes.map { ("\($0.address)", $0.name) }) { first, _ in first }
    for member in members {
      guard let name = names[member.ip] else { continue }
      let leader = member.kind == .leader ? "leader.mesos" : nil
      lookup.add(name, aliases: [member.id, member.hostname, leader])
    }
    let found = try lookup.nodes(texts)
    if erasing {
      throw ForgeError(
        .configuration, "a node to erase must be given by name or address", on: word,
        next: [
          .external(
            .changeArguments,
            "according to Mesos, use " + found.map(\.name.description).joined(separator: ","))
        ])
    }
    return found
  }

  /// Returns whether Mesos could know the word, so that a typo fails without asking a master.
  private func mayBeKnownToMesos(_ word: String) -> Bool {
    // A Mesos master's ID is a UUID, and an agent's ID is that UUID followed by -S and a number
    // (Master::newSlaveId).
    word.wholeMatch(of: /leader\.mesos|[0-9a-f-]{36}|(?:.+-)?s[0-9]+/) != nil
      || imported != nil && word.contains(".")
  }
}
