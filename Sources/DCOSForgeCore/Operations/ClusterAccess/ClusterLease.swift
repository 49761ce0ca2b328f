import ForgeFiles
package import ForgeModel
package import ForgePorts
import ForgeSupport

/// The lease on a cluster, which at most one run across all workstations holds, for as long as it
/// keeps renewing it. `docs/architecture.md` says why it is stored as a domain.
///
/// Each run uses a random UUID, so a run that was presumed dead cannot renew or remove its
/// successor's lease. The holder increments a counter. A run that finds a lease acts as follows:
///
/// 1. If the lease came from the same lock file and kernel boot, it takes over at once: holding the
///    kernel lock shows that the previous holder is dead.
/// 2. If the last renewal appears recent, it fails, or waits for `--lock-timeout`.
/// 3. Otherwise it watches the counter, and takes over after 65 s without a change.
///
/// Clocks therefore only decide whether to wait. A call in flight when a lease is lost cannot be
/// recalled; the gap between ``holdLimit`` and the takeover lets it finish.
package struct ClusterLease: Sendable {
  package static let renewalInterval = Duration.seconds(5)
  /// The time without a renewal after which a run starts nothing new until a renewal succeeds.
  static let overdueThreshold = Duration.seconds(15)
  /// The time without a renewal after which a run stops itself.
  package static let holdLimit = Duration.seconds(60)
  /// The time without a renewal after which a lease may be taken over. It exceeds ``holdLimit``, so
  /// the holder has stopped by then.
  package static let takeoverDelay = Duration.seconds(65)
  /// How far in the future a heartbeat may be and still count as fresh.
  package static let clockTolerance = Duration.seconds(5)
  /// The interval for polling another run's lease, and for retrying a failed renewal.
  package static let pollInterval = Duration.seconds(1)
  /// The maximum number of attempts at a call whose connection breaks.
  static let attempts = 3
  /// The number of lost races for the lease after which a run gives up.
  static let maxAcquireAttempts = 5

  private let mine: Lease
  private let store: any LeaseStore
  private let clock: any ForgeClock
  private let report: @Sendable (String) -> Void
  private var freesSpace = false

  /// Prepares the lease for one run, without contacting the store.
  ///
  /// - `uuid` must be random, in lowercase with hyphens. It distinguishes this lease from others.
  /// - `holder` describes the run.
  /// - `origin` identifies the local `ClusterLock` that the run holds. Any existing lease with the
  ///   same origin was left by a dead run.
  /// - `store` must use a connection that nothing else keeps busy.
  /// - `clock` must keep running while the workstation is suspended.
  /// - `report` receives messages for the operator as things happen.
  package init(
    _ cluster: String, uuid: String, holder: LockHolder, origin: String,
    on store: any LeaseStore, clock: any ForgeClock,
    report: @escaping @Sendable (String) -> Void
  ) {
    mine = Lease(
      cluster: cluster, uuid: uuid, holder: holder, origin: origin, renewalCount: 0,
      renewed: clock.wallMilliseconds)
    self.store = store
    self.clock = clock
    self.report = report
  }

  /// Runs `body` under the lease, waiting until `deadline` if another run holds it. While a renewal
  /// is overdue, new hypervisor calls and node connections wait. If the lease is lost, `body` is
  /// canceled and awaited. The error's category is `locked` if another run has the lease, and
  /// `hypervisor` if the lease cannot be renewed in time.
  package func hold<Value: Sendable>(
    until deadline: Moment, _ body: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    // A fence blocks hypervisor calls while a lease's renewal is overdue. Clear the fences here, so
    // that an overdue lease on another hypervisor does not block the calls for this lease.
    let fences = LeaseFence.all
    return try await LeaseFence.$all.withValue([]) {
      let start = try await acquire(until: deadline)
      do {
        let value = try await keep(from: start, within: fences, during: body)
        await release()
        return value
      } catch {
        await release()
        throw error
      }
    }
  }

  /// Runs `body` while holding all the leases. Every run must list them in the same order.
  package static func hold<Value: Sendable>(
    _ leases: some Collection<ClusterLease> & Sendable, until deadline: Moment,
    _ body: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    try await hold(leases.map { ("", $0) }, LeasePolicy(), until: deadline) { _ in
      try await body()
    }
  }

  /// Runs `body` while holding the lease on the hypervisors that `policy` requires, at least one.
  /// `body` receives the errors of the skipped hypervisors, and must not use those hypervisors.
  package static func hold<Value: Sendable>(
    _ leases: [(host: String, lease: ClusterLease)], _ policy: LeasePolicy, until deadline: Moment,
    _ body: @escaping @Sendable ([String: ForgeError]) async throws -> Value
  ) async throws -> Value {
    @Sendable func hold(from index: Int, skipped: [String: ForgeError]) async throws -> Value {
      guard index < leases.count else { return try await body(skipped) }
      var (host, lease) = leases[index]
      lease.freesSpace = policy.freesSpace
      let wasAcquired = Locked(false)
      do {
        return try await lease.hold(until: deadline) {
          wasAcquired.withLock { $0 = true }
          return try await hold(from: index + 1, skipped: skipped)
        }
      } catch let error as ForgeError {
        guard policy.skipsUnreachable, error.needs(.startHypervisor),
          !wasAcquired.withLock(\.self), skipped.count + 1 < leases.count
        else { throw error }
        lease.report("warning: continuing without hypervisor \(host): \(error)")
        return try await hold(from: index + 1, skipped: skipped.merging([host: error]) { $1 })
      }
    }
    return try await hold(from: 0, skipped: [:])
  }

  // MARK: Acquiring the lease

  /// Acquires the lease, and dates it just before its creation, so as not to understate its age.
  private func acquire(until deadline: Moment) async throws(ForgeError) -> Renewal {
    for _ in 1...Self.maxAcquireAttempts {
      if let dead = try await deadLease(until: deadline) {
        try await retryingOnDisconnect { () async throws(ForgeError) in
          try await store.removeLease(uuid: dead.uuid)
        }
        if dead.origin != mine.origin {
          report(
            "took over the lease from \(dead.holder): no heartbeat for \(Self.takeoverDelay.brief)")
        }
      }
      let start = clock.now
      do throws(ForgeError) {
        if try await create() { return Renewal(at: start) }
      } catch {
        guard freesSpace, error.needs(.freeSpace) else { throw error }
        report("warning: libvirt has no space for the lease; no other run holds it, so continuing")
        return Renewal(at: start, exists: false)
      }
    }
    throw ForgeError(
      .locked, "cannot acquire the lease: too much contention", on: mine.cluster,
      observed: "lost to other runs \(Self.maxAcquireAttempts) times", next: [.retry()])
  }

  /// Waits until the lease is free or its holder is dead, and returns the dead holder's lease.
  /// Throws if the holder still runs at the deadline.
  private func deadLease(until deadline: Moment) async throws(ForgeError) -> Lease? {
    var seen: (lease: Lease, at: Moment)?
    var isHolderRunning = false
    var announced = clock.now
    // Measure how long the lease has gone unrenewed up to when each query was sent, because a
    // delayed response says nothing about the time after that.
    var asked = clock.now
    while let found = try await read() {
      if found.origin == mine.origin { return found }
      if let last = seen,
        (last.lease.uuid, last.lease.renewalCount) == (found.uuid, found.renewalCount)
      {
        if asked.since(last.at) >= Self.takeoverDelay { return found }
      } else {
        // A changed renewal count shows that the lease's holder is running. On the first read, only
        // the lease's timestamp can show this.
        let wasSeen = seen != nil
        isHolderRunning = wasSeen || looksFresh(found)
        seen = (found, clock.now)
        if !wasSeen || clock.now.since(announced) >= .seconds(60) {
          announce(found, runs: isHolderRunning, waits: clock.now < deadline)
          announced = clock.now
        }
      }
      if isHolderRunning && clock.now >= deadline {
        throw .locked(by: describe(found), on: mine.cluster)
      }
      do { try await clock.sleep(for: Self.pollInterval) } catch { throw .stopped }
      asked = clock.now
    }
    return nil
  }

  private func announce(_ other: Lease, runs: Bool, waits: Bool) {
    if !runs {
      report(
        "\(describe(other)): waiting up to \(Self.takeoverDelay.brief) to see if it is still running …"
      )
    } else if waits {
      report("waiting for \(describe(other)) …")
    }
  }

  /// Creates the lease. Returns false if another run created one first.
  private func create() async throws(ForgeError) -> Bool {
    var lease = mine
    lease.renewed = clock.wallMilliseconds
    do throws(ForgeError) {
      try await store.createLease(lease)
      return true
    } catch {
      // The call that creates the lease was refused or its connection broke, so read the lease to
      // find out whether the call took effect.
      let refusal = error
      do throws(ForgeError) {
        let found = try await read()
        if found?.uuid == lease.uuid { return true }
        if found == nil && refusal.disposition != .retry { throw refusal }
        return false
      } catch {
        await release()
        throw error
      }
    }
  }

  // MARK: Renewing the lease

  /// The last successful renewal, and the latest failure since.
  private struct Renewal {
    var at: Moment
    var failure: ForgeError?
    /// Whether the lease is stored, which it is not while libvirt has no disk space for it.
    var exists = true
  }

  private func keep<Value: Sendable>(
    from start: Renewal, within fences: [LeaseFence],
    during body: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    let last = Locked(start)
    let fence = LeaseFence(on: clock) { last.withLock(\.at).advanced(by: Self.overdueThreshold) }
    return try await withThrowingTaskGroup(of: Value?.self) { group in
      group.addTask {
        try await LeaseFence.$all.withValue(fences + [fence]) { try await body() }
      }
      group.addTask {
        try await renew(last)
        return nil
      }
      // The watchdog is a separate task, so that it still works if a renewal hangs.
      group.addTask {
        try await watch(last)
        return nil
      }
      defer { group.cancelAll() }
      while let ended = try await group.next() {
        if let ended { return ended }
      }
      throw ForgeError.stopped
    }
  }

  /// Renews the lease until the task is canceled or another run takes the lease over.
  private func renew(_ last: Locked<Renewal>) async throws(ForgeError) {
    var lease = mine
    var previous = last.withLock(\.at)
    var exists = last.withLock(\.exists)
    var pause: Duration {
      let isFresh = clock.now.since(last.withLock(\.at)) < Self.pollInterval
      return isFresh && exists ? Self.renewalInterval : Self.pollInterval
    }
    while (try? await clock.sleep(for: pause)) != nil {
      let start = clock.now
      lease.renewalCount += 1
      lease.renewed = clock.wallMilliseconds
      do throws(ForgeError) {
        exists = try await save(lease, exists: exists)
        // An overdue renewal may have raced with a takeover by another run. Only the next renewal
        // can rule that out, so this one does not count.
        if clock.now.since(previous) < Self.overdueThreshold {
          last.withLock { $0 = Renewal(at: start, exists: exists) }
        }
        previous = start
      } catch {
        if error.category == .locked { throw error }
        last.withLock { $0.failure = error }
      }
    }
  }

  /// Renews or creates the lease, and returns whether it exists afterward.
  private func save(_ lease: Lease, exists: Bool) async throws(ForgeError) -> Bool {
    do throws(ForgeError) {
      if exists {
        guard try await store.renewLease(lease) else { throw await lost() }
      } else {
        try await store.createLease(lease)
      }
      return true
    } catch {
      guard !exists || error.needs(.freeSpace) else { throw error }
      // Other runs read the lease from libvirt's memory, which may contain the new heartbeat even
      // though saving it failed.
      let found = try await store.lease(of: mine.cluster)
      if let found, found.uuid != lease.uuid { throw await lost() }
      guard !exists || found?.renewalCount == lease.renewalCount else { throw error }
      return found != nil
    }
  }

  private func lost() async -> ForgeError {
    let other = try? await store.lease(of: mine.cluster)
    return ForgeError(
      .locked, "lost the lease to another run", on: mine.cluster,
      observed: other.map(describe) ?? "the lease was removed",
      next: [.retry("when the other run has finished, run the command again to resume")],
      note: "no further steps were started",
      disposition: .final)
  }

  private func watch(_ last: Locked<Renewal>) async throws(ForgeError) {
    var wasLate = false
    while true {
      let renewal = last.withLock { $0 }
      let limit = renewal.at.advanced(by: Self.holdLimit)
      guard clock.now < limit else {
        throw ForgeError(
          .hypervisor, "the lease on the cluster could not be renewed", on: mine.cluster,
          observed: "for \(clock.now.since(renewal.at).brief)"
            + (renewal.failure.map { ": \($0)" } ?? ""),
          next: (renewal.failure?.next ?? []) + [.retry("run the command again to resume")],
          note: "no further steps were started",
          disposition: .retry)
      }
      let late = renewal.at.advanced(by: Self.overdueThreshold)
      let isLate = clock.now >= late
      if isLate, !wasLate {
        report(
          "renewing the lease is slow: starting nothing for up to "
            + "\((Self.holdLimit - Self.overdueThreshold).brief) …")
      } else if wasLate, !isLate {
        report("renewed the lease: continuing")
      }
      wasLate = isLate
      let next = isLate ? min(limit, clock.now.advanced(by: Self.pollInterval)) : late
      do { try await clock.sleep(until: next) } catch { return }
    }
  }

  // MARK: Releasing the lease

  /// Removes the lease, even in a canceled task.
  private func release() async {
    do throws(ForgeError) {
      try await retryingOnDisconnect { () async throws(ForgeError) in
        try await store.removeLease(uuid: mine.uuid)
      }
    } catch {
      report("could not release the lease, which expires in \(Self.takeoverDelay.brief): \(error)")
    }
  }

  // MARK: Helpers

  private func read() async throws(ForgeError) -> Lease? {
    try await retryingOnDisconnect { () async throws(ForgeError) in
      try await store.lease(of: mine.cluster)
    }
  }

  private func retryingOnDisconnect<Value: Sendable>(
    _ call: @Sendable () async throws(ForgeError) -> Value
  ) async throws(ForgeError) -> Value {
    var attempt = 1
    while true {
      do throws(ForgeError) {
        return try await call()
      } catch {
        guard error.disposition == .retry, attempt < Self.attempts else { throw error }
      }
      attempt += 1
      // In a canceled task the sleep throws at once, so the call is retried without a pause.
      try? await clock.sleep(for: Self.pollInterval)
    }
  }

  private func age(_ other: Lease) -> Duration {
    .milliseconds(clock.wallMilliseconds - other.renewed)
  }

  private func looksFresh(_ other: Lease) -> Bool {
    (.zero - Self.clockTolerance...Self.takeoverDelay).contains(age(other))
  }

  private func describe(_ other: Lease) -> String {
    let age = age(other)
    let heartbeat =
      age < .zero ? "\((.zero - age).brief) ahead of this clock" : "\(age.brief) ago"
    return "\(other.holder), last heartbeat \(heartbeat)"
  }
}
