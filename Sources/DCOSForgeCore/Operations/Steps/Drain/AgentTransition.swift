import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A change of an agent to drained, gone or active, through Mesos's operator API. Decisions are
/// based only on the agent list of a leader that has recovered its registry.
struct AgentTransition {
  let agent: NodeName
  let address: IPv4Address
  /// The agent's Mesos ID, by which a new leader awaits an agent that has its own host name.
  let id: String?
  let failure: String
  /// The advice to append to the error if the transition fails.
  var alternative = ""
  /// Whether a deactivation is recorded in the VM's metadata, so that a later run reverses it.
  var recordsDrain = false
  /// Whether the agent's VM is running. A new leader also awaits an agent that is off, for ten
  /// minutes, but waiting with it would be in vain.
  var canReregister = true

  enum Action {
    case finish
    case send(OperatorCall)
    case wait(Blocker)
    case fail(ForgeError)
  }

  struct Blocker {
    var status: String
    var advice: String

    static func noLeader(_ status: String) -> Blocker {
      Blocker(status: status, advice: "repair the masters")
    }

    static func unregistered(_ name: NodeName) -> Blocker {
      Blocker(
        status: "the agent has not re-registered with the Mesos leader",
        advice: "check \(dcosforge: ["logs", name, "--component", "mesos-agent"])")
    }

    /// Returns the status and advice while a drain waits for the schedulers to acknowledge that
    /// their tasks have ended. `disconnected` names the schedulers that cannot.
    static func draining(disconnected: [String]) -> Blocker {
      let status = "the agent is DRAINING, which Mesos cannot cancel"
      guard !disconnected.isEmpty else {
        return Blocker(
          status: "\(status); waiting for its tasks to stop and their schedulers to acknowledge",
          advice: "check the schedulers (\(dcosforge: "services")) or increase limits.join")
      }
      let names = disconnected.joined(separator: ", ")
      return Blocker(
        status: "\(status); disconnected schedulers cannot acknowledge stopped tasks: \(names)",
        advice:
          "bring \(names) back (\(dcosforge: "diagnose")); if \(dcosforge: "services") lists "
          + "one that is "
          + "gone for good, remove it with `dcos service shutdown ID`, which kills its tasks on all "
          + "agents and bars its ID from returning")
    }
  }

  /// The time after which a drain lists the frameworks to find disconnected schedulers. That list
  /// is O(nodes), so it is read again only while one is disconnected.
  private static let slowDrainThreshold = Duration.seconds(20)

