import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

extension Observer {
  /// This timeout is short, because the operator is waiting for the confirmation prompt and a node
  /// may be down.
  private static let volumeLoginTimeout = Duration.seconds(5)

  /// Adds to `observed` the tasks and persistent volumes of the agents whose disks the request
  /// erases.
  func addVolumes(to observed: inout ObservedCluster) async {
    let spec = blueprint.wanted.spec
    let request = blueprint.request
    var nodes = blueprint.replacement.nodes.filter(request.erasesDisks).union(request.undoing)
    var keptDisks = observed.keptDisks.filter { request.erasesDisks(of: $0.node) }
    let vms = blueprint.identity.owned(among: observed.domains)
    if case .deleteDisks(let ids) = request.action {
      keptDisks = observed.keptDisks.filter { ids.contains($0.id) }
    } else if case .destroy = request.action {
      nodes = Set(vms.map(\.metadata.node))
      keptDisks = observed.keptDisks
    }
    let agents = vms.filter { nodes.contains($0.metadata.node) && $0.metadata.role.isAgent }
    let running = Set(vms.filter { $0.record.state == .running }.map(\.metadata.node))
    // A node that was already found unreachable is skipped, to avoid waiting for it twice.
    func mayBeReachable(_ node: NodeSpec) -> Bool {
      if case .unreachable? = observed.nodes[node.name] { return false }
      return node.existing != nil || running.contains(node.name)
    }
    let mesos = MesosClient(spec, connections: connections)
    let asked = agents.filter(\.metadata.hasCompletedFirstBoot).compactMap {
      spec.node($0.metadata.node)
    }
    let states = await connections.onEach(asked.filter(mayBeReachable)) {
      (agent) async throws(ForgeError) in
      _ = try await connections.connection(to: agent, timeout: Self.volumeLoginTimeout)
      return try await mesos.state(of: agent)
    }
    observed.agents.merge(states.compactMapValues { try? $0.get() }) { $1 }
    let isIncomplete =
      agents.contains { observed.agents[$0.metadata.node] == nil && $0.metadata.mayHaveVolumes }
      || keptDisks.contains { $0.metadata?.mayHaveVolumes == true }
    guard isIncomplete else { return }
    for master in spec.nodes(.master).filter(mayBeReachable)
    where (try? await connections.connection(to: master, timeout: Self.volumeLoginTimeout)) != nil {
      // One master's response is enough, because every master forwards the query to the same Mesos
      // leader.
      let list = try? await mesos.agents(via: master)
      if list?.agents != nil { observed.listedAgents = list }
      if list?.isFromMaster == true { return }
    }
  }
}
