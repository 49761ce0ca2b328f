import ForgeDCOS
import ForgeHealth
package import ForgeModel

/// The checks that protect a running cluster from a request, in the order of their evaluation.
///
/// - `selection` refuses nodes that the command cannot apply to, before anything is read.
/// - `metadata` refuses while the stored lifecycle of a VM or a kept disk makes no sense.
/// - `keys` refuses a request that has to log in without the SSH keys that it needs.
/// - `hypervisors` refuses work that conflicts with what an unreachable hypervisor may have.
///   `--force` skips only its check that most masters' hosts are reachable.
/// - `lastCopy` refuses to power off a VM that holds the last copy of a deleted disk or backing
///   file, or whose pool cannot be listed.
/// - `recoveredInstaller` refuses to erase the last nodes that an unverified installer came from.
/// - `masterQuorum` refuses to take down a master that the others cannot spare, and a restart while
///   most masters are off.
/// - `agentQuorum` refuses an `up`, a `restart` or a reinstalling `wipe` that takes an agent down
///   without a quorum.
/// - `rejoin` refuses a reinstalling `wipe` whose node could not be installed.
/// - `runningProgram` refuses to shut a node down while a command or script of the operator's runs.
enum Guard: CaseIterable {
  case selection, metadata, keys, hypervisors, lastCopy, recoveredInstaller
  case masterQuorum, agentQuorum, rejoin, runningProgram

  var isSkippedByForce: Bool {
    switch self {
    case .selection, .metadata, .hypervisors: false
    case .keys, .lastCopy, .recoveredInstaller, .masterQuorum, .agentQuorum, .rejoin: true
    case .runningProgram: true
    }
  }
}

/// The evaluation of every ``Guard`` against one plan.
struct Guards {
  let inventory: ClusterInventory
  /// The cluster as it is now. Unlike `inventory`, it lacks the changes to the VMs' metadata that
  /// the run is about to write.
  let observed: ObservedCluster
  let plan: Plan

  private var spec: ClusterSpec { inventory.spec }
  private var request: Request { inventory.request }
  private var commitsWipe: Bool { if case .wipe? = plan.commit { true } else { false } }

  var refusal: ForgeError? { Guard.allCases.compactMap(refusal).first }

  private func refusal(by kind: Guard) -> ForgeError? {
    let blueprint = inventory.blueprint
    let availability = AvailabilityGuards(plan, blueprint, observed)
    if request.force, kind.isSkippedByForce { return nil }
    return switch kind {
    case .selection: request.selectionRefusal(spec, replacing: inventory.replacement.nodes)
    case .metadata: observed.flawRefusal(of: spec)
    case .hypervisors: hypervisorRefusal
    // Without the cluster's SSH keys, a wipe could drain no agent, and the remaining nodes would
    // have different keys than the new ones.
    case .keys: (commitsWipe ? inventory.ownership.obstacle : missingKey)?.asRefusal
    case .lastCopy: lastCopyRefusal
    case .recoveredInstaller:
      commitsWipe
        ? blueprint.unverifiedInstallerRefusal(wiping: inventory.replacement.nodes, observed) : nil
    case .masterQuorum: masterRefusal ?? availability.resizeRefusal
    case .agentQuorum: availability.agentRefusal
    case .rejoin: availability.rejoinRefusal
    case .runningProgram: runningProgramRefusal
    }
  }

  private var running: Set<NodeName> {
    Set(inventory.owned.filter(\.record.state.isOn).map(\.metadata.node))
  }
  private var unlocated: Set<NodeName> { Set(observed.unlocatedNodes(of: spec).map(\.name)) }

  private func includesAllVMs(_ nodes: [NodeName]) -> Bool {
    Set(nodes).isSuperset(of: spec.nodes.filter { $0.existing == nil }.map(\.name))
  }

  private func masters(among nodes: some Sequence<NodeName>) -> [NodeName] {
    spec.nodes(.master).map(\.name).filter(nodes.contains)
  }

