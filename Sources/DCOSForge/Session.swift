import ArgumentParser
import DCOSForgeCore
import ForgeClusterAccess
import ForgeEngine
import ForgeEvents
import ForgeKeys
import ForgeLibvirt
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSSH
import ForgeState
import ForgeSupport
import FoundationEssentials

/// What every command on a cluster works with.
struct Session {
  var spec: ClusterSpec
  let file: ClusterFileInput
  /// Those of the cluster file; a command that plans nothing does not repeat them.
  let warnings: [Finding]
  private(set) var stateDirectory: StateDirectory
  private(set) var user: KeyPair
  private(set) var keys: ClusterKeys
  let clock = SystemClock()
  /// The hypervisors on which the run has no lease, by name; it stays away even if they return.
  var unreachable: [String: ForgeError] = [:]
  /// Whether the command makes a plan; it then does not log in to the old VM of a wipe.
  var isPlanning = false
  /// False where the command's own result tells of unfinished wipes.
  var warnsOfWipes = true
  /// As a run found them when it began.
  private(set) var unfinishedWipes: [UnfinishedWipe] = []

  /// The session with the keys that the state folder has now: a run may have renewed them.
  var current: Session {
    get throws(ForgeError) {
      var session = self
      session.stateDirectory = try stateDirectory.selecting(spec)
      (session.user, session.keys) = try session.stateDirectory.readKeys(for: spec)
      return session
    }
  }

  /// Throws category `refused` if the built-in cluster would work on VMs that came from a file.
  func checkBuiltInCluster() async throws(ForgeError) {
    guard file.isBuiltIn else { return }
    let domains = try await context().hypervisors.domains()
    if let refusal = ClusterIdentity(spec).builtInRefusal(among: domains) { throw refusal }
  }

  /// Throws category `refused` if the VMs of this name are another cluster's.
  @discardableResult
  func checkOwnership(comparingIDs: Bool = true) async throws(ForgeError) -> ClusterOwnership {
    let ownership = try await ClusterOwnership.read(spec, keys: keys, context: try context())
    if let refusal = ownership.refusal(comparingIDs: comparingIDs) { throw refusal }
    return ownership
  }

  /// Lets the state directory know which cluster of its name this is.
  private func recordHypervisors() async throws(ForgeError) {
    var names: [String: String] = [:]
    let skipped = spec.hypervisors.filter { unreachable[$0.name] != nil }.map(\.uri)
    for uri in try stateDirectory.unrecorded(of: spec) where !skipped.contains(uri) {
      names[uri] = try await LibvirtHypervisor(uri: uri, connections: 1).host().name
    }
    try stateDirectory.record(names, of: spec)
  }

  /// Makes the keys of the VMs that do not exist yet, and none in place of a key that a node has.
  private func preparingKeys(
    for command: String, _ policy: LeasePolicy
  ) async throws(ForgeError) -> Session {
    let ownership = try await checkOwnership(for: command)
    let wipes = await UnfinishedWipe.read(
      spec, keys: keys, vms: ownership.vms, context: try context())
    do throws(ForgeError) {
      try await recordHypervisors()
      let session = try current
      // Only `adopt` gives a key to an existing machine.
      let spared = Set(ownership.with(session.keys).inaccessibleNodes.keys)
        .union(spec.existingNodes.filter { $0.existing?.login == nil }.map(\.name))
      _ = try session.stateDirectory.keys(
        for: spec, sparing: spared, oldHostKeys: wipes.oldHostKeys)
    } catch {
      // These commands give no key to a node, so none has to be saved.
      guard policy.freesSpace, error.needs(.freeSpace) else { throw error }
    }
    var session = try current.withMissingKeys(ownership)
    session.unfinishedWipes = wipes
    return session
  }

