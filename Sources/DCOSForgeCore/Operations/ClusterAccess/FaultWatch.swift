import ForgeDCOS
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// A watch that ends a wait early if a node shows a known fault that waiting cannot fix.
package struct FaultWatch {
  private let spec: ClusterSpec
  private let connections: NodeConnections
  private let clock: any ForgeClock
  private var lastCheck: Moment
  private var lastCode: FaultCode?
  /// The components that have logged one fatal error. Only a second ends the wait, because the
  /// first may come from a start that preceded a repair.
  private var failedOnce: Set<HealthCause> = []
  /// The nodes that lacked DC/OS or their VM at the last check.
  private var absent: Set<NodeName> = []

  private static let interval = Duration.seconds(30)
  /// The most journals that one check reads, which bounds its cost while many agents are starting.
  private static let journalsPerCheck = 5
  /// The faults that end the wait if they appear in two consecutive checks.
  private static let persistentFaults: Set<FaultCode> = [
    .machineGone, .machineOff, .machinePaused, .machineCrashed, .linkDown, .vmDetached, .readOnly,
    .ioError, .replicatedLogLost,
  ]
  /// The IDs of the known faults that make a service fail on every start.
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

  package var isDue: Bool { clock.now.since(lastCheck) >= Self.interval }

  /// Returns the poll result for an unmet condition, which is a failure if waiting cannot help. The
  /// error is a `timeout`, so that the exit code is the same as if the wait had run out. A run that
  /// installs no further node passes its `health`, so as not to wait for a node that lacks DC/OS.
  package mutating func pending<Value>(
    _ status: String, _ timeout: ForgeError, failing: [HealthCause],
    in health: ClusterHealth? = nil
  ) async -> PollResult<Value> {
    if timeout.code != lastCode { lastCode = nil }
    let since = lastCheck
    let earlierCode = lastCode
    guard isDue else { return .pending(status, timeout) }
    lastCheck = clock.now
    lastCode = timeout.code
    if let code = earlierCode, Self.persistentFaults.contains(code),
      let fault = KnownFaults.named(code.rawValue)
    {
      return .failed(Self.error(fault, on: timeout.subject, observed: timeout.observed))
    }
    let earlier = absent
    absent = Set(
      failing.filter {
        health?[$0]?.codes.contains { [.notInstalled, .leftovers, .machineGone].contains($0) }
          == true
      }
      .map(\.node))
    if let node = absent.intersection(earlier).min() {
      return .failed(
        ForgeError(
          .timeout, "stopped waiting: DC/OS is not installed", on: "\(node)",
          observed: timeout.observed, next: [.run("up", to: "install it")], disposition: .final,
          code: .notInstalled))
    }
    let suspects = failing.filter { [.exhibitor, .mesosAgent].contains($0.component) }
    for suspect in suspects.prefix(Self.journalsPerCheck) {
      guard let fault = await fatalFault(of: suspect, since: since),
        !failedOnce.insert(suspect).inserted
      else { continue }
      return .failed(Self.error(fault, on: suspect.node.description, observed: timeout.observed))
    }
    // Update the time of the last check again, so that a line that was logged while the journals
    // were being read does not count in two checks.
    lastCheck = clock.now
    return .pending(status, timeout)
  }

  /// Searches the component's journal for a fatal known fault. Lines before `since` do not count,
  /// because they may predate a repair.
  private func fatalFault(of suspect: HealthCause, since: Moment) async -> KnownFault? {
    guard let node = spec.node(suspect.node) else { return nil }
    let request = LogRequest(
      units: suspect.component.units(for: node.role), lines: 300,
      start: .secondsAgo(clock.now.since(since).wholeSeconds - 1))
    return try? await connections.run(request, on: node, timeout: .seconds(10)).entries.lazy
      // After a reboot, Mesos quotes an error from which it recovers (slave.cpp, `Slave::recover`),
      // so that line does not show a fatal fault.
      .filter { !$0.message.contains("Falling back to recover as a new agent") }
      .compactMap { KnownFaults.of(suspect.component, journal: $0.message) }
      .first { Self.fatal.contains($0.id) }
  }

  private static func error(_ fault: KnownFault, on subject: String, observed: String) -> ForgeError
  {
    ForgeError(
      .timeout, "stopped waiting: \(fault.title)", on: subject, observed: observed,
      // `repair --auto` refuses a gone agent that has persistent volumes.
      next: [fault.id == "agent-gone" ? .dropGoneAgentID : .repair], disposition: .final,
      code: fault.code)
  }
}
