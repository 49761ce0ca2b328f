import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that takes a node that has left the cluster file out of service, and keeps its disks. The
/// agent is not marked gone, because Mesos would then reject the agent ID on those disks
/// (`Master::reregisterSlave`), and Marathon would release their persistent volumes.
struct RetireStep: Step {
  let agent: NodeName

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    guard let vm = try await machines.findVM(of: agent) else {
      return .unchanged("the VM no longer exists")
    }
    let node = NodeSpec(name: agent, role: vm.metadata.role, address: vm.metadata.address)
    if vm.record.state.isOn, !vm.metadata.awaitsInstallation {
      try await context.guardAgent(node, before: "retire")
    }
    let id = node.role.isAgent ? try await recordAgent(node, context) : nil
    var warnings: [String] = []
    if node.role.isAgent, !vm.metadata.hasNeverJoined {
      let alternative = DrainStep(agent: agent).alternative(context)
      warnings = try await AgentDrain(agent: node, alternative: alternative).run(context).warnings
    }
    // A master is stopped without checking the quorum, because it may be removed from the
    // cluster only if it has never been part of the quorum.
    let isMember = node.role.isAgent && vm.metadata.hasCompletedFirstBoot
    _ = try await StopStep(node: node, mode: isMember ? .guarded : .forced).run(context)
    let volumes = await volumes(ofAgent: id, context)
    try await machines.undefineKeepingDisks(try await machines.findVM(of: agent) ?? vm)
    // The record comes last, so that no VM can run beside it. Without it, the volumes are unknown.
    if let volumes {
      let names = context.blueprint.identity.volumes(of: agent, generation: vm.metadata.generation)
      try? await context.gate.upload(
        KeptVolumes(ids: volumes).file, as: names.keptVolumes, on: vm.record.hypervisor)
    }
    return .changed("retired; its disks are kept", warnings: warnings)
  }

  /// Records the agent's ID, and the apps that will wait for its volumes, if Mesos lists it. Returns
  /// that ID.
  private func recordAgent(_ node: NodeSpec, _ context: StepContext) async throws(ForgeError)
    -> String?
  {
    guard let list = await context.listedAgents() else { return nil }
    try await context.machines.updateMetadata(of: [node]) { (metadata) throws(ForgeError) in
      metadata.agentID = metadata.agentID ?? list.id(at: node.address)
      guard let listed = list.agents(at: node.address).first else { return }
      try metadata.apply(.volumesListed(owners: listed.volumes.owners))
    }
    return list.id(at: node.address)
  }

  /// Returns the volumes of an agent that is off, and so can get no more. Mesos goes on listing it
  /// for some minutes.
  private func volumes(ofAgent id: String?, _ context: StepContext) async -> Set<String>? {
    guard let id,
      let entry = await context.listedAgents(id: id)?.readable.first(where: { $0.id == id })
    else { return nil }
    return Set(entry.volumes.map(\.id))
  }
}
