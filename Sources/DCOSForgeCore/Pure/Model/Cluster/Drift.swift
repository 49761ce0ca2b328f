/// A change that was made on nodes outside dcosforge.
package struct Drift: Codable, Hashable, Sendable, CustomStringConvertible {
  package var nodes: [String]
  /// From what was recorded to what is active, such as `dns_search: a.de → b.de`.
  package var changes: [String]

  /// One for each distinct list of changes, in the order of their first nodes.
  package static func grouping(_ changes: [(node: NodeName, changes: [String])]) -> [Drift] {
    var places: [[String]: Int] = [:]
    var all: [Drift] = []
    for (node, own) in changes where !own.isEmpty {
      if places[own] == nil {
        places[own] = all.count
        all.append(Drift(nodes: [], changes: own))
      }
      all[places[own, default: 0]].nodes.append(node.description)
    }
    return all
  }

  package var description: String { "\(nodes.brief): \(changes.joined(separator: "; "))" }
}

extension [String] {
  /// The first five, and how many more there are.
  package var brief: String {
    prefix(5).joined(separator: ", ") + (count > 5 ? " and \(count - 5) more" : "")
  }
}
