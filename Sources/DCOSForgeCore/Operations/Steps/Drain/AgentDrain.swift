import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// The way in which every step takes an agent out of service: it closes the agent, kills each
/// replica once ``DrainLedger`` allows, and has Mesos end the rest.
struct AgentDrain {
  let agent: NodeSpec
  /// Whether a later run reopens the agent. A step with a record of its own does that itself.
  var recordsDrain = true
  /// Whether the agent goes down right away, so that one without tasks need not be closed.
  var isBrief = false
  /// Whether the Mesos agent is stopped if nothing else keeps tasks away.
  var holdsAgent = false
  /// Whether a failure removes the record of `drain`, which this run has made.
  var withdrawsRecord = false
  /// The advice to append to an error of Mesos.
  var alternative = ""

  private var maintenance: AgentMaintenance {
    AgentMaintenance(agent: agent, recordsDrain: recordsDrain, alternative: alternative)
  }

  private var watch: DrainWatch { DrainWatch(agent: agent.name) }

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    guard context.id.kind.has(.drainsAgent) else {
      throw ForgeError(
        .internalFault, "declares no drain", on: "\(context.id)", disposition: .final)
    }
    guard let departure = context.drains.departures[agent.name] else {
      return .unchanged("no tasks to end")
    }
    let ledger = context.drains.ledger
    if let failure = watch.abandonment(context) { throw failure }
    ledger.withLock { $0.begin(departure) }
    let outcome = try await empty(departure, context)
    let warnings = ledger.withLock { $0.markEmptied(departure) } + outcome.warnings
    return outcome.isChanged
      ? .changed(outcome.text, warnings: warnings) : .unchanged(outcome.text, warnings: warnings)
  }

  /// Waits, once the agent is back, until the workloads that it has disturbed are as they were.
  /// Returns warnings.
  func finish(_ context: StepContext) async throws(ForgeError) -> [String] {
    guard let departure = context.drains.departures[agent.name] else { return [] }
    let ledger = context.drains.ledger
    ledger.withLock { $0.markReturned(departure) }
    var warnings: [String] = []
    if ledger.withLock({ $0.hasTakenMembers(departure) }) {
      let start = context.wallSeconds
      warnings = try await watch("has not recovered", context) {
        $0.recovery(of: departure, $1, since: start, at: context.wallSeconds)
      }
    }
    ledger.withLock { $0.end(departure) }
    return warnings
  }

  /// Reopens the agent after a failure or an interruption, and says in the error how that went.
  func reopening(after error: ForgeError, _ context: StepContext) async -> ForgeError {
    let context = context.ignoringStop.limited(to: .seconds(60))
    let notice: String
    do throws(ForgeError) {
      if withdrawsRecord { try await context.machines.record(.takenBack, of: [agent]) }
      let metadata = try await context.machines.findVM(of: agent.name)?.metadata
      // Without a record, the agent was not closed, or an operator has closed it.
      guard metadata?.drain == nil, metadata?.has(.reactivation) != false || !recordsDrain else {
        return error
      }
      try await maintenance.reopen(context)
      notice = "\(agent.name) takes tasks again"
    } catch {
      notice = "\(agent.name) takes no tasks until the next \(dcosforge: "up")"
    }
    // The error of an interrupted step is not shown.
    context.progress(notice)
    return error.addingAdvice(notice)
  }

  private func empty(_ departure: Departure, _ context: StepContext) async throws(ForgeError)
    -> (text: String, isChanged: Bool, warnings: [String])
  {
    let request = context.blueprint.request
    guard let state = try await firstState(departure, context) else {
      let warning = "\(agent.name) has stopped responding, so its replicas were not moved"
      return (
        "not drained: the agent does not respond", false, departure.isServing ? [warning] : []
      )
    }
    if isBrief, state.running.isEmpty { return ("no tasks", false, []) }
    if request.force || request.allowsDowntime, await context.listedAgents(id: state.id) == nil {
      return ("not drained", false, ["\(agent.name) was not drained: Mesos has no leader"])
    }
    let asks = context.spec.asksMarathon
    var warnings: [String] = []
    let closing: (entry: AgentsReport.Agent, isClosed: Bool)?
    do throws(ForgeError) {
      // An agent that waits for its turn stays open, because the other one may need its room.
      if asks, departure.returns, context.spec.batchSize > 1 {
        warnings = try await watch("cannot be judged", context) { $0.claim(departure, $1) }
      }
      closing = try await maintenance.close(id: state.id, context)
      if asks, let closing {
        warnings += try await watch("cannot spare a member", context) {
          $0.evict(departure, isClosed: closing.isClosed, $1, at: context.wallSeconds)
        }
        try await awaitWipedTasks(context)
      }
    } catch {
      // A drain that Mesos has begun cannot be canceled, and without a leader nothing can be.
      guard error.category == .interrupted || error.code == .drainGaveUp || withdrawsRecord else {
        throw error
      }
      throw await reopening(after: error, context)
    }
    guard let (entry, isClosed) = closing else { return ("not registered with Mesos", false, []) }
    guard !departure.endsOnlyDocker else { return ("drained", true, warnings) }
    guard !departure.erasesVolumes || entry.volumes.isEmpty else {
      return ("drained, except for the tasks with persistent volumes", true, warnings)
    }
    let left = try await liveState(context)?.runningNames ?? []
    let lacksScheduler = context.drains.ledger.withLock {
      $0.agentsWithoutScheduler.contains(agent.address)
    }
    if entry.canDrain, !lacksScheduler {
      guard !left.isEmpty else { return ("drained", true, warnings) }
      if try await maintenance.drain(entry, context) {
        if context.spec.dcos.version.dropsTaskAfterDrain, departure.returns || holdsAgent {
          warnings.append(
            "before DC/OS 2.0.5, \(agent.name) may drop the first task that it gets (MESOS-10118)")
        }
        return ("drained", true, warnings)
      }
    }
    if holdsAgent, !isClosed { try await maintenance.hold(context) }
    if holdsAgent, !left.isEmpty {
      let cause =
        if !entry.canDrain {
          "DC/OS before 2.0 cannot empty an agent"
        } else if lacksScheduler {
          "Mesos cannot empty an agent while the scheduler of a task is away"
        } else {
          "Mesos does not empty an agent that has a maintenance window"
        }
      warnings.append(
        "\(cause), so these tasks run on \(agent.name) until it is shut down: "
          + left.sorted().map(\.excerpt).brief
      )
    }
    return (
      left.isEmpty ? "drained" : "drained, except for \(left.count.of("task"))", true, warnings
    )
  }

  /// Returns the agent's own state, or nil if it is dead. Mesos lists it for five more minutes.
  private func liveState(_ context: StepContext) async throws(ForgeError) -> AgentStateReport? {
    if agent.existing == nil, try await context.machines.vm(of: agent).record.state != .running {
      return nil
    }
    // A master is asked first, because the node's SSH may be what the run has to repair.
    if let state = try? await context.mesos.liveState(of: agent) { return state }
    return context.hasKey(for: agent) ? try? await context.mesos.state(of: agent) : nil
  }

  /// Waits briefly for an agent on which the plan saw replicas serve, because they outlive a
  /// restart of the Mesos agent.
  private func firstState(_ departure: Departure, _ context: StepContext) async throws(ForgeError)
    -> AgentStateReport?
  {
    let start = context.now
    let error = watch.stopped("the Mesos agent does not respond", "")
    return try await context.wait(timeout: error) {
      let state: AgentStateReport?
      do throws(ForgeError) { state = try await liveState(context) } catch { return .failed(error) }
      if let state, !state.id.isEmpty { return .done(state) }
      return departure.isServing && context.now.since(start) < .seconds(30)
        ? .pending("the Mesos agent does not respond", error) : .done(nil)
    }
  }

  /// Waits for the end of the replicas that Marathon has forgotten, so that no shutdown cuts their
  /// grace period short.
  private func awaitWipedTasks(_ context: StepContext) async throws(ForgeError) {
    let wiped = context.drains.ledger.withLock { $0.wipedTasks[agent.address, default: []] }
    guard !wiped.isEmpty else { return }
    let error = watch.stopped("a replica does not end", "")
    try await context.limited(to: context.limits.join).wait(timeout: error) {
      () -> PollResult<Void> in
      let state: AgentStateReport?
      do throws(ForgeError) { state = try await liveState(context) } catch { return .failed(error) }
      let hasEnded = state.map { wiped.isDisjoint(with: $0.running.union($0.stopping)) } ?? true
      return hasEnded ? .done(()) : .pending("a replica is stopping", error)
    }
  }
}
