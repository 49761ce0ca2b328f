import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A cache of which domains use each disk and network, which takes O(domains) to read. A check that
/// fails on cached data is repeated afresh, as the run's steps may have removed the cause.
struct UsageCache: Sendable {
  private typealias Entries<Usage: Sendable> = Locked<[String: (read: Moment, usage: Usage)]>

  private let identity: ClusterIdentity
  private let context: ForgeContext
  private let networks = Entries<NetworkUsage>([:])
  private let disks = Entries<DiskUsage>([:])

  init(_ identity: ClusterIdentity, context: ForgeContext) {
    self.identity = identity
    self.context = context
  }

  func checkNetwork(_ rule: (NetworkUsage) -> ForgeError?) async throws(ForgeError) {
    try await check(rule, networks, key: "") { () async throws(ForgeError) in
      NetworkUsage(identity, domains: try await context.hypervisors.domains())
    }
  }

  func checkDisks(
    on host: String, forRemoval: Bool = false, _ rule: (DiskUsage) -> ForgeError?
  ) async throws(ForgeError) {
    try await check(rule, disks, key: "\(forRemoval) \(host)") { () async throws(ForgeError) in
      try await readDisks(on: host, forRemoval: forRemoval)
    }
  }

  func readDisks(on host: String, forRemoval: Bool) async throws(ForgeError) -> DiskUsage {
    let found = try await context.hypervisors.named(host).storage(
      as: host, of: identity, forRemoval: forRemoval)
    return DiskUsage(
      identity, on: host, domains: found.domains, pools: found.pools, files: found.files)
  }

  private func check<Usage>(
    _ rule: (Usage) -> ForgeError?, _ entries: Entries<Usage>, key: String,
    read: () async throws(ForgeError) -> Usage
  ) async throws(ForgeError) {
    let now = context.clock.now
    let maximumAge = Duration.seconds(10) + .milliseconds(20) * identity.spec.nodes.count
    if let cached = entries.withLock({ $0[key] }), now.since(cached.read) <= maximumAge,
      rule(cached.usage) == nil
    {
      return
    }
    let usage = try await read()
    entries.withLock { $0[key] = (now, usage) }
    if let refusal = rule(usage) { throw refusal }
  }
}
