import ForgeEngine
import FoundationEssentials
import Testing

@testable import ForgeModel
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests of whole scenarios on the simulated cluster, with all invariants checked.
@Suite(.limited(.cpu)) struct RehearsalTests {
  /// A failure prints the `dcosforge rehearse --seed` command that reproduces it.
  @Test func randomRunsKeepEveryInvariant() async throws {
    let count = TestSize.seeds(default: 3)
    // Few seeds start from nothing, so a small sample ends with one that does.
    let fromNothing = try #require(
      (UInt64(count)...).first { Scenario.drawn(seed: $0, for: Samples.spec).beginning == .nothing }
    )
    let last = TestSize.isWhole ? UInt64(count) : fromNothing
    let summary = await Simulated.rehearsal.simulate(seeds: (last + 1 - UInt64(count))...last)
    for entry in summary.entries where entry.violation != nil {
      Issue.record("dcosforge rehearse --seed \(entry.seed): \(entry.violation ?? "")")
    }
    #expect(summary.entries.count == count)
    #expect(summary.entries.allSatisfy { $0.checks > 30 && $0.runs > 1 })
    #expect(Set(summary.entries.map(\.beginning)) == [.nothing, .healthy])
    print("rehearsed \(summary.entries.count) simulation runs")
  }

  @Test func faultFreeUpSucceedsAndASecondUpChangesNothing() throws {
    let simulationRun = Simulated.rehearsal.trial(Scenario(seed: 1))
    #expect(simulationRun.violation == nil, "\(simulationRun.violation ?? "")")
    #expect(simulationRun.commandRuns.map(\.succeeded) == [true, true])
    #expect(simulationRun.commandRuns.last?.changes == 0)
  }

  /// The events must not depend on Swift's hash seeds, threads or the time of day.
  @Test func sameSeedProducesTheSameSimulatedEventsInEveryProcess() async throws {
    let simulationRun = Simulated.rehearsal.simulate(seed: 4711)
    #expect(Simulated.rehearsal.simulate(seed: 4711).digest == simulationRun.digest)
    #expect(Simulated.rehearsal.simulate(seed: 4712).digest != simulationRun.digest)
    let summary = await Simulated.rehearsal.simulate(seeds: 4711...4712)
    #expect(summary.entries.first?.digest == simulationRun.digest)
    let result = try await #require(
      processExitsWith: .success, observing: [\.standardOutputContent]
    ) {
      print("digest \(Simulated.rehearsal.simulate(seed: 4711).digest).")
    }
    let output = String(decoding: result.standardOutputContent, as: UTF8.self)
    #expect(output.contains("digest \(simulationRun.digest)."))
  }

  @Test(
    arguments: [
      .up, .repair, .wipe([Samples.name("lxb002")], rejoins: false),
      .wipe([Samples.name("lxb002")], rejoins: true),
      .wipe([Samples.name("lxzk02")], rejoins: true),
      .wipe(
        [Samples.name("lxb001"), Samples.name("lxb002"), Samples.name("lxb003")], rejoins: false),
    ] as [Scenario.Act]) func onAHealthyClusterWipeMakesChangesButUpAndRepairMakeNone(
      act: Scenario.Act
    ) throws
  {
    let simulationRun = Simulated.rehearsal.simulate(Scenario(seed: 5, act, of: .healthy))
    #expect(simulationRun.violation == nil, "\(simulationRun.violation ?? "")")
    #expect(simulationRun.scenario.beginning == .healthy)
    #expect(simulationRun.commandRuns.allSatisfy { $0.succeeded })
    let first = try #require(simulationRun.commandRuns.first)
    if case .wipe = act { #expect(first.changes > 5) } else { #expect(first.changes == 0) }
  }

  @Test func wipeOfTwoMastersAtOnceIsRefused() throws {
    let simulationRun = Simulated.rehearsal.simulate(
      Scenario(
        seed: 5, .wipe([Samples.name("lxzk01"), Samples.name("lxzk02")], rejoins: true),
        of: .healthy))
    #expect(simulationRun.violation == nil, "\(simulationRun.violation ?? "")")
    guard case .threw(let error)? = simulationRun.commandRuns.first?.ending else {
      Issue.record("\(simulationRun.commandRuns)")
      return
    }
    #expect(error.category == .refused)
    #expect(simulationRun.commandRuns.first?.changes == 0)
  }

  @Test func wipeOfTheOnlyMasterIsRefused() throws {
    let rehearsal = Rehearsal(Samples.cluster(masters: 1, agents: 1, publicAgents: 0))
    let simulationRun = rehearsal.simulate(
      Scenario(seed: 5, .wipe([Samples.name("m1")], rejoins: true), of: .healthy))
    #expect(simulationRun.violation == nil, "\(simulationRun.violation ?? "")")
    guard case .threw(let error)? = simulationRun.commandRuns.first?.ending else {
      Issue.record("\(simulationRun.commandRuns)")
      return
    }
    #expect(error.category == .refused && error.observed.contains("only master"))
  }

  @Test func repairStartsAPoweredOffVMAndChangesNothingElse() throws {
    let fault = Fault.powersOff(Samples.name("lxzk03"), at: .zero)
    let simulationRun = Simulated.rehearsal.simulate(
      Scenario(seed: 5, .repair, of: .healthy, faults: [fault]))
    #expect(simulationRun.violation == nil, "\(simulationRun.violation ?? "")")
    #expect(simulationRun.commandRuns.first?.succeeded == true)
    #expect(simulationRun.commandRuns.first?.changes == 1, "started, nothing else")
  }

  @Test func secondUpRecoversAMasterThatLostPowerDuringTheFirstUp() throws {
    let fault = try FaultSyntax.fault("powers-off=lxzk02@8m", of: Samples.spec)
    let simulationRun = Simulated.rehearsal.trial(Scenario(seed: 1, faults: [fault]))
    #expect(simulationRun.violation == nil, "\(simulationRun.violation ?? "")")
    #expect(simulationRun.commandRuns.count == 2)
    #expect(simulationRun.commandRuns.first?.succeeded == false)
    #expect(simulationRun.commandRuns.last?.succeeded == true)
  }

  @Test(arguments: TestSize.sample(["lxzk02@400s", "lxb002@100s", "lxb002@20s"]))
  func stepWhoseNodeLosesPowerReportsThatTheVMIsOff(_ when: String) throws {
    let fault = try FaultSyntax.fault("powers-off=\(when)", of: Samples.spec)
    let run = Simulated.rehearsal.trial(Scenario(seed: 1, faults: [fault])).commandRuns.first
    let error = try #require(run?.report?.records.compactMap(\.failure).first)
    #expect(error.code == .machineOff)
    #expect(error.observed.hasPrefix("\(when.prefix(6)): the VM is shut off"))
    #expect(error.summary.contains("waiting for SSH") == when.hasSuffix("@20s"))
  }

  @Test func secondUpCompletesTheClusterAfterTheFirstUpWasKilled() throws {
    let simulationRun = Simulated.rehearsal.trial(
      Scenario(seed: 1, interruption: .killAtChange(60)))
    #expect(simulationRun.violation == nil, "\(simulationRun.violation ?? "")")
    guard case .killed? = simulationRun.commandRuns.first?.ending else {
      Issue.record("\(simulationRun.commandRuns)")
      return
    }
    #expect(simulationRun.commandRuns.first?.changes == 60)
    #expect(simulationRun.commandRuns.last?.succeeded == true)
  }

  @Test func simulationReportsAViolationWhenTheClusterNeverConverges() throws {
    var driver = SimulationDriver(
      Simulated.rehearsal, Scenario(seed: 1, faults: [.neverBoots(Samples.name("lxb001"))]))
    driver.runWholeScenario()
    #expect(
      driver.simulationRun.violation?.hasPrefix("convergence: ") == true,
      "\(driver.simulationRun.violation ?? "")")
  }

  @Test func rehearseParsesValidFaultArgumentsAndRejectsMalformedOnes() throws {
    let name = Samples.name("lxzk02")
    let cases: [(String, Fault)] = [
      ("powers-off=lxzk02@9m", .powersOff(name, at: .seconds(540))),
      ("ports-blocked=lxzk02", .portsBlocked(name)),
      ("disk-full@3", .diskFull(atVolume: 3)),
      ("leader-flaps", .leaderFlaps(times: 2, after: .seconds(3))),
    ]
    for (text, fault) in cases {
      #expect(try FaultSyntax.fault(text, of: Samples.spec) == fault)
    }
    let wrong = [
      "", "powers-off", "powers-off=lxzk02", "powers-off=nobody@9m", "powers-off=lxzk02@x",
      "disk-full@0", "disk-full=lxzk02@1", "leader-flaps@2", "ports-blocked=lxzk02@1m",
      "unheard-of",
    ]
    for text in wrong {
      let error = #expect(throws: ForgeError.self, "\(text)") {
        try FaultSyntax.fault(text, of: Samples.spec)
      }
      #expect(error?.category == .configuration)
    }
  }

  @Test func simulationReportFitsIn80ColumnsAnd80Lines() throws {
    let fault = try FaultSyntax.fault("powers-off=lxzk02@8m", of: Samples.spec)
    let simulationRuns = [
      Simulated.rehearsal.trial(Scenario(seed: 1)),
      Simulated.rehearsal.trial(Scenario(seed: 1, faults: [fault])),
      Simulated.rehearsal.simulate(seed: 3),
    ]
    for simulationRun in simulationRuns {
      let lines = RehearsalResult(
        Samples.spec, simulationRun, command: "dcosforge rehearse --seed 1"
      )
      .lines
      #expect(lines.count < 80)
      #expect(
        lines.contains { $0.hasPrefix("CRITICAL PATH") }
          || simulationRun.commandRuns[0].report == nil)
      let record = RehearsalRecord(
        Samples.spec, simulationRun, command: "dcosforge rehearse --seed 1")
      #expect(record.runs.count == simulationRun.commandRuns.count)
    }
    let lines = RehearsalResult(Samples.spec, simulationRuns[0], command: "dcosforge rehearse")
      .lines
    #expect(lines.allSatisfy { $0.count <= 80 }, "\(lines.filter { $0.count > 80 })")
  }

  @Test func summaryOfManySeedsCountsRunsAndReportsPercentilesOfTheTimeToHealthy() async throws {
    let summary = await Simulated.rehearsal.simulate(seeds: 1...3)
    let command: @Sendable (UInt64) -> String = { "dcosforge rehearse --seed \($0)" }
    let record = SeedSummaryRecord(summary, command: command)
    #expect(record.simulationRuns == 3 && record.well == summary.passedCount)
    #expect(record.healthyAfterMilliseconds["healthy"]?["p50"] ?? 0 > 0)
    #expect(SeedSummaryResult(summary, command: command).lines.count >= 3)
    let median = try #require(summary.timeToHealthy(percentile: 50, from: .healthy))
    #expect(median <= summary.timeToHealthy(percentile: 100, from: .healthy) ?? .zero)
  }
}
