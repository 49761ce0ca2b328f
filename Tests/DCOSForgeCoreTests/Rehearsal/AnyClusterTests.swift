import ForgeSupport
import FoundationEssentials
import Testing

@testable import ForgeConfiguration
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests of clusters with random nodes, timeouts, parallelism and DC/OS version. `DCOSFORGE_SEEDS`
/// sets the number of runs on several hypervisors, and a fifth as many run on a single hypervisor.
/// `DCOSFORGE_CLUSTER` selects one seed and prints its run.
@Suite(.limited(.cpu)) struct AnyClusterTests {
  /// The number of consecutive seeds that share a cluster, so that one `up` creates it for all.
  private static let shared: UInt64 = 10

  private static let only =
    ProcessInfo.processInfo.environment["DCOSFORGE_CLUSTER"].flatMap { UInt64($0) }

  private static func spec(of seed: UInt64) -> ClusterSpec { .drawn(seed / shared) }

  private static func command(_ seed: UInt64) -> String {
    "DCOSFORGE_CLUSTER=\(seed) make test FILTER=AnyClusterTests"
  }

  @Test func runsOnRandomClustersKeepEveryInvariant() async throws {
    if let seed = Self.only { return show(seed) }
    let last = UInt64(Simulated.seeds) * 6 / 5
    for first in stride(from: 0, through: last, by: Int(Self.shared)) {
      let seeds = max(1, first)...min(last, first + Self.shared - 1)
      let spec = Self.spec(of: first)
      let summary = await Rehearsal(spec).simulate(seeds: seeds)
      #expect(summary.entries.count == seeds.count)
      for entry in summary.entries {
        guard let violation = entry.violation else { continue }
        Issue.record("\(violation)\n\(spec.shape)\nrepeat   \(Self.command(entry.seed))")
      }
    }
    print("rehearsed \(last) simulation runs of \(last / Self.shared + 1) drawn clusters")
  }

  @Test func stopKilledWhileAHypervisorIsUnreachableViolatesNoInvariant() {
    let run = stop(interruptedBy: .killAtChange(1))
    #expect(run.violation == nil && run.commandRuns[0].outcome == "was killed")
  }

  @Test func stopSkipsTheAgentsOfAnUnreachableHypervisor() {
    let run = stop(interruptedBy: nil)
    #expect(run.violation == nil && run.commandRuns[0].changes > 0)
    #expect(run.commandRuns[0].outcome.contains("no reachable hypervisor has the VM"))
  }

  private func stop(interruptedBy: Scenario.Interruption?) -> SimulationRun {
    var spec = Samples.cluster(masters: 3, agents: 2, publicAgents: 0)
    spec.spread(over: 3)
    spec.nodes[spec.nodes.count - 1].hypervisor = "hv1"
    return Rehearsal(spec).simulate(
      Scenario(
        seed: 1, .power(.stop, spec.nodes.map(\.name)), of: .healthy,
        faults: FaultPlan([.hypervisorSilent("hv1")]), interruption: interruptedBy))
  }

  @Test func masterThatFailsToInstallIsReplacedEvenIfAnotherMasterIsAPreexistingMachine() {
    var spec = Samples.cluster(masters: 3, agents: 1, publicAgents: 0)
    spec.nodes[1].existing = ExistingMachine(
      hostKey: SimulatedKeys(spec).current.hosts[spec.nodes[1].name]?.key.publicBytes ?? [])
    let run = Rehearsal(spec).simulate(
      Scenario(seed: 1, faults: FaultPlan([.installBreaks(spec.nodes[2].name)])))
    let steps = run.commandRuns.compactMap(\.report).flatMap(\.plan.steps).map(\.id)
    #expect(run.violation == nil && steps.contains(StepID(.remove, spec.nodes[2].name)))
  }

  private func show(_ seed: UInt64) {
    let spec = Self.spec(of: seed)
    let simulationRun = Rehearsal(spec).simulate(seed: seed)
    let text = RehearsalResult(spec, simulationRun, command: Self.command(seed))
    print(([spec.shape] + text.lines).joined(separator: "\n"))
    #expect(simulationRun.violation == nil)
  }

  @Test func randomClustersCoverEverySizeVersionAndLayout() {
    let specs = (0..<200).map { ClusterSpec.drawn($0) }
    #expect(Set(specs.map { $0.nodes(.master).count }) == Set(ClusterRules.masterCounts))
    #expect(Set(specs.map { $0.nodes(.agent).count }) == Set(0...10))
    #expect(Set(specs.map { $0.nodes(.publicAgent).count }) == Set(0...10))
    #expect(Set(specs.map(\.dcos.version)).count == ClusterSpec.releases.count)
    #expect(Set(specs.map(\.hypervisors.count)) == [1, 2, 3, 5])
    #expect(specs.contains { !$0.existingNodes.isEmpty })
    #expect(specs.contains { $0.parallel.steps == 1 })
    #expect(specs.contains { $0.parallel.installs == 1 })
    #expect(specs.contains { $0.parallel.preparations == 1 })
    #expect(specs.contains { $0.nodes.first?.role == .bootstrap })
    #expect(specs.contains { $0.nodes.last?.role == .bootstrap })
    #expect(ClusterSpec.drawn(7) == ClusterSpec.drawn(7))
  }
}

