package import ForgeModel
package import ForgeNodeProtocol

/// A planner for the authorized SSH keys and DNS resolvers inside running VMs. Existing machines
/// keep those that their owner configured, and lose only revoked user keys.
struct SettingsPlanner {
  let blueprint: Blueprint
  let owned: [VM]
  let seedKeys: [String: [String]]
  let step: StepFactory

  func steps(_ nodeState: NodeState) -> [PlannedStep] {
    // Plan nothing for an unresponsive node that is about to restart, because its `restart` step
    // updates the SSH keys and resolvers itself.
    guard !nodeState.needsRollingRestart || nodeState.facts != nil else { return [] }
    let isSeeded =
      nodeState.transition.createsVM && !nodeState.reusesSystemDisk
      && blueprint.request.command.canRunStep(.machine)
    let keys = isSeeded ? blueprint.unseededKeySummary : keysReason(nodeState)
    let reasons = [
      (StepAction.authorizedKeys(nodeState.node.name), keys),
      (.resolvers(nodeState.node.name), resolversReason(nodeState)),
    ]
    return reasons.compactMap { action, reason in
      guard let reason, blueprint.request.command.canRunStep(action.id.kind) else { return nil }
      return step(action, reason: reason)
    }
  }

  /// Returns ``steps(_:)`` and the change of a host key that was rotated while the VM was away.
  func keySteps(_ nodeState: NodeState) -> [PlannedStep] {
    guard let next = blueprint.wanted.keys.hosts[nodeState.node.name]?.next,
      nodeState.vm?.metadata.parts[.hostKey] != HostKey.line(of: next.publicBytes)
    else { return steps(nodeState) }
    return steps(nodeState)
      + [step(.hostKey(nodeState.node.name), reason: "its host key was rotated")]
  }

  func keysReason(_ nodeState: NodeState) -> String? {
    if nodeState.node.existing != nil {
      return nodeState.facts?.keys.flatMap { blueprint.keyChange($0, metadata: nil).summary }
    }
    guard var metadata = nodeState.retainedMetadata else { return nil }
    if blueprint.leavesKeysUnchanged(metadata) { return nil }
    let isDue = blueprint.isDue(.login, in: metadata)
    guard let found = nodeState.facts?.keys else {
      if let keys = seedKeys[metadata.parts[.login] ?? ""] {
        metadata.keyLabels = keys.compactMap(AuthorizedKey.init).map(\.label)
      }
      return isDue ? blueprint.keySummary(from: metadata) : nil
    }
    return blueprint.keyChange(found, metadata: metadata).summary
      ?? (isDue ? "record the list; no key changes on the node" : nil)
  }

  private func resolversReason(_ nodeState: NodeState) -> String? {
    guard let metadata = nodeState.retainedMetadata else { return nil }
    let found = nodeState.facts?.resolvers
    let other = blueprint.otherResolvers(found)
    let hasOutdatedResolvers = other != nil && found?.isManaged == true
    guard blueprint.isDue(.resolvers, in: metadata) || hasOutdatedResolvers
    else {
      return nil
    }
    let old = other ?? metadata.parts[.resolvers] ?? "unknown"
    return (old.isEmpty ? "\(blueprint.spec.network.gateway)" : old) + " → "
      + blueprint.resolverList
  }

  func warnings(_ nodeStates: [NodeState], uninspected: Set<NodeName>) -> [String] {
    var nodes: [String: [String]] = [:]
    let changesKeys = nodeStates.contains { keysReason($0) != nil }
    for nodeState in nodeStates {
      var texts: [String] = []
      if nodeState.node.existing != nil, changesKeys {
        texts = ["ssh.authorized_keys does not apply to existing machines"]
      } else if case .unreachable = nodeState.observation {
        texts = [keysReason(nodeState), resolversReason(nodeState).map { "resolvers \($0)" }]
          .compactMap { $0.map { "pending until reachable: \($0)" } }
      } else if let found = nodeState.facts?.keys, let metadata = nodeState.retainedMetadata {
        texts = blueprint.keyChange(found, metadata: metadata).warnings(
          namingForeignKeys: changesKeys)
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
    for (_, metadata) in owned
    where uninspected.contains(metadata.node) && blueprint.isDue(.login, in: metadata) {
      let text =
        "pending until \(dcosforge: "up") on all nodes: \(blueprint.keySummary(from: metadata))"
      nodes[text, default: []].append("\(metadata.node)")
    }
    return blueprint.wanted.revocations.warnings
      + nodes.map { text, names in "\(names.brief): \(text)" }.sorted()
  }

  /// Returns warnings about key changes, for commands that apply them as a side effect and do not
  /// print their steps before asking for confirmation.
  func keyWarnings(on nodes: Set<NodeName>) -> [String] {
    blueprint.wanted.revocations.warnings + listWarnings(on: nodes)
  }

  func listWarnings(on nodes: Set<NodeName>) -> [String] {
    let due = owned.map(\.metadata).filter {
      nodes.contains($0.node) && blueprint.isDue(.login, in: $0)
        && ($0.parts[.login] != blueprint.commonParts[.login] || !blueprint.areUserKeysDue(in: $0))
    }
    return Dictionary(grouping: due, by: blueprint.keySummary).map { summary, vmMetadata in
      "\(vmMetadata.map(\.node.description).brief): also applies ssh.authorized_keys: \(summary)"
    }.sorted()
  }
}

extension Plan {
  /// The advice on how to change only the keys, since a refusal must not keep a leaked key valid.
  var blockedKeysWarnings: [String] {
    refusals.isEmpty || !steps.contains { $0.id.kind == .authorizedKeys }
      ? [] : ["to change only the keys meanwhile, run \(dcosforge: "start") with the running nodes"]
  }
}

extension Blueprint {
  /// Returns whether a setting that all VMs share has changed and needs no restart to apply.
  package func isDue(_ part: MachinePart, in metadata: VMMetadata) -> Bool {
    if part == .login, areUserKeysDue(in: metadata) { return true }
    if part == .login, leavesKeysUnchanged(metadata) { return false }
    if part == .login, !metadata.revokedKeys.isDisjoint(with: self.wanted.revocations.reauthorized)
    {
      return true
    }
    let made = metadata.parts[part] ?? "nothing"
    let wanted = commonParts[part] ?? "nothing"
    return made != wanted
      && MachineChange(part, made: made, wanted: wanted, role: metadata.role).need == .live
  }

  fileprivate func leavesKeysUnchanged(_ metadata: VMMetadata) -> Bool {
    wanted.revocations.leavesKeysUnchanged(metadata) && !areUserKeysDue(in: metadata)
  }

  package func record(_ part: MachinePart, in metadata: inout VMMetadata) {
    guard isDue(part, in: metadata) else { return }
    metadata.parts[part] = commonParts[part]
    guard part == .login else { return }
    metadata.keyLabels = keyLabels
    metadata.parts[.userKey] = commonParts[.userKey]
    metadata.userKeys = recordedUserKeys
    wanted.revocations.record(in: &metadata)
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

  /// Describes a change of resolvers or keys that a node needs although its metadata is current.
  package func unplannedSetting(_ facts: FactsReport, metadata: VMMetadata) -> String? {
    if !isDue(.resolvers, in: metadata), facts.resolvers?.isManaged == true,
      otherResolvers(facts.resolvers) != nil
    {
      return "to apply: network.resolvers"
    }
    if isDue(.login, in: metadata) || leavesKeysUnchanged(metadata) {
      return nil
    }
    return facts.keys.flatMap { keyChange($0, metadata: metadata).summary }
  }
}
