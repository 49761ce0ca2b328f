package struct Drift: Codable, Hashable, Sendable, CustomStringConvertible {
  package var nodes: [String]
  /// The recorded and the active values, such as `dns_search: a.de → b.de`.
  package var changes: [String]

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
  package var brief: String {
    prefix(5).joined(separator: ", ") + (count > 5 ? " and \(count - 5) more" : "")
  }
}
