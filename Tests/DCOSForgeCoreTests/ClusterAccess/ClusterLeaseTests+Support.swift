@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

enum OtherHolders {
  /// Returns a freshly renewed lease from a workstation whose clock is fast by `ahead`.
  static func alice(on cluster: SimulatedCluster, ahead: Duration = .zero) -> Lease {
    let now = cluster.clock.wallMilliseconds
    return Lease(
      cluster: "lab", uuid: "alice",
      holder: LockHolder(
        user: "alice", host: "desk", pid: 4711, command: "up",
        since: VirtualClock.calendarStart - 3_600_000),
      origin: "elsewhere", renewalCount: 7, renewed: now + ahead.wholeMilliseconds)
  }
}

enum Run {
  static let origin = "here"

  @discardableResult
  static func hold(
    _ cluster: SimulatedCluster, uuid: String = "mine", origin: String = origin,
    waiting limit: Duration = .zero, _ body: @escaping @Sendable () async throws -> Void
  ) async throws -> [String] {
    let notes = Locked<[String]>([])
    let holder = LockHolder(
      user: "bob", host: "lap", pid: 1, command: "up", since: cluster.clock.wallMilliseconds)
    let lease = ClusterLease(
      "lab", uuid: uuid, holder: holder, origin: origin, on: cluster.hypervisor,
      clock: cluster.clock
    ) { note in notes.withLock { $0.append(note) } }
    try await lease.hold(until: cluster.clock.now.advanced(by: limit), body)
    return notes.withLock { $0 }
  }

  /// Runs `body` under the lease, and returns the messages that the operator would see.
  @discardableResult
  static func body(
    on cluster: SimulatedCluster, uuid: String = "mine", waiting limit: Duration = .zero,
    _ body: @escaping @Sendable () async throws -> Void
  ) throws -> [String] {
    try Simulation.run(on: cluster) { cluster in
      try await hold(cluster, uuid: uuid, waiting: limit, body)
    }.value
  }

  static func result(_ body: () async throws -> [String]) async -> Result<[String], any Error> {
    do { return .success(try await body()) } catch { return .failure(error) }
  }

  static func up(_ cluster: SimulatedCluster, _ name: String) async throws
    -> ForgeModel.ExitStatus
  {
    let status = Locked(ForgeModel.ExitStatus.internalFault)
    try await hold(cluster, uuid: name, origin: name) {
      let report = try await Workflow(Request(), Samples.wanted(), context: cluster.context()).run()
      status.withLock { $0 = report.status }
    }
    return status.withLock { $0 }
  }

  /// Changes a network on the hypervisor every 100 milliseconds, ignoring errors.
  static func write(_ cluster: SimulatedCluster) async throws {
    for number in 0..<10_000 {
      var network = try SmallWorld.network([SmallWorld.node(1 + number % 2)])
      network.name = "written"
      try? await cluster.hypervisor.ensureNetwork(network)
      try? await cluster.clock.sleep(for: .milliseconds(100))
    }
  }

  static func lastWrite(_ cluster: SimulatedCluster) -> Duration? {
    cluster.state.trace.last {
      $0.kind == .hypervisor(verb: "ensure-network", object: "written")
    }?.moment.sinceStart
  }

  static func leaseEvents(_ cluster: SimulatedCluster) -> [String] {
    cluster.state.trace.compactMap {
      guard case .hypervisor(let verb, "dcosforge-lease-lab") = $0.kind else { return nil }
      return verb
    }
  }

  static func failNextHypervisorCalls(_ cluster: SimulatedCluster, count: Int) {
    let next = cluster.state.hypervisorCalls + 1
    for number in next..<next + count {
      cluster.plant(.hypervisorCall(number, afterEffect: false))
    }
  }
}
