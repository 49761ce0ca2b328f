package import ForgeEngine
package import ForgeModel
package import ForgePlanning
import ForgePorts
import ForgeSupport

/// A cache of the cluster's domains and volumes for one run. A listing costs O(nodes), so one per
/// step would make a run quadratic.
package struct HypervisorInventory: Sendable {
  private let identity: ClusterIdentity
  private let context: ForgeContext
  private let maximumAge: Duration
  private let domainLists = ListingCache<[NodeName: [DomainRecord]]>()
  private let poolLists = ListingCache<PoolListing?>()

  package init(_ blueprint: Blueprint, context: ForgeContext) {
    identity = blueprint.identity
    self.context = context
    maximumAge = .seconds(1) + .milliseconds(20) * blueprint.wanted.spec.nodes.count
  }

  /// Returns the domains on any hypervisor that have the node's name or its ownership metadata.
  package func domains(of node: NodeName) async throws(ForgeError) -> [DomainRecord] {
    let domains = try await domainLists.value(
      for: node, on: "", maximumAge: maximumAge, context.clock
    ) { () async throws(ForgeError) in
      identity.candidates(among: try await context.hypervisors.domains())
    }
    return domains[node, default: []]
  }

  /// Returns a listing of the cluster's pool that is newer than the last change to `node`, or nil
  /// while the pool is inactive.
  package func pool(
    on hypervisor: String, for node: NodeName
  ) async throws(ForgeError) -> PoolListing? {
    try await poolLists.value(for: node, on: hypervisor, maximumAge: maximumAge, context.clock) {
      () async throws(ForgeError) in
      let pool = try await context.hypervisors.named(hypervisor).poolContents(
        uuid: identity.poolUUID)
      return pool.map { PoolListing($0.volumes) }
    }
  }

  /// Records that a node's domain or volumes may have changed. Pass nil for a shared object.
  package func invalidate(_ node: NodeName?) {
    domainLists.invalidate(node)
    poolLists.invalidate(node)
  }
}

/// The volumes in the cluster's pool on one hypervisor.
package struct PoolListing: Sendable {
  /// The names of the volumes, except for partially uploaded ones.
  package let volumes: Set<String>
  package let layers: Set<String>

  package init(_ volumes: [String]) {
    self.volumes = Set(volumes)
    layers = self.volumes.filter(PreparedLayer.owns)
  }
}

/// The latest listing from each hypervisor, whose validity is tracked for each node.
private struct ListingCache<Value: Sendable>: Sendable {
  private struct State {
    /// A logical clock that orders requests and invalidations.
    var sequence = 0
    var latest: [String: (value: Value, sequence: Int, requested: Moment)] = [:]
    var nodeInvalidations: [NodeName: Int] = [:]
    var sharedInvalidation = 0
  }

  private let state = Locked(State())

  func invalidate(_ node: NodeName?) {
    state.withLock { state in
      state.sequence += 1
      if let node {
        state.nodeInvalidations[node] = state.sequence
      } else {
        state.sharedInvalidation = state.sequence
      }
    }
  }

  func value(
    for node: NodeName, on hypervisor: String, maximumAge: Duration, _ clock: any ForgeClock,
    fetch: () async throws(ForgeError) -> Value
  ) async throws(ForgeError) -> Value {
    let now = clock.now
    let (cached, sequence) = state.withLock { state -> (Value?, Int) in
      let invalidated = max(state.nodeInvalidations[node] ?? 0, state.sharedInvalidation)
      if let latest = state.latest[hypervisor], latest.sequence > invalidated,
        now.since(latest.requested) <= maximumAge
      {
        return (latest.value, latest.sequence)
      }
      state.sequence += 1
      return (nil, state.sequence)
    }
    if let cached { return cached }
    let value = try await fetch()
    state.withLock { state in
      if let latest = state.latest[hypervisor], latest.sequence > sequence { return }
      state.latest[hypervisor] = (value, sequence, now)
    }
    return value
  }
}
