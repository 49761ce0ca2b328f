import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that drains an agent whose VM is about to be stopped or removed.
struct DrainStep: Step {
  let agent: NodeName

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    guard let vm = try await context.machines.findVM(of: agent), vm.record.state == .running else {
      return .unchanged("not registered with Mesos")
    }
    let node = NodeSpec(name: agent, role: vm.metadata.role, address: vm.metadata.address)
    guard context.blueprint.request.command != .stop else {
      let alternative = "\(dcosforge: ["stop", agent, "--allow-downtime"]) needs no Mesos leader"
      return try await AgentDrain(agent: node, alternative: alternative).run(context)
    }
    var entry: AgentsReport.Agent?
    try await runTransition(vm.metadata, context) { listed in
      entry = listed
      return .finish
    }
    // Record the apps with volumes here, as the plan lacks them if the masters were starting.
    if let owners = entry?.volumes.owners, !owners.isEmpty {
      try await context.machines.record(.volumesListed(owners: owners), of: [node])
    }
    if vm.metadata.agentID == nil, !vm.metadata.awaitsInstallation,
      let id = await context.listedAgents()?.id(at: vm.metadata.address)
    {
      try await context.machines.updateMetadata(of: [node]) { $0.agentID = id }
    }
    guard entry != nil else { return .unchanged("not registered with Mesos") }
    return try await AgentDrain(agent: node, alternative: alternative(context)).run(context)
  }

  /// Returns the advice to skip the drain, by `wipe` with `options`.
  func alternative(_ context: StepContext, skippedBy options: ArgumentList = "--force") -> String {
    let options = context.blueprint.request.undoing.contains(agent) ? "--undo --force" : options
    return context.spec.node(agent) != nil
      ? "\(dcosforge: ["wipe", agent, options]) skips the drain"
      : "Mesos drops an agent within minutes once its VM is powered off"
  }

  /// Polls the leader's entry for a departing agent, which is nil if Mesos has forgotten it, and
  /// performs the action from `decide`.
  func runTransition(
    _ metadata: VMMetadata, _ context: StepContext, isRunning: Bool = true,
    decide: (AgentsReport.Agent?) async -> AgentTransition.Action
  ) async throws(ForgeError) {
    let (address, id) = (metadata.address, metadata.agentID)
    let transition = AgentTransition(
      agent: agent, address: address, id: id, failure: "drain did not complete",
      alternative: alternative(context), canReregister: isRunning)
    try await transition.run(
      context.limited(to: context.limits.join),
      list: { (master, since) async throws(ForgeError) in
        try await context.mesos.cachedAgents(via: master, since: since, context.forge.clock) {
          $0.agents != nil && $0.agents(at: address).isEmpty && !$0.awaits(address, id: id)
        }
      }, decide: decide)
  }
}
