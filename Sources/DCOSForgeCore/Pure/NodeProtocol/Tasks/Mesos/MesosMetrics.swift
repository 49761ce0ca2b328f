/// The metrics that dcosforge uses from a Mesos master's or agent's `/metrics/snapshot`.
package struct MesosMetrics {
  /// The only metrics that a node reports, because a leader has about 60 more for each framework.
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

  /// An extended regular expression for the metric names, whose slashes Mesos 1.5 escapes.
  static let pattern = Name.allCases.map(\.rawValue).joined(separator: "|")
    .replacing("/", with: #"\\?/"#)

  private let values: [String: Metric]

  package init?(_ reading: HTTPResult) {
    guard reading.isGood, let values = ReportText.decode([String: Metric].self, from: reading.text)
    else { return nil }
    self.values = values
  }

  private subscript(name: Name) -> Double? { values[name.rawValue]?.value }

  /// Whether the master was elected through ZooKeeper, or nil if the metric is missing.
  package var isElected: Bool? { self[.elected].map { $0 == 1 } }

  /// Whether the master is elected and has read its registry, which requires a quorum. The timer
  /// `registrar/state_fetch_ms` has no value until then (`src/master/registrar.cpp` of Mesos).
  package var isLeading: Bool { isElected == true && self[.registryFetch] != nil }

  /// Whether the master's own replica of the replicated log has caught up.
  package var isLogRecovered: Bool { self[.logRecovered] == 1 }

  /// The number of agents that the leader lists as deactivated or disconnected.
  package var inactiveAgents: Int { self[.inactiveAgents].flatMap(Int.init(exactly:)) ?? 0 }

  package var agents: Int? {
    self[.activeAgents].flatMap { Int(exactly: $0 + (self[.inactiveAgents] ?? 0)) }
  }

  /// The number of containers that failed to launch, for example from a wrong image or URI.
  package var launchErrors: Double { self[.launchErrors] ?? 0 }

  /// The number of tasks that failed under this leader because their executor exited.
  package var executorExits: Double { self[.executorExits] ?? 0 }

  /// Whether the agent has detected a leader (`Slave::_registered` of Apache Mesos). Only the
  /// leader's list of agents shows whether the agent was admitted.
  package var isRegistered: Bool { self[.registered] == 1 }
}
