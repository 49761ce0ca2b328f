@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeWorkflows
@testable import ForgeWorld

/// A command line, as it runs against the simulated cluster.
struct OperatorCommand: Sendable {
  let words: [String]
  private let wanted: WantedCluster
  /// The nodes that the line names, or all nodes if it names none.
  let nodes: [NodeName]
  let namesNodes: Bool

  /// Parses the line, in which `known` are the nodes that the cluster file has ever had.
  init(_ line: String, _ wanted: WantedCluster, known: [NodeName]) {
    let words = line.split(separator: " ").map(String.init)
    let named = Set(known + wanted.spec.nodes.map(\.name)).sorted().filter { node in
      words.contains { $0 == "\(node)" || $0.hasPrefix("\(node)-") }
    }
    self.words = words
    self.wanted = wanted
    namesNodes = !named.isEmpty
    nodes = named.isEmpty ? wanted.spec.nodes.map(\.name) : named
  }

  var name: String { words[0] }
  func has(_ word: String) -> Bool { words.contains(word) }
  var isWipe: Bool { name == "wipe" && !has("--undo") }
  var isUndo: Bool { name == "wipe" && has("--undo") }
  /// Whether the command is `up` or `repair`, which nobody asks to erase anything.
  var converges: Bool { name == "up" || name == "repair" }

  /// Whether the command can run in the simulation, which has no state directory or terminal.
  var isSimulated: Bool { !["adopt", "ssh", "exec", "cp", "console", "init"].contains(name) }

  var act: Invariants.Act {
    if let action = PowerAction(rawValue: name) { return .power(action, Set(nodes)) }
    return switch (name, words.dropFirst().first) {
    case ("snapshot", "create"): .power(.stop, Set(nodes))
    // For the invariant checks, a snapshot restore counts as `destroy`, because both may power
    // off all masters.
    case ("snapshot", "restore"), ("destroy", _), ("disks", _): .destroy
    case ("wipe", _) where isUndo: .undo(Set(nodes))
    case ("wipe", _): has("--keep-data-disks") ? .systemDiskWipe(Set(nodes)) : .wipe(Set(nodes))
    case ("up", _) where namesNodes || has("--until"): .partialUp
    case ("drain", _): .partialUp
    default: .up(changing: nil)
    }
  }

  func run(_ context: ForgeContext, _ delegate: some RunDelegate, _ backups: OperatorBackups)
    async throws -> RunReport?
  {
    let spec = wanted.spec
    let keys = wanted.keys
    if name != "disks", let unknown = nodes.first(where: { spec.node($0) == nil }) {
      throw ForgeError(.configuration, "is not in the cluster file", on: "\(unknown)")
    }
    func workflow(_ action: Request.Action) -> Workflow {
      let request = Request(
        action, force: has("--force"), drains: has("--drain"),
        allowsDowntime: has("--allow-downtime"), acceptsRisk: true,
        usesPreparedLayer: !has("--no-prepared-layer"),
        patch: Patch(run: has("--run") ? "true" : nil),
        named: Set(namesNodes ? nodes : []))
      return Workflow(request, wanted, context: context)
    }
    if let action = PowerAction(rawValue: name) {
      return try await workflow(.power(action, nodes)).run(delegate: delegate)
    }
    let snapshots = Snapshots(spec, keys: keys, context: context)
    switch (name, words.dropFirst().first) {
    case ("up", _):
      let stage: Stage = has("--until") ? .quorum : .health
      let extent: RunExtent = namesNodes ? .nodes(nodes, until: stage) : .cluster(until: stage)
      return try await workflow(.up(extent)).run(delegate: delegate)
    case ("drain", _):
      let action: Request.Action = has("--undo") ? .undoDrain(nodes) : .drain(nodes, reason: nil)
      return try await workflow(action).run(delegate: delegate)
    case ("repair", "--auto"):
      return try await Repair(
        wanted, context: context, replacesMissingDisks: has("--replace-missing-disks"),
        allowsDowntime: has("--allow-downtime")
      ).run(delegate: delegate)
    case ("wipe", _) where isUndo:
      return try await workflow(.undoWipe(nodes)).run(delegate: delegate)
    case ("wipe", _) where has("--keep-data-disks"):
      return try await workflow(.systemDiskWipe(nodes)).run(delegate: delegate)
    case ("wipe", _):
      let extent: RunExtent = has("--rejoin") ? .cluster(until: .health) : .machines(of: nodes)
      return try await workflow(.wipe(nodes, extent)).run(delegate: delegate)
    case ("backup", _): try await backups.take(wanted, context)
    case ("restore", _):
      var restoration = Restoration(backups.archive(at: words[1]))
      if has("--only") { restoration.stores.removeAll { !has($0.rawValue) } }
      restoration.destroysVolumes = has("--destroy-volumes")
      return try await Restore(restoration, onto: spec, keys: keys, context: context).run(
        delegate: delegate)
    case ("disks", "delete"):
      try await KeptDisks(spec, context: context).delete(
        has("--all") ? nil : Array(words[2...]), keys: keys, delegate: delegate)
    case ("destroy", _):
      var destroy = Destroy(spec, context: context, keepingImage: has("--keep-image"))
      destroy.keys = keys
      try await destroy.run(delegate: delegate)
    case ("snapshot", "create"):
      try await snapshots.awaitHealth(after: snapshots.create(words[2], delegate: delegate))
    case ("snapshot", "restore"):
      try await snapshots.awaitHealth(after: snapshots.restore(words[2], delegate: delegate))
    case ("snapshot", "delete"): try await snapshots.delete(words[2], delegate: delegate)
    case ("plan", _), ("logs", _), ("events", _), ("disks", nil), ("wait", _),
      ("snapshot", "list"), ("status", _), ("services", _), ("repair", nil):
      break
    default: throw ForgeError(.internalFault, "is not simulated")
    }
    return nil
  }
}
