@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeModel
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestSamples
@testable import ForgeWorld

final class EventLog: Sendable {
  private let events = Locked<[Event]>([])
  private let onEvent: @Sendable (Event) -> Void

  init(onEvent: @escaping @Sendable (Event) -> Void = { _ in }) { self.onEvent = onEvent }

  func append(_ event: Event) {
    onEvent(event)
    events.withLock { $0.append(event) }
  }

  var all: [Event] { events.withLock { $0 } }
}

extension SimulatedCluster {
  func context(
    _ events: EventLog = EventLog(), of spec: ClusterSpec = Samples.spec
  ) -> ForgeContext {
    ForgeContext(
      hypervisors: hypervisors(of: spec), shell: shell, clock: clock,
      buildSeed: SimulatedCluster.buildSeed, sink: { events.append($0) }, jitterSeed: seed)
  }
}
