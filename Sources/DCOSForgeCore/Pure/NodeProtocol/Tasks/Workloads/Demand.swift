/// What one replica of an app or pod asks of an agent.
package struct Demand: Hashable, Sendable {
  package struct Constraint: Hashable, Sendable, CustomStringConvertible {
    package var field: String
    package var operation: String
    package var value: String

    /// Creates a constraint from Marathon's form, such as `["hostname", "UNIQUE"]`.
    package init(_ words: [String]) {
      let words = words + ["", "", ""]
      (field, operation, value) = (words[0], words[1], words[2])
    }

    package var isOnHostname: Bool { field == "hostname" || field == "@hostname" }
    package var description: String { "\(field) \(operation)" + (value.isEmpty ? "" : " \(value)") }
  }

  /// The amounts by Mesos's names, such as `cpus` and `mem`.
  package var amounts: [String: Double] = [:]
  /// The agent's ports that it needs by number.
  package var ports: [Int] = []
  /// The roles whose resources it accepts. DC/OS's default is only the unreserved ones.
  package var roles = ["*"]
  package var constraints: [Constraint] = []

  package var isOnePerAgent: Bool {
    constraints.contains {
      $0.isOnHostname && ($0.operation == "UNIQUE" || $0.operation == "MAX_PER" && $0.value == "1")
    }
  }
}

/// What an agent has left for new tasks.
package struct Supply: Hashable, Sendable {
  /// The unused amounts by the role that they are reserved for, or `*`, and then by Mesos's names.
  package var amounts: [String: [String: Double]] = [:]
  package var usedPorts: [ClosedRange<Int>] = []
}

extension AgentsReport.Answer.Slave {
  var supply: Supply {
    var supply = Supply(amounts: ["*": resources?.amounts ?? [:]], usedPorts: used?.ports ?? [])
    func add(_ resource: ReservedResource, to role: String, times sign: Double) {
      supply.amounts[role, default: [:]][resource.name, default: 0] +=
        sign * (resource.scalar?.value ?? 0)
    }
    guard let usedInFull else {
      supply.amounts["*"]?.merge(used?.amounts ?? [:], uniquingKeysWith: -)
      return supply
    }
    for (role, resources) in reserved ?? [:] {
      for resource in resources {
        add(resource, to: "*", times: -1)
        if !resource.isReservedForOneApp { add(resource, to: role, times: 1) }
      }
    }
    for resource in usedInFull where !resource.isReservedForOneApp {
      add(resource, to: resource.reservations?.last?.role ?? "*", times: -1)
    }
    return supply
  }
}
