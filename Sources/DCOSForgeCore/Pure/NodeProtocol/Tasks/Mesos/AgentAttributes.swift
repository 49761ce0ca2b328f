import ForgeDCOS
package import ForgeModel

/// The unordered Mesos attributes of an agent.
package struct AgentAttributes: Hashable, Sendable {
  /// The values by name. Mesos accepts a name more than once.
  package var values: [String: Set<String>] = [:]

  /// Parses a value of `MESOS_ATTRIBUTES`.
  package init(_ text: String) {
    for pair in text.split(separator: ";") {
      let name = pair.prefix { $0 != ":" }
      values[String(name), default: []].insert(String(pair.dropFirst(name.count + 1)))
    }
  }

  package init(_ pairs: [String]) { self.init(pairs.joined(separator: ";")) }

  package var text: String {
    values.flatMap { name, values in values.map { "\(name):\($0)" } }.sorted()
      .joined(separator: ";")
  }

  package func names(differingFrom other: Self) -> Set<String> {
    Set(values.keys).union(other.values.keys).filter { values[$0] != other.values[$0] }
  }
}

/// An agent's attributes, as recorded in the files on its node.
package struct AttributeRecord: Codable, Hashable, Sendable {
  static let kind = "attributes"

  /// The value of `MESOS_ATTRIBUTES` at the agent's next start.
  package var configured = ""
  /// The attributes last applied from the cluster file. dcosforge 0.1.0 and earlier recorded none.
  package var applied: String?
  /// The attribute names in an unfinished change, separated by semicolons.
  package var pending: String?
  /// The fault domain zone that dcosforge set, or empty if it set none.
  package var zone = ""

  package init() {}
}

package struct AttributeRequest: Hashable, Sendable {
  package enum Part: String, Sendable {
    /// The recording of a pending change. It starts an agent that an interrupted change stopped.
    case begin
    /// A restart with the new attributes, under the existing ID.
    case extend
    /// A restart with the new attributes under a new ID, which kills the agent's tasks.
    case replace
    /// The recording of the attributes as applied.
    case end
  }

  package var part: Part
  package var role: NodeRole
  package var text: String
  /// The fault domain zone that `replace` gives the agent, or empty to keep the current one.
  package var zone = ""

  package init(_ part: Part, _ text: String, role: NodeRole) {
    self.part = part
    self.text = text
    self.role = role
  }
}

extension AttributeRequest: NodeTask {
  package typealias Report = MaintenanceReport
  package static let name = "set-attributes"
  package var action: String { "changing the Mesos attributes" }

  package var variables: ScriptVariables {
    let unit = HealthComponent.mesosAgent.units(for: role).first
    return ["part": part.rawValue, "unit": unit, "text": text, "zone": zone]
  }
}
