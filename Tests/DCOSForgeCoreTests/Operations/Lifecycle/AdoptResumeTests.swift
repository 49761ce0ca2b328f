import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that the next run finishes an `adopt` that was interrupted or failed at any point.
@Suite(.limited(.cpu)) struct AdoptResumeTests {
  /// Returns a cluster whose VMs exist, and a new, empty state directory.
  private func lost(_ seed: UInt64) throws -> (bench: AdoptionBench, stateDirectory: StateDirectory)
  {
    let bench = try AdoptionBench(seed: seed)
    try bench.up(try bench.stateDirectory("old"))
    return (bench, try bench.stateDirectory("new"))
  }

  /// Expects `adopt` with the operator's key to succeed and to recover the VMs' host keys.
  private func expectAdoptionCompletes(
    _ bench: AdoptionBench, _ stateDirectory: StateDirectory, _ what: String
  ) throws {
    let report = try bench.adopt(stateDirectory, as: bench.operatorKey)
    #expect(report.status == .success, "\(what): \(report.records.compactMap(\.failure))")
    #expect(try !bench.plan(stateDirectory).hasChanges, "\(what)")
    let old = try bench.stateDirectory("old").keys(for: bench.spec).all.hosts
    let keys = try stateDirectory.keys(for: bench.spec)
    #expect(keys.all.hosts == old, "\(what)")
    for node in bench.cluster.state.nodes {
      #expect(node.authorizedKeys.contains(keys.user.publicKey), "\(what): \(node.name)")
    }
  }

  @Test func adoptKilledAfterAnyChangeToANodeOrVMIsFinishedByTheNextAdopt() throws {
    let step = TestSize.step(7)
    var points = 0
    var killed = 0
    while killed * step == points {
      points += step
      let (bench, stateDirectory) = try lost(320)
      let end = bench.cluster.state.changes + points
      do {
        try bench.adopt(stateDirectory, as: bench.operatorKey, killAtChanges: end)
      } catch let failure as Simulation.Failure where failure.reason == .killed {
        killed += 1
      }
      try expectAdoptionCompletes(bench, stateDirectory, "kill at change \(points)")
    }
    // On each of the five nodes, `adopt` adds a key, replaces the pool's copy of the metadata in
    // two changes, and writes the domain's.
    #expect(killed == 20 / step)
  }

  @Test func adoptKilledAtAnyProgressEventIsFinishedByTheNextAdopt() throws {
    let step = TestSize.step(7)
    var points = 0
    var killed = 0
    while killed * step == points {
      points += step
      let (bench, stateDirectory) = try lost(321)
      let count = Locked(0)
      let point = points
      do {
        try bench.adopt(stateDirectory, as: bench.operatorKey) { _ in
          let number = count.withLock { count in
            count += 1
            return count
          }
          if number == point { bench.cluster.killRun() }
        }
      } catch let failure as Simulation.Failure where failure.reason == .killed {
        killed += 1
      }
      try expectAdoptionCompletes(bench, stateDirectory, "kill at record \(points)")
    }
    #expect(killed >= 11 / step)
  }

  @Test(arguments: [false, true]) func adoptCanStillFinishAfterAnyOneHypervisorCallFails(
    afterEffect: Bool
  )
    throws
  {
    let (reference, first) = try lost(322)
    let before = reference.cluster.state.hypervisorCalls
    try reference.adopt(first, as: reference.operatorKey)
    let calls = reference.cluster.state.hypervisorCalls - before
    #expect(calls == 32)
    for call in TestSize.sample(1...calls) {
      let (bench, stateDirectory) = try lost(322)
      let number = bench.cluster.state.hypervisorCalls + call
      bench.cluster.plant(.hypervisorCall(number, afterEffect: afterEffect))
      _ = try? bench.adopt(stateDirectory, as: bench.operatorKey)
      try expectAdoptionCompletes(bench, stateDirectory, "call \(call)")
    }
  }

  @Test func adoptReconnectsWhenAnyCommandOrTransferIsDropped() throws {
    let (reference, first) = try lost(323)
    let name = Samples.name("lxzk02")
    let before = try #require(reference.cluster.state.node(name)).commandCount
    try reference.adopt(first, as: reference.operatorKey)
    let commands = try #require(reference.cluster.state.node(name)).commandCount - before
    #expect(commands == 3)
    for command in 1...commands {
      let (bench, stateDirectory) = try lost(323)
      bench.cluster.plant(.connectionDropped(name, atCommand: before + command))
      #expect(try bench.adopt(stateDirectory, as: bench.operatorKey).status == .success)
      try expectAdoptionCompletes(bench, stateDirectory, "command \(command)")
    }
  }
}
