package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// A three-way merge of an agent's attributes, as in `kubectl apply`.
///
/// Only what has changed in the cluster file since it was last applied changes on the node.
package struct AttributeUpdate: Sendable {
  package let record: AttributeRecord
  /// Those of the cluster file, with `host`.
  package let wanted: AgentAttributes
  /// The attributes to set or remove.
  package let names: Set<String>
  /// The new zone, if the VM has left its zone.
  package let zone: String?
  /// Whether an unfinished change got as far as writing its attributes.
  package let isPartlyApplied: Bool

  /// `vm` is nil for an existing machine.
  package init(
    _ record: AttributeRecord, of node: NodeSpec, vm: DomainRecord?, in spec: ClusterSpec
  ) {
    let host = vm?.hypervisor ?? node.name.description
    func isHost(_ name: String) -> Bool { spec.hypervisors.contains { $0.name == name } }
    var wanted = AgentAttributes(node.attributes)
    var applied = record.applied.map { AgentAttributes($0) }
    let had = AgentAttributes(record.configured).values["host"]
    // An agent that somebody else installed has no `host` of ours.
    let hasHost = spec.imported == nil || applied?.values["host"] == [host]
    if wanted.values["host"] == nil, hasHost, !host.isEmpty { wanted.values["host"] = [host] }
    // Up to release 0.1.0 only the VM's metadata has a record, without the automatic `host`.
    if applied == nil, let metadata = vm?.metadata {
      applied = AgentAttributes(metadata.parts[.attributes] ?? "")
      if applied?.values["host"] == nil, !host.isEmpty {
        applied?.values["host"] = had?.allSatisfy(isHost) == true ? had : [host]
      }
    }
    // A change that was interrupted and then reverted must be undone.
    let pending = (record.pending ?? "").split(separator: ";").map(String.init)
    let names = wanted.names(differingFrom: applied ?? wanted).union(pending)
    isPartlyApplied = !AgentAttributes(record.configured).names(differingFrom: applied ?? wanted)
      .isDisjoint(with: pending)
    let hasMoved =
      vm != nil && !host.isEmpty && !["", host].contains(record.zone)
      && (names.contains("host") || isHost(record.zone))
    self.record = record
    self.wanted = wanted
    zone = hasMoved ? host : nil
    // DC/OS knows its public agents by it.
    self.names = names.subtracting(["public_ip"])
  }

  package var isDue: Bool { !names.isEmpty || zone != nil || record.pending != nil }

  package var configured: AgentAttributes { AgentAttributes(record.configured) }

  /// All that the agent is to have; `agent` is nil if it does not respond.
  package func target(_ agent: AgentStateReport?) -> AgentAttributes {
    var target = configured
    // A drop-in of the unit may have set them.
    target.values.merge(agent?.attributes.values ?? [:]) { own, _ in own }
    for name in names { target.values[name] = wanted.values[name] }
    return target
  }

  /// How the agent gets its target; nil if it has it.
  ///
  /// An agent that responds has recovered, so its attributes are those of its checkpoint. Under
  /// DC/OS's `additive` policy it keeps its ID if none changes or goes, and only the first of a
  /// name is compared (Mesos `src/slave/compatibility.cpp`).
  package func restart(_ agent: AgentStateReport?) -> AttributeRequest.Part? {
    guard let agent, zone == nil else { return .replace }
    let target = target(agent)
    if target == agent.attributes, target == configured { return nil }
    let keepsAll = agent.attributes.values.allSatisfy { $1.count == 1 && target.values[$0] == $1 }
    return keepsAll && agent.isAdditive ? .extend : .replace
  }

  /// Such as `rack: r1 → r2`.
  package func changes(_ agent: AgentStateReport?) -> [String] {
    Self.changes(from: agent?.attributes ?? configured, to: target(agent))
      + (zone.map { ["@zone: \(record.zone.shortened(to: 80)) → \($0)"] } ?? [])
  }

  /// What would change if the cluster file overruled what was set on the node.
  var drift: [String] {
    var forced = target(nil)
    // An import has Mesos's spelling: 1 for 01, and a blank between ranges.
    func parsed(_ values: Set<String>) -> Set<String> {
      Set(values.map { text in Double(text)?.description ?? text.filter { $0 != " " } })
    }
    forced.values.merge(wanted.values) { parsed($0) == parsed($1) ? $0 : $1 }
    return Self.changes(from: target(nil), to: forced)
  }

  static func changes(from old: AgentAttributes, to new: AgentAttributes) -> [String] {
    func text(_ values: Set<String>?) -> String {
      values?.sorted().joined(separator: ",").shortened(to: 80) ?? "(none)"
    }
    return old.names(differingFrom: new).sorted().map {
      "\($0.shortened(to: 80)): \(text(old.values[$0])) → \(text(new.values[$0]))".printable
    }
  }
}
