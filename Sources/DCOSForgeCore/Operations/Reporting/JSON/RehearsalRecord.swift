import ForgeEngine
package import ForgeEvents
package import ForgeModel
import ForgePlanning
package import ForgeRehearsal
import ForgeSupport
import ForgeWorld
internal import FoundationEssentials

/// The JSON output of one simulation run of `rehearse`.
package struct RehearsalRecord: Codable, Sendable {
  package struct Step: Codable, Sendable {
    /// The kind of step, such as `install-master`.
    package var step: String
    /// The node, or nil for a cluster-wide step.
    package var node: String?
    /// One of `changed`, `unchanged`, `failed`, `skipped` and `stopped`.
    package var outcome: String
    /// The time from the start of the run to that of the step. The end is measured likewise.
    package var startedMilliseconds: Int64
    package var endedMilliseconds: Int64
    package var error: EventRecord.Failure?

    enum CodingKeys: String, CodingKey {
      case step, node, outcome, error
      case startedMilliseconds = "started_ms"
      case endedMilliseconds = "ended_ms"
    }
  }

  /// One invocation of dcosforge within the simulation.
  package struct Run: Codable, Sendable {
    package var command: String
    /// One of `ended`, `failed` and `killed`.
    package var end: String
    /// The exit code, or nil if the run was killed.
    package var exit: Int32?
    package var error: EventRecord.Failure?
    /// The duration in simulated time.
    package var elapsedMilliseconds: Int64
    package var changes: Int
    /// The number of entries that the run wrote to the journal.
    package var records: Int
    /// The steps of an `up`, in the order in which they finished.
    package var steps: [Step]
    package var criticalPath: [String]

    enum CodingKeys: String, CodingKey {
      case command, end, exit, error, changes, records, steps
      case elapsedMilliseconds = "elapsed_ms"
      case criticalPath = "critical_path"
    }
  }

  package var schema = 1
  package var cluster: String
  package var seed: UInt64
  /// The cluster's initial state: `nothing` or `healthy`.
  package var beginning: String
  package var faults: [String]
  /// How the simulation interrupts its first run.
  package var interruption: String?
  package var runs: [Run]
  /// The simulated time until the cluster was healthy.
  package var healthyAfterMilliseconds: Int64?
  /// The violated invariant.
  package var broken: String?
  /// The number of invariant checks.
  package var checks: Int
  /// A hexadecimal digest of every event in the simulation.
  package var digest: String
  /// The command line that reproduces the simulation run.
  package var `repeat`: String

  enum CodingKeys: String, CodingKey {
    case schema, cluster, seed, beginning, faults, interruption, runs, broken, checks, digest
    case healthyAfterMilliseconds = "healthy_after_ms"
    case `repeat`
  }

  package init(_ spec: ClusterSpec, _ simulationRun: SimulationRun, command: String) {
    cluster = spec.name
    seed = simulationRun.scenario.seed
    beginning = simulationRun.scenario.beginning.rawValue
    faults = simulationRun.scenario.faults.faults.map(\.phrase)
    interruption = simulationRun.scenario.interruption?.phrase
    runs = simulationRun.commandRuns.map(Run.init)
    healthyAfterMilliseconds = simulationRun.timeToHealthy?.wholeMilliseconds
    broken = simulationRun.violation
    checks = simulationRun.checks
    digest = String(simulationRun.digest, radix: 16)
    self.repeat = command
  }
}

extension RehearsalRecord.Run {
  init(_ commandRun: SimulationRun.CommandRun) {
    let records = commandRun.report?.records ?? []
    command = commandRun.command
    switch commandRun.ending {
    case .ended(let status):
      end = "ended"
      exit = status.rawValue
    case .threw(let error):
      end = "failed"
      exit = error.exitStatus.rawValue
      self.error = EventRecord.Failure(error)
    case .killed: end = "killed"
    }
    elapsedMilliseconds = commandRun.elapsed.wholeMilliseconds
    changes = commandRun.changes
    self.records = commandRun.records
    steps = records.map { record in
      RehearsalRecord.Step(
        step: record.step.id.kind.rawValue, node: record.step.id.node?.description,
        outcome: record.outcome.word, startedMilliseconds: record.started.wholeMilliseconds,
        endedMilliseconds: record.ended.wholeMilliseconds,
        error: record.failure.map(EventRecord.Failure.init))
    }
    criticalPath = CriticalPath(records).steps.map(\.description)
  }
}

/// The JSON output of `rehearse` over many seeds.
package struct SeedSummaryRecord: Codable, Sendable {
  /// A simulation run that violated an invariant.
  package struct Broken: Codable, Sendable {
    package var seed: UInt64
    package var invariant: String
    /// The command line that reproduces the simulation run.
    package var `repeat`: String
  }

  package var schema = 1
  package var cluster: String
  package var simulationRuns: Int
  /// The number of simulation runs in which every invariant held.
  package var well: Int
  /// The number of dcosforge invocations in all simulation runs.
  package var runs: Int
  /// The number of invariant checks.
  package var checks: Int
  /// The simulated time until the cluster was healthy, by initial state (`nothing` or `healthy`)
  /// and then by statistic (`p50`, `p95` or `max`).
  package var healthyAfterMilliseconds: [String: [String: Int64]]
  package var broken: [Broken]

  enum CodingKeys: String, CodingKey {
    case schema, cluster, simulationRuns, well, runs, checks, broken
    case healthyAfterMilliseconds = "healthy_after_ms"
  }

  package init(_ summary: SeedSummary, command: (UInt64) -> String) {
    cluster = summary.cluster
    simulationRuns = summary.entries.count
    well = summary.passedCount
    runs = summary.entries.reduce(0) { $0 + $1.runs }
    checks = summary.entries.reduce(0) { $0 + $1.checks }
    healthyAfterMilliseconds = [:]
    for beginning in [Scenario.Beginning.nothing, .healthy] {
      for (name, percent) in [("p50", 50), ("p95", 95), ("max", 100)] {
        healthyAfterMilliseconds[beginning.rawValue, default: [:]][name] =
          summary.timeToHealthy(percentile: percent, from: beginning)?.wholeMilliseconds
      }
    }
    broken = summary.entries.compactMap { entry in
      entry.violation.map {
        Broken(seed: entry.seed, invariant: $0, repeat: command(entry.seed))
      }
    }
  }
}

extension StepOutcome {
  var word: String {
    switch self {
    case .changed: "changed"
    case .unchanged: "unchanged"
    case .failed: "failed"
    case .skipped: "skipped"
    case .stopped: "stopped"
    }
  }
}
