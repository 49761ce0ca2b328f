import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that stops the tasks of an agent whose VM is about to be removed. Draining requires DC/OS
/// 2.0 or later, and the agent can be reactivated afterward.
struct DrainStep: Step {
  let agent: NodeName

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let erasesDisks = context.blueprint.request.erasesDisks(of: agent)
    var outcome = StepOutcome.unchanged("not registered with Mesos")
    if let vm = try await context.machines.findVM(of: agent), vm.record.state == .running {
      let node = NodeSpec(name: agent, role: vm.metadata.role, address: vm.metadata.address)
      var owners: [String] = []
      try await runTransition(node.address, context) { listed in
        guard let listed else { return .finish }
        owners = listed.volumes.owners
        guard listed.canDrain else {
          outcome = .unchanged("draining requires DC/OS 2.0 or later")
          return .finish
        }
        // An agent whose persistent volumes will be erased is not drained. Marathon releases such a
        // volume only when its task ends as TASK_GONE_BY_OPERATOR (`InstanceUpdater.scala`), and
        // Mesos does not send that state for a task that a drain has stopped.
        guard !erasesDisks || listed.volumes.isEmpty else {
          outcome = .unchanged("not drained, because it has persistent volumes")
          return .finish
        }
        // Request the drain only if the agent is connected and has no drain yet, because a
        // disconnected agent cannot stop its tasks gracefully.
        let isDue = listed.drain == nil && (listed.isActive || listed.isDeactivated)
        let isDrained = isDue || listed.drain != nil
        outcome = isDrained ? .changed("drained") : .unchanged("disconnected")
        return isDue ? .send(.drain(agent: listed.id)) : .finish
      }
      // Record the apps with volumes here, as the plan lacks them if the masters were starting.
      if !owners.isEmpty {
        try await context.machines.record(.volumesListed(owners: owners), of: [node])
      }
      if vm.metadata.agentID == nil, !vm.metadata.awaitsInstallation,
        let id = await context.listedAgents()?.id(at: vm.metadata.address)
      {
        try await context.machines.updateMetadata(of: [node]) { $0.agentID = id }
      }
    }
    return outcome
  }

  /// Polls the leader's entry for a departing agent, which is nil if Mesos has forgotten it, and
  /// performs the action from `decide`. An error suggests `wipe` with `options` to skip the drain.
  func runTransition(
    _ address: IPv4Address, _ context: StepContext, skippedBy options: ArgumentList = "--force",
    isRunning: Bool = true,
    decide: (AgentsReport.Agent?) async -> AgentTransition.Action
  ) async throws(ForgeError) {
    let options = context.blueprint.request.undoing.contains(agent) ? "--undo --force" : options
    let alternative =
      context.spec.node(agent) != nil
      ? "\(dcosforge: ["wipe", agent, options]) skips the drain"
      : "Mesos drops an agent within minutes once its VM is powered off"
    let transition = AgentTransition(
      agent: agent, address: address, failure: "drain did not complete", alternative: alternative,
      recordsDrain: true, canReregister: isRunning)
    try await transition.run(
      context,
      list: { (master, since) async throws(ForgeError) in
        try await context.mesos.cachedAgents(via: master, since: since, context.forge.clock) {
          $0.agents != nil && $0.agents(at: address).isEmpty
            && !$0.awaited.contains(address.description)
        }
      }, decide: decide)
  }
}
