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