  private var lastCopyRefusal: ForgeError? {
    let losses = plan.losses
    let erased = Set(losses.compactMap(\.erasedDisk))
    let stopping = losses.filter { $0.key.kind == .powerOff }.compactMap {
      $0.key.node.flatMap(inventory.vm)
    }
    let reviews = stopping.map { MissingDiskReview($0, inventory) }
    let known = reviews.filter { !erased.isSuperset(of: $0.storage.disksWithMissingFiles) }
      .compactMap(\.lastCopyError).first
    guard known == nil, plan.refusals.isEmpty else { return known }
    return reviews.lazy.compactMap { $0.unlistedPoolError(ignoring: erased) }.first
  }

  /// An error if the request has to log in to a node whose SSH keys are missing. A restart and a
  /// snapshot end with a login, and stopping a master starts with one to check the quorum.
  private var missingKey: ForgeError? {
    let missing = inventory.blueprint.wanted.keys.missing
    return switch request.action {
    case .power(.restart, let nodes),
      .power(.stop, let nodes) where !includesAllVMs(nodes) && !masters(among: nodes).isEmpty:
      nodes.compactMap { missing[$0] }.first
    // An unfinished restore may have reverted some VMs to the host keys from before a rotation.
    case .snapshot(.restore, _)
    where inventory.owned.contains(where: { $0.metadata.pendingSnapshotRestore != nil }): nil
    case .snapshot(.create, _), .snapshot(.restore, _): missing.min { $0.key < $1.key }?.value
    default: nil
    }
  }

  private var hypervisorRefusal: ForgeError? {
    guard !observed.unreachable.isEmpty else { return nil }
    let hidden = masters(among: unlocated).map(\.description)
    switch request.action {
    case .restore where !hidden.isEmpty:
      return observed.hostError("a restore needs the hypervisor of every master", on: hidden)
    case .deleteDisks(let disks):
      let shared = disks.filter { $0.pool != inventory.blueprint.identity.poolName }.map(\.name)
      return shared.isEmpty
        ? nil : observed.hostError("may be in use on an unreachable hypervisor", on: shared)
    case .power(_, let nodes) where unlocated.isSuperset(of: nodes): return plan.skipped
    case .power(.restart, _): break
    case .power(.stop, let nodes)
    where !includesAllVMs(nodes) && !running.isDisjoint(with: masters(among: nodes)): break
    default: return nil
    }
    // Two runs that reach disjoint sets of hypervisors could each take a master down. Requiring a
    // majority of the masters' VMs to be reachable lets only one run proceed.
    let vms = spec.nodes(.master).count { $0.existing == nil }
    guard !request.force, !hidden.isEmpty, hidden.count * 2 >= vms else { return nil }
    var refusal = observed.hostError("too many masters on unreachable hypervisors", on: hidden)
    refusal.next.append(.retry("skip the quorum guard", with: "--force"))
    return refusal
  }

  private var masterRefusal: ForgeError? {
    if case .power(.restart, let nodes) = request.action, let refusal = stoppedRefusal(nodes) {
      return refusal
    }
    guard let quorum = observed.quorum else { return nil }
    if commitsWipe {
      let isGuarded = plan.refusals.isEmpty && (request.command == .wipe || !plan.rebuildsMasters)
      return isGuarded ? quorum.refusal(wiping: Array(inventory.replacement.nodes), of: spec) : nil
    }
    guard case .power(let action, let nodes) = request.action else {
      let going = masters(among: request.rebooting)
      guard let first = going.first, var refusal = quorum.refusal(stopping: going, of: spec) else {
        return nil
      }
      refusal.note = "check first whether they serve at the other address"
      refusal.next = [.run(["restart", first, "--force"], to: "reboot one all the same")]
      return refusal
    }
    // A VM that may be on an unreachable hypervisor is assumed to be running.
    let selected = Set(nodes)
    let on = running.union(unlocated)
    let order = observed.masterOrder
    let going = order.filter(selected.contains)
    guard action == .stop else {
      // Before a restart of several nodes begins, only ZooKeeper and the network paths are
      // checked. The masters' other databases are waited for later, by each step of the restart.
      guard order.count > 1, let first = going.first(where: { !unlocated.contains($0) }),
        on.contains(first)
      else { return nil }
      return quorum.refusal(restarting: first, of: spec)
    }
    // No quorum is needed if every master and agent is being stopped or is already off.
    let stopsAllMembers = spec.members.allSatisfy {
      selected.contains($0.name) || $0.existing == nil && !on.contains($0.name)
    }
    return stopsAllMembers || includesAllVMs(nodes) && going.count == order.count
      ? nil : quorum.refusal(stopping: going, of: spec)
  }

