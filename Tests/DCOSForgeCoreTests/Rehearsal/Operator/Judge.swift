@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeWorld

/// A broken rule. A sequence is shrunk only to one that breaks the same rule.
struct Violation: Error, CustomStringConvertible {
  let rule: String
  let detail: String

  init(_ rule: String, _ detail: String = "") {
    self.rule = rule
    self.detail = detail
  }

  var description: String { "\(rule): \(detail)" }
}

/// A judge of one command by the world before and after it, never by dcosforge's own checks.
struct Judge {
  let command: OperatorCommand
  let run: SimulationRun.CommandRun
  /// The losses that the command printed.
  let listed: Set<Loss.Key>
  let spec: ClusterSpec
  let before: SimulatedWorld
  let after: SimulatedWorld
  let followsKill: Bool

  func check() throws(Violation) {
    try checkContent()
    try checkSnapshots()
    try checkRecords()
    try checkWorkloads()
    if run.succeeded { try checkSuccess() }
    if command.isUndo { try checkUndo() }
  }

  // MARK: content

  /// The persistent volumes that the command has announced a scheduler may destroy, now or later.
  var doomedVolumes: [String] {
    guard run.changes > 0 else { return [] }
    let disks = Array(before.machines.values) + after.machines.values
    return listed.filter { $0.kind == .erase }.flatMap { key -> [String] in
      switch key.object {
      case .volume(let id): [id]
      case .data: disks.filter { $0.name == key.node ?? $0.name }.flatMap(\.residentVolumes)
      case .keptVolumes:
        disks.filter { $0.name == key.node ?? $0.name && before.machines[$0.disk]?.isUp != true }
          .flatMap(\.residentVolumes)
      default: []
      }
    }
  }

  private func checkContent() throws(Violation) {
    // What Marathon destroys is judged by all the commands so far.
    let destroyed = PlantedContent.anywhere(in: before).filter { content in
      PlantedContent.volume(of: content, in: before).map(after.marathon.destroyedVolumes.contains)
        ?? false
    }
    let existing = PlantedContent.anywhere(in: after).union(destroyed)
    for content in PlantedContent.anywhere(in: before).subtracting(existing).sorted() {
      let owners = PlantedContent.owners(of: content, spec)
      let volume = PlantedContent.volume(of: content, in: before)
      let isListed = listed.contains { key in
        guard key.kind == .erase, key.node.map(owners.contains) == true else { return false }
        return switch key.object {
        case .data: true
        case .volume(let id): id == volume
        case .disk: volume == nil
        default: false
        }
      }
      guard isListed else { throw Violation("erases what it did not list", content) }
      try checkNamed(owners, content)
      if command.isUndo, !command.has("--force"), volume != nil {
        throw Violation("an undo erases a volume without --force", content)
      }
    }
    let used = PlantedContent.inUse(in: after).union(destroyed)
    for content in PlantedContent.inUse(in: before).subtracting(used).sorted() {
      let owners = PlantedContent.owners(of: content, spec)
      guard listed.contains(where: { $0.kind.isPermanent && $0.node.map(owners.contains) == true })
      else { throw Violation("takes content out of use without listing that", content) }
      try checkNamed(owners, content)
    }
    guard command.converges else { return }
    for agent in spec.nodes.filter(\.role.isAgent).compactMap({ before.node($0.name) })
    where agent.isUp && agent.installedRole != nil && !agent.isFenced {
      // `wipe --keep-data-disks` records itself just before it stops the agent, so that an agent
      // is never held without a record. Only a kill falls between the two.
      let metadata = before.domains.on(disk: agent.disk)?.record.metadata
      if metadata?.awaitsNewSystemDisk == true, followsKill { continue }
      let left = PlantedContent.on(after.node(agent.name)).union(destroyed)
      guard PlantedContent.on(agent).isSubset(of: left) else {
        throw Violation("replaces a running agent that no wipe has touched", "\(agent.name)")
      }
    }
  }

  private func checkNamed(_ owners: [NodeName], _ content: String) throws(Violation) {
    guard command.namesNodes, !owners.contains(where: command.nodes.contains) else { return }
    throw Violation("takes content from a node that it does not name", content)
  }

  private func checkSnapshots() throws(Violation) {
    let left = Set(after.snapshots.values.joined().map(\.record))
    for part in before.snapshots.values.joined() where !left.contains(part.record) {
      let node = part.domain.record.metadata?.node
      let keys = [node, nil].map { Loss.Key(.erase, .snapshot(part.record.name), of: $0) }
      // A part that virsh has orphaned was lost before the command.
      guard before.domains[part.record.domain] == nil || keys.contains(where: listed.contains)
      else {
        throw Violation("spoils a snapshot without calling that an erasure", part.record.name)
      }
    }
  }

  // MARK: truth

