import ForgeDCOS
package import ForgeModel

/// The Mesos attributes of an agent, in no order.
package struct AgentAttributes: Hashable, Sendable {
  /// Mesos accepts a name more than once.
  package var values: [String: Set<String>] = [:]

  /// Reads a value of `MESOS_ATTRIBUTES`.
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

/// What an agent's files say about its attributes.
package struct AttributeRecord: Codable, Hashable, Sendable {
  static let kind = "attributes"

  /// `MESOS_ATTRIBUTES` at the agent's next start.
  package var configured = ""
  /// What the cluster file said when it was last applied; nil up to release 0.1.0.
  package var applied: String?
  /// The names in an unfinished change, separated by semicolons.
  package var pending: String?
  /// The zone of the fault domain that dcosforge has set; empty for none.
  package var zone = ""

  package init() {}
}

/// One part of changing an agent's attributes.
package struct AttributeRequest: Hashable, Sendable {
  package enum Part: String, Sendable {
    /// Records `text` as pending, and starts an agent that an interrupted change left stopped.
    case begin
    /// Restarts the agent with the attributes `text`.
    case extend
    /// Ends the agent's tasks, and starts it without its ID, with the attributes `text`.
    case replace
    /// Records `text` as applied.
    case end
  }

  package var part: Part
  package var role: NodeRole
  package var text: String
  /// The new zone for `replace`; empty to keep it.
  package var zone = ""

  package init(_ part: Part, _ text: String, role: NodeRole) {
    self.part = part
    self.text = text
    self.role = role
  }
}

extension NodeScript {
  static func setAttributes(_ request: AttributeRequest) -> NodeScript {
    let unit = HealthComponent.mesosAgent.units(for: request.role).first ?? ""
    return NodeScript(
      [
        ("part", .text(request.part.rawValue)), ("unit", .text(unit)),
        ("text", .text(request.text)), ("zone", .text(request.zone)),
      ],
      files: [
        PackageResources.dcos_sh, PackageResources.mesos_sh, PackageResources.attributes_sh,
        PackageResources.settings_sh, PackageResources.set_attributes_sh,
      ])
  }
}
