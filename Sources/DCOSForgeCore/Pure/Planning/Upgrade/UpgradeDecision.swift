import ForgeDCOS
import ForgeModel

/// A decision on which nodes need an upgrade, and whether each change is allowed.
package struct UpgradeDecision: Sendable {
  enum Verdict: Hashable, Sendable {
    /// A change that DC/OS documents for running nodes.
    case inPlace
    /// A change that needs `--accept-risk`.
    case risky(String)
    /// A change that affects only nodes that are installed later.
    case newNodesOnly(String)
    case forbidden(String)
  }

  /// The nodes that need the upgrade, in the order of the cluster file.
  private(set) var nodes: [NodeSpec] = []
  private(set) var releases: Set<DCOSVersion> = []
  /// Whether an earlier run has passed the health check and taken the backup before the upgrade.
  private(set) var isBegun = false
  /// A node whose record shows that an earlier run has begun the upgrade.
  private(set) var witness: NodeName?
  /// The agents whose upgrade was interrupted. Only finishing it can make them healthy.
  private(set) var interruptedAgents: [NodeSpec] = []
  /// Whether a node to be upgraded runs an installation that dcosforge did not generate.
  private(set) var changesForeignNodes = false
  private(set) var changes: [(change: GenerationInputs.Change, verdict: Verdict)] = []
  /// Whether the nodes to be upgraded need different changes.
  private(set) var isMixed = false

  /// Decides which nodes need an upgrade, by comparing the DC/OS version and configuration that
  /// each was installed from with the wanted ones.
  ///
  /// - `active` is the version that a node reports, if any. During an upgrade, it may differ from
  ///   the version that the node was installed from.
  /// - `generated` names the nodes whose installation record was written by dcosforge's own
  ///   installation or upgrade.
  /// - `hasBegun` is true if the upgrade is under way although no node's record shows it.
  /// - `canRollBack` is true if it is certain that no master has been the leader with a later
  ///   version than the wanted one.
  init(
    _ installed: [(node: NodeSpec, inputs: String, active: DCOSVersion?)], wanted: String,
    generated: Set<NodeName> = [], hasBegun: Bool = false, canRollBack: Bool = false
  ) {
    let new = GenerationInputs(text: wanted)
    var seen: Set<String> = []
    // This collects the distinct sets of changes that the nodes need, without the changes that
    // apply only to new nodes.
    var distinctChangeSets: Set<Set<GenerationInputs.Change>> = []
    var finished: [NodeSpec] = []
    var unfinished: [NodeSpec] = []
    for (node, inputs, active) in installed {
      guard inputs != wanted else {
        finished.append(node)
        continue
      }
      let old = GenerationInputs(text: inputs)
      let differences = old.changes(to: new).map {
        ($0, Self.verdict(on: $0, old, new, active: active, canRollBack: canRollBack))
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
        changes.append((change, Self.verdict(from: active, to: to, canRollBack)))
      }
      if Self.hasBegun(inputs, to: wanted) { unfinished.append(node) }
      if seen.insert(inputs).inserted {
        let own = differences.filter { if case .newNodesOnly = $0.1 { false } else { true } }
        if distinctChangeSets.insert(Set(own.map(\.0))).inserted {
          isMixed = isMixed || nodes.count > 1
        }
        changes += differences.filter { seen.insert($0.0.description).inserted }
      }
    }
    let foreign = nodes.filter { !generated.contains($0.name) }
    changesForeignNodes = !foreign.isEmpty
    interruptedAgents = unfinished.filter(\.role.isAgent)
    // Masters are upgraded first. So while any master still needs the upgrade, an upgraded agent
    // does not prove that the upgrade has begun and that its initial health check and backup can be
    // skipped.
    let changesMasters = nodes.contains { $0.role == .master }
    let hasForeignMaster = foreign.contains { $0.role == .master }
    let done = finished.filter { generated.contains($0.name) && !hasForeignMaster }
    witness = (unfinished + done).first { $0.role == .master || !changesMasters }?.name
    isBegun = witness != nil || hasBegun && !hasForeignMaster
  }

  private static func verdict(
    on change: GenerationInputs.Change, _ old: GenerationInputs, _ new: GenerationInputs,
    active: DCOSVersion?, canRollBack: Bool
  ) -> Verdict {
    switch change.name {
    case GenerationInputs.unfinished, GenerationInputs.version:
      guard let from = active ?? old.version, let to = new.version, from != to else {
        return .inPlace
      }
      return verdict(from: from, to: to, canRollBack)
    case GenerationInputs.installer:
      return old.version == new.version
        ? .risky("different build of the same version") : .inPlace
    // This keeps `proxy.url` from adding the parameter, so that a cluster that dcosforge up to
    // 0.5.0 installed without it can be repaired before it is upgraded.
    case "use_proxy" where change.old == nil && change.new == "false":
      return .newNodesOnly("it is the default")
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

  /// Returns the verdict on a rollback. The first master that leads with the later version changes
  /// the data that Marathon, Metronome and Mesos have stored.
  private static func rollbackVerdict(
    from: DCOSVersion, to: DCOSVersion, _ canRollBack: Bool
  ) -> Verdict {
    if from.netStateFormat > to.netStateFormat {
      return .forbidden("dcos-net of \(from) stores data that \(to) cannot read")
    }
    return canRollBack
      ? .risky("DC/OS documents no rollback; no master has been leader on \(from) yet")
      : .forbidden(
        "a master may have been leader on \(from), which stores data that \(to) cannot read")
  }

  private static func verdict(from: DCOSVersion, to: DCOSVersion, _ canRollBack: Bool) -> Verdict {
    if to < from { return rollbackVerdict(from: from, to: to, canRollBack) }
    if let refusal = UpgradePaths.refusal(from: from, to: to) { return .forbidden(refusal) }
    guard !UpgradePaths.isDocumented(from: from, to: to) else { return .inPlace }
    let path = UpgradePaths.path(from: from, to: to)?.map(\.description).joined(separator: " → ")
    let avoided = UpgradePaths.avoided(from: from, to: to).map(\.description)
    return .risky(
      "not a documented upgrade path" + (path.map { "; use \($0)" } ?? "")
        + (avoided.isEmpty ? "" : "; avoid \(avoided.joined(separator: ", "))"))
  }

  /// Returns a line such as `resolvers: 8.8.8.8 → 1.1.1.1 (reason)` for each non-nil reason.
  func lines(_ reason: (Verdict) -> String?) -> [String] {
    changes.compactMap { change, verdict in
      reason(verdict).map { "\(change)" + ($0.isEmpty ? "" : " (\($0))") }
    }
  }

  var forbidden: [String] { lines { if case .forbidden(let why) = $0 { why } else { nil } } }
  var risks: [String] { lines { if case .risky(let why) = $0 { why } else { nil } } }
  var unaffected: [String] { lines { if case .newNodesOnly(let why) = $0 { why } else { nil } } }
}
