package import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts
import ForgeSupport

/// A reader of the cluster state that a plan is based on.
package struct Observer: Sendable {
  let blueprint: Blueprint
  let context: ForgeContext
  let connections: NodeConnections

  package init(blueprint: Blueprint, context: ForgeContext, connections: NodeConnections) {
    self.blueprint = blueprint
    self.context = context
    self.connections = connections
  }

  private static let factsTimeout = Duration.seconds(60)

  /// The timeout for connecting to a node that should not be running.
  private static let strayTimeout = Duration.seconds(3)

  /// Reads the hypervisors and the nodes. Throws only if a hypervisor cannot be queried.
  func observeNodes(awaitingShutdowns: Bool) async throws(ForgeError) -> ObservedCluster {
    let request = blueprint.request
    var uninspected = request.extent.uninspected(of: blueprint.wanted.spec)
    let forRemoval = request.command == .wipe || !blueprint.replacement.nodes.isEmpty
    // If the base image file is missing on the workstation, its virtual size is read from its copy
    // in the hypervisor's storage pool.
    let readsFiles = forRemoval || blueprint.wanted.missing[.image] != nil
    var observed = try await observeHypervisors(
      awaitingShutdowns: awaitingShutdowns, forRemoval: readsFiles)
    if case .wipe(let named, .cluster) = request.action {
      uninspected.formUnion(observed.halfWipedAgents(blueprint).subtracting(named))
    }
    uninspected.formUnion(observed.restingAgents(blueprint).keys)
    observed.uninspected = uninspected
    let domains = blueprint.identity.candidates(among: observed.domains)
    var restarting: [NodeSpec] = []
    var missing: [NodeSpec] = []
    let running = blueprint.wanted.spec.nodes.filter {
      guard !uninspected.contains($0.name) else { return false }
      let transition = blueprint.transition($0, among: domains[$0.name, default: []])
      if case .restart = transition { restarting.append($0) }
      if transition == .create, domains[$0.name, default: []].isEmpty { missing.append($0) }
      return switch transition {
      case .keep, .restart: true
      case .changed(let changes): !changes.contains { $0.need == .keys }
      case .create, .remake, .start, .replace, .foreign: false
      }
    }
    observed.nodes = await connections.onEach(running) { await readFacts($0) }
      .compactMapValues { try? $0.get() }
    observed.seedKeys = await context.hypervisors.seedKeys(observed, blueprint)
    observed.nodesRespondingWithoutVM = await nodesRespondingWithoutVM(among: missing, observed)
    observed.generatedConfig = await generatedConfig(observed)
    if restarting.contains(where: { $0.role == .master }) {
      observed.masterOrder = await readMasters(stopping: []).order
    }
    observed.systemVolumes = await systemVolumes(observed)
    let mesos = MesosClient(blueprint.wanted.spec, connections: connections)
    let stopping = Set(restarting.map(\.name)).union(observed.systemVolumes.keys)
    let agents = blueprint.wanted.spec.nodes.filter(\.role.isAgent).filter {
      stopping.contains($0.name) || changesAttributes($0, observed, domains[$0.name, default: []])
    }
    observed.agents = await connections.onEach(agents) { (agent) async throws(ForgeError) in
      try await mesos.state(of: agent)
    }.compactMapValues { try? $0.get() }
    if request.command == .up, !forRemoval { observed.agentList = await agentList(observed) }
    return observed
  }

  /// Reads the hypervisors that respond, and the nodes that run on them.
  func observeAccess() async throws(ForgeError) -> ObservedCluster {
    var observed = try await observeHypervisors(awaitingShutdowns: false, reachableOnly: true)
    let spec = blueprint.wanted.spec
    let running = Set(
      blueprint.identity.owned(among: observed.domains).filter { $0.record.state == .running }
        .map(\.metadata.node))
    let nodes = spec.nodes.filter { $0.existing != nil || running.contains($0.name) }
    observed.nodes = await connections.onEach(nodes) { await readFacts($0) }
      .compactMapValues { try? $0.get() }
    observed.agentList = await agentList(observed)
    return observed
  }

  private func systemVolumes(
    _ observed: ObservedCluster
  ) async -> [NodeName: Result<SystemVolumes, ForgeError>] {
    let vmMetadata = blueprint.identity.owned(among: observed.domains).filter { record, metadata in
      record.state == .running && !observed.uninspected.contains(metadata.node)
        && (blueprint.request.keepingDataDisks.contains(metadata.node)
          || metadata.awaitsNewSystemDisk)
    }.map(\.metadata)
    guard !vmMetadata.isEmpty else { return [:] }
    let mounts = Dictionary(vmMetadata.map { ($0.node, $0.dataDisks.map(\.mount)) }) { first, _ in
      first
    }
    let agents = blueprint.wanted.spec.nodes.filter { mounts[$0.name] != nil }
    return await connections.onEach(agents) { (agent) async throws(ForgeError) in
      try await connections.run(
        VolumesRequest.onSystemDisk(mounts: mounts[agent.name] ?? []), on: agent)
    }
  }

  private func changesAttributes(
    _ agent: NodeSpec, _ observed: ObservedCluster, _ domains: [DomainRecord]
  ) -> Bool {
    guard case .facts(let facts)? = observed.nodes[agent.name], let record = facts.attributes
    else { return false }
    let vm = blueprint.identity.domain(of: agent.name, among: domains)?.record
    return AttributeUpdate(record, of: agent, vm: vm, in: blueprint.wanted.spec).isDue
  }

  private func agentList(_ observed: ObservedCluster) async -> AgentsReport? {
    let spec = blueprint.wanted.spec
    for master in spec.nodes(.master) {
      guard case .facts(let facts)? = observed.nodes[master.name], facts.master?.electing ?? 0 > 0
      else { continue }
      return try? await MesosClient(spec, connections: connections).agents(via: master)
    }
    return nil
  }

  /// Returns the nodes that respond although no hypervisor lists their VM, as after a migration.
  /// The check is skipped before the first quorum, when most VMs have yet to be created, except on
  /// a bridged network, where the whole cluster may be on a hypervisor that the cluster file lacks.
  func nodesRespondingWithoutVM(among missing: [NodeSpec], _ observed: ObservedCluster) async
    -> Set<NodeName>
  {
    let vmMetadata =
      missing.isEmpty ? [] : blueprint.identity.owned(among: observed.domains).map(\.metadata)
    guard
      blueprint.wanted.spec.network.mode == .bridge
        || vmMetadata.contains(where: {
          $0.hasCompletedFirstBoot && !$0.awaitsInstallation
        })
    else { return [] }
    let answers = await connections.onEach(missing) { (node) async throws(ForgeError) in
      do throws(ForgeError) {
        _ = try await connections.connection(to: node, timeout: Self.strayTimeout)
      } catch {
        // SSH checks the host key before the login, so a login error shows that the node has the
        // expected host key.
        let hasKey = error.code == .loginRefused || error.code == .loginSlow
        // If no hypervisor lists a VM of the cluster, the stored SSH keys may not be the cluster's,
        // so a node that presents another host key also counts as responding.
        let mayHaveOtherKey = vmMetadata.isEmpty && error.code == .hostKeyChanged
        guard hasKey || mayHaveOtherKey else { throw error }
      }
    }
    return Set(answers.filter { (try? $0.value.get()) != nil }.keys)
  }

  /// Downloads `config.yaml` from the bootstrap node if a node was installed from other inputs. An
  /// earlier dcosforge may only have formatted it differently, which its digest cannot show.
  private func generatedConfig(_ observed: ObservedCluster) async -> GenconfFiles? {
    guard let node = blueprint.wanted.spec.bootstrap, case .facts? = observed.nodes[node.name],
      blueprint.hasOtherInputs(observed)
    else { return nil }
    let config = try? await connections.with(node) { (connection) async throws(ForgeError) in
      try await connection.download(
        Blueprint.bootstrapDirectory + "/genconf/config.yaml", limit: 1 << 20,
        timeout: connections.queryTimeout)
    }
    return config.map { GenconfFiles(config: $0, ipDetect: "") }
  }

  /// Reads the hypervisors' objects without querying any node.
  ///
  /// - `awaitingShutdowns` waits until each VM that an interrupted run asked to shut down is off or
  ///   has timed out. Until then, such a VM looks as if it will keep running.
  /// - `forRemoval` also reads the objects that depend on the cluster's VMs and disks.
  /// - `reachableOnly` tolerates unreachable hypervisors, and is meant for plans that create
  ///   nothing.
  func observeHypervisors(
    awaitingShutdowns: Bool, forRemoval: Bool = false, reachableOnly: Bool = false
  ) async throws(ForgeError) -> ObservedCluster {
    let clock = context.clock
    while true {
      let answers = await context.hypervisors.observed(
        for: blueprint.identity, clock: clock, seed: context.jitterSeed, forRemoval: forRemoval)
      var observed = ObservedCluster(hypervisors: [:])
      for name in context.hypervisors.names {
        if reachableOnly, case .failure(let error)? = answers[name], error.needs(.startHypervisor),
          observed.unreachable.count + 1 < answers.count
        {
          observed.unreachable[name] = error
          continue
        }
        // A hypervisor that does not respond could be running any node, so its error prevents
        // planning.
        observed.hypervisors[name] = try answers[name]?.get()
      }
      // If hypervisors share a data pool, each one also sees the disks that are attached to VMs on
      // the others. Those must not be listed as kept disks.
      let identity = blueprint.identity
      let attached = Set(
        identity.owned(among: observed.domains).flatMap(identity.disks).map(\.id.name))
      for name in context.hypervisors.names {
        observed.hypervisors[name]?.keptDisks.removeAll {
          $0.id.pool != identity.poolName && attached.contains($0.id.name) && $0.supersededOn == nil
        }
      }
      let now = clock.wallMilliseconds / 1000
      observed.time = now
      let recent = (now - LimitSpec.powerOff.wholeSeconds)...now
      let stopping = observed.domains.filter {
        $0.state == .running && $0.shutdownRequested.map(recent.contains) == true
      }
      guard awaitingShutdowns, !blueprint.identity.owned(among: stopping).isEmpty else {
        return observed
      }
      do { try await clock.sleep(for: .seconds(2)) } catch { throw .stopped }
    }
  }

  /// Returns whether the masters keep their quorum without those in `stopping`, and their shutdown
  /// order. `checksPaths` looks for blocked ports between masters even if `stopping` is empty.
  func readMasters(
    stopping: [NodeName], checksPaths: Bool = false
  ) async -> (quorum: QuorumGuard, order: [NodeName]) {
    let spec = blueprint.wanted.spec
    let masters = spec.nodes(.master)
    let round = await connections.readQuorum(masters)
    let reader = HealthReader(gating: spec, context: context, connections: connections)
    let replicas =
      checksPaths || !stopping.isEmpty
      ? await reader.replicas(after: round, removing: stopping) : [:]
    let quorum = QuorumGuard(
      masters, QuorumGuard.standings(masters, wiping: stopping, round),
      replicas: stopping.isEmpty ? replicas.mapValues(\.pathsOnly) : replicas)
    var leader: String?
    if let serving = quorum.masters.first(where: \.standing.isServing).flatMap({
      spec.node($0.name)
    }) {
      leader = try? await MesosClient(spec, connections: connections).agents(via: serving).source
    }
    let mesosLeader = masters.first { "\($0.address)" == leader }?.name
    let isRolling = ![.stop, .snapshot].contains(blueprint.request.command)
    return (quorum, quorum.order(mesosLeader: mesosLeader, isRolling: isRolling))
  }

  func readFacts(_ node: NodeSpec) async -> ObservedCluster.Node {
    do throws(ForgeError) {
      let report = try await connections.run(
        blueprint.factsRequest(node), on: node,
        timeout: max(Self.factsTimeout, blueprint.wanted.spec.limits.answer))
      return .facts(report)
    } catch {
      return .unreachable(error)
    }
  }
}
