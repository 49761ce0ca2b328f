import ForgeDCOS
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// Ends a wait once a node shows a fault that waiting cannot cure.
package struct FaultWatch {
  private let spec: ClusterSpec
  private let connections: NodeConnections
  private let clock: any ForgeClock
  private var lastCheck: Moment
  private var lastCode: FaultCode?
  /// Those that have logged a fatal line; the first may come from a start before a repair.
  private var failedOnce: Set<HealthCause> = []

  private static let interval = Duration.seconds(30)
  /// Bounds the cost of a check while many agents are starting.
  private static let journalsPerCheck = 5
  /// These must show in two checks in a row.
  private static let states: Set<FaultCode> = [
    .machineGone, .machineOff, .machinePaused, .machineCrashed, .linkDown, .vmDetached, .readOnly,
    .ioError, .replicatedLogLost,
  ]
  /// Known faults with which a service fails on every start.
  private static let fatal: Set = [
    "zookeeper-data", "agent-checkpoint", "agent-gone", "agent-incompatible", "agent-reservations",
    "agent-resources-checkpoint",
  ]

  package init(_ spec: ClusterSpec, connections: NodeConnections, clock: any ForgeClock) {
    self.spec = spec
    self.connections = connections
    self.clock = clock
    lastCheck = clock.now
  }

  /// The result of a check whose condition is not met; an early end keeps the timeout's exit code.
  package mutating func pending<Value>(
    _ status: String, _ timeout: ForgeError, failing: [HealthCause]
  ) async -> PollResult<Value> {
    if timeout.code != lastCode { lastCode = nil }
    let since = lastCheck
    let earlierCode = lastCode
    guard clock.now.since(since) >= Self.interval else { return .pending(status, timeout) }
    lastCheck = clock.now
    lastCode = timeout.code
    if let code = earlierCode, Self.states.contains(code),
      let fault = KnownFaults.named(code.rawValue)
    {
      return .failed(Self.error(fault, on: timeout.subject, observed: timeout.observed))
    }
    let suspects = failing.filter { [.exhibitor, .mesosAgent].contains($0.component) }
    for suspect in suspects.prefix(Self.journalsPerCheck) {
      guard let fault = await fatalFault(of: suspect, since: since),
        !failedOnce.insert(suspect).inserted
      else { continue }
      return .failed(Self.error(fault, on: suspect.node.description, observed: timeout.observed))
    }
    // A line that was logged while the journals were read must not count twice.
    lastCheck = clock.now
    return .pending(status, timeout)
  }

  /// Only lines written during the wait count: earlier ones may predate a repair.
  private func fatalFault(of suspect: HealthCause, since: Moment) async -> KnownFault? {
    guard let node = spec.node(suspect.node) else { return nil }
    let request = LogRequest(
      units: suspect.component.units(for: node.role), lines: 300,
      start: .secondsAgo(clock.now.since(since).wholeSeconds - 1))
    guard
      let result = try? await connections.run(.readLogs(request), on: node, timeout: .seconds(10))
    else { return nil }
    return LogReport.entries(in: result.standardOutput, of: node.name).0.lazy
      // After a reboot, Mesos quotes the error that it recovers from (slave.cpp, `Slave::recover`).
      .filter { !$0.message.contains("Falling back to recover as a new agent") }
      .compactMap { KnownFaults.of(suspect.component, journal: $0.message) }
      .first { Self.fatal.contains($0.id) }
  }

  private static func error(_ fault: KnownFault, on subject: String, observed: String) -> ForgeError
  {
    ForgeError(
      .timeout, "stopped waiting: \(fault.title)", on: subject, observed: observed,
      next: [.repair], disposition: .final, code: fault.code)
  }
}
