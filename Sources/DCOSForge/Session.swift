import ArgumentParser
import ForgeClusterAccess
import ForgeEngine
import ForgeEvents
import ForgeFiles
import ForgeKeys
import ForgeLibvirt
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSSH
import ForgeSupport
import ForgeWorkflows
import FoundationEssentials

/// The cluster file, state directory and keys that a command needs to work on a cluster.
struct Session {
  var spec: ClusterSpec
  let file: ClusterFileInput
  /// The cluster file's warnings, which only commands that create a plan print.
  let warnings: [Finding]
  private(set) var stateDirectory: StateDirectory
  private(set) var user: KeyPair
  private(set) var keys: ClusterKeys
  /// The `--identity` key, which is tried where a node refuses the state directory's keys.
  var spareKey: KeyPair? { didSet { keys.identity = spareKey?.fingerprint } }
  let clock = SystemClock()
  /// The errors of the hypervisors on which the run could not acquire the lease, by name. The run
  /// avoids these hypervisors even if they become reachable again.
  var unreachable: [String: ForgeError] = [:]
  /// For a command that only reads, the longest wait for a hypervisor, and the shared connections.
  var limit: (duration: Duration?, hypervisors: Hypervisors)?

  /// Returns a session that waits at most `duration` for a hypervisor. All its `context()` values
  /// share the connections, so that an unresponsive hypervisor costs that time only once. Without
  /// a duration, only connecting is limited.
  func limited(to duration: Duration?) -> Session {
    var session = self
    let patience = duration.flatMap { $0 > .zero ? $0 : nil }
    session.limit = (patience, Hypervisors(inspecting: spec, patience: patience))
    return session
  }

  /// The session with its keys reloaded, because a run may have replaced them.
  var current: Session {
    get throws(ForgeError) {
      var session = self
      session.stateDirectory = try stateDirectory.selecting(spec)
      (session.user, session.keys) = try session.stateDirectory.readKeys(for: spec)
      session.spareKey = spareKey
      return session
    }
  }

  /// Throws if the built-in cluster is in use, but the VMs were created from a cluster file.
  func checkBuiltInCluster() async throws(ForgeError) {
    guard file.isBuiltIn else { return }
    let domains = try await context().hypervisors.domains()
    if let refusal = ClusterIdentity(spec).builtInRefusal(among: domains) { throw refusal }
  }

  @discardableResult
  func checkOwnership(comparingIDs: Bool = true) async throws(ForgeError) -> ClusterOwnership {
    let ownership = try await ClusterOwnership.read(spec, keys: keys, context: try context())
    if let refusal = ownership.refusal(comparingIDs: comparingIDs) { throw refusal }
    return ownership
  }

  /// Records the hypervisors in the state directory, to tell apart clusters of the same name.
  private func recordHypervisors() async throws(ForgeError) {
    var names: [String: String] = [:]
    let skipped = spec.hypervisors.filter { unreachable[$0.name] != nil }.map(\.uri)
    for uri in try stateDirectory.unrecorded(of: spec) where !skipped.contains(uri) {
      names[uri] = try await LibvirtHypervisor(uri: uri, connections: 1).host().name
    }
    try stateDirectory.record(names, of: spec)
  }

  /// Creates keys for the VMs that do not exist yet. A node's existing key is never replaced.
  private func preparingKeys(
    for command: Command, _ policy: LeasePolicy
  ) async throws(ForgeError) -> Session {
    let ownership = try await checkOwnership(for: command)
    do throws(ForgeError) {
      try await recordHypervisors()
      try stateDirectory.settleHostKeys(of: ownership.vms.map(\.metadata))
      let session = try current
      // Save no new SSH key for a machine that already exists, because only `adopt` installs a key
      // on such a machine.
      let spared = Set(ownership.with(session.keys).inaccessibleNodes.keys)
        .union(spec.existingNodes.filter { $0.existing?.login == nil }.map(\.name))
      _ = try session.stateDirectory.keys(
        for: spec, sparing: spared, personalKey: PersonalKey.read())
    } catch {
      // Commands that free disk space install no SSH key on any node, so they can continue if the
      // workstation's disk is too full to save keys.
      guard policy.freesSpace, error.needs(.freeSpace) else { throw error }
    }
    return try current.withMissingKeys(ownership)
  }

  /// Checks that the VMs belong to this cluster. If the state directory has none of their keys, the
  /// command determines whether that is a refusal or a warning.
  func checkOwnership(for command: Command) async throws(ForgeError) -> ClusterOwnership {
    let ownership = try await checkOwnership(comparingIDs: command.comparesClusterIDs)
    if command.withoutKeys == .refuses, let error = ownership.obstacle { throw error.asRefusal }
    if command.withoutKeys != .leavesItToThePlan, let error = ownership.missingKeys {
      if let refusal = ownership.unidentifiedRefusal { throw refusal }
      Console.standard.printNote(
        "warning: \(spec.name) may be another user's cluster: \(error.summary)\n"
          + "  \(error.observed)")
    }
    return ownership
  }

