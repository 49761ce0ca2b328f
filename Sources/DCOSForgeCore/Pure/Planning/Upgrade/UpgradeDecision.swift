import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol

/// What becomes of nodes on which DC/OS comes from other inputs than the file has now.
package struct UpgradeDecision: Sendable {
  /// One difference, and whether nodes that run may get it.
  enum Verdict: Hashable, Sendable {
    /// DC/OS documents that it may change in place.
    case inPlace
    /// It may, at the operator's own risk; what the risk is.
    case risky(String)
    /// Only nodes that are installed later get it; why.
    case newNodesOnly(String)
    /// Not on a running cluster; why.
    case forbidden(String)
  }

  /// The nodes that change, in the order of the file.
  private(set) var nodes: [NodeSpec] = []
  /// The releases that they have.
  private(set) var releases: Set<DCOSVersion> = []
  /// Whether the change has passed its gate and backup in an earlier run.
  private(set) var isBegun = false
  /// The node that shows it.
  private(set) var witness: NodeName?
  /// The agents in the middle of a change, which only the upgrade can make healthy.
  private(set) var interruptedAgents: [NodeSpec] = []
  /// Whether a node that changes runs something that dcosforge has not generated.
  private(set) var changesForeignNodes = false
  /// What changes, with what that means.
  private(set) var changes: [(change: GenerationInputs.Change, verdict: Verdict)] = []
  /// Whether the nodes differ among themselves.
  private(set) var isMixed = false

  /// Compares what each node was installed from with what is wanted.
  ///
  /// `active` is the release that the node runs, where it says so: in the middle of an upgrade that
  /// may be another than the inputs name. `hasBegun` says that the change is under way although no
  /// node shows it. `canGoBack` says whether surely no master has led with a later release than the
  /// wanted one. `generated` are the nodes whose record dcosforge's own installation or upgrade
  /// wrote.
  init(
    _ installed: [(node: NodeSpec, inputs: String, active: DCOSVersion?)], wanted: String,
    generated: Set<NodeName> = [], hasBegun: Bool = false, canGoBack: Bool = false
  ) {
    let new = GenerationInputs(text: wanted)
    var seen: Set<String> = []
    // How nodes that change differ from what is wanted, without what they keep.
    var ways: Set<Set<GenerationInputs.Change>> = []
    var finished: [NodeSpec] = []
    var unfinished: [NodeSpec] = []
    for (node, inputs, active) in installed {
      guard inputs != wanted else {
        finished.append(node)
        continue
      }
      let old = GenerationInputs(text: inputs)
      let differences = old.changes(to: new).map {
        ($0, Self.verdict(on: $0, old, new, active: active, canGoBack: canGoBack))
      }
      guard !differences.allSatisfy({ if case .newNodesOnly = $0.1 { true } else { false } })
      else {
        finished.append(node)
        changes += differences.filter { seen.insert($0.0.description).inserted }
        continue
      }
      nodes.append(node)
      if let release = active ?? old.version { releases.insert(release) }
      if let active, let to = new.version, active != to, active != old.version {
        let change = GenerationInputs.Change(
          name: "version on \(node.name)", old: active.description, new: to.description)
        changes.append((change, Self.verdict(from: active, to: to, canGoBack)))
      }
      if Self.hasBegun(inputs, to: wanted) { unfinished.append(node) }
      if seen.insert(inputs).inserted {
        let own = differences.filter { if case .newNodesOnly = $0.1 { false } else { true } }
        if ways.insert(Set(own.map(\.0))).inserted { isMixed = isMixed || nodes.count > 1 }
        changes += differences.filter { seen.insert($0.0.description).inserted }
      }
    }
    let foreign = nodes.filter { !generated.contains($0.name) }
    changesForeignNodes = !foreign.isEmpty
    interruptedAgents = unfinished.filter(\.role.isAgent)
    // Masters go first, so only one of them shows that others may follow without gate and backup.
    let changesMasters = nodes.contains { $0.role == .master }
    let hasForeignMaster = foreign.contains { $0.role == .master }
    let done = finished.filter { generated.contains($0.name) && !hasForeignMaster }
    witness = (unfinished + done).first { $0.role == .master || !changesMasters }?.name
    isBegun = witness != nil || hasBegun && !hasForeignMaster
  }

  /// What a difference means for nodes that run.
  private static func verdict(
    on change: GenerationInputs.Change, _ old: GenerationInputs, _ new: GenerationInputs,
    active: DCOSVersion?, canGoBack: Bool
  ) -> Verdict {
    switch change.name {
    case GenerationInputs.unfinished, GenerationInputs.version:
      guard let from = active ?? old.version, let to = new.version, from != to else {
        return .inPlace
      }
      return verdict(from: from, to: to, canGoBack)
    case GenerationInputs.installer:
      return old.version == new.version
        ? .risky("different build of the same version") : .inPlace
    default:
      switch ParameterChange.of(change.name) {
      case .documented where old.version != new.version:
        return .risky("DC/OS advises upgrading the version first, then changing the configuration")
      case .documented: return .inPlace
      case .risky(let why): return .risky(why)
      case .newNodesOnly(let why): return .newNodesOnly(why)
      case .forbidden(let why): return .forbidden(why)
      }
    }
  }

  /// What it means to go back to an earlier release.
  ///
  /// The first leader of a later one changes what Marathon, Metronome and Mesos have stored.
  private static func wayBack(
    from: DCOSVersion, to: DCOSVersion, _ canGoBack: Bool
  ) -> Verdict {
    if from.netStateForm > to.netStateForm {
      return .forbidden("dcos-net of \(from) stores data that \(to) cannot read")
    }
    return canGoBack
      ? .risky("DC/OS documents no rollback; no master has been leader on \(from) yet")
      : .forbidden(
        "a master may have been leader on \(from), which stores data that \(to) cannot read")
  }

  private static func verdict(from: DCOSVersion, to: DCOSVersion, _ canGoBack: Bool) -> Verdict {
    if to < from { return wayBack(from: from, to: to, canGoBack) }
    if let refusal = UpgradePaths.refusal(from: from, to: to) { return .forbidden(refusal) }
    guard !UpgradePaths.isDocumented(from: from, to: to) else { return .inPlace }
    let way = UpgradePaths.way(from: from, to: to)?.map(\.description).joined(separator: " → ")
    let avoided = UpgradePaths.avoided(from: from, to: to).map(\.description)
    return .risky(
      "not a documented upgrade path" + (way.map { "; use \($0)" } ?? "")
        + (avoided.isEmpty ? "" : "; avoid \(avoided.joined(separator: ", "))"))
  }

  /// The differences of one kind, a line each: `resolvers: 8.8.8.8 → 1.1.1.1 (why)`.
  func lines(_ reason: (Verdict) -> String?) -> [String] {
    changes.compactMap { change, verdict in
      reason(verdict).map { "\(change)" + ($0.isEmpty ? "" : " (\($0))") }
    }
  }

  /// Why running nodes cannot get it.
  var forbidden: [String] { lines { if case .forbidden(let why) = $0 { why } else { nil } } }
  /// What the operator must accept.
  var risks: [String] { lines { if case .risky(let why) = $0 { why } else { nil } } }
  /// What nodes that run keep as it is.
  var unaffected: [String] { lines { if case .newNodesOnly(let why) = $0 { why } else { nil } } }
}