  /// Polls the masters in turn for the leader's agent list, and performs the action from `decide`.
  /// `list` must return a list that was requested after the given moment, or nil if there is none
  /// yet. `decide` receives nil if the leader does not know the agent, and is not called while the
  /// agent is DRAINING or has yet to re-register.
  func run(
    _ context: StepContext, list: (NodeSpec, Moment) async throws(ForgeError) -> AgentsReport?,
    decide: (AgentsReport.Agent?) async -> Action
  ) async throws(ForgeError) {
    let started = context.now
    var round = 0
    var lastCall = started
    var disconnected: [String]?
    var lastListing = started
    var blocker = Blocker.noLeader("no Mesos master has responded")
    var hasResponse = false
    var isDeactivated = false
    func timeout() -> ForgeError {
      ForgeError(
        .timeout, "\(failure) within \(context.limits.join.brief)", on: agent.description,
        observed: blocker.status + (isDeactivated ? "; it is deactivated and gets no tasks" : ""),
        next: [
          .external(.fixNode, "\(blocker.advice), then run \(dcosforge: "up")"),
          .run("diagnose", to: "find the cause"),
        ],
        disposition: .final
      ).addingAdvice(alternative)
    }
    func action(on list: AgentsReport, from master: NodeSpec) async -> Action {
      let listed = list.agents(at: address).first
      isDeactivated = listed?.isDeactivated ?? isDeactivated
      if listed == nil, canReregister, list.awaits(address, id: id) {
        return .wait(.unregistered(agent))
      }
      guard listed?.drain == .draining else { return await decide(listed) }
      if disconnected != [], context.now.since(lastListing) >= Self.slowDrainThreshold,
        let services = try? await context.mesos.services(via: master).services
      {
        lastListing = context.now
        let inactive = services.filter { !$0.isActive }
        disconnected = inactive.prefix(5).map(\.name.cleaned)
        if let old = inactive.first(where: { $0.name == "marathon" }),
          services.contains(where: { $0.isActive && $0.name == old.name })
        {
          return .fail(replacedMarathon(old.id))
        }
      }
      return .wait(.draining(disconnected: disconnected ?? []))
    }
    try await context.wait(timeout: timeout()) { () -> PollResult<Void> in
      let master = context.mesos.master(inRound: round)
      if round > 1 { context.promptMasters(and: [context.spec.node(agent)].compactMap(\.self)) }
      round += 1
      do throws(ForgeError) {
        guard let list = try await list(master, lastCall) else {
          return .pending(blocker.status, timeout())
        }
        guard list.agents != nil else {
          // The response of a master that knows why there is no leader is more informative than the
          // error from a master that is down.
          if list.isFromMaster || !hasResponse { blocker = .noLeader(list.source) }
          hasResponse = hasResponse || list.isFromMaster
          return .pending(blocker.status, timeout())
        }
        hasResponse = true
        switch await action(on: list, from: master) {
        case .finish: return .done(())
        case .fail(let error): return .failed(error)
        case .wait(let awaited): blocker = awaited
        case .send(let call):
          defer { lastCall = context.now }
          if case .deactivate = call, recordsDrain { try await recordDrain(context) }
          try await context.gate.incur(losses(of: call)) { () async throws(ForgeError) in
            _ = try await context.mesos.send(call, via: master)
          }
          if case .deactivate = call { isDeactivated = true }
          blocker = Blocker(
            status: "waiting for the Mesos leader \(list.source) to update the agent's state",
            advice: "increase limits.join")
        }
      } catch {
        guard error.category != .refused else { return .failed(rejected(error)) }
        if !hasResponse || error.category == .step { blocker = .noLeader(error.description) }
      }
      return .pending(blocker.status, timeout())
    }
  }

  private func recordDrain(_ context: StepContext) async throws(ForgeError) {
    let node = NodeSpec(name: agent, role: .agent, address: address)
    guard try await context.drainRecord(of: node) == nil else { return }
    try await context.machines.record(.drained, of: [node])
  }

  private func losses(of call: OperatorCall) -> [Loss.Key] {
    switch call {
    case .deactivate, .reactivate, .update: []
    case .drain: [Loss.Key(.interrupt, .tasks, of: agent)]
    case .markGone: [Loss.Key(.markGone, .agent, of: agent)]
    }
  }

  /// Returns the error for a drain that cannot end, because the agent's tasks belong to `id`, the
  /// Marathon of earlier masters. The new Marathon has another ID and never acknowledges them.
  private func replacedMarathon(_ id: String) -> ForgeError {
    ForgeError(
      .timeout, "stopped waiting: the drain needs a Marathon that was replaced", on: "\(agent)",
      observed: "Mesos lists a disconnected marathon beside the active one; the agent is DRAINING",
      next: [
        .external(
          .fixNode,
          "remove that framework for good, which kills its tasks on all agents, then run "
            + "\(dcosforge: "up")",
          command: .local(["dcos", "service", "shutdown", id]))
      ], disposition: .final
    ).addingAdvice(alternative)
  }

  private func rejected(_ error: ForgeError) -> ForgeError {
    ForgeError(
      .refused, "\(failure): \(error.summary)", on: agent.description, observed: error.observed,
      next: [.external(.fixNode, "fix the cause, then run \(dcosforge: "up")")], disposition: .final
    ).addingAdvice(alternative)
  }
}