  func withMissingKeys(_ ownership: ClusterOwnership) -> Session {
    var session = self
    session.keys.missing = ownership.with(session.keys).inaccessibleNodes
      .merging(session.keys.missing.filter { spec.node($0.key)?.existing != nil }) { $1 }
    return session
  }

  /// Runs `body` under the local lock and the leases, which exclude runs on any workstation. The
  /// keys of all VMs that are yet to be created are saved first.
  func locked<Value: Sendable>(
    _ command: Command, _ options: LockOptions, policy: LeasePolicy? = nil,
    _ body: @escaping @Sendable (Session) async throws -> Value
  ) async throws -> Value {
    do {
      return try await withInterrupts {
        try await holdingLocks(command, options, policy: policy, body)
      }
    } catch is Interrupted where command != .backup && !RunView.hasBegun.withLock(\.self) {
      Console.standard.printNote("Stopped before the first step; the nodes are as they were.")
      throw Interrupted()
    }
  }

  private func holdingLocks<Value: Sendable>(
    _ command: Command, _ options: LockOptions, policy: LeasePolicy?,
    _ body: @escaping @Sendable (Session) async throws -> Value
  ) async throws -> Value {
    let clock = ContinuousSystemClock()
    let deadline = clock.now.advanced(by: options.timeout.duration)
    let holder = LockHolder.current(command.rawValue, clock: clock)
    let lock = try await ClusterLock(stateDirectory, holder: holder, until: deadline, clock: clock)
    {
      Console.standard.printNote($0)
    }
    let policy = policy ?? command.leasePolicy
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
      // Reload the keys, because another run may have created some while this one waited for the
      // lock.
      session = try await session.current.preparingKeys(for: command, policy)
      return try await session.reportingWipes(around: command, body)
    }
    lock.release()
    return value
  }

  private func leaseStores() -> [(host: String, store: any LeaseStore)] {
    guard spec.imported == nil else {
      return [("", MasterLeaseStore(spec, keys: keys, shell: OpenSSHShell(for: spec)))]
    }
    // Sort by URI, so that all runs take the leases in the same order, however their cluster files
    // list the hypervisors.
    return spec.hypervisors.sorted { $0.uri < $1.uri }.map {
      ($0.name, LibvirtHypervisor(uri: $0.uri, connections: 1))
    }
  }

  /// Returns a context whose SSH logins use `identity`, or by default the cluster's user key.
  func context(
    identity: KeyPair? = nil, sink: @escaping @Sendable (Event) -> Void = { _ in }
  ) throws(ForgeError) -> ForgeContext {
    let shell = try shell(identity: identity)
    let hypervisors =
      limit?.hypervisors
      ?? Hypervisors(spec.hypervisors.map { ($0.name, LibvirtHypervisor(uri: $0.uri)) })
    var context = ForgeContext(
      hypervisors: hypervisors.excluding(unreachable),
      shell: identity == nil ? checkingKeys(of: shell) : shell,
      clock: clock,
      buildSeed: { (files) async throws(ForgeError) in
        try stateDirectory.save(userKey: user)
        return try await SeedImage.build(files)
      },
      sink: sink, stop: Interrupts.stop, jitterSeed: UInt64(bitPattern: clock.wallMilliseconds),
      backups: stateDirectory.backupsPath)
    context.download = { (file) async throws(ForgeError) in try await fetch(file) }
    return context
  }

  private func shell(identity: KeyPair?) throws(ForgeError) -> any RemoteShell {
    guard spec.imported == nil else { return OpenSSHShell(for: spec) }
    let tunnel = spec.jumpHost.map { HostLink(to: $0).tunnel(within: limit?.duration) }
    let former =
      identity == nil
      ? stateDirectory.formerUserKeys(besides: user).map(\.key) + [spareKey].compactMap(\.self) : []
    guard !former.isEmpty else { return try SSHShell(identity: identity ?? user, tunnel: tunnel) }
    return FormerKeysShell(user, former: former) { (key) throws(ForgeError) in
      try SSHShell(identity: key, tunnel: tunnel)
    }
  }
}

struct MultipleErrors: Error {
  /// The errors, of which the first determines the exit code.
  var errors: [ForgeError]
}

extension Hypervisors {
  /// Creates the clients of a command that only reads, for which a hung libvirtd is a finding.
  init(inspecting spec: ClusterSpec, patience: Duration? = nil) {
    let limit = patience ?? spec.limits.answer
    self.init(
      spec.hypervisors.map {
        ($0.name, LibvirtHypervisor(uri: $0.uri, patience: patience, connectLimit: limit))
      })
  }
}
