import ForgeSupport

package struct Drift: Codable, Hashable, Sendable, CustomStringConvertible {
  package var nodes: [String]
  /// The recorded and the active values, such as `dns_search: a.de → b.de`.
  package var changes: [String]

  package static func grouping(_ changes: [(node: NodeName, changes: [String])]) -> [Drift] {
    changes.filter { !$0.changes.isEmpty }.gathered(by: \.changes).map { same in
      Drift(nodes: same.map(\.node.description), changes: same[0].changes)
    }
  }

  package var description: String { "\(nodes.brief): \(changes.joined(separator: "; "))" }
}

extension [String] {
  package var brief: String {
    prefix(5).joined(separator: ", ") + (count > 5 ? " and \(count - 5) more" : "")
  }
}
