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
    without unasked: Set<NodeName> = []
  ) async throws(ForgeError) -> ObservedCluster {
    let answers = await context.hypervisors.observed(
      for: blueprint.identity, clock: context.clock, seed: context.jitterSeed)
    var observed = ObservedCluster(hypervisors: [:], unasked: unasked)
    for name in context.hypervisors.names {
      // One that does not answer may hold any node: without it nothing is planned.
      observed.hypervisors[name] = try answers[name]?.get()
    }
    let domains = blueprint.identity.candidates(among: observed.domains)
    let running = blueprint.wanted.spec.nodes.filter {
      guard !unasked.contains($0.name) else { return false }
      return switch blueprint.transition($0, among: domains[$0.name, default: []]) {
      case .keep: true
      case .changed(let changes): !changes.contains { $0.need == .keys }
      case .create, .remake, .start, .replace, .foreign: false
      }
    }
    observed.nodes = await connections.onEach(running) { await ask($0) }
      .compactMapValues { try? $0.get() }
    return observed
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
