import ForgeConfiguration
package import ForgeModel
package import ForgeNodeProtocol

extension ClusterSpec {
  /// The named nodes in file order; `listing` is called for what only Mesos knows.
  ///
  /// With `erasing`, a master's answer selects nothing, and the error names the nodes instead.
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
        advice: "according to Mesos, use " + found.map(\.name.description).joined(separator: ","))
    }
    return found
  }

  /// A mistyped name must not wait for a master.
  private func mayBeKnownToMesos(_ word: String) -> Bool {
    // A master's ID is a UUID, to which an agent's adds -S and a number (Master::newSlaveId).
    word.wholeMatch(of: /leader\.mesos|[0-9a-f-]{36}|(?:.+-)?s[0-9]+/) != nil
      || imported != nil && word.contains(".")
  }
}