  /// Refuses a restart while most masters are off, because rejoining requires a quorum.
  private func stoppedRefusal(_ nodes: [NodeName]) -> ForgeError? {
    let masters = spec.nodes(.master)
    let off = masters.filter { $0.existing == nil && !running.contains($0.name) }
    guard off.count > masters.count / 2, nodes != [spec.bootstrap?.name] else { return nil }
    return ForgeError(
      .refused, "cannot be restarted while most masters are off", on: spec.name,
      observed: "shut off: " + off.map(\.name.description).joined(separator: ", "),
      next: [.run("start")], disposition: .final)
  }
}

extension Request {
  /// Returns a refusal if the request cannot apply to its nodes, whatever their state.
  package func selectionRefusal(_ spec: ClusterSpec, replacing nodes: Set<NodeName>) -> ForgeError?
  {
    let existing = spec.existingNodes.map(\.name)
    if case .restore = action { return spec.unsupported }
    if let refusal = drainRefusal(spec) { return refusal }
    if case .power(let action, let names) = action, let node = existing.first(where: names.contains)
    {
      return ForgeError(
        .refused, "cannot \(action.rawValue) a machine that dcosforge did not create",
        on: node.description,
        next: [
          .external(
            .fixNode, "use its own hypervisor, or log in", command: .dcosforge(["ssh", node]))
        ],
        disposition: .final)
    }
    let erased = existing.filter(nodes.union(keepingDataDisks + undoing).contains)
    guard erased.isEmpty else {
      return ForgeError(
        .refused, "cannot reimage a machine that dcosforge did not create",
        on: erased.map(\.description).joined(separator: ", "),
        observed: "an existing machine in the cluster file", next: [.reimageMachine],
        disposition: .final)
    }
    return keepingDataDisks.first { spec.node($0)?.role.isAgent == false }.map { other in
      ForgeError(
        .refused, "only agents can keep their data disks", on: other.description,
        observed:
          "a master gets its data from the others, and the bootstrap node generates its own",
        next: [.external(.changeArguments, "select only agents"), .wipe(other.description)],
        disposition: .final)
    }
  }
}

extension Request {
  fileprivate func drainRefusal(_ spec: ClusterSpec) -> ForgeError? {
    let nodes = drainTargets.compactMap(spec.node)
    if let other = nodes.first(where: { !$0.role.isAgent }) {
      return ForgeError(
        .refused, "only agents can be drained", on: "\(other.name)",
        observed: "a \(other.role.rawValue) node runs no tasks",
        next: [.external(.changeArguments, "select only agents")], disposition: .final)
    }
    guard case .drain = action, let machine = nodes.first(where: { $0.existing != nil }) else {
      return nil
    }
    return ForgeError(
      .refused, "cannot drain a machine that dcosforge did not create", on: "\(machine.name)",
      observed: "a drain is recorded in the VM's metadata",
      next: [.external(.useOtherTool, "from DC/OS 2.0 on, use `dcos node deactivate`")],
      disposition: .final)
  }
}