  /// Also refuses, or warns, if the state directory has none of their keys.
  func checkOwnership(for command: String) async throws(ForgeError) -> ClusterOwnership {
    let ownership = try await checkOwnership(comparingIDs: command != "adopt")
    if ["backup", "restore"].contains(command), let error = ownership.obstacle {
      throw error.asRefusal
    }
    // The others are refused for it.
    if !["up", "repair", "adopt"].contains(command), let error = ownership.missingKeys {
      Console.standard.printNote(
        "warning: \(spec.name) may be another user's cluster: \(error.summary)\n"
          + "  \(error.observed)")
    }
    return ownership
  }

  func withMissingKeys(_ ownership: ClusterOwnership) -> Session {
    var session = self
    session.isPlanning = true
    session.keys.missing = ownership.with(session.keys).inaccessibleNodes
      .merging(session.keys.missing.filter { spec.node($0.key)?.existing != nil }) { $1 }
    return session
  }

  /// Runs the body while no other run works on the cluster, neither on this machine nor on another,
  /// with a session of which the state folder keeps the keys of all VMs that are yet to be made.
  func locked<Value: Sendable>(
    _ command: String, _ options: LockOptions, policy: LeasePolicy? = nil,
    _ body: @escaping @Sendable (Session) async throws -> Value
  ) async throws -> Value {
    let clock = ContinuousSystemClock()
    let deadline = clock.now.advanced(by: options.timeout.duration)
    let holder = LockHolder.current(command, clock: clock)
    let lock = try await ClusterLock(stateDirectory, holder: holder, until: deadline, clock: clock)
    let policy = policy ?? LeasePolicy(command: command)
    let leases = leaseStores().map { host, store in
      let lease = ClusterLease(
        spec.name, uuid: UUID().uuidString.lowercased(), holder: holder, origin: lock.origin,
        on: store, clock: clock
      ) { Console.standard.printNote($0) }
      return (host: host, lease: lease)
    }
    let value = try await ClusterLease.hold(leases, policy, until: deadline) { unreachable in
      var session = self
      session.unreachable = unreachable
      try await session.checkBuiltInCluster()
      // A run that held the lock meanwhile may have made keys.
      session = try await session.current.preparingKeys(for: command, policy)
      return try await session.reportingWipes(around: command, body)
    }
    lock.release()
    return value
  }

  private func leaseStores() -> [(host: String, store: any LeaseStore)] {
    guard spec.imported == nil else {
      return [("", MasterLeaseStore(spec, keys: keys, shell: OpenSSHShell()))]
    }
    // By URI, so that cluster files that list them otherwise keep the order.
    return spec.hypervisors.sorted { $0.uri < $1.uri }.map {
      ($0.name, LibvirtHypervisor(uri: $0.uri, connections: 1))
    }
  }

  /// A context on the cluster file's hypervisors.
  ///
  /// The `identity` logs in on the nodes; without one the cluster's own user key.
  func context(
    identity: KeyPair? = nil, sink: @escaping @Sendable (Event) -> Void = { _ in }
  ) throws(ForgeError) -> ForgeContext {
    let shell: any RemoteShell =
      spec.imported != nil
      ? OpenSSHShell()
      : try SSHShell(
        identity: identity ?? user, tunnel: spec.jumpHost.map { HostLink(to: $0).tunnel })
    var context = ForgeContext(
      hypervisors: Hypervisors(
        spec.hypervisors.map { ($0.name, LibvirtHypervisor(uri: $0.uri)) }
      ).excluding(unreachable),
      shell: identity == nil ? checkingKeys(of: shell) : shell,
      clock: clock,
      buildSeed: { (files) async throws(ForgeError) in
        try stateDirectory.save(userKey: user)
        return try await SeedImage.build(files)
      },
      sink: sink, jitterSeed: UInt64(bitPattern: clock.wallMilliseconds),
      backups: stateDirectory.backupsPath)
    context.download = { (file) async throws(ForgeError) in try await fetch(file) }
    return context
  }
}

/// Several errors that were found together.
struct Faults: Error {
  /// The errors; the first decides the exit code.
  var errors: [ForgeError]
}
