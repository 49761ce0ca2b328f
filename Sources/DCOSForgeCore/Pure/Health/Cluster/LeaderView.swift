import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// The frameworks, agents and tasks that the leading Mesos master reports.
struct LeaderView {
  private struct Summary: Decodable {
    struct Framework: Decodable {
      var id: String?
      var name: String?
      var active: Bool?
      var connected: Bool?
    }
    struct Agent: Decodable {
      var id: String?
      var pid: String?
      var hostname: String?
      var active: Bool?
      var deactivated: Bool?

      /// Whether the agent is inactive without having been deactivated on purpose, as by a drain.
      var isDisconnected: Bool { active == false && deactivated != true }

      /// The IP address in a process ID such as `slave(1)@10.1.1.61:5051`.
      var address: String? {
        pid?.split(whereSeparator: { "@:".contains($0) }).dropFirst().first.map(String.init)
      }
    }
    var frameworks: [Framework]
    var slaves: [Agent]?
  }

  private struct Task: Decodable {
    struct Status: Decodable {
      var state: String
      var timestamp: Double
    }
    var name: String
    var state: String
    var agent: String
    var executor: String?
    var framework: String?
    var statuses: [Status]

    private enum CodingKeys: String, CodingKey {
      case name, state, statuses
      case agent = "slave_id"
      case executor = "executor_id"
      case framework = "framework_id"
    }

    /// The time at which the task started, if it did. Even a task whose command crashes first
    /// reaches `TASK_STARTING` or `TASK_RUNNING`.
    var started: Double? {
      statuses.first { ["TASK_STARTING", "TASK_RUNNING"].contains($0.state) }?.timestamp
    }
  }

  /// The time for which a task failure counts as recent. It is Marathon's default maximum launch
  /// delay (`AppDefinition.scala` of Marathon 1.6).
  private static let recentSeconds = 3600.0

  private let summary: Summary?
  private let tasks: [Task]
  private let marathonID: String?

  private init(_ report: HealthReport) {
    struct Tasks: Decodable { var tasks: [Task] }
    struct Info: Decodable { var frameworkId: String }
    func read<Value: Decodable>(_ type: Value.Type, _ kind: HealthProbe.Kind) -> Value? {
      guard let answer = report.probes[kind], answer.isGood else { return nil }
      return ReportText.decode(type, from: answer.text, valueLimit: ForeignJSON.largeValueLimit)
    }
    summary = read(Summary.self, .mesosSummary)
    tasks = read(Tasks.self, .mesosTasks)?.tasks ?? []
    marathonID = read(Info.self, .marathonInfo)?.frameworkId
  }

  /// Adds the results that depend on the leader's state. The arrays must be in the same order.
  static func annotate(_ nodes: inout [NodeHealth], _ specs: [NodeSpec], _ reports: [HealthReport?])
  {
    let leaders = nodes.indices.filter { nodes[$0].leadsMesos }
    guard leaders.count == 1, let leader = leaders.first, let report = reports[leader] else {
      return
    }
    let view =
      Self(report)
    nodes[leader].add(view.subscriptions(nodes[leader], report), to: .frameworks)
    if view.summary != nil, report.probes[.mesosTasks]?.isGood != true {
      let reason = report.probes[.mesosTasks]?.observation ?? "timed out"
      nodes[leader].add(
        .warn("task-launch was not checked: Mesos's task list: \(reason)"), to: .frameworks)
    }
    let failures = view.launchFailures(now: Double(report.time?.began ?? 0) / 1000)
    let address = specs[leader].address.description
    let listed = view.summary?.slaves.map { agents in
      Set(agents.filter { !$0.isDisconnected }.flatMap { [$0.address, $0.hostname] })
    }
    let deactivated = Set(
      (view.summary?.slaves ?? []).filter { $0.deactivated == true }.map(\.address))
    for index in nodes.indices {
      nodes[index].isClosed = deactivated.contains(specs[index].address.description)
      if nodes[index][.mesosAgent]?.state == .ok,
        listed?.contains(specs[index].address.description) == false
      {
        let seen = "not registered with the leader, \(nodes[leader].node)"
        nodes[index].add(.fail(seen, .agentNotRegistered), to: .mesosAgent)
      }
      if nodes[index].role == .master, let named = reports[index]?.leaderAddresses, !named.isEmpty,
        !named.contains(address)
      {
        let seen = "leader.mesos is \(named[0]), but the leader is \(nodes[leader].node)"
        nodes[index].add(.warn(seen, .mesosDNSStale), to: .mesosDNS)
      }
      guard !failures.isEmpty, let failed = failures[specs[index].address.description] else {
        continue
      }
      let agent = reports[index]?.probes[.mesosAgent].flatMap(MesosMetrics.init)
      nodes[index].add(
        view.launches(failed, agent: agent, leader: report.masterMetrics), to: .taskLaunch)
    }
  }

