@testable import ForgeEngine
@testable import ForgePorts
@testable import ForgeHealth
@testable import ForgeNodeProtocol
@testable import ForgeDCOS
@testable import ForgeModel
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeSimulation
@testable import ForgeEvents
@testable import ForgePlanning
import FoundationEssentials
import Testing
@testable import DCOSForgeCore

/// Operations on a simulated cluster that tests of several modules need.
enum Simulated {
  static let rehearsal = Rehearsal(Samples.spec)

  /// How many seeds a test over seeds tries, and how many kill points one over points.
  static let seeds = TestSize.seeds(default: 40)

  /// Runs `up` and returns its report with all events.
  static func up(
    on cluster: SimulatedCluster, wanted: WantedCluster = Samples.wanted(),
    until stage: Stage = .health, killAtChanges: Int? = nil
  ) throws -> (report: RunReport, events: [Event]) {
    let events = EventLog()
    let outcome = try Simulation.run(on: cluster, killAtChanges: killAtChanges) { cluster in
      try await Up(wanted, context: cluster.context(events)).run(.cluster(until: stage))
    }
    return (outcome.value, events.all)
  }

  static func status(
    _ cluster: SimulatedCluster, _ spec: ClusterSpec = Samples.spec,
    _ keys: ClusterKeys = Samples.wanted().keys
  ) -> Status {
    Status(spec, keys: keys, context: cluster.context())
  }
}
