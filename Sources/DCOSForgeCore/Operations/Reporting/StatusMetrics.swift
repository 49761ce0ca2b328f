import ForgeDCOS
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol

/// A cluster's health in version 0.0.4 of Prometheus's text exposition format, for the node
/// exporter's textfile collector.
package struct StatusMetrics: Sendable {
  private let cluster: String
  private let health: ClusterHealth
  private let time: Int64
  private let lastBackup: Int64?
  private let toleratesMasterFailure: Bool

  /// Creates the metrics for a reading at `time`. Both times are in Unix milliseconds.
  package init(
    _ spec: ClusterSpec, _ health: ClusterHealth, at time: Int64, lastBackup: Int64? = nil
  ) {
    cluster = spec.name
    self.health = health
    self.time = time
    self.lastBackup = lastBackup
    toleratesMasterFailure = health.singlePointOfFailure(of: spec) == nil
  }

  private typealias Label = (name: String, value: String)

  package var text: String {
    let verdicts: [ClusterHealth.Verdict] = [.healthy, .degraded, .down, .unknown]
    return metric(
      "dcosforge_cluster_verdict", "1 for the cluster's current health verdict, 0 for the others.",
      verdicts.map { ([("verdict", $0.rawValue)], health.verdict == $0 ? 1 : 0) })
      + metric(
        "dcosforge_component_state",
        "A component's state: 0 ok, 1 warning, 2 unknown, 3 failed.", states(ignored: false))
      + metric(
        "dcosforge_ignored_component_state",
        "The state of a component ignored in the cluster file; same values.",
        states(ignored: true))
      + metric(
        "dcosforge_node_machine_running",
        "Whether the node's VM is running. A drained agent that is off has no sample.",
        health.nodes.compactMap { node in
          Self.isRunning(node.machine).flatMap {
            $0 || node.drain == nil ? (labels(node), $0 ? 1 : 0) : nil
          }
        })
      + workloadMetrics
      + metric(
        "dcosforge_node_answer_seconds", "The node's response time in seconds.",
        health.nodes.compactMap { node in node.took.map { (labels(node), $0 / .seconds(1)) } })
      + metric(
        "dcosforge_zookeeper_serving", "Whether the master's ZooKeeper is serving requests.",
        health.nodes.filter { $0.role == .master }.map {
          (labels($0), $0.zooKeeper == nil ? 0 : 1)
        })
      + metric(
        "dcosforge_zookeeper_leader", "Whether the master's ZooKeeper is the leader.",
        health.nodes.filter { $0.role == .master }.map {
          (labels($0), $0.leadsZooKeeper ? 1 : 0)
        })
      + metric(
        "dcosforge_master_failure_tolerated",
        "Whether every quorum would survive the loss of any one master.",
        [([], toleratesMasterFailure ? 1 : 0)])
      + metric(
        "dcosforge_last_backup_timestamp_seconds",
        "Unix time at which the last good backup began, or 0 if there was none.",
        [([], Double(lastBackup ?? 0) / 1000)])
      + metric(
        "dcosforge_read_timestamp_seconds", "Unix time at which the status was read.",
        [([], Double(time) / 1000)])
  }

  private var workloadMetrics: String {
    func members(_ name: String, _ help: String, _ count: (WorkloadHealth) -> Int) -> String {
      metric(
        "dcosforge_workload_\(name)_members", "The number of the workload's members that \(help).",
        (health.workloads ?? []).filter { $0.kind != .job }.map {
          ([("workload", $0.name), ("kind", $0.kind.rawValue)], Double(count($0)))
        })
    }
    return members("wanted", "it should have", \.wanted) + members("ready", "are ready", \.ready)
      + members("drained", "wait for a drained agent", \.drained)
  }

  private func states(ignored: Bool) -> [(labels: [Label], value: Double)] {
    health.nodes.flatMap { node in
      node.components.filter { ($0.state == .ignored) == ignored }.map { part in
        (labels(node) + [("component", part.component.rawValue)], Self.number(part.found))
      }
    }
  }

  private func labels(_ node: NodeHealth) -> [Label] {
    [("node", node.node.description), ("role", node.role.rawValue)]
  }

  private static func isRunning(_ machine: NodeObservation.Machine) -> Bool? {
    switch machine {
    case .domain(let state): state == .running
    case .absent, .foreign: false
    case .existing, .unknown: nil
    }
  }

  private static func number(_ state: HealthState) -> Double {
    switch state {
    case .ok, .ignored: 0
    case .warn: 1
    case .unknown: 2
    case .fail: 3
    }
  }

  private func metric(
    _ name: String, _ help: String, _ samples: [(labels: [Label], value: Double)]
  ) -> String {
    guard !samples.isEmpty else { return "" }
    let lines = samples.map { sample in
      let labels = ([("cluster", cluster)] + sample.labels).map { name, value in
        "\(name)=\"\(Self.escaped(value))\""
      }
      return "\(name){\(labels.joined(separator: ","))} \(sample.value)\n"
    }
    return "# HELP \(name) \(help)\n# TYPE \(name) gauge\n" + lines.joined()
  }

  private static func escaped(_ value: String) -> String {
    guard value.utf8.contains(where: Array("\\\"\n".utf8).contains) else { return value }
    return value.replacing("\\", with: #"\\"#).replacing("\"", with: #"\""#)
      .replacing("\n", with: #"\n"#)
  }
}
