import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

extension Observer {
  /// A short timeout, because the operator is waiting for the prompt and a node may be down.
  static let briefLoginTimeout = Duration.seconds(5)

  /// Adds to `observed` whether the nodes' running VMs have DC/OS, and their persistent volumes.
  /// Mesos is not asked, because it may still list the agent that such a VM has replaced.
  func addNewVMs(of nodes: Set<NodeName>, to observed: inout ObservedCluster) async {
    let spec = blueprint.wanted.spec
    let running = blueprint.identity.owned(among: observed.domains).filter { record, metadata in
      nodes.contains(metadata.node) && record.state == .running && !metadata.hasNeverJoined
    }
    let unfinished = Set(
      running.map(\.metadata).filter { $0.awaitsInstallation }.map(\.node))
    let asked = running.compactMap { spec.node($0.metadata.node) }
      .filter { $0.role.isAgent || unfinished.contains($0.name) }
    let mesos = MesosClient(spec, connections: connections)
    let answers = await connections.onEach(asked) { (node) async throws(ForgeError) in
      _ = try await connections.connection(to: node, timeout: Self.briefLoginTimeout)
      return (
        facts: unfinished.contains(node.name) ? await readFacts(node) : nil,
        agent: node.role.isAgent ? try? await mesos.state(of: node) : nil
      )
    }
    for case (let node, .success(let answer)) in answers {
      observed.nodes[node] = answer.facts
      // An agent knows its volumes only once it has recovered them, and has an ID.
      observed.agents[node] = answer.agent?.id.isEmpty == false ? answer.agent : nil
    }
  }

  /// Adds the tasks and persistent volumes of the agents whose disks are erased or replaced.
  func addVolumes(to observed: inout ObservedCluster) async {
    let spec = blueprint.wanted.spec
    let request = blueprint.request
    var nodes = blueprint.replacement.nodes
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
      _ = try await connections.connection(to: agent, timeout: Self.briefLoginTimeout)
      return try await mesos.state(of: agent)
    }
    observed.agents.merge(states.compactMapValues { try? $0.get() }) { $1 }
    let isIncomplete =
      agents.contains { observed.agents[$0.metadata.node] == nil && $0.metadata.mayHaveVolumes }
      || keptDisks.contains { $0.metadata?.mayHaveVolumes == true }
    guard isIncomplete else { return }
    for master in spec.nodes(.master).filter(mayBeReachable)
    where (try? await connections.connection(to: master, timeout: Self.briefLoginTimeout)) != nil {
      // One master's response is enough, because every master forwards the query to the same Mesos
      // leader.
      let list = try? await mesos.agents(via: master)
      if list?.agents != nil { observed.listedAgents = list }
      if list?.isFromMaster == true { return }
    }
  }
}
