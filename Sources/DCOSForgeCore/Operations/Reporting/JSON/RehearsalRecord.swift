import ForgeEngine
package import ForgeEvents
package import ForgeModel
import ForgePlanning
package import ForgeRehearsal
import ForgeSimulation
import ForgeSupport
internal import FoundationEssentials

/// Describes one simulation run of `rehearse`, for JSON output.
package struct RehearsalRecord: Codable, Sendable {
  package struct Step: Codable, Sendable {
    /// This is the kind of step, such as `install-master`.
    package var step: String
    /// This is the name of the step's node. The field is absent for a cluster-wide step.
    package var node: String?
    /// This is how the step ended: `changed`, `unchanged`, `failed`, `skipped` or `stopped`.
    package var outcome: String
    /// The start and end times are measured from the start of the run.
    package var startedMilliseconds: Int64
    package var endedMilliseconds: Int64
    package var error: EventRecord.Failure?

    enum CodingKeys: String, CodingKey {
      case step, node, outcome, error
      case startedMilliseconds = "started_ms"
      case endedMilliseconds = "ended_ms"
    }
  }

  /// Describes one invocation of dcosforge within the simulation.
  package struct Run: Codable, Sendable {
    package var command: String
    /// This says how the simulated dcosforge run ended: `ended`, `failed` or `killed`.
    package var end: String
    /// This is the exit code of the simulated dcosforge run. The field is absent if the run was
    /// killed.
    package var exit: Int32?
    package var error: EventRecord.Failure?
    /// The duration is measured in simulated time.
    package var elapsedMilliseconds: Int64
    /// This is the number of changes that this dcosforge run made to the simulated cluster.
    package var changes: Int
    /// This is the number of entries that the run wrote to dcosforge's journal of runs.
    package var records: Int
    /// These are the steps of an `up`, in the order in which they finished.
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
  /// This is the initial state of the simulated cluster: `nothing` or `healthy`.
  package var beginning: String
  /// Each entry describes one fault that was injected into the simulated cluster.
  package var faults: [String]
  /// This describes how the simulation interrupts its first dcosforge run. The field is absent if
  /// that run is not interrupted.
  package var interruption: String?
  package var runs: [Run]
  /// This is the simulated time that passed until the cluster was healthy.
  package var healthyAfterMilliseconds: Int64?
  /// This describes the violated invariant. The field is absent if every invariant held.
  package var broken: String?
  /// This is the number of invariant checks that were performed.
  package var checks: Int
  /// This is a hexadecimal digest of every event in the simulation.
  package var digest: String
  /// This command line reproduces the simulation run.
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

/// Summarizes the simulation runs of `rehearse` over many seeds, for JSON output.
package struct SeedSummaryRecord: Codable, Sendable {
  /// Describes a simulation run that violated an invariant.
  package struct Broken: Codable, Sendable {
    package var seed: UInt64
    package var invariant: String
    /// This describes the violated invariant. It duplicates `invariant` for programs that still
    /// read the older field name (commit 96dbb5d).
    package var law: String
    /// This command line reproduces the simulation run.
    package var `repeat`: String
  }

  package var schema = 1
  package var cluster: String
  package var simulationRuns: Int
  /// This is the number of simulation runs. It duplicates `simulationRuns` for programs that still
  /// read the older field name (commit 96dbb5d).
  package var lives: Int
  /// This is the number of simulation runs in which every invariant held.
  package var well: Int
  /// This is the total number of dcosforge invocations in all simulation runs.
  package var runs: Int
  /// This is the total number of invariant checks that were performed.
  package var checks: Int
  /// Gives the simulated time until the cluster was healthy. The outer key is the initial state
  /// (`nothing` or `healthy`), and the inner key is the statistic (`p50`, `p95` or `max`).
  package var healthyAfterMilliseconds: [String: [String: Int64]]
  package var broken: [Broken]

  enum CodingKeys: String, CodingKey {
    case schema, cluster, simulationRuns, lives, well, runs, checks, broken
    case healthyAfterMilliseconds = "healthy_after_ms"
  }

  package init(_ summary: SeedSummary, command: (UInt64) -> String) {
    cluster = summary.cluster
    simulationRuns = summary.entries.count
    lives = simulationRuns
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
        Broken(seed: entry.seed, invariant: $0, law: $0, repeat: command(entry.seed))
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
