/// The numbers that are used of a Mesos master's or agent's `/metrics/snapshot`.
package struct MesosMetrics {
  /// The node sends only these: a leader has about 60 more for each framework.
  private enum Name: String, CaseIterable {
    case elected = "master/elected"
    case activeAgents = "master/slaves_active"
    case inactiveAgents = "master/slaves_inactive"
    case logRecovered = "registrar/log/recovered"
    case registryFetch = "registrar/state_fetch_ms"
    case registered = "slave/registered"
    case launchErrors = "slave/container_launch_errors"
    case executorExits = "master/task_failed/source_slave/reason_executor_terminated"
  }

  private struct Metric: Decodable {
    var value: Double?

    init(from decoder: any Decoder) { value = try? Double(from: decoder) }
  }

  /// An extended regular expression for the names; Mesos 1.5 escapes their slashes.
  static let pattern = Name.allCases.map(\.rawValue).joined(separator: "|")
    .replacing("/", with: #"\\?/"#)

  private let values: [String: Metric]

  /// Reads an answer; nil when it is no such one.
  package init?(_ reading: HTTPReading) {
    guard reading.isGood, let values = ReportText.decode([String: Metric].self, from: reading.text)
    else { return nil }
    self.values = values
  }

  private subscript(name: Name) -> Double? { values[name.rawValue]?.value }

  /// Whether ZooKeeper has elected the master; nil when it does not say.
  package var isElected: Bool? { self[.elected].map { $0 == 1 } }

  /// Whether the master is elected and has read its registry, which takes a quorum of masters.
  ///
  /// The timer has no value before that: `src/master/registrar.cpp` of Apache Mesos.
  package var isLeading: Bool { isElected == true && self[.registryFetch] != nil }

  /// Whether the master's own replica of the log has caught up.
  package var isLogRecovered: Bool { self[.logRecovered] == 1 }

  /// How many agents the leader lists as deactivated or disconnected.
  package var inactiveAgents: Int { self[.inactiveAgents].flatMap(Int.init(exactly:)) ?? 0 }

  /// How many agents the leader lists; nil when it does not say.
  package var agents: Int? {
    self[.activeAgents].flatMap { Int(exactly: $0 + (self[.inactiveAgents] ?? 0)) }
  }

  /// How many containers the agent could not launch, as with a wrong image or URI.
  package var launchErrors: Double { self[.launchErrors] ?? 0 }

  /// How many tasks have failed under this leader because their executor exited.
  package var executorExits: Double { self[.executorExits] ?? 0 }

  /// Whether the agent has detected a leader (`Slave::_registered` of Apache Mesos).
  ///
  /// Only the leader's list shows that it was admitted.
  package var isRegistered: Bool { self[.registered] == 1 }
}
