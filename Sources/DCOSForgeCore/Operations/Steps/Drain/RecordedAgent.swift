import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// An agent identified by the Mesos ID in its VM's metadata, because Mesos may have stopped listing
/// its address. `MARK_AGENT_GONE` accepts an agent that is unreachable or already gone (Apache
/// Mesos `src/master/http.cpp`, `_markAgentGone`).
struct RecordedAgent {
  let metadata: VMMetadata
  /// Whether the agent's disks are erased right after this, and not in the step `erase-disks`.
  let erasesNow: Bool

  /// The timeout for marking one agent gone before its kept disks are erased.
  private static let keptDiskTimeout = Duration.seconds(30)
  private static let staleTasksWarning =
    "before DC/OS 2.0, the tasks of a gone agent may stay unreachable until the leading master "
    + "is restarted (MESOS-9545)"

  private enum Answer {
    /// An agent that is marked gone, with its entry if Mesos still listed it.
    case gone(AgentsReport.Agent?)
    /// An agent that a new leader waits for. If it were marked gone, that wait would never end
    /// (`Master::markGone`).
    case awaited
    case unknown, inUse
  }

  /// Marks the agent gone, and has Marathon release its persistent volumes. If that is impossible
  /// or unsafe, the outcome has a warning instead.
  func markGone(within limit: Duration? = nil, _ context: StepContext) async throws(ForgeError)
    -> StepOutcome
  {
    let node = metadata.node
    let volumes = LostVolumes(
      node: node, address: metadata.address, agentID: metadata.agentID,
      recordedOwners: metadata.lifecycle.volumeOwners ?? [])
    guard let id = metadata.agentID else {
      if metadata.awaitsInstallation { return .unchanged("not registered with Mesos") }
      let warnings = StepOutcome.notMarkedGone(node).warnings
      return .unchanged("not marked gone", warnings: warnings + (try await volumes.advice(context)))
    }
    let reason: String
    switch try await markGone(id, limit.map(context.limited) ?? context) {
    case .gone(let entry):
      let mayLeaveStaleTasks = entry == nil && !context.spec.dcos.version.endsUnreachableTasks
      return try await volumes.release(
        listedAs: entry, warnings: mayLeaveStaleTasks ? [Self.staleTasksWarning] : [], context)
    case .inUse: return .notMarkedGone(node, "a live agent has its ID \(id)")
    case .awaited: reason = "the new Mesos leader still waits for \(id)"
    case .unknown: reason = "Mesos does not know \(id)"
    }
    // An undo could still bring the agent back, and Marathon would destroy a released volume.
    guard erasesNow else {
      context.postponedAgents.withLock { $0.append(metadata) }
      return .unchanged("postponed until its disks are erased: \(reason)")
    }
    let warning =
      "\(node) is not marked gone: \(reason); if its tasks stay unreachable, "
      + "run `dcos node decommission` with that ID, after which it can never return and "
      + "its persistent volumes are lost"
    return try await volumes.release(notGone: [warning], context)
  }

  private func markGone(_ id: String, _ context: StepContext) async throws(ForgeError) -> Answer {
    var round = 0
    return try await context.wait(timeout: timeout("")) { () -> PollResult<Answer> in
      let master = context.mesos.master(inRound: round)
      if round > 0 { context.promptMasters() }
      round += 1
      do throws(ForgeError) {
        let list = try await context.mesos.agents(via: master, id: id)
        guard let listed = list.agents else { return .pending(list.source, timeout(list.source)) }
        // A name from `MESOS_HOSTNAME` does not show that an awaited agent is on another node.
        let awaited = list.awaited.compactMap(\.hostname).filter { IPv4Address($0) != nil }
        let hosts = listed.map(\.hostname) + awaited
        let isInUse =
          listed.contains(where: \.isActive) || hosts.contains { $0 != "\(metadata.address)" }
        if isInUse { return .done(.inUse) }
        if !list.awaited.isEmpty { return .done(.awaited) }
        let isKnown = try await context.gate.incur([Loss.Key(.markGone, .agent, of: metadata.node)])
        {
          () async throws(ForgeError) in
          try await context.mesos.send(.markGone(agent: id), via: master)
        }
        return .done(isKnown ? .gone(listed.first) : .unknown)
      } catch {
        return error.category == .refused
          ? .failed(error) : .pending(error.summary, timeout(error.description))
      }
    }
  }

  /// Marks the agents of kept disks gone. A failure only warns, so the disks can still be erased.
  static func markGone(
    _ vmMetadata: [VMMetadata], erasesNow: Bool = true, _ context: StepContext
  ) async throws(ForgeError) -> StepOutcome {
    var isChanged = false
    var warnings: [String] = []
    for (index, metadata) in vmMetadata.enumerated() {
      do throws(ForgeError) {
        let outcome = try await Self(metadata: metadata, erasesNow: erasesNow)
          .markGone(within: keptDiskTimeout, context)
        if case .changed = outcome { isChanged = true }
        warnings += outcome.warnings
      } catch {
        guard error.category != .interrupted else { throw error }
        for metadata in vmMetadata[index...] {
          let reason = "Mesos is unavailable" + (metadata.agentID.map { " (agent ID \($0))" } ?? "")
          warnings += StepOutcome.notMarkedGone(metadata.node, reason).warnings
        }
        break
      }
    }
    return isChanged
      ? .changed("marked gone", warnings: warnings)
      : .unchanged("not marked gone", warnings: warnings)
  }

  private func timeout(_ observed: String) -> ForgeError {
    ForgeError(
      .timeout, "could not be marked gone", on: metadata.node.description, observed: observed,
      next: [.run("diagnose", to: "repair the masters")],
      note: "then run \(dcosforge: "up"); a wipe with --force skips this",
      disposition: .final)
  }
}

extension StepContext {
  /// Returns the leader's agents, or the one with that ID, through the first master that has them.
  func listedAgents(id: String? = nil) async -> AgentsReport? {
    for master in spec.nodes(.master) {
      if let list = try? await mesos.agents(via: master, id: id), list.agents != nil { return list }
    }
    return nil
  }
}
