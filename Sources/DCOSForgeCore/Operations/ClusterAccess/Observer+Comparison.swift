package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning

/// The readings for a `VolumeComparison`.
extension Observer {
  private var spec: ClusterSpec { blueprint.wanted.spec }

  /// Adds the agents' persistent volumes, IDs and tasks, and the agents that only Mesos knows.
  func addForRestore(to observed: inout ObservedCluster) async {
    await addListedAgents(to: &observed)
    let agents = running(spec.members.filter(\.role.isAgent), observed)
    observed.checkpointedVolumes = await connections.checkpointedVolumes(of: agents)
    let mesos = MesosClient(spec, connections: connections)
    let reachable = agents.filter { observed.checkpointedVolumes[$0.name] != nil }
    let states = await connections.visit(reachable, atOnce: 64) {
      (agent) async throws(ForgeError) in try await mesos.state(of: agent)
    }
    for case (let agent, .success(let state)) in zip(reachable, states) {
      observed.survey.ids.insert(state.id)
      observed.survey.tasks[agent.name] = state.running
    }
  }

  /// Adds the agents' persistent volumes, and which of them the surviving masters know.
  package func addForRebuild(from survivors: [NodeName], to observed: inout ObservedCluster) async {
    await addListedAgents(to: &observed)
    observed.checkpointedVolumes = await connections.checkpointedVolumes(
      of: running(spec.members.filter(\.role.isAgent), observed))
    await addKnownVolumes(
      of: VolumeComparison(spec, observed), on: survivors.compactMap(spec.node), to: &observed)
  }

  /// Adds which volumes the masters know among those on the kept disks of nodes without a VM.
  func addForReturningDisks(to observed: inout ObservedCluster) async {
    let vms = Set(blueprint.identity.owned(among: observed.domains).map(\.metadata.node))
    let disks = observed.keptDisks.filter { spec.node($0.node) != nil && !vms.contains($0.node) }
    await addKnownVolumes(
      of: VolumeComparison(returning: disks), on: spec.nodes(.master), to: &observed)
  }

  func addListedAgents(to observed: inout ObservedCluster) async {
    let mesos = MesosClient(spec, connections: connections)
    for master in running(spec.nodes(.master), observed) {
      // One response is enough, because every master forwards the query to the same leader.
      guard let list = try? await mesos.agents(via: master), list.isFromMaster else { continue }
      if !list.readable.isEmpty { observed.listedAgents = list }
      return
    }
  }

  private func addKnownVolumes(
    of comparison: VolumeComparison, on masters: [NodeSpec], to observed: inout ObservedCluster
  ) async {
    guard !comparison.volumes.isEmpty else { return }
    observed.knownVolumes = await connections.knownVolumes(
      among: comparison.volumes, on: running(masters, observed), timeout: spec.limits.transfer)
  }

  /// Leaves out the nodes whose VM is known not to run, so that nobody waits for them.
  private func running(_ nodes: [NodeSpec], _ observed: ObservedCluster) -> [NodeSpec] {
    let vms = blueprint.identity.owned(among: observed.domains).filter {
      $0.record.state == .running
    }
    let names = Set(vms.map(\.metadata.node) + observed.unlocatedNodes(of: spec).map(\.name))
    return nodes.filter { $0.existing != nil || names.contains($0.name) }
  }
}