extension ClusterSpec {
  /// At least one DC/OS version for each way in which masters start and agents are drained.
  fileprivate static let releases = [
    DCOSVersion(1, 11, 2), DCOSVersion(1, 12, 4), DCOSVersion(1, 13, 3), DCOSVersion(2, 0, 5),
    DCOSVersion(2, 0, 6), DCOSVersion(2, 1, 0), DCOSVersion(2, 1, 1), DCOSVersion(2, 2, 1),
  ]

  /// Returns the random cluster for this seed. Counts without an upper limit are at most ten.
  fileprivate static func drawn(_ number: UInt64) -> ClusterSpec {
    var draw = SeededGenerator(seed: number, stream: "cluster")
    func one<Value>(of values: [Value], _ draw: inout SeededGenerator) -> Value {
      values[draw.index(below: values.count)]
    }
    var spec = Samples.cluster(
      masters: one(of: ClusterRules.masterCounts, &draw), agents: draw.index(below: 11),
      publicAgents: draw.index(below: 11))
    if draw.chance(percent: 30) { spec.nodes.reverse() }
    spec.parallel.steps = one(of: [1, 2, 5, 32], &draw)
    spec.parallel.machines = one(of: [1, 2, 4], &draw)
    spec.parallel.transfers = one(of: [1, 4], &draw)
    spec.parallel.installs = one(of: [1, 2, 10], &draw)
    spec.parallel.preparations = one(of: [nil, 1, 3], &draw)
    spec.dcos.version = one(of: releases, &draw)
    spec.spread(over: [1, 2, 3, 5, 2, 3][Int(number % 6)])
    let factor = one(of: [1, 1, 2, 3], &draw)
    for limit: WritableKeyPath<LimitSpec, Duration> in [
      \.boot, \.timeSync, \.prerequisites, \.generate, \.install, \.quorum, \.join, \.health,
    ] {
      spec.limits[keyPath: limit] *= factor
    }
    if draw.chance(percent: 20) {
      spec.network.mode = .bridge
      for index in spec.nodes.indices where draw.chance(percent: 30) {
        spec.nodes[index].existing = ExistingMachine(
          hostKey: Array(repeating: UInt8(index), count: 32))
      }
    }
    return spec
  }

  /// A one-line description for failure messages.
  fileprivate var shape: String {
    let roles = NodeRole.allCases.map { "\(nodes($0).count) \($0.rawValue)" }
    return "DC/OS \(dcos.version): \(roles.joined(separator: ", ")) "
      + "on \(hypervisors.count) hypervisors, \(existingNodes.count) existing machines; "
      + "parallel: \(parallel.steps) steps, \(parallel.machines) machines, "
      + "\(parallel.transfers) transfers, \(parallel.installs) installs, "
      + "\(parallel.preparations.map(String.init) ?? "any") preparations; "
      + "boot within \(limits.boot.brief)"
  }
}
