import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// The persistent volumes of an agent whose disks the run erases. Marathon waits forever for such a
/// volume, and starts no other instance, unless it is told to release it (Marathon's
/// `docs/docs/persistent-volumes.md`). From DC/OS 1.13 on it does so by itself, but only for a task
/// that was still running when its agent was marked gone.
struct LostVolumes {
  let node: NodeName
  let address: IPv4Address
  var agentID: String?
  /// The apps that had volumes on the agent, as its VM's metadata records them. A plan that cannot
  /// ask Mesos for the volumes names these apps instead.
  var recordedOwners: [String] = []

  /// The time for which the masters are asked in turn, which outlasts a Marathon election.
  private static let timeout = Duration.seconds(45)
  /// The timeout for asking Marathon which apps a warning should name.
  private static let adviceTimeout = Duration.seconds(10)

  /// Has Marathon release the volumes that the plan lists as lost with a gone agent. `entry` is the
  /// agent as Mesos last listed it. An app instance that is not released gets a warning with the
  /// command that releases it. Throws only if the run is interrupted.
  func release(
    listedAs entry: AgentsReport.Agent?, warnings: [String] = [], _ context: StepContext
  ) async throws(ForgeError) -> StepOutcome {
    guard entry?.volumes.isEmpty != true || !listedVolumes(context).isEmpty else {
      return .changed("marked gone", warnings: warnings)
    }
    // Marathon is about to move an instance that has not ended, and keeps its ID. A call for that
    // ID could therefore hit the new volume.
    @Sendable func waits(_ instance: ResidentInstance) -> Bool {
      instance.hasEnded || !context.spec.dcos.version.releasesVolumesOfGoneAgents
    }
    guard let (released, left) = try await release(where: waits, context) else {
      return .changed("marked gone", warnings: warnings + [adviceWithoutMarathon(context)])
    }
    // Marathon may never hear that the task of an unreachable agent has ended (MESOS-9545).
    let isHeard = entry != nil || context.spec.dcos.version.endsUnreachableTasks
    let stuck = left.filter { waits($0) || !isHeard }
    return .changed(
      "marked gone" + (released.isEmpty ? "" : "; released \(released.joined(separator: ", "))"),
      warnings: warnings + advice(for: stuck, context))
  }

  /// Has Marathon release the volumes of an agent that cannot be marked gone, and whose disks are
  /// about to be erased. `warnings` explain why it is not gone.
  func release(notGone warnings: [String], _ context: StepContext) async throws(ForgeError)
    -> StepOutcome
  {
    guard let (released, left) = try await release(where: { _ in true }, context) else {
      return .unchanged("not marked gone", warnings: warnings + [adviceWithoutMarathon(context)])
    }
    let warnings = warnings + advice(for: left, context)
    return released.isEmpty
      ? .unchanged("not marked gone", warnings: warnings)
      : .changed("released \(released.joined(separator: ", "))", warnings: warnings)
  }

  /// Releases the agent's instances that wait, and whose volumes the operator has agreed to lose.
  /// Returns their apps and all instances that remain, or nil if Marathon does not respond.
  private func release(
    where waits: @escaping @Sendable (ResidentInstance) -> Bool, _ context: StepContext
  ) async throws(ForgeError) -> (released: [String], left: [ResidentInstance])? {
    let listed = listedVolumes(context)
    let unlisted = Loss.Key(.erase, .data, of: node)
    let owners = context.gate.declares(unlisted) ? recordedOwners : []
    let sent = Locked<Set<ResidentInstance>>([])
    let left = try await ask(for: Self.timeout, context) { (master) async throws(ForgeError) in
      let instances = try await context.mesos.residentInstances(via: master)
      let due = instances.filter {
        $0.agentID == agentID && waits($0)
          && (listed.isSuperset(of: $0.volumes) || owners.contains($0.owner))
      }
      guard !due.isEmpty else { return instances }
      let losses = due.flatMap(\.volumes).map {
        listed.contains($0) ? Loss.Key(.erase, .volume($0), of: node) : unlisted
      }
      sent.withLock { $0.formUnion(due) }
      return try await context.gate.incur(losses) { () async throws(ForgeError) in
        try await context.mesos.residentInstances(afterReleasing: due, via: master)
      }
    }
    guard let left else { return nil }
    let held = Set(left.flatMap(\.volumes))
    let forgotten = sent.withLock(\.self).filter { held.isDisjoint(with: $0.volumes) }
    return (Set(forgotten.map(\.owner)).sorted(), left)
  }

