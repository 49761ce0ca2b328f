import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// A step that waits until the Mesos leader lists the agent with resources, as active unless
/// someone keeps it deactivated.
struct JoinStep: Step {
  let agent: NodeSpec

  /// The CPU time that one poll takes on the agent, as measured in the lab.
  private static let pollCost = Duration.milliseconds(30)

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    if context.drains.records[agent.name] != nil, try await context.drainRecord(of: agent) != nil {
      guard context.spec.dcos.version.drainsAgents else {
        return .unchanged("drained, so the Mesos agent may be stopped")
      }
      try await AgentMaintenance(agent: agent).replaceHoldByWindow(context)
    }
    var round = 0
    var watch = context.faultWatch
    // In a large cluster, frequent polls would take the host's CPUs from the nodes that still boot.
    let share = min(Self.pollCost * context.spec.nodes.count, .seconds(1))
    let interval = max(StepContext.pollInterval, share)
    return try await context.wait(timeout: timeout(context), minInterval: interval) {
      defer { round += 1 }
      switch await status(via: context.mesos.master(inRound: round), context.mesos) {
      case .joined(let evidence): return .done(.unchanged(evidence))
      case .notYet(let status):
        context.promptMasters(and: [agent])
        return await watch.pending(
          status, timeout(context, observed: status),
          failing: [HealthCause(node: agent.name, component: .mesosAgent)])
      }
    }
  }

  /// Waits until the leader lists the agent's ID as active or deactivated, and returns its state.
  /// Asking only the agent is not enough, because one that is marked gone also responds between
  /// restarts.
  func registeredState(
    _ context: StepContext, advice: String = ""
  ) async throws(ForgeError) -> AgentStateReport {
    var round = 0
    var status = ""
    func failure() -> ForgeError { timeout(context, observed: status).addingAdvice(advice) }
    return try await context.wait(timeout: failure()) { () -> PollResult<AgentStateReport> in
      let master = context.mesos.master(inRound: round)
      if round > 0 { context.promptMasters(and: [agent]) }
      round += 1
      status = "the Mesos agent has not registered yet"
      do throws(ForgeError) {
        let state = try await context.state(of: agent)
        guard !state.id.isEmpty else { return .pending(status, failure()) }
        let list = try await context.mesos.agents(via: master, id: state.id)
        let isListed = list.readable.contains {
          $0.id == state.id && ($0.isActive || $0.isDeactivated)
        }
        if isListed { return .done(state) }
        if list.agents == nil { status = list.source }
      } catch {
        status = error.description
      }
      return .pending(status, failure())
    }
  }

  func timeout(_ context: StepContext, observed: String = "") -> ForgeError {
    ForgeError(
      .timeout, "did not register with Mesos within \(context.limits.join.brief)",
      on: agent.name.description, observed: observed,
      next: [.run("diagnose", to: "find the cause")],
      note: "check \(dcosforge: ["logs", agent.name, "--component", "mesos-agent"])",
      disposition: .final,
      code: .agentNotRegistered)
  }

  private func status(via master: NodeSpec, _ mesos: MesosClient) async -> AgentsReport.Standing {
    let state: AgentStateReport
    do throws(ForgeError) {
      state = try await mesos.state(of: agent)
    } catch {
      return .notYet(
        [error.summary, error.observed].filter { !$0.isEmpty }.joined(separator: ": "))
    }
    guard !state.id.isEmpty else { return .notYet("the Mesos agent has not registered yet") }
    do throws(ForgeError) {
      let list = try await mesos.agents(via: master, id: state.id)
      let isBack = list.readable.contains { $0.isDeactivated && $0.isRegistration(of: state) }
      return isBack
        ? .joined("the leader \(list.source) lists \(agent.address) as deactivated")
        : list.standing(of: agent.address)
    } catch {
      return .notYet("cannot query \(master.name): \(error.summary)")
    }
  }
}
