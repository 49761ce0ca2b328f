package import ForgeModel
package import ForgePorts
import ForgeState
import ForgeSupport

/// The lease on a cluster: held by at most one run of all machines, for as long as it renews it.
///
/// `docs/architecture.md` says how, and why so.
package struct ClusterLease: Sendable {
  /// The time between two renewals.
  package static let renewalInterval = Duration.seconds(5)
  /// A run that could not renew for so long starts nothing until it can.
  static let lateLimit = Duration.seconds(15)
  /// Releases up to f3c29dd take over a lease that nobody renewed for so long.
  static let earliestTakeover = Duration.seconds(20)
  /// A run that could not renew for so long stops itself.
  package static let holdLimit = Duration.seconds(60)
  /// A lease that nobody renewed for so long is dead; longer than ``holdLimit``, so that its run
  /// has stopped.
  package static let deathLimit = Duration.seconds(65)
  /// How far another machine's clock may be ahead before its heartbeat is doubted.
  package static let clockTolerance = Duration.seconds(5)
  /// The time between two looks at another's lease, and between two attempts to renew.
  package static let lookInterval = Duration.seconds(1)
  /// How often a call is made whose connection breaks.
  static let attempts = 3
  /// How often a run that finds the lease free or dead may find another run faster.
  static let contestLimit = 5

  private let mine: Lease
  private let store: any LeaseStore
  private let clock: any ForgeClock
  private let report: @Sendable (String) -> Void
  private var freesSpace = false

  /// Makes the lease of one run; nothing is asked yet.
  ///
  /// - Parameters:
  ///   - cluster: The cluster's name.
  ///   - uuid: What distinguishes the lease from others: random, lower case with hyphens.
  ///   - holder: The run.
  ///   - origin: That of the kernel lock that the run has: what another lease of it left behind is
  ///     dead.
  ///   - store: A connection that nothing else keeps busy.
  ///   - clock: A clock that goes on while the machine sleeps.
  ///   - report: Gets what the operator should know, while it happens.
  package init(
    _ cluster: String, uuid: String, holder: LockHolder, origin: String,
    on store: any LeaseStore, clock: any ForgeClock,
    report: @escaping @Sendable (String) -> Void
  ) {
    mine = Lease(
      cluster: cluster, uuid: uuid, holder: holder, origin: origin, beat: 0,
      renewed: clock.wallMilliseconds)
    self.store = store
    self.clock = clock
    self.report = report
  }

  /// Runs the body while the lease is held, and gives it back whatever the body came to.
  ///
  /// Waits for another run until the deadline, then throws category `locked`, naming it. When the
  /// lease is lost the body is cancelled and awaited, and category `locked` is thrown; when it
  /// could not be renewed in time, category `hypervisor`. While a renewal is late, the body waits
  /// at its ``LeaseFence``.
  package func hold<Value: Sendable>(
    until deadline: Moment, _ body: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    // Another hypervisor's late lease must not hold up the calls for this one.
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

  /// Runs the body while all of these are held; they are taken one after the other.
  ///
  /// Runs that take several must take them in the same order.
  package static func hold<Value: Sendable>(
    _ leases: some Collection<ClusterLease> & Sendable, until deadline: Moment,
    _ body: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    try await hold(leases.map { ("", $0) }, LeasePolicy(), until: deadline) { _ in
      try await body()
    }
  }

  /// The same with the leases that the policy requires, at least one.
  ///
  /// The body gets the errors of the hosts that were skipped, and must not use those hosts.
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

  // MARK: taking it

  /// Takes the lease; it was certainly not yet there at the moment of the result.
  private func acquire(until deadline: Moment) async throws(ForgeError) -> Renewal {
    for _ in 1...Self.contestLimit {
      if let dead = try await deadLease(until: deadline) {
        try await insisting { () async throws(ForgeError) in
          try await store.removeLease(uuid: dead.uuid)
        }
        if dead.origin != mine.origin {
          report(
            "took over the lease from \(dead.holder): no heartbeat for \(Self.deathLimit.brief)")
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
      observed: "lost to other runs \(Self.contestLimit) times", next: [.retry()])
  }

  /// Waits until the lease is free, which is nil, or its holder dead; throws category `locked` when
  /// the holder still runs after the deadline.
  private func deadLease(until deadline: Moment) async throws(ForgeError) -> Lease? {
    var seen: (lease: Lease, at: Moment)?
    var holderRuns = false
    // An answer that was long on its way proves nothing about the time after the question.
    var asked = clock.now
    while let found = try await read() {
      if found.origin == mine.origin { return found }
      if let last = seen, (last.lease.uuid, last.lease.beat) == (found.uuid, found.beat) {
        if asked.since(last.at) >= Self.deathLimit { return found }
      } else {
        // A count that moved shows that it runs; at first there are only the clocks to go by.
        let wasSeen = seen != nil
        holderRuns = wasSeen || looksFresh(found)
        seen = (found, clock.now)
        if !wasSeen { announce(found, runs: holderRuns, waits: clock.now < deadline) }
      }
      if holderRuns && clock.now >= deadline {
        throw .locked(by: describe(found), on: mine.cluster)
      }
      do { try await clock.sleep(for: Self.lookInterval) } catch { throw .stopped }
      asked = clock.now
    }
    return nil
  }

  private func announce(_ other: Lease, runs: Bool, waits: Bool) {
    if !runs {
      report(
        "\(describe(other)): waiting up to \(Self.deathLimit.brief) to see if it is still running …"
      )
    } else if waits {
      report("waiting for \(describe(other)) …")
    }
  }

  /// Puts the lease there; false when somebody else was faster.
  private func create() async throws(ForgeError) -> Bool {
    var lease = mine
    lease.renewed = clock.wallMilliseconds
    do throws(ForgeError) {
      try await store.createLease(lease)
      return true
    } catch {
      // The world knows what a call came to that was refused, or whose connection broke.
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

  // MARK: keeping it

  /// The last renewal that succeeded, and what the attempts since then came to.
  private struct Renewal {
    var at: Moment
    var failure: ForgeError?
    /// False while libvirt has had no space for it.
    var exists = true
  }

  private func keep<Value: Sendable>(
    from start: Renewal, within fences: [LeaseFence],
    during body: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    let last = Locked(start)
    let fence = LeaseFence(on: clock) { last.withLock(\.at).advanced(by: Self.lateLimit) }
    return try await withThrowingTaskGroup(of: Value?.self) { group in
      group.addTask {
        try await LeaseFence.$all.withValue(fences + [fence]) { try await body() }
      }
      group.addTask {
        try await renew(last)
        return nil
      }
      // Apart from the renewals, so that one that hangs holds up nobody.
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

  /// Renews until it is cancelled; throws when the lease is another's.
  private func renew(_ last: Locked<Renewal>) async throws(ForgeError) {
    var lease = mine
    var previous = last.withLock(\.at)
    var exists = last.withLock(\.exists)
    var pause: Duration {
      let isFresh = clock.now.since(last.withLock(\.at)) < Self.lookInterval
      return isFresh && exists ? Self.renewalInterval : Self.lookInterval
    }
    while (try? await clock.sleep(for: pause)) != nil {
      let start = clock.now
      lease.beat += 1
      lease.renewed = clock.wallMilliseconds
      do throws(ForgeError) {
        exists = try await save(lease, exists: exists)
        // After a longer gap a takeover may be under way, which only the next renewal shows.
        if clock.now.since(previous) < Self.earliestTakeover {
          last.withLock { $0 = Renewal(at: start, exists: exists) }
        }
        previous = start
      } catch {
        if error.category == .locked { throw error }
        last.withLock { $0.failure = error }
      }
    }
  }

  /// Renews the lease, or creates it as soon as there is space; returns whether it exists.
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
      // Other runs read libvirt's memory, which may have the heartbeat that it could not save.
      let found = try await store.lease(of: mine.cluster)
      if let found, found.uuid != lease.uuid { throw await lost() }
      guard !exists || found?.beat == lease.beat else { throw error }
      return found != nil
    }
  }

  private func lost() async -> ForgeError {
    let other = try? await store.lease(of: mine.cluster)
    return ForgeError(
      .locked, "lost the lease to another run", on: mine.cluster,
      observed: other.map(describe) ?? "the lease was removed",
      next: [.retry("when the other run has finished, run the command again to resume")],
      advice: "no further steps were started",
      disposition: .final)
  }

  /// Waits until it is cancelled; throws when the last renewal is too long ago.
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
          advice: "no further steps were started",
          disposition: .retry)
      }
      let late = renewal.at.advanced(by: Self.lateLimit)
      let isLate = clock.now >= late
      if isLate, !wasLate {
        report(
          "renewing the lease is slow: starting nothing for up to "
            + "\((Self.holdLimit - Self.lateLimit).brief) …")
      } else if wasLate, !isLate {
        report("renewed the lease: continuing")
      }
      wasLate = isLate
      let next = isLate ? min(limit, clock.now.advanced(by: Self.lookInterval)) : late
      do { try await clock.sleep(until: next) } catch { return }
    }
  }

  // MARK: giving it back

  /// Removes the lease, also in a cancelled task; what cannot be removed is dead for others after
  /// ``deathLimit``.
  private func release() async {
    do throws(ForgeError) {
      try await insisting { () async throws(ForgeError) in
        try await store.removeLease(uuid: mine.uuid)
      }
    } catch {
      report("could not release the lease, which expires in \(Self.deathLimit.brief): \(error)")
    }
  }

  // MARK: parts

  private func read() async throws(ForgeError) -> Lease? {
    try await insisting { () async throws(ForgeError) in
      try await store.lease(of: mine.cluster)
    }
  }

  /// Makes a call again whose connection broke.
  private func insisting<Value: Sendable>(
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
      try? await clock.sleep(for: Self.lookInterval)  // none in a cancelled task
    }
  }

  private func age(_ other: Lease) -> Duration {
    .milliseconds(clock.wallMilliseconds - other.renewed)
  }

  private func looksFresh(_ other: Lease) -> Bool {
    (.zero - Self.clockTolerance...Self.deathLimit).contains(age(other))
  }

  private func describe(_ other: Lease) -> String {
    let age = age(other)
    let heartbeat =
      age < .zero ? "\((.zero - age).brief) ahead of this clock" : "\(age.brief) ago"
    return "\(other.holder), last heartbeat \(heartbeat)"
  }
}
