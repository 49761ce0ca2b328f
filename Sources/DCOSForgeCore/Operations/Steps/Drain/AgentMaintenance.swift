import ForgeClusterAccess
import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol

/// The closing of an agent to new tasks, and its reopening, by the means that its DC/OS has:
/// deactivation from 2.0 on, a maintenance window in 1.12 and 1.13, and in 1.11 only a stop of the
/// Mesos agent. An agent that `drain` keeps out gets the window too, which outlasts its ID.
struct AgentMaintenance {
  let agent: NodeSpec
  /// Whether a deactivation is recorded in the VM's metadata, so that a later run reverses it.
  var recordsDrain = false
  /// The advice to append to an error.
  var alternative = ""

  /// Stops the agent's offers. Returns its entry, or nil if Mesos does not list it, and whether it
  /// is closed.
  func close(id: String?, _ context: StepContext) async throws(ForgeError)
    -> (entry: AgentsReport.Agent, isClosed: Bool)?
  {
    var found: AgentsReport.Agent?
    try await transition(failure: "drain did not complete", id: id, context) { listed in
      found = listed
      guard let listed, listed.canDrain, !listed.isDeactivated else { return .finish }
      return .send(.deactivate(agent: listed.id))
    }
    guard let entry = found else { return nil }
    let isKeptOut = try await context.drainRecord(of: agent) != nil
    guard context.spec.dcos.version.honorsMaintenance, agent.existing == nil,
      !entry.canDrain || isKeptOut
    else { return (entry, entry.canDrain) }
    if !isKeptOut { try await context.machines.record(.drained, of: [agent]) }
    let schedule = try await context.updateMaintenanceWindow {
      $0.close(agent.address, hostname: entry.customHostname ?? entry.hostname)
    }
    return (entry, entry.canDrain || schedule.closed[agent.address] != nil)
  }

  /// Kills all tasks that are left, which Mesos cannot cancel. It refuses that for an agent in any
  /// maintenance window (`drainAgent` in `http.cpp`), so an operator's window gives false.
  func drain(_ entry: AgentsReport.Agent, _ context: StepContext) async throws(ForgeError) -> Bool {
    let hostname = entry.customHostname ?? entry.hostname
    let schedule = try await context.updateMaintenanceWindow { $0.closed[agent.address] = nil }
    guard !schedule.hasOperatorsWindow(agent.address, hostname: hostname) else { return false }
    try await transition(failure: "drain did not complete", id: entry.id, context) { listed in
      guard let listed, listed.drain == nil else { return .finish }
      return .send(.drain(agent: listed.id))
    }
    if try await context.drainRecord(of: agent) != nil {
      try await context.updateMaintenanceWindow { $0.close(agent.address, hostname: hostname) }
    }
    return true
  }

  /// Stops the Mesos agent until it is reopened, even across reboots.
  func hold(_ context: StepContext) async throws(ForgeError) {
    if try await context.drainRecord(of: agent) == nil {
      try await context.machines.record(.drained, of: [agent])
    }
    try await change(.holdAgent(agent.role), context)
  }

  func release(_ context: StepContext) async throws(ForgeError) {
    try await change(.releaseAgent(agent.role), context)
  }

  /// Puts a drained agent into the maintenance window, and then starts its Mesos agent, which was
  /// stopped if it was drained on DC/OS 1.11 or while Mesos had no leader.
  func replaceHoldByWindow(_ context: StepContext) async throws(ForgeError) {
    guard context.spec.dcos.version.honorsMaintenance else { return }
    let schedule = try await context.updateMaintenanceWindow {
      $0.close(agent.address, hostname: $0.closed[agent.address] ?? "\(agent.address)")
    }
    if schedule.closed[agent.address] != nil { try? await release(context) }
  }

  /// Lets the agent take tasks again, unless `drain` keeps it out.
  func reopen(_ context: StepContext) async throws(ForgeError) {
    guard try await context.drainRecord(of: agent) == nil else { return }
    let version = context.spec.dcos.version
    if agent.existing == nil, context.hasKey(for: agent) {
      try await release(context)
    }
    // The agent's ID may still change until the agent has registered.
    let id = try await JoinStep(agent: agent).registeredState(context).id
    try await transition(failure: "reactivation did not complete", id: id, context) { listed in
      guard let listed else { return .wait(.unregistered(agent.name)) }
      guard listed.isDeactivated else { return .finish }
      // Reactivating a disconnected agent crashes the Mesos leader in DC/OS 2.0.0 to 2.0.4
      // (MESOS-10116).
      if let state = try? await context.state(of: agent), listed.isRegistration(of: state) {
        return .send(.reactivate(agent: listed.id))
      }
      var blocker = AgentTransition.Blocker.unregistered(agent.name)
      blocker.advice += " (if it has registered, synchronize the clocks and restart that unit)"
      return .wait(blocker)
    }
    if version.honorsMaintenance {
      try await context.updateMaintenanceWindow { $0.closed[agent.address] = nil }
    }
    try await context.machines.record(.reactivated, of: agent.existing == nil ? [agent] : [])
  }

  private func change(_ repair: MesosRepair, _ context: StepContext) async throws(ForgeError) {
    _ = try await context.run(repair, on: agent, timeout: context.limits.boot)
  }

  private func transition(
    failure: String, id: String?, _ context: StepContext,
    decide: (AgentsReport.Agent?) async -> AgentTransition.Action
  ) async throws(ForgeError) {
    let transition = AgentTransition(
      agent: agent.name, address: agent.address, id: id, failure: failure,
      alternative: alternative, recordsDrain: recordsDrain && agent.existing == nil)
    try await transition.run(
      context.limited(to: context.limits.join),
      list: { (master, _) async throws(ForgeError) in
        try await context.mesos.agents(via: master, id: id)
      }, decide: decide)
  }
}
