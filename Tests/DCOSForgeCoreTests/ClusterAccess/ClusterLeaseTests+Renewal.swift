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

extension ClusterLeaseTests {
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
  @Test(
    arguments: TestSize.every(4, of: [0, 10, 30, 100, 1500, 20_000, 180_000, 240_000, 420_000]))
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
          .result(of: .shell("true"), on: wanted.spec.nodes[0], timeout: .seconds(5))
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
}
