package import ForgeModel
package import ForgeNodeProtocol

/// A planner for the authorized SSH keys and DNS resolvers of the nodes that have responded. Any
/// other node gets them once it does. Existing machines keep those that their owner configured, and
/// only their user keys change.
struct SettingsPlanner {
  let blueprint: Blueprint
  let owned: [VM]
  let step: StepFactory

  func steps(_ nodeState: NodeState) -> [PlannedStep] {
    let reasons = [
      (StepKind.authorizedKeys, keysReason(nodeState)), (.resolvers, resolversReason(nodeState)),
    ]
    return reasons.compactMap { kind, why in why.map { step(kind, nodeState.node.name, reason: $0) }
    }
  }

  private func keyChange(_ nodeState: NodeState) -> KeyChange? {
    let metadata = nodeState.retainedMetadata
    guard metadata != nil || nodeState.node.existing != nil else { return nil }
    return nodeState.facts?.keys.map { blueprint.keyChange($0, metadata: metadata) }
  }

  func keysReason(_ nodeState: NodeState) -> String? {
    guard nodeState.facts != nil else { return nil }
    let isDue = nodeState.retainedMetadata.map { blueprint.isDue(.login, in: $0) } == true
    return keyChange(nodeState)?.summary
      ?? (isDue ? "record the list; no key changes on the node" : nil)
  }

  private func resolversReason(_ nodeState: NodeState) -> String? {
    guard let metadata = nodeState.retainedMetadata, let facts = nodeState.facts else { return nil }
    let other = blueprint.otherResolvers(facts.resolvers)
    let hasOutdatedResolvers = other != nil && facts.resolvers?.isManaged == true
    guard blueprint.isDue(.resolvers, in: metadata) || hasOutdatedResolvers else { return nil }
    let old = other ?? metadata.parts[.resolvers] ?? "unknown"
    return (old.isEmpty ? "\(blueprint.spec.network.gateway)" : old) + " → "
      + blueprint.resolverList
  }

  func warnings(_ nodeStates: [NodeState], uninspected: Set<NodeName>) -> [String] {
    var nodes: [String: [String]] = [:]
    func pending(_ metadata: VMMetadata?) -> [String] {
      [(MachinePart.login, "ssh.authorized_keys"), (.resolvers, "network.resolvers")]
        .filter { part, _ in metadata.map { blueprint.isDue(part, in: $0) } == true }.map(\.1)
    }
    let changesKeys = nodeStates.contains { keysReason($0) != nil }
    for nodeState in nodeStates {
      var texts: [String] = []
      if nodeState.node.existing != nil {
        if changesKeys { texts = ["ssh.authorized_keys does not apply to existing machines"] }
      } else if case .unreachable = nodeState.observation {
        texts = pending(nodeState.retainedMetadata).map { "pending until reachable: \($0)" }
      } else {
        texts = keyChange(nodeState)?.warnings(namingForeignKeys: changesKeys) ?? []
      }
      if let disk = nodeState.restoredMetadata,
        let own = blueprint.wanted.keys.hosts[nodeState.node.name]?.next,
        disk.parts[.hostKey] != HostKey.line(of: own.publicBytes)
      {
        texts.append("returns with another host key; run \(dcosforge: "adopt") afterward")
      }
      if nodeState.node.existing == nil,
        let other = blueprint.otherResolvers(nodeState.facts?.resolvers),
        resolversReason(nodeState) == nil
      {
        texts.append("resolvers \(other) stay until network.resolvers changes")
      }
      for text in texts { nodes[text, default: []].append("\(nodeState.node.name)") }
    }
    for (record, metadata) in owned
    where uninspected.contains(metadata.node) && record.state == .running
      && blueprint.isDue(.login, in: metadata) && !blueprint.acceptsRevokedKey(metadata)
    {
      let text = "pending until \(dcosforge: "up") on all nodes: ssh.authorized_keys"
      nodes[text, default: []].append("\(metadata.node)")
    }
    return nodes.map { text, names in "\(names.brief): \(text)" }.sorted()
  }
}

extension Blueprint {
  /// Returns whether a setting that all VMs share has changed and needs no restart to apply.
  package func isDue(_ part: MachinePart, in metadata: VMMetadata) -> Bool {
    if part == .login, areUserKeysDue(in: metadata) { return true }
    if access.record == nil, part == .login { return acceptsRevokedKey(metadata) }
    if access.record == nil, !request.converges { return false }
    return metadata.parts[part] != commonParts[part] && canChangeLive(part, in: metadata)
  }

  private func canChangeLive(_ part: MachinePart, in metadata: VMMetadata) -> Bool {
    let (made, wanted) = (metadata.parts[part] ?? "nothing", commonParts[part] ?? "nothing")
    return MachineChange(part, made: made, wanted: wanted, role: metadata.role).need == .live
  }

  /// Records that the node has the run's keys or resolvers.
  package func record(_ part: MachinePart, in metadata: inout VMMetadata) {
    guard isDue(part, in: metadata), canChangeLive(part, in: metadata) else { return }
    guard part == .login else { return metadata.parts[part] = commonParts[part] }
    if access.record == nil {
      metadata.keyLabels.removeAll { access.revoked.contains(String($0.prefix { $0 != " " })) }
    } else {
      metadata.parts[part] = commonParts[part]
      metadata.keyLabels = keyLabels
    }
    metadata.parts[.userKey] = commonParts[.userKey]
    metadata.userKeys = recordedUserKeys
    access.write(to: &metadata)
  }

  package var resolverList: String {
    wanted.spec.network.guestResolvers.map(\.description).joined(separator: ", ")
  }

  fileprivate func otherResolvers(_ found: ResolversReport?) -> String? {
    guard let servers = found?.servers, !servers.isEmpty,
      Set(servers) != Set(wanted.spec.network.guestResolvers)
    else { return nil }
    return servers.map(\.description).joined(separator: ", ")
  }

  /// Describes a change of resolvers that a node needs although its metadata is current.
  package func unplannedSetting(_ facts: FactsReport) -> String? {
    facts.resolvers?.isManaged == true && otherResolvers(facts.resolvers) != nil
      ? "to apply: network.resolvers" : nil
  }
}
