import ForgeClusterAccess
import ForgeEngine
import ForgeEvents
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport
import ForgeWorld

/// A recorder that passes a command's events to the invariants, and injects its interruption.
final class RunRecorder: Sendable {
  private let cluster: SimulatedCluster
  private let invariants: Invariants
  private let spec: ClusterSpec
  private let number: Int
  private let interruption: Scenario.Interruption?
  private let stop = StopSignal()
  private let records = Locked(0)
  private let kept: Locked<[Event]>?
  private let cancellations: AsyncStream<Void>
  private let canceller: AsyncStream<Void>.Continuation

  init(
    cluster: SimulatedCluster, invariants: Invariants, spec: ClusterSpec, number: Int,
    interruption: Scenario.Interruption?, keepsEvents: Bool
  ) {
    kept = keepsEvents ? Locked([]) : nil
    self.cluster = cluster
    self.invariants = invariants
    self.spec = spec
    self.number = number
    self.interruption = interruption
    (cancellations, canceller) = AsyncStream<Void>.makeStream()
  }

  var count: Int { records.withLock(\.self) }

  var events: [Event] { kept?.withLock(\.self) ?? [] }

  private func receive(_ event: Event) {
    kept?.withLock { $0.append(event) }
    invariants.receive(event, on: cluster)
    if case .stepProgress = event.kind { return }
    let number = records.withLock { count in
      count += 1
      return count
    }
    switch interruption {
    case .killAtRecord(number): cluster.killRun()
    case .stopAtRecord(number): stop.raise()
    case .cancelAtRecord(number): canceller.yield()
    default: break
    }
  }

  static func leases(_ number: Int, of spec: ClusterSpec) -> [(hypervisor: String, uuid: String)] {
    spec.hypervisors.enumerated().map { ($1.name, leaseUUID(number + $0 * 1_000_000)) }
  }

  private static func leaseUUID(_ number: Int) -> String {
    "1ea5e000-0000-4000-8000-" + number.zeroPadded(to: 12)
  }

  /// Runs `body` with the lease on each hypervisor. All commands of a scenario count as using the
  /// same state directory, so a killed command's lease is taken over immediately.
  private func locked(
    _ command: String, _ body: @escaping @Sendable (ForgeContext) async throws -> RunReport?
  ) async throws -> RunReport? {
    let holder = LockHolder(
      user: "rehearsal", host: "simulated", pid: Int32(number), command: "rehearsed",
      since: cluster.clock.wallMilliseconds)
    let hypervisors = cluster.hypervisors(of: spec)
    let leases = try Self.leases(number, of: spec).map { hypervisor, uuid in
      let lease = ClusterLease(
        spec.name, uuid: uuid, holder: holder, origin: "rehearsal",
        on: try hypervisors.named(hypervisor), clock: cluster.clock
      ) { _ in }
      return (host: hypervisor, lease: lease)
    }
    let policy =
      Command(rawValue: String(command.prefix { $0 != " " }))?.leasePolicy ?? LeasePolicy()
    return try await ClusterLease.hold(leases, policy, until: cluster.clock.now) { [self] skipped in
      try await body(
        ForgeContext(
          hypervisors: hypervisors.excluding(skipped), shell: cluster.shell, clock: cluster.clock,
          buildSeed: SimulatedCluster.buildSeed, sink: { self.receive($0) }, stop: stop,
          jitterSeed: cluster.seed))
    }
  }

  func run(
    _ command: String, _ body: @escaping @Sendable (ForgeContext) async throws -> RunReport?
  ) async throws -> RunReport? {
    guard case .cancelAtRecord = interruption else {
      return try await locked(command, body)
    }
    return try await withThrowingTaskGroup(of: RunReport??.self) { group in
      group.addTask { .some(try await self.locked(command, body)) }
      group.addTask { [cancellations] in
        for await _ in cancellations { break }
        return nil
      }
      defer { group.cancelAll() }
      while let ended = try await group.next() {
        if let report = ended { return report }
        group.cancelAll()
      }
      throw CancellationError()
    }
  }
}

/// The fake SSH keys of a simulated cluster. A node's host key changes with its generation.
final class SimulatedKeys: Sendable {
  /// A marker in every fake private key, so that the invariants can detect a leak.
  static let secret = "REHEARSED PRIVATE KEY"

  private let nodes: [NodeName]
  private let generations: Locked<[NodeName: Int]>

  init(_ spec: ClusterSpec) {
    nodes = spec.nodes.map(\.name)
    generations = Locked(Dictionary(nodes.map { ($0, 1) }) { one, _ in one })
  }

  @Sendable func restore(_ earlier: [NodeName: Int]) -> ClusterKeys {
    generations.withLock { $0.merge(earlier) { $1 } }
    return current
  }

  func advance(past standing: [NodeName: Int]) {
    generations.withLock { $0.merge(standing) { max($0, $1) + 1 } }
  }

  var current: ClusterKeys { next(past: [:]) }

  /// Returns the keys as they will be after ``advance(past:)``.
  func next(past standing: [NodeName: Int]) -> ClusterKeys {
    let generations = generations.withLock { $0.merging(standing) { max($0, $1) + 1 } }
    var hosts: [NodeName: ClusterKeys.Host] = [:]
    for (index, node) in nodes.enumerated() {
      let generation = generations[node] ?? 1
      let bytes = (0..<32).map { UInt8(truncatingIfNeeded: $0 &+ index &* 32 &+ generation &* 7) }
      hosts[node] = ClusterKeys.Host(
        key: .init(
          privateText: "\(Self.secret) \(node) \(generation)\n",
          publicLine: "\(HostKey.line(of: bytes)) \(node)",
          publicBytes: bytes),
        generation: generation)
    }
    return ClusterKeys(userPublicLine: "ssh-ed25519 AAAA rehearsal", hosts: hosts)
  }
}