  /// Checks that Marathon and Metronome are subscribed to Mesos. A framework whose own check has
  /// failed or is ignored is not reported again.
  private func subscriptions(_ leader: NodeHealth, _ report: HealthReport) -> Observation {
    guard let frameworks = summary?.frameworks else {
      let answer = report.probes[.mesosSummary]
      let reason = answer.map { $0.isGood ? "invalid response" : $0.observation } ?? "timed out"
      return .warn("not checked, nor is task-launch: Mesos's state summary: \(reason)")
    }
    let wanted: [(HealthComponent, name: String, id: String?, work: String)] = [
      (.marathon, "Marathon", marathonID, "app"), (.jobs, "Metronome", nil, "job"),
    ]
    return .worst(
      of: wanted.map { component, name, id, work in
        let listed = frameworks.filter { id == nil ? $0.name == name.lowercased() : $0.id == id }
        if listed.contains(where: { $0.active != false && $0.connected != false }) {
          return .ok("\(name) is subscribed")
        }
        // If the framework's ID is not known, its absence from Mesos's list is not a failure,
        // because it may be subscribed under another name.
        guard leader[component]?.state == .ok, !listed.isEmpty || marathonID != nil else {
          return .ok("\(name) was not checked")
        }
        return .fail(
          "\(name) is not subscribed to Mesos: no \(work) can start", .frameworkNotSubscribed
        ).about(component.units(for: .master))
      })
  }

  /// Returns, by agent address, the recent tasks that failed to start after its last task started.
  private func launchFailures(now: Double) -> [String: [Task]] {
    guard !tasks.isEmpty else { return [:] }
    let byAgent = Dictionary(grouping: tasks, by: \.agent)
    var failures: [String: [Task]] = [:]
    for agent in summary?.slaves ?? [] {
      guard let own = byAgent[agent.id ?? ""], let address = agent.address else { continue }
      let since = own.compactMap(\.started).reduce(now - Self.recentSeconds, max)
      failures[address] = own.filter {
        $0.state == "TASK_FAILED" && $0.started == nil && ($0.statuses.last?.timestamp ?? 0) > since
      }
    }
    return failures
  }

  /// Warns if tasks fail to launch on an agent in a way that suggests a fault of the agent, not of
  /// an app. Failures of a single app may be due to its own image, URI or executor. They therefore
  /// count only if Mesos's built-in executor exited, which Mesos does not count as a launch error
  /// (`src/slave/slave.cpp` of Apache Mesos).
  private func launches(_ failed: [Task], agent: MesosMetrics?, leader: MesosMetrics?)
    -> Observation
  {
    let builtIn = Double(failed.count { ($0.executor ?? "").isEmpty })
    let exits = min(builtIn - (agent?.launchErrors ?? builtIn), leader?.executorExits ?? 0)
    // Count each framework other than Marathon as one app, because such frameworks give every run
    // or instance a different task name.
    let apps = Set(
      failed.map { $0.framework == nil || $0.framework == marathonID ? $0.name : $0.framework })
    guard apps.count > 1 || exits >= 2 else { return .ok() }
    return .warn("tasks fail before they start, and none has started since", .tasksFailToStart)
  }
}

extension HealthReport {
  /// The addresses to which the node's Mesos-DNS resolves `leader.mesos`.
  var leaderAddresses: [String] {
    struct Host: Decodable { var ip: String }
    let hosts = probes[.leaderName].flatMap { ReportText.decode([Host].self, from: $0.text) }
    return (hosts ?? []).map(\.ip).filter { !$0.isEmpty }
  }
}
