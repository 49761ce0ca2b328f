import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol

/// This decides which nodes need an upgrade because they were installed with another DC/OS version,
/// installer or configuration than the wanted one, and whether each change is allowed.
package struct UpgradeDecision: Sendable {
  /// A verdict says whether a changed DC/OS version, installer, parameter or file may be applied to
  /// running nodes. Its associated value gives the reason.
  enum Verdict: Hashable, Sendable {
    /// DC/OS documents that the change can be applied to running nodes.
    case inPlace
    /// The change is applied only if the operator passes `--accept-risk`.
    case risky(String)
    /// The change affects only nodes that are installed later.
    case newNodesOnly(String)
    /// The change cannot be applied to a running cluster.
    case forbidden(String)
  }

  /// These nodes need the upgrade. They are in the order of the cluster file.
  private(set) var nodes: [NodeSpec] = []
  /// The nodes that need the upgrade currently run these DC/OS versions.
  private(set) var releases: Set<DCOSVersion> = []
  /// This is true if an earlier run has already passed the health check and taken the backup that
  /// precede the upgrade.
  private(set) var isBegun = false
  /// This node's record of its DC/OS installation shows that an earlier run has already begun the
  /// upgrade.
  private(set) var witness: NodeName?
  /// These agents were interrupted during an upgrade, and only finishing the upgrade can make them
  /// healthy.
  private(set) var interruptedAgents: [NodeSpec] = []
  /// This is true if a node that needs the upgrade runs an installation that dcosforge did not
  /// generate.
  private(set) var changesForeignNodes = false
  private(set) var changes: [(change: GenerationInputs.Change, verdict: Verdict)] = []
  /// This is true if the nodes that need the upgrade do not all need the same changes.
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

  /// Returns whether one change to DC/OS's version, installer or configuration may be applied to
  /// running nodes.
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

  /// Returns the verdict on a rollback to an earlier DC/OS version. The first master that leads
  /// with the later version changes the data that Marathon, Metronome and Mesos have stored.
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

  /// Returns a line such as `resolvers: 8.8.8.8 → 1.1.1.1 (reason)` for each change for which
  /// `reason` does not return nil.
  func lines(_ reason: (Verdict) -> String?) -> [String] {
    changes.compactMap { change, verdict in
      reason(verdict).map { "\(change)" + ($0.isEmpty ? "" : " (\($0))") }
    }
  }

  /// Each element describes a DC/OS configuration or version change that cannot be applied to
  /// running nodes.
  var forbidden: [String] { lines { if case .forbidden(let why) = $0 { why } else { nil } } }
  /// Each element describes a DC/OS configuration or version change that is applied only with
  /// `--accept-risk`.
  var risks: [String] { lines { if case .risky(let why) = $0 { why } else { nil } } }
  /// Each element describes a DC/OS configuration change that takes effect only on newly installed
  /// nodes.
  var unaffected: [String] { lines { if case .newNodesOnly(let why) = $0 { why } else { nil } } }
}
