package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// A three-way merge of an agent's Mesos attributes, as in `kubectl apply`. An attribute changes on
/// the node only if it has changed in the cluster file since the file was last applied.
package struct AttributeUpdate: Sendable {
  package let record: AttributeRecord
  /// The attributes from the cluster file, plus the automatic `host` attribute.
  package let wanted: AgentAttributes
  /// The names of the attributes to set or remove.
  package let names: Set<String>
  /// The agent's new zone, if its VM has moved to another hypervisor.
  package let zone: String?
  /// Whether an interrupted run has already written changed attributes to the node.
  package let isPartlyApplied: Bool

  /// Computes an agent's update. `vm` is nil for an existing machine.
  package init(
    _ record: AttributeRecord, of node: NodeSpec, vm: DomainRecord?, in spec: ClusterSpec
  ) {
    let host = vm?.hypervisor ?? node.name.description
    func isHost(_ name: String) -> Bool { spec.hypervisors.contains { $0.name == name } }
    var wanted = AgentAttributes(node.attributes)
    var applied = record.applied.map { AgentAttributes($0) }
    let configuredHosts = AgentAttributes(record.configured).values["host"]
    // An imported agent that dcosforge did not install does not get the automatic `host` attribute.
    let hasHost = spec.imported == nil || applied?.values["host"] == [host]
    if wanted.values["host"] == nil, hasHost, !host.isEmpty { wanted.values["host"] = [host] }
    // dcosforge 0.1.0 and earlier recorded an agent's applied Mesos attributes only in the VM's
    // metadata, and without the `host` attribute that dcosforge adds.
    if applied == nil, let metadata = vm?.metadata {
      applied = AgentAttributes(metadata.parts[.attributes] ?? "")
      if applied?.values["host"] == nil, !host.isEmpty {
        applied?.values["host"] =
          configuredHosts?.allSatisfy(isHost) == true ? configuredHosts : [host]
      }
    }
    // The attribute names that an interrupted run was changing are included, so that its change is
    // undone if the cluster file has been reverted since.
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
    // `public_ip` is never changed, because DC/OS identifies its public agents by that attribute.
    self.names = names.subtracting(["public_ip"])
  }

  package var isDue: Bool { !names.isEmpty || zone != nil || record.pending != nil }

  package var configured: AgentAttributes { AgentAttributes(record.configured) }

  /// Returns all attributes after the update. `agent` is nil if the agent does not respond.
  package func target(_ agent: AgentStateReport?) -> AgentAttributes {
    var target = configured
    // The running agent may have further attributes from a systemd drop-in file.
    target.values.merge(agent?.attributes.values ?? [:]) { own, _ in own }
    for name in names { target.values[name] = wanted.values[name] }
    return target
  }

  /// Returns the restart that gives the agent its target attributes, or nil if it has them. An
  /// agent that responds has finished recovery, so it reports the attributes of its checkpoint.
  /// Under DC/OS's `additive` policy, it keeps its ID if no attribute is changed or removed. Mesos
  /// compares only the first value of each name (`src/slave/compatibility.cpp`).
  package func restart(_ agent: AgentStateReport?) -> AttributeRequest.Part? {
    guard let agent, zone == nil else { return .replace }
    let target = target(agent)
    if target == agent.attributes, target == configured { return nil }
    let keepsAll = agent.attributes.values.allSatisfy { $1.count == 1 && target.values[$0] == $1 }
    return keepsAll && agent.allowsAddedAttributes ? .extend : .replace
  }

  /// Returns one line for each changed attribute, such as `rack: r1 → r2`.
  package func changes(_ agent: AgentStateReport?) -> [String] {
    Self.changes(from: agent?.attributes ?? configured, to: target(agent))
      + (zone.map { ["@zone: \(record.zone.shortened(to: 80)) → \($0)"] } ?? [])
  }

  /// The changes that would follow if the cluster file overrode the values set on the node.
  var drift: [String] {
    var forced = target(nil)
    // Values are normalized, because an imported cluster file has Mesos's spelling: 1 for 01, and a
    // space between ranges.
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
