package import ForgeEngine
import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning

extension Observer {
  private var spec: ClusterSpec { blueprint.wanted.spec }

  /// Reads the state that is needed to plan the request, reusing the node readings of `earlier`.
  package func observe(
    awaitingShutdowns awaits: Bool = false, reusing earlier: ObservedCluster? = nil
  )
    async throws(ForgeError) -> ObservedCluster
  {
    var observed = ObservedCluster(hypervisors: [:])
    switch blueprint.request.action {
    case .up, .wipe, .systemDiskWipe, .repair(.machines):
      observed =
        if let earlier { try await adapting(earlier) } else {
          try await observeNodes(awaitingShutdowns: awaits)
        }
      observed.quorum = await quorumGuard(observed)
      await addForReturningDisks(to: &observed)
    case .power(let action, let nodes): observed = try await observe(action, Set(nodes), awaits)
    case .drain(let agents, _), .undoDrain(let agents):
      observed = try await observe(.start, Set(agents), awaits)
    case .repair(.start): observed = try await observe(.start, Set(spec.nodes.map(\.name)), awaits)
    case .repair(.insideNodes): break
    case .restore(let restoration):
      observed = try await Self.readHypervisorObjects(of: spec, context, reachableOnly: true)
      if observed.unlocatedNodes(of: spec).contains(where: { $0.role == .master }) { break }
      if spec.nodes(.master).contains(where: { observed.lacksRunningVM($0, of: spec) }) { break }
      let answers = await connections.describe(spec.nodes(.master))
      for master in spec.nodes(.master) {
        observed.descriptions[master.name] = try answers[master.name]?.get()
      }
      if restoration.stores.contains(.zooKeeper) { await addForRestore(to: &observed) }
    case .snapshot(.create, _):
      observed = try await observeHypervisors(awaitingShutdowns: awaits, forRemoval: true)
      observed.masterOrder = await connections.closing { await readMasters(stopping: []).order }
    case .snapshot(.restore, _):
      observed = try await Self.readHypervisorObjects(of: spec, context)
      await connections.closing { await addListedAgents(to: &observed) }
    case .snapshot, .destroy, .undoWipe, .rotateKeys:
      observed = try await Self.readHypervisorObjects(of: spec, context)
    case .revoke:
      observed = if let earlier { earlier } else { try await observeAccess() }
    case .followBoots:
      observed = try await observeHypervisors(awaitingShutdowns: false, reachableOnly: true)
    case .deleteDisks:
      observed = try await Self.readHypervisorObjects(of: spec, context, reachableOnly: true)
    }
    if case .undoWipe(let nodes) = blueprint.request.action {
      // Other nodes with kept disks are read too, as the undo may have to include them.
      await addNewVMs(of: Set(nodes + observed.keptDisks.map(\.node)), to: &observed)
    } else if case .followBoots = blueprint.request.action {
      return observed
    } else if [.wipe, .disks, .destroy].contains(blueprint.request.command)
      || !blueprint.replacement.nodes.isEmpty
    {
      await addVolumes(to: &observed)
    }
    return observed
  }

  /// Reads the cluster's objects on the hypervisors, which needs no node, SSH key or input file.
  package static func readHypervisorObjects(
    of spec: ClusterSpec, _ context: ForgeContext, reachableOnly: Bool = false
  )
    async throws(ForgeError) -> ObservedCluster
  {
    let wanted = WantedCluster(spec: spec)
    let connections = NodeConnections(spec, keys: wanted.keys, shell: context.shell)
    return try await Observer(
      blueprint: Blueprint(wanted), context: context, connections: connections
    )
    .observeHypervisors(awaitingShutdowns: false, forRemoval: true, reachableOnly: reachableOnly)
  }

  /// Adds the workloads that the plan may disturb or wake, and the tasks of the agents that go.
  package func addWorkloads(for plan: Plan, to observed: inout ObservedCluster) async {
    let running = Set(
      blueprint.identity.owned(among: observed.domains).filter { $0.record.state == .running }
        .map(\.metadata.node) + spec.existingNodes.map(\.name))
    let agents = plan.departures.values.filter { running.contains($0.node) }
    let masters = spec.nodes(.master).filter { running.contains($0.name) }
    guard !agents.isEmpty || plan.revivedAgents != nil else { return }
    guard masters.count * 2 > spec.nodes(.master).count else {
      if spec.asksMarathon {
        observed.workloads = .failure(ForgeError(.unreachable, "most masters are off"))
      }
      return
    }
    let mesos = MesosClient(spec, connections: connections)
    let isRestore = blueprint.request.command == .restore
    let unread = agents.filter { observed.agents[$0.node] == nil && !isRestore }
      .sorted { $0.node < $1.node }.map {
        NodeSpec(name: $0.node, role: .agent, address: $0.address)
      }
    // The agents are asked through a master, which takes no login to each of them.
    async let states = connections.onEach(unread, atOnce: 8) { (agent) async throws(ForgeError) in
      try await mesos.liveState(of: agent)
    }
    if spec.asksMarathon {
      let addresses = Set(agents.map(\.address) + (plan.revivedAgents ?? []) as [IPv4Address?])
      do throws(ForgeError) {
        observed.workloads = .success(
          try await workloads(on: addresses, forDrain: plan.drainsAgents, mesos, masters))
      } catch {
        observed.workloads = .failure(error)
      }
    }
    observed.agents.merge(await states.compactMapValues { try? $0.get() }) { $1 }
  }

