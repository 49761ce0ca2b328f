import ForgeSupport
package import ForgeHealth
package import ForgeEngine
package import ForgePorts
package import ForgePlanning
import ForgeNodeProtocol
package import ForgeModel

/// Takes the snapshot that a plan starts from: the hypervisor's objects, then the facts of every
/// node whose machine runs, all at once.
package struct Observer: Sendable {
  private let blueprint: Blueprint
  private let context: ForgeContext
  private let connections: NodeConnections

  package init(blueprint: Blueprint, context: ForgeContext, connections: NodeConnections) {
    self.blueprint = blueprint
    self.context = context
    self.connections = connections
  }

  /// How long a node may take to say its facts; the cluster file may say more.
  private static let factsTimeout = Duration.seconds(60)

  /// Reads everything, but asks no node of `unasked`; throws only when the hypervisor cannot be
  /// asked, a broken connection tried again.
  package func observe(
    without unasked: Set<NodeName> = [], awaitingShutdowns: Bool = false
  ) async throws(ForgeError) -> ObservedCluster {
    var observed = try await observeHypervisors(awaitingShutdowns: awaitingShutdowns)
    observed.unasked = unasked
    let domains = blueprint.identity.candidates(among: observed.domains)
    var restarting: [NodeSpec] = []
    let running = blueprint.wanted.spec.nodes.filter {
      guard !unasked.contains($0.name) else { return false }
      let transition = blueprint.transition($0, among: domains[$0.name, default: []])
      if case .restart = transition { restarting.append($0) }
      return switch transition {
      case .keep, .restart: true
      case .changed(let changes): !changes.contains { $0.need == .keys }
      case .create, .remake, .start, .replace, .foreign: false
      }
    }
    observed.nodes = await connections.onEach(running) { await ask($0) }
      .compactMapValues { try? $0.get() }
    if restarting.contains(where: { $0.role == .master }) {
      observed.masterOrder = await readMasters(stopping: []).order
    }
    let mesos = MesosClient(blueprint.wanted.spec, connections: connections)
    let agents = restarting.filter(\.role.isAgent)
    observed.agents = await connections.onEach(agents) { (agent) async throws(ForgeError) in
      try await mesos.state(of: agent)
    }.compactMapValues { try? $0.get() }
    return observed
  }

  /// The hypervisors' objects alone.
  ///
  /// A VM that an interrupted run has asked to shut down still looks as if it will keep running:
  /// `awaitingShutdowns` waits until it is off, or has had its time.
  package func observeHypervisors(
    awaitingShutdowns: Bool
  ) async throws(ForgeError) -> ObservedCluster {
    let clock = context.clock
    while true {
      let answers = await context.hypervisors.observed(
        for: blueprint.identity, clock: clock, seed: context.jitterSeed)
      var observed = ObservedCluster(hypervisors: [:])
      for name in context.hypervisors.names {
        // One that does not answer may hold any node: without it nothing is planned.
        observed.hypervisors[name] = try answers[name]?.get()
      }
      let now = clock.wallMilliseconds / 1000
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

  /// The masters' roles in ZooKeeper, and the order in which they should go down.
  package func readMasters(
    stopping: [NodeName]
  ) async -> (quorum: QuorumGuard, order: [NodeName]) {
    let spec = blueprint.wanted.spec
    let masters = spec.nodes(.master)
    let round = await connections.readQuorum(masters)
    let quorum = QuorumGuard(masters, QuorumGuard.standings(masters, wiping: stopping, round))
    var leader: String?
    if let serving = quorum.masters.first(where: \.standing.isServing).flatMap({
      spec.node($0.name)
    }) {
      leader = try? await MesosClient(spec, connections: connections).agents(via: serving).source
    }
    return (quorum, quorum.order(mesosLeader: masters.first { "\($0.address)" == leader }?.name))
  }

  private func ask(_ node: NodeSpec) async -> ObservedCluster.Node {
    do throws(ForgeError) {
      let result = try await connections.run(
        .facts(blueprint.factsRequest(node)), on: node,
        timeout: max(Self.factsTimeout, blueprint.wanted.spec.limits.answer))
      let report = try result.reading(on: node.name, FactsReport.init(_:on:))
      return .facts(report)
    } catch {
      return .unreachable(error)
    }
  }
}

extension Hypervisors {
  /// The objects of each, a broken connection tried again after a pause that follows from the seed.
  package func observed(
    for identity: ClusterIdentity, clock: any ForgeClock, seed: UInt64
  ) async -> [String: Result<ObservedHypervisor, ForgeError>] {
    await onEach { (name, hypervisor) async throws(ForgeError) in
      try await hypervisor.observed(as: name, for: identity, clock: clock, seed: seed)
    }
  }
}

extension Hypervisor {
  fileprivate func observed(
    as name: String, for identity: ClusterIdentity, clock: any ForgeClock, seed: UInt64
  ) async throws(ForgeError) -> ObservedHypervisor {
    let policy = RetryPolicy.hypervisor
    var attempt = 0
    while true {
      attempt += 1
      do throws(ForgeError) {
        // Before the list: libvirt stops a pool whose folder is gone.
        let contents = try await poolContents(uuid: identity.poolUUID)
        let networks = try await networks()
        let pools = try await pools()
        let domains = try await domains(as: name)
        // Last: the memory of a machine that powers itself off meanwhile is free.
        return ObservedHypervisor(
          host: try await host(), networks: networks, pools: pools, poolContents: contents,
          domains: domains)
      } catch {
        guard error.disposition == .retry, attempt < policy.attempts else { throw error }
      }
      let delay = policy.delay(after: attempt, of: StepID(.network), seed: seed)
      do { try await clock.sleep(for: delay) } catch { throw .stopped }
    }
  }
}
