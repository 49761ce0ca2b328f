@testable import ForgeModel
@testable import ForgeWorld

extension SimulatedWorld {
  /// Erases the filter's rules, as firewalld does when it starts.
  mutating func eraseFilter(of name: NodeName) {
    if let disk = node(name)?.disk { machines[disk]?.isFilterErased = true }
  }

  /// Leaves the node as an installation without packet filters does.
  mutating func removeFilter(of name: NodeName) {
    if let disk = node(name)?.disk { machines[disk]?.filter = nil }
  }

  mutating func connect(_ client: String, to name: NodeName) {
    if let disk = node(name)?.disk { machines[disk]?.clients.append(client) }
  }
}