  /// Only a drain waits long for the listing. Any other command may be what mends Marathon.
  private func workloads(
    on addresses: Set<IPv4Address?>, forDrain: Bool, _ mesos: MesosClient, _ masters: [NodeSpec]
  ) async throws(ForgeError) -> WorkloadListing {
    let reader = WorkloadReader(mesos, clock: context.clock)
    func isWanted(_ workload: Workload) -> Bool {
      workload.members.contains { addresses.contains($0.address) }
    }
    if forDrain { return try await reader.read(listsAgents: true, where: isWanted) }
    for master in masters
    where (try? await connections.connection(to: master, timeout: Self.briefLoginTimeout)) != nil {
      return try await reader.read(
        via: master, .probed, timeout: connections.queryTimeout, where: isWanted)
    }
    throw ForgeError(.unreachable, "no master responds")
  }

  private func adapting(_ earlier: ObservedCluster) async throws(ForgeError) -> ObservedCluster {
    var observed = earlier
    observed.workloads = nil
    observed.uninspected = blueprint.request.extent.uninspected(of: spec)
      .union(earlier.restingAgents(blueprint).keys)
    for name in observed.uninspected { observed.nodes[name] = nil }
    guard !blueprint.replacement.nodes.isEmpty else { return observed }
    observed.hypervisors = try await Self.readHypervisorObjects(of: spec, context).hypervisors
    return observed
  }

  private func observe(_ action: PowerAction, _ nodes: Set<NodeName>, _ awaitsShutdowns: Bool)
    async throws(ForgeError) -> ObservedCluster
  {
    let force = blueprint.request.force
    var observed = try await observeHypervisors(
      awaitingShutdowns: awaitsShutdowns && !force, reachableOnly: true)
    let vms = blueprint.identity.owned(among: observed.domains).filter {
      nodes.contains($0.metadata.node)
    }
    func selected(on: Bool) -> [NodeSpec] {
      let names = Set(vms.filter { $0.record.state.isOn == on }.map(\.metadata.node))
      return spec.nodes.filter { names.contains($0.name) }
    }
    // A migration leaves the VM's definition on the old hypervisor, so a VM that looks off may be
    // running on a hypervisor that is unreachable.
    if !observed.unreachable.isEmpty, action != .stop {
      observed.nodesRespondingWithoutVM = await nodesRespondingWithoutVM(
        among: selected(on: false), observed)
      await connections.close()
    }
    let masters = selected(on: true).filter { $0.role == .master }.map(\.name)
    guard action != .start, !masters.isEmpty else { return observed }
    let (quorum, order) = await connections.closing {
      await readMasters(stopping: action == .stop ? masters : [], checksPaths: !force)
    }
    observed.quorum = quorum
    observed.masterOrder = order
    return observed
  }

  /// Returns the quorum guard if the request wipes a master, or reboots one for `repair`.
  private func quorumGuard(_ observed: ObservedCluster) async -> QuorumGuard? {
    let request = blueprint.request
    let masters = spec.nodes(.master)
    let rebooting = masters.map(\.name).filter(request.rebooting.contains)
    if blueprint.replacement.nodes.isEmpty, !rebooting.isEmpty, masters.count > 1 {
      return await readMasters(stopping: rebooting).quorum
    }
    let wipedMasters = masters.map(\.name).filter(blueprint.replacement.nodes.contains)
    guard !wipedMasters.isEmpty, !request.force,
      let wipe = WipeCommit(blueprint.wanted, request, blueprint.replacement, observed)
    else { return nil }
    let round = await connections.readQuorum(masters)
    var standings = QuorumGuard.standings(masters, wiping: wipedMasters, round)
    for name in wipe.mastersWithoutData { standings[name] = .neverInstalled }
    let isEnsemble = blueprint.mayHaveFormedEnsemble(
      among: observed.domains, volumes: observed.volumes(inPool: blueprint.identity.poolUUID))
    let reader = HealthReader(gating: spec, context: context, connections: connections)
    return QuorumGuard(
      masters, standings, isEnsemble: isEnsemble || QuorumGuard.mayBeServing(round),
      replicas: isEnsemble ? await reader.replicas(after: round, removing: wipedMasters) : [:])
  }
}