  /// Returns warnings of the apps that will wait for the volumes of an agent not marked gone.
  func advice(_ context: StepContext) async throws(ForgeError) -> [String] {
    guard agentID != nil || !listedVolumes(context).isEmpty else { return [] }
    let instances = try await ask(for: Self.adviceTimeout, context) {
      (master) async throws(ForgeError) in try await context.mesos.residentInstances(via: master)
    }
    return instances.map { advice(for: $0, context) } ?? [adviceWithoutMarathon(context)]
  }

  /// Returns the warnings for the agents whose `disks` were erased by a plan that does not mark
  /// them gone, as with `wipe --force`.
  static func advice(afterErasing disks: [VolumeID], _ context: StepContext)
    async throws(ForgeError) -> [String]
  {
    var warnings: [String] = []
    let nodes = Set(disks.compactMap(context.gate.owner))
    // One timeout covers all agents, which may be many.
    let context = context.limited(to: adviceTimeout * 2)
    for node in context.spec.nodes where nodes.contains(node.name) && keepsMarathon(context) {
      guard !context.gate.dataLosses(on: node.name).isEmpty,
        !context.gate.declares(Loss.Key(.markGone, .agent, of: node.name))
      else { continue }
      let volumes = Self(node: node.name, address: node.address)
      warnings +=
        volumes.listedVolumes(context).isEmpty
        ? [volumes.adviceWithoutMarathon(context)] : try await volumes.advice(context)
    }
    return warnings
  }

  /// Returns false if the run wipes all masters, so that no app is left to wait for a volume.
  private static func keepsMarathon(_ context: StepContext) -> Bool {
    !context.spec.nodes(.master).allSatisfy { context.blueprint.request.erasesDisks(of: $0.name) }
  }

  /// Returns the IDs of the volumes that the operator has agreed to lose.
  private func listedVolumes(_ context: StepContext) -> Set<String> {
    Set(
      context.gate.dataLosses(on: node).compactMap {
        if case .volume(let id) = $0.key.object { id } else { nil }
      })
  }

  private func ask(
    for limit: Duration, _ context: StepContext,
    _ query: @escaping @Sendable (NodeSpec) async throws(ForgeError) -> [ResidentInstance]
  ) async throws(ForgeError) -> [ResidentInstance]? {
    guard Self.keepsMarathon(context) else { return [] }
    let timeout = ForgeError(.timeout, "Marathon does not respond", on: node.description)
    // Half of the step's time is left over, so that Marathon cannot make the step fail.
    let context = context.ignoringStop.limited(
      to: min(limit, context.deadline.since(context.now) / 2))
    do throws(ForgeError) {
      return try await withDeadline(context.deadline, on: context.forge.clock, expired: { timeout })
      { () async throws(ForgeError) in
        var round = 0
        return try await context.wait(timeout: timeout) { () -> PollResult<[ResidentInstance]> in
          defer { round += 1 }
          do throws(ForgeError) {
            return .done(try await query(context.mesos.master(inRound: round)))
          } catch {
            return .pending(error.summary, timeout)
          }
        }
      }
    } catch {
      guard error.category != .interrupted else { throw error }
      return nil
    }
  }

  private func advice(for instances: [ResidentInstance], _ context: StepContext) -> [String] {
    let listed = listedVolumes(context)
    // The address alone proves nothing, because a new agent may have it.
    return instances.filter {
      agentID != nil && $0.agentID == agentID
        || $0.host == address.description && !listed.isDisjoint(with: $0.volumes)
    }.map { instance in
      guard !instance.isPod || context.spec.dcos.version.wipesPodInstances else {
        return "pod \(instance.owner) waits for its persistent volume on \(node); before DC/OS "
          + "1.11.5, Marathon cannot release a single instance: upgrade, or create the pod again, "
          + "which erases the volumes of all its instances, also on healthy agents"
      }
      // The advice has a condition, because once Marathon has moved the instance, the task's old ID
      // still selects it, and the command would wipe the new volume.
      let (kind, condition, place) =
        instance.isPod
        ? (
          "pod", "the instance is still on agent \(instance.agentID?.escaped ?? "")", " on a master"
        )
        : ("app", "`dcos marathon task list` still shows \(instance.id)", "")
      return "\(kind) \(instance.owner) waits for its persistent volume on \(node); if "
        + "\(condition), start it with an empty one: run "
        + "\(command: instance.releaseCommand)\(place)"
    }
  }

  private func adviceWithoutMarathon(_ context: StepContext) -> String {
    let apps = Set(context.gate.dataLosses(on: node).compactMap(\.app)).sorted()
    let subject = apps.isEmpty ? "apps" : apps.joined(separator: ", ")
    return "\(subject) may wait for persistent volumes on \(node); to start an instance with "
      + "empty ones, find its task at \(address) with `dcos marathon task list`, and run "
      + "`dcos marathon task stop --wipe TASK`, which erases whatever volumes that task has"
  }
}
