@testable import DCOSForgeCore
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeSimulation

/// Runs the command line of a remedy against the simulated cluster.
struct AdvisedCommand: Sendable {
  private let words: [String]
  private let wanted: WantedCluster
  private let nodes: [NodeName]

  init(_ line: String, _ wanted: WantedCluster) {
    let words = line.split(separator: " ").map(String.init)
    let all = wanted.spec.nodes.map(\.name)
    let named = all.filter { words.contains("\($0)") }
    self.words = words
    self.wanted = wanted
    nodes = named.isEmpty ? all : named
  }

  var act: Invariants.Act {
    if let action = PowerAction(rawValue: words[0]) { return .power(action, Set(nodes)) }
    return switch (words[0], words.dropFirst().first) {
    case ("snapshot", "create"): .power(.stop, Set(nodes))
    // For the invariant checks, a snapshot restore counts as `destroy`, because both may power
    // off all masters.
    case ("snapshot", "restore"), ("destroy", _), ("disks", _): .destroy
    case ("wipe", _): words.contains("--keep-data-disks") ? .reimage(Set(nodes)) : .wipe(Set(nodes))
    default: .up(changing: nil)
    }
  }

  func run(_ context: ForgeContext, _ delegate: SimulatedOperator) async throws -> RunReport? {
    let spec = wanted.spec
    let keys = wanted.keys
    let force = words.contains("--force")
    func workflow(_ action: Request.Action) -> Workflow {
      Workflow(Request(action, force: force), wanted, context: context)
    }
    if let action = PowerAction(rawValue: words[0]) {
      return try await workflow(.power(action, nodes)).run(delegate: delegate)
    }
    let snapshots = Snapshots(spec, keys: keys, context: context)
    switch (words[0], words.dropFirst().first) {
    case ("up", _): return try await workflow(.up()).run(delegate: delegate)
    case ("repair", "--auto"):
      return try await Repair(
        wanted, context: context, replacesMissingDisks: words.contains("--replace-missing-disks")
      ).run(delegate: delegate)
    case ("wipe", _) where words.contains("--undo"):
      return try await workflow(.undoWipe(nodes)).undoWipe(delegate: delegate)
    case ("wipe", _) where words.contains("--keep-data-disks"):
      return try await workflow(.reimage(nodes)).runAgentByAgent(delegate: delegate)
    case ("wipe", _):
      let extent: RunExtent =
        words.contains("--rejoin") ? .cluster(until: .health) : .machines(of: nodes)
      return try await workflow(.wipe(nodes, extent)).run(delegate: delegate)
    case ("restore", _):
      let backup = BackupArchive(
        path: "", file: LocalArtifact(bytes: Array("an old backup".utf8)), clusterID: "simulated",
        release: "\(spec.dcos.version)")
      return try await Restore(Restoration(backup), onto: spec, keys: keys, context: context).run(
        delegate: delegate)
    case ("disks", "delete"):
      try await KeptDisks(spec, context: context).delete(
        Array(words[2...]), keys: keys, delegate: delegate)
    case ("destroy", _):
      try await Destroy(spec, context: context, keepingImage: false).run(delegate: delegate)
    case ("snapshot", "create"): try await snapshots.create(words[2], delegate: delegate)
    case ("snapshot", "restore"): try await snapshots.restore(words[2], delegate: delegate)
    case ("snapshot", "delete"): try await snapshots.delete(words[2], delegate: delegate)
    case ("plan", _), ("logs", _), ("events", _), ("disks", nil), ("wait", _), ("backup", _): break
    // `adopt` is not simulated, because no simulated fault damages dcosforge's state directory.
    // `ssh` and `exec` need a person.
    default: throw ForgeError(.internalFault, "is not simulated")
    }
    return nil
  }
}
