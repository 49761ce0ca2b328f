import Testing

@testable import ForgeClusterAccess
@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeHealth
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

/// Tests of the lease against holders that are alive, dead or have a wrong clock.
@Suite(.limited(.cpu)) struct ClusterLeaseTests {
  // MARK: Full hypervisor disk

  private func runSpaceFreeingCommand(
    _ cluster: SimulatedCluster, _ body: @escaping @Sendable () async throws -> Void
  ) throws {
    _ = try Simulation.run(on: cluster) { cluster in
      let lease = ClusterLease(
        "lab", uuid: "mine", holder: OtherHolders.alice(on: cluster).holder, origin: Run.origin,
        on: cluster.hypervisor, clock: cluster.clock
      ) { _ in }
      try await ClusterLease.hold(
        [("", lease)], Command.disks.leasePolicy, until: cluster.clock.now
      ) { _ in try await body() }
    }
  }

  @Test func withNoDiskSpaceForALeaseOnlyACommandThatFreesSpaceRunsAndTakesTheLeaseLater() throws {
    let cluster = SimulatedCluster(seed: 1, faults: [.noSpaceForLease("")])
    let error = #expect(throws: ForgeError.self) { try Run.body(on: cluster) {} }
    #expect(error?.next == [.freeHostSpace])
    let holder = Locked<String?>(nil)
    try runSpaceFreeingCommand(cluster) {
      try await cluster.clock.sleep(for: .seconds(100))
      cluster.removeFaults()
      try await cluster.clock.sleep(for: .seconds(3))
      cluster.plant(.noSpaceForLease(""))
      try await cluster.clock.sleep(for: .seconds(100))
      holder.withLock { $0 = cluster.state.lease(of: "lab")?.uuid }
    }
    #expect(holder.withLock { $0 } == "mine" && cluster.state.leases.isEmpty)
  }

  @Test func runWithNoDiskSpaceForItsLeaseFailsAsLockedWhenAnotherRunHoldsTheLease() throws {
    let cluster = SimulatedCluster(seed: 1, faults: [.noSpaceForLease("")])
    let during = #expect(throws: ForgeError.self) {
      try runSpaceFreeingCommand(cluster) {
        cluster.plantLease(OtherHolders.alice(on: cluster), renewing: .seconds(5))
        try await cluster.clock.sleep(for: .seconds(3))
      }
    }
    let before = #expect(throws: ForgeError.self) { try runSpaceFreeingCommand(cluster) {} }
    #expect(during?.category == .locked && before?.category == .locked)
  }

  // MARK: Lease held by another run

  @Test func runFailsImmediatelyAndNamesTheLiveLeaseHolder() throws {
    let cluster = SimulatedCluster(seed: 1)
    cluster.plantLease(OtherHolders.alice(on: cluster), renewing: .seconds(5))
    let error = #expect(throws: ForgeError.self) { try Run.body(on: cluster) {} }
    #expect(error?.category == .locked && error?.exitStatus == .locked)
    #expect(error?.subject == "lab")
    let text = error?.observed ?? ""
    #expect(
      text.hasPrefix("alice@desk, pid 4711, up since 2023-12-31T23:00:00.000Z, last heartbeat"))
    #expect(cluster.state.now.sinceStart < .seconds(1))
    #expect(cluster.state.lease(of: "lab")?.uuid == "alice")
  }

  /// A holder counts as alive while its heartbeat advances, regardless of its clock.
  @Test(arguments: [-3600, -66, 6, 3600])
  func liveHolderWithSkewedClockKeepsTheLease(_ seconds: Int) throws {
    let cluster = SimulatedCluster(seed: 2)
    cluster.plantLease(
      OtherHolders.alice(on: cluster, ahead: .seconds(seconds)), renewing: .seconds(5))
    let error = #expect(throws: ForgeError.self) { try Run.body(on: cluster) {} }
    #expect(error?.category == .locked)
    #expect(error?.observed.contains("ahead of this clock") == (seconds > 0))
    #expect(cluster.state.now.sinceStart < .seconds(8))
    #expect(cluster.state.lease(of: "lab")?.uuid == "alice")
  }

  @Test(arguments: [-3600, -66, 6, 3600])
  func runTakesOverDeadHoldersLeaseAfterTheHeartbeatTimeout(_ seconds: Int) throws {
    let cluster = SimulatedCluster(seed: 3)
    cluster.plantLease(OtherHolders.alice(on: cluster, ahead: .seconds(seconds)))
    let notes = try Run.body(on: cluster) {
      #expect(cluster.state.now.sinceStart >= ClusterLease.takeoverDelay)
      #expect(cluster.state.now.sinceStart < ClusterLease.takeoverDelay + .seconds(4))
      #expect(cluster.state.lease(of: "lab")?.uuid == "mine")
    }
    #expect(notes.count == 2)
    #expect(notes.first?.contains("waiting up to \(ClusterLease.takeoverDelay.brief)") == true)
    #expect(notes.last?.hasPrefix("took over the lease from alice@desk, pid 4711") == true)
    #expect(cluster.state.lease(of: "lab") == nil)
  }

  /// A holder that has just died cannot be distinguished from a live one until its last heartbeat
  /// is old enough.
  @Test func recentlyDeadHolderBlocksOtherRunsOnlyUntilItsLeaseExpires() throws {
    let cluster = SimulatedCluster(seed: 4)
    cluster.plantLease(OtherHolders.alice(on: cluster))
    let error = #expect(throws: ForgeError.self) { try Run.body(on: cluster) {} }
    #expect(error?.category == .locked)
    _ = try Simulation.run(on: cluster) { try await $0.clock.sleep(for: .seconds(66)) }
    try Run.body(on: cluster) {}
    // A run that was told to wait for the lease takes it over when it expires, so the operator need
    // not run the command again.
    cluster.plantLease(OtherHolders.alice(on: cluster))
    try Run.body(on: cluster, waiting: .seconds(70)) {}
    #expect(cluster.state.lease(of: "lab") == nil)
  }

  @Test func leaseLeftByEarlierRunThatHeldTheSameLockFileIsTakenOverImmediately() throws {
    let cluster = SimulatedCluster(seed: 5)
    var lease = OtherHolders.alice(on: cluster)
    lease.origin = Run.origin
    // The recent heartbeat does not matter. The lease's holder had the same local lock that this
    // run now holds, so that holder has ended.
    cluster.plantLease(lease)
    let notes = try Run.body(on: cluster) {
      #expect(cluster.state.now.sinceStart < .seconds(1))
      #expect(cluster.state.lease(of: "lab")?.uuid == "mine")
    }
    #expect(notes.isEmpty)
  }

  @Test func waitingRunAcquiresLeaseSoonAfterHolderReleasesIt() throws {
    let cluster = SimulatedCluster(seed: 6)
    cluster.plantLease(OtherHolders.alice(on: cluster), renewing: .seconds(5))
    _ = try Simulation.run(on: cluster) { cluster in
      async let other: Void = {
        try await cluster.clock.sleep(for: .seconds(90))
        try await cluster.hypervisor.removeLease(uuid: "alice")
      }()
      let notes = try await Run.hold(cluster, waiting: .seconds(100)) {
        #expect(cluster.state.now.sinceStart < .seconds(93))
      }
      #expect(notes.map { $0.hasPrefix("waiting for alice@desk") } == [true, true])
      try await other
    }
  }

  @Test func waitingRunFailsAsLockedWhenItsTimeoutExpires() throws {
    let cluster = SimulatedCluster(seed: 7)
    cluster.plantLease(OtherHolders.alice(on: cluster), renewing: .seconds(5))
    let error = #expect(throws: ForgeError.self) {
      try Run.body(on: cluster, waiting: .seconds(100)) {}
    }
    #expect(error?.category == .locked)
    #expect(cluster.state.now.sinceStart >= .seconds(100))
    #expect(cluster.state.now.sinceStart < .seconds(102))
  }

  @Test func exactlyOneOfTwoConcurrentRunsTakesOverAnExpiredLease() throws {
    for seed in 0..<UInt64(Simulated.seeds) {
      let cluster = SimulatedCluster(seed: seed)
      cluster.plantLease(OtherHolders.alice(on: cluster, ahead: .seconds(-100)))
      let inside = Locked((now: 0, most: 0, wins: 0))
      _ = try Simulation.run(on: cluster) { cluster in
        await withTaskGroup(of: Void.self) { group in
          for name in ["one", "two"] {
            group.addTask {
              do {
                try await Run.hold(cluster, uuid: name, origin: name) {
                  inside.withLock { $0 = ($0.now + 1, max($0.most, $0.now + 1), $0.wins + 1) }
                  try await cluster.clock.sleep(for: .seconds(60))
                  inside.withLock { $0.now -= 1 }
                }
              } catch {
                #expect((error as? ForgeError)?.category == .locked, "\(error)")
              }
            }
          }
        }
      }
      #expect(inside.withLock { $0.most == 1 && $0.wins == 1 }, "seed \(seed)")
      #expect(cluster.state.lease(of: "lab") == nil)
    }
  }

  @Test func unmanagedDomainWithTheLeasesNameFailsTheRunAndIsLeftUnchanged() throws {
    let cluster = SimulatedCluster(seed: 8)
    let record = DomainRecord(
      name: "dcosforge-lease-lab", uuid: "theirs", state: .shutoff, metadata: nil)
    cluster.plantForeign(domain: record)
    let error = #expect(throws: ForgeError.self) { try Run.body(on: cluster) {} }
    #expect(error?.category == .hypervisor)
    #expect(cluster.state.domains["theirs"]?.record == record)
  }

  // MARK: Releasing the lease

  @Test func leaseIsRenewedDuringTheRunAndRemovedAfterward() throws {
    let cluster = SimulatedCluster(seed: 9)
    try Run.body(on: cluster) {
      for renewalCount in 0..<20 {
        #expect(cluster.state.lease(of: "lab")?.renewalCount == renewalCount)
        try await cluster.clock.sleep(for: ClusterLease.renewalInterval + .milliseconds(70))
      }
    }
    #expect(cluster.state.lease(of: "lab") == nil)
    #expect(Run.leaseEvents(cluster) == ["create-lease", "remove-lease"])
  }

  @Test func failedRunReleasesTheLease() throws {
    let cluster = SimulatedCluster(seed: 10)
    let failure = ForgeError(.step, "it broke")
    let error = #expect(throws: ForgeError.self) {
      try Run.body(on: cluster) { throw failure }
    }
    #expect(error == failure)
    #expect(cluster.state.lease(of: "lab") == nil)
  }

  @Test(arguments: [1, 3, 5, 40, 5001, 12_000])
  func canceledRunReleasesTheLeasePromptly(_ milliseconds: Int) throws {
    let cluster = SimulatedCluster(seed: 11)
    _ = try Simulation.run(on: cluster) { cluster in
      await withTaskGroup(of: Void.self) { group in
        group.addTask {
          await #expect(throws: (any Error).self) {
            try await Run.hold(cluster) { try await cluster.clock.sleep(for: .seconds(3600)) }
          }
        }
        try? await cluster.clock.sleep(for: .milliseconds(milliseconds))
        group.cancelAll()
      }
    }
    #expect(cluster.state.lease(of: "lab") == nil)
    #expect(cluster.state.now.sinceStart < .milliseconds(milliseconds + 100))
  }

  // MARK: Losing the lease

  @Test(arguments: [true, false])
  func runStopsWhenItsLeaseIsRemovedOrTakenOver(_ isTaken: Bool) throws {
    let cluster = SimulatedCluster(seed: 12)
    let theft = Duration.seconds(33)
    let error = #expect(throws: ForgeError.self) {
      _ = try Simulation.run(on: cluster) { cluster in
        async let thief: Void = {
          try await cluster.clock.sleep(for: theft)
          if isTaken {
            cluster.plantLease(OtherHolders.alice(on: cluster), renewing: .seconds(5))
          } else {
            try await cluster.hypervisor.removeLease(uuid: "mine")
          }
        }()
        let result = await Run.result {
          try await Run.hold(cluster) { try await Run.write(cluster) }
        }
        try await thief
        try await cluster.clock.sleep(for: .seconds(60))
        _ = try result.get()
      }
    }
    #expect(error?.category == .locked)
    #expect(
      error?.observed.hasPrefix(isTaken ? "alice@desk, pid 4711" : "the lease was removed") == true)
    let lastWrite = try #require(Run.lastWrite(cluster))
    #expect(lastWrite > theft - .seconds(1))
    #expect(lastWrite < theft + ClusterLease.renewalInterval + .seconds(1))
    #expect(cluster.state.lease(of: "lab")?.uuid == (isTaken ? "alice" : nil))
  }

  @Test func runKeepsLeaseThroughShortHypervisorOutage() throws {
    let cluster = SimulatedCluster(seed: 13)
    try Run.body(on: cluster) {
      try await cluster.clock.sleep(for: .seconds(12))
      Run.failNextHypervisorCalls(cluster, count: 8)
      try await cluster.clock.sleep(for: .seconds(60))
      #expect(try await cluster.hypervisor.lease(of: "lab")?.renewalCount ?? 0 > 10)
    }
    #expect(cluster.state.lease(of: "lab") == nil)
    #expect(Run.leaseEvents(cluster) == ["create-lease", "remove-lease"])
  }

  /// The run must stop by itself before other runs are allowed to take over the lease.
  @Test func longHypervisorOutageStopsTheRunBeforeItsLeaseExpires() throws {
    let cluster = SimulatedCluster(seed: 14)
    let ended = Locked(Duration.zero)
    let error = #expect(throws: ForgeError.self) {
      try Run.body(on: cluster) {
        try await cluster.clock.sleep(for: .seconds(12))
        Run.failNextHypervisorCalls(cluster, count: 100)
        defer { ended.withLock { $0 = cluster.clock.now.sinceStart } }
        try await cluster.clock.sleep(for: .seconds(3600))
      }
    }
    #expect(error?.category == .hypervisor && error?.disposition == .retry)
    #expect(error?.observed.contains("Connection reset by peer") == true)
    let state = cluster.state
    // The outage also prevented the run from removing its lease.
    let left = try #require(state.lease(of: "lab"))
    let renewed = Duration.milliseconds(left.renewed - VirtualClock.calendarStart)
    let stopped = ended.withLock { $0 }
    #expect(stopped >= renewed + .seconds(59))
    #expect(stopped < renewed + ClusterLease.takeoverDelay - .seconds(4))
    state.faults.forEach(cluster.remove)
    try Run.body(on: cluster) {}
    #expect(cluster.state.lease(of: "lab") == nil)
  }

  // MARK: Late renewals

  /// The hypervisor stalls after this many milliseconds: before `up` reads the lease, before its
  /// first step, or between later steps.
  @Test(arguments: [0, 10, 30, 100, 1500, 20_000, 180_000, 240_000, 420_000])
  func upSurvivesA36SecondHypervisorStall(_ milliseconds: Int) throws {
    let stall = Fault.hypervisorStalls("", at: .milliseconds(milliseconds), lasting: .seconds(36))
    let cluster = SimulatedCluster(seed: 30, faults: [stall])
    #expect(try Simulation.run(on: cluster) { try await Run.up($0, "one") }.value == .success)
    #expect(cluster.state.now.sinceStart > .milliseconds(milliseconds), "it ended before the stall")
    #expect(cluster.state.leases.isEmpty)
  }

  /// Only the hypervisor that stores the lease stalls, and the tested hypervisor call, node command
  /// and step do not use it. Any delay therefore comes from the rule that nothing new starts while
  /// a lease renewal is late.
  @Test(arguments: ["call", "node", "step"])
  func newWorkIsPausedWhileLeaseRenewalIsLate(_ work: String) throws {
    let cluster = SimulatedCluster(seed: 31)
    let first = try Simulated.up(on: cluster, until: .machines).report.plan.steps[0]
    let zero = cluster.clock.now
    cluster.plant(.hypervisorStalls("", at: zero.sinceStart + .seconds(1), lasting: .seconds(30)))
    let wanted = Samples.wanted()
    let notes = try Run.body(on: cluster) {
      try await cluster.clock.sleep(for: .seconds(16))
      switch work {
      case "call":
        let other = SimulatedHypervisor(cluster: cluster, run: cluster.state.run, name: "other")
        _ = try await other.pools()
      case "node":
        _ = try await NodeConnections(wanted.spec, keys: wanted.keys, shell: cluster.shell)
          .run(.clock, on: wanted.spec.nodes[0], timeout: .seconds(5))
      default:
        let plan = Plan(ordering: [first], refusals: [], warnings: [])
        _ = await Engine.run(
          plan, of: "lab", within: wanted.spec.parallel, as: "up", cluster.context()
        ) { _, _ in .unchanged("") }
      }
      // New work must wait for two lease renewals after the stall, because the first may have raced
      // with a takeover by another run.
      #expect((.seconds(33) ... .seconds(35)).contains(cluster.clock.now.since(zero)))
      try await cluster.clock.sleep(for: .seconds(2))
    }
    #expect(notes.map { $0.prefix(15) } == ["renewing the le", "renewed the lea"])
  }

  @Test func interruptWhileLeaseRenewalIsOverdueStopsTheRunBeforeItsNextStep() throws {
    let cluster = SimulatedCluster(seed: 31)
    let first = try Simulated.up(on: cluster, until: .machines).report.plan.steps[0]
    let start = cluster.clock.now.sinceStart + .seconds(1)
    cluster.plant(.hypervisorStalls("", at: start, lasting: .seconds(30)))
    _ = try Run.body(on: cluster) {
      try await cluster.clock.sleep(for: .seconds(16))
      let context = cluster.context()
      async let report = Engine.run(
        Plan(ordering: [first], refusals: [], warnings: []), of: "lab", within: ParallelSpec(),
        as: "up", context
      ) { _, _ in .changed("") }
      try await cluster.clock.sleep(for: .seconds(1))
      context.stop.raise()
      #expect(await report.records.map(\.outcome) == [.stopped])
    }
  }

  @Test func runChangesNothingAfterItsLeaseIsTakenOverDuringAStall() throws {
    let cluster = SimulatedCluster(
      seed: 32, faults: [.hypervisorStalls("", at: .seconds(1), lasting: .seconds(30))])
    let error = #expect(throws: ForgeError.self) {
      try Run.body(on: cluster) {
        try await cluster.clock.sleep(for: .seconds(16))
        async let takeover: Void = {
          try await cluster.clock.sleep(for: .milliseconds(16_500))
          cluster.plantLease(OtherHolders.alice(on: cluster), renewing: .seconds(5))
        }()
        try await Run.write(cluster)
        try await takeover
      }
    }
    #expect(error?.category == .locked && Run.lastWrite(cluster) == nil)
  }

  @Test func waitingRunDoesNotTakeOverLiveLeaseDuringHypervisorStall() throws {
    for seed in 0..<UInt64(Simulated.seeds) {
      let cluster = SimulatedCluster(
        seed: seed, faults: [.hypervisorStalls("", at: .seconds(9), lasting: .seconds(30))])
      _ = try Simulation.run(on: cluster) { cluster in
        async let first = Run.hold(cluster) { try await cluster.clock.sleep(for: .seconds(100)) }
        try await cluster.clock.sleep(for: .seconds(1))
        try await Run.hold(cluster, uuid: "two", origin: "two", waiting: .seconds(200)) {
          #expect(cluster.clock.now.sinceStart > .seconds(100))
        }
        _ = try await first
      }
    }
  }

  @Test func runThatCannotReleaseItsLeaseSucceedsWithAWarning() throws {
    let cluster = SimulatedCluster(seed: 33)
    let notes = try Run.body(on: cluster) {
      cluster.plant(.hypervisorSilent(""))
      try await cluster.clock.sleep(for: .seconds(30))
    }
    #expect(notes.last?.hasPrefix("could not release the lease") == true)
  }

  @Test func stalledHypervisorDoesNotDelayLeaseRenewalOnAnotherHypervisor() throws {
    let cluster = SimulatedCluster(
      seed: 34, faults: [.hypervisorStalls("hv1", at: .seconds(1), lasting: .seconds(40))])
    _ = try Simulation.run(on: cluster) { cluster in
      let hypervisors = cluster.hypervisors(of: Samples.spec(on: 2))
      let leases = try hypervisors.names.map { name in
        ClusterLease(
          "lab", uuid: name, holder: OtherHolders.alice(on: cluster).holder, origin: "here",
          on: try hypervisors.named(name), clock: cluster.clock
        ) { _ in }
      }
      try await ClusterLease.hold(leases, until: cluster.clock.now) {
        try await cluster.clock.sleep(for: .seconds(38))
        #expect(cluster.state.lease(of: "lab", on: "hv2")?.renewalCount == 7)
        _ = try await hypervisors.named("hv2").pools()
        #expect(cluster.clock.now.sinceStart > .seconds(41))
      }
    }
  }

  // MARK: Failed calls and killed runs

  @Test(arguments: 1...12, [false, true])
  func runSucceedsAndReleasesLeaseWhenAnyOneHypervisorCallFails(_ number: Int, _ afterEffect: Bool)
    throws
  {
    let cluster = SimulatedCluster(
      seed: 15, faults: [.hypervisorCall(number, afterEffect: afterEffect)])
    try Run.body(on: cluster) { try await cluster.clock.sleep(for: .seconds(31)) }
    #expect(cluster.state.lease(of: "lab") == nil)
  }

  @Test func nextRunWithTheSameLockFileTakesOverKilledRunsLeaseImmediately() throws {
    for (index, pause) in [0, 1, 5, 40, 4999, 5003, 5010, 30_000].enumerated() {
      let cluster = SimulatedCluster(seed: 16 + UInt64(index))
      #expect(throws: Simulation.Failure.self) {
        try Run.body(on: cluster) {
          try await cluster.clock.sleep(for: .milliseconds(pause))
          cluster.killRun()
          try await cluster.clock.sleep(for: .seconds(3600))
        }
      }
      #expect(cluster.state.lease(of: "lab") != nil)
      let start = cluster.state.now.sinceStart
      try Run.body(on: cluster, uuid: "next") {
        #expect(cluster.state.now.sinceStart - start < .seconds(1))
      }
      #expect(cluster.state.lease(of: "lab") == nil)
    }
  }

  @Test func anotherWorkstationResumesKilledUpAfterTheLeaseExpires() throws {
    for point in TestSize.sample(1..<120) {
      let cluster = SimulatedCluster(seed: 17)
      #expect(throws: Simulation.Failure.self) {
        try Simulation.run(on: cluster, killAtChanges: point) { try await Run.up($0, "one") }
      }
      let status = try Simulation.run(on: cluster) { cluster in
        let error = await #expect(throws: ForgeError.self) { try await Run.up(cluster, "two") }
        #expect(error?.category == .locked)
        try await cluster.clock.sleep(for: .seconds(66))
        return try await Run.up(cluster, "two")
      }
      #expect(status.value == .success, "killed at \(point)")
      #expect(cluster.state.leases.isEmpty)
    }
  }
}

private enum OtherHolders {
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

private enum Run {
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