  func check(backup: SimulatedData) throws(Violation) {
    let committed = Set(before.marathonData?.volumes ?? [])
      .intersection(after.marathonData?.volumes ?? [])
    guard let volume = committed.subtracting(backup.volumes).min() else { return }
    throw Violation("a backup lacks what was committed", volume)
  }

  private func checkRecords() throws(Violation) {
    for node in after.nodes where node.dcos == .absent && node.name != spec.bootstrap?.name {
      let awaitsInstallation = [before, after].map {
        $0.domains.on(disk: node.disk)?.record.metadata?.awaitsInstallation
      }
      guard awaitsInstallation == [true, false], command.name != "snapshot" else { continue }
      throw Violation("records a blank node as installed", "\(node.name)")
    }
  }

  private var error: ForgeError? { run.error }

  private func checkSuccess() throws(Violation) {
    let uninspected = run.report?.plan.uninspected ?? []
    let promisesHealth =
      command.name == "up" && !command.has("--until") || command.has("--rejoin")
      || command.has("--keep-data-disks")
    for node in spec.nodes where !uninspected.contains(node.name) {
      let machine = after.node(node.name)
      if after.isDrained(node), command.name != "stop" { continue }
      if promisesHealth, !after.serves(node) {
        throw Violation("exits with 0 although a node does not serve", "\(node.name)")
      }
      guard command.nodes.contains(node.name) else { continue }
      let state = machine.flatMap { after.domains.on(disk: $0.disk) }?.record.state
      if command.name == "stop" && state?.isOn == true
        || command.name == "start" && state != .running
        || command.isUndo && state != .running && !warns(of: "\(node.name) stays as it is")
      {
        throw Violation("exits with 0 although a VM is in the wrong state", "\(node.name)")
      }
      if command.isWipe, let old = before.node(node.name),
        !Set(old.residentVolumes).isDisjoint(with: machine?.residentVolumes ?? [])
      {
        throw Violation("exits with 0 although a node is not wiped", "\(node.name)")
      }
    }
    guard command.isWipe, command.has("--rejoin"), after.hasMastersOf(before) else { return }
    let volumes = Set(after.machines.values.flatMap(\.residentVolumes))
    let erased = Set(before.machines.values.flatMap(\.residentVolumes)).subtracting(volumes)
    for app in after.marathon.residents.values
    where erased.contains(app.volume) && app.state != .released && !warns(of: "--wipe") {
      throw Violation("an app waits for a volume that is erased", app.name)
    }
  }

  func warns(of text: String) -> Bool {
    let warnings =
      (run.report?.plan.warnings ?? []) + (run.report?.records ?? []).flatMap(\.outcome.warnings)
    return warnings.contains { $0.contains(text) }
  }

  private func checkUndo() throws(Violation) {
    func keptContent(of node: NodeName) -> Bool {
      let volumes = Set(after.pools.values.flatMap(\.volumes.keys))
      let attached = Set(after.domains.values.flatMap(\.record.disks).map(\.path.fileName))
      return after.machines.values.contains {
        volumes.contains($0.disk.fileName) && $0.name == node
          && $0.disk != after.node(node)?.disk && !attached.contains($0.disk.fileName)
          && !PlantedContent.on($0).isEmpty
      }
    }
    if error?.summary == "has no earlier system disk to return to",
      let node = error.flatMap({ NodeName($0.subject) }), keptContent(of: node)
    {
      throw Violation("an undo denies a kept disk", "\(node)")
    }
    guard run.succeeded else { return }
    for node in command.nodes.compactMap(after.node) {
      // A second undo reaches the disk that this one had replaced.
      let earlier = after.domains.on(disk: node.disk)?.record.metadata?.replacedDisk
      if node.dcos == .absent, keptContent(of: node.name), earlier == nil,
        before.node(node.name)?.disk != node.disk
      {
        throw Violation("an undo returns to a blank disk", "\(node.name)")
      }
    }
  }
}

extension SimulationRun.CommandRun {
  /// The error that the command printed first.
  var error: ForgeError? {
    if case .threw(let error) = ending { return error }
    return report?.records.compactMap(\.failure).first
  }
}

extension SimulatedWorld {
  /// Returns whether a master of the earlier world is still in place, and with it Marathon's apps.
  fileprivate func hasMastersOf(_ earlier: SimulatedWorld) -> Bool {
    earlier.nodes.contains { $0.installedRole == .master && node($0.name)?.disk == $0.disk }
  }

  func isDrained(_ node: NodeSpec) -> Bool {
    self.node(node.name).flatMap { domains.on(disk: $0.disk) }?.record.metadata?.drain != nil
  }

  /// Returns whether the node does its job: an agent takes tasks, and a master can be relied on.
  func serves(_ node: NodeSpec) -> Bool {
    guard let machine = self.node(node.name), machine.isUp else { return false }
    return switch node.role {
    case .bootstrap: true
    case .master: ensemble.serving.contains(node.address)
    case .agent, .publicAgent:
      offeringAgents.contains(node.address) && !isInMaintenance(node.address)
    }
  }
}
