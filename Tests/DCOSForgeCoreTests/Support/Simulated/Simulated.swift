import FoundationEssentials
import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeWorkflows
@testable import ForgeWorld

enum Simulated {
  static let rehearsal = Rehearsal(Samples.spec)

  /// A shared cache of script output and its parsed form, because most tests see the same lines.
  static let outputs = OutputCache()

  /// The number of seeds, or of moments at which to kill a run, that a test tries.
  static let seeds = TestSize.seeds(default: 1)

  @discardableResult
  static func up(
    on cluster: SimulatedCluster, wanted: WantedCluster = Samples.wanted(),
    _ request: Request = Request(), until stage: Stage = .health, killAtChanges: Int? = nil,
    delegate: UnattendedDelegate = UnattendedDelegate(yes: false)
  ) throws -> (report: RunReport, events: [Event]) {
    let events = EventLog()
    let request = request.with(action: .up(.cluster(until: stage)))
    let outcome = try Simulation.run(on: cluster, killAtChanges: killAtChanges) {
      cluster in
      try await Workflow(request, wanted, context: cluster.context(events, of: wanted.spec))
        .run(delegate: delegate)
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
