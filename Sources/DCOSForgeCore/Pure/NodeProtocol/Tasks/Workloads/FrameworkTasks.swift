package import ForgeModel
import ForgeSupport

/// A query of the Mesos leader for the tasks of these frameworks, through a master. Only the
/// operator API has the results of general checks (`http.cpp` in Mesos's `common`).
package struct FrameworkTasksRequest: NodeTask {
  package typealias Report = FrameworkTasks
  package static let name = "list-tasks"
  package var action: String { "listing the tasks" }
  package var outputLimit: Int { NodeReport.listingLimit }

  package let frameworks: [String]
  package let address: IPv4Address

  package init(of frameworks: [String], at address: IPv4Address) {
    self.frameworks = frameworks
    self.address = address
  }

  package var variables: ScriptVariables { ["address": address, "frameworks": frameworks] }
}

/// The tasks of frameworks other than DC/OS's Marathon, with those that have ended lately.
package struct FrameworkTasks: TaskReport {
  static let metronome = "metronome"
  private static let kind = "tasks"

  private let tasks: [String: [MesosTask]]

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    typealias Answer = [String: [String: [MesosTask]]]
    let lists = try report.record(Self.kind, as: HTTPResult.self)
      .answer(Answer.self, from: "the Mesos master", on: node)["get_tasks"]
    guard let lists else { throw .queryFailure(from: "the Mesos master", on: node, "no tasks") }
    let all = lists.sorted { $0.key < $1.key }.flatMap(\.value)
    tasks = Dictionary(grouping: all, by: \.framework.value)
  }

  package static func text(_ answer: HTTPResult) -> String {
    NodeReport.line(kind, answer) + NodeReport.end
  }

  /// Returns each of Metronome's jobs, or each kind of pod of the SDK, or else the framework's
  /// service and its job.
  func workloads(
    of framework: WorkloadsReport.Framework, isNameShared: Bool, schedulerApp: String?,
    agents: [String: IPv4Address]
  ) -> [Workload] {
    struct Key: Hashable {
      var kind: Workload.Kind
      var name: String
    }
    let name = framework.name + (isNameShared ? "-" + framework.id.suffix(4) : "")
    let groups = Dictionary(grouping: tasks[framework.id, default: []]) { task in
      if framework.name == Self.metronome { return Key(kind: .job, name: Self.job(task.id.value)) }
      if let pod = task.label("task_type") { return Key(kind: .service, name: "\(name)/\(pod)") }
      return Key(kind: schedulerApp != nil || task.isServer ? .service : .job, name: name)
    }
    return groups.compactMap { key, tasks in
      let instances = tasks.gathered(by: \.instance)
      let members = instances.compactMap { Self.member($0.filter { !$0.hasEnded }, agents) }
      guard key.kind == .service || !members.isEmpty else { return nil }
      let lost = key.kind == .service ? Self.unreplaced(among: instances) : []
      var workload = Workload(
        key.kind, key.name.shortened(to: 120).escaped, wanted: members.count + lost.count,
        members: members + lost.map { .init(id: $0.id.value, .ended, on: agents[$0.agent.value]) })
      workload.checks.health = members.contains { !$0.checks.isEmpty } ? 1 : 0
      workload.hasVolumes = tasks.contains(where: \.hasVolume)
      workload.usesDocker = tasks.contains { $0.container?.type == "DOCKER" }
      workload.scheduler = framework.isActive ? .idle : .away
      workload.schedulerApp = schedulerApp
      if !lost.isEmpty { workload.queue = .init(count: lost.count, since: lost.map(\.time).min()) }
      if let task = tasks.filter({ $0.state == "TASK_FAILED" }).max(by: { $0.time < $1.time }) {
        let message = (task.statuses?.last?.message ?? "").shortened(to: 160).escaped
        workload.lastFailure = .init(task: task.id.value, time: task.time, message: message)
      }
      return workload
    }
  }

  /// Returns the job of a task, whose ID is the job's with `_` for each dot, `_`, the run's ID, a
  /// dot and the rest (`JobRunId.scala`).
  static func job(_ task: String) -> String {
    let words = task.prefix { $0 != "." }.split(separator: "_")
    return (words.count > 1 ? words.dropLast() : words).joined(separator: ".")
  }

  private static func member(_ tasks: [MesosTask], _ agents: [String: IPv4Address])
    -> Workload.Member?
  {
    guard let first = tasks.min(by: { $0.id.value < $1.id.value }) else { return nil }
    let conditions = Set(tasks.map(\.condition))
    let worst = [.unreachable, .failing, .pending].first(where: conditions.contains) ?? .ready
    var member = Workload.Member(id: first.id.value, worst, on: agents[first.agent.value])
    member.isRunning = tasks.contains { $0.state == "TASK_RUNNING" }
    member.taskName = first.name ?? ""
    member.agentID = first.agent.value
    member.started = tasks.compactMap(\.launched).max()
    member.hostPorts = Array(first.ports.prefix(1))
    member.checks.health = tasks.count(where: \.hasCheck)
    member.passedHealthChecks = member.checks.health
    return member
  }

  /// Returns the last task of each member that has ended against its scheduler's will, and that
  /// nothing has replaced. Mesos does not know how many a framework wants, so any later launch
  /// counts as a replacement, unless the tasks name their instances.
  private static func unreplaced(among instances: [[MesosTask]]) -> [MesosTask] {
    let lost = instances.filter { $0.allSatisfy(\.hasEnded) }
      .compactMap { $0.max { $0.time < $1.time } }.filter(\.wasLost)
    var launches = instances.joined().filter { !$0.namesInstance }.map { $0.launched ?? .max }
      .sorted()[...]
    return lost.sorted { $0.time < $1.time }.filter { task in
      guard !task.namesInstance else { return true }
      launches = launches.drop { $0 < task.time || $0 == task.launched }
      return launches.popFirst() == nil
    }
  }
}

/// A task of Mesos's operator API (`mesos.proto`).
private struct MesosTask: Decodable {
  struct ID: Decodable { var value: String }
  struct Present: Decodable {}
  struct Container: Decodable { var type: String? }
  struct Labels: Decodable {
    struct Label: Decodable { var key, value: String? }
    var labels: [Label]?
  }
  struct Resource: Decodable {
    struct Ranges: Decodable {
      struct Span: Decodable { var begin: Marathon.Port? }
      var range: [Span]?
    }
    var name: String
    var ranges: Ranges?
    var disk: ReservedResource.Disk?
  }
  struct Status: Decodable {
    /// The result of a general check, which is empty until it has run.
    struct Check: Decodable {
      struct Result: Decodable {
        enum CodingKeys: String, CodingKey {
          case exit = "exit_code", http = "status_code", succeeded
        }
        var exit, http: Int?
        var succeeded: Bool?
      }
      var command, http, tcp: Result?

      var passes: Bool {
        command?.exit == 0 || (200..<400).contains(http?.http ?? 0) || tcp?.succeeded == true
      }
    }
    enum CodingKeys: String, CodingKey {
      case reason, message, timestamp, healthy, check = "check_status"
    }
    var reason, message: String?
    var timestamp: Double?
    var healthy: Bool?
    var check: Check?

    var time: Int64? { timestamp.flatMap { (0...1e12).contains($0) ? Int64($0) : nil } }
  }

  enum CodingKeys: String, CodingKey {
    case id = "task_id", framework = "framework_id", agent = "agent_id"
    case healthCheck = "health_check", name, state, resources, statuses, labels, container,
      discovery
  }

  var id, framework, agent: ID
  var name: String?
  var state: String
  var resources: [Resource]?
  var statuses: [Status]?
  var labels: Labels?
  var container: Container?
  var healthCheck, discovery: Present?

  func label(_ key: String) -> String? { labels?.labels?.first { $0.key == key }?.value }

  /// Whether it has the SDK's labels, by which the tasks of a pod's instance belong together.
  var namesInstance: Bool { label("task_type") != nil && label("index") != nil }
  var instance: String { namesInstance ? label("index") ?? "" : id.value }

  var launched: Int64? { statuses?.first?.time }
  var time: Int64 { statuses?.last?.time ?? 0 }
  var hasVolume: Bool { resources?.contains { $0.disk?.persistence != nil } == true }
  /// Before Mesos 1.8, a health check shows only by its results.
  var hasCheck: Bool {
    healthCheck != nil || statuses?.contains { $0.check != nil || $0.healthy != nil } == true
  }

  var ports: [Int] {
    (resources ?? []).filter { $0.name == "ports" }.flatMap { $0.ranges?.range ?? [] }
      .compactMap(\.begin?.wrappedValue)
  }

  /// Whether it looks like a task that runs for good, and that its scheduler would replace.
  var isServer: Bool { hasCheck || hasVolume || discovery != nil || !ports.isEmpty }

  var hasEnded: Bool { condition == .ended }

  var wasLost: Bool {
    state != "TASK_FINISHED"
      && (state != "TASK_KILLED" || statuses?.last?.reason == "REASON_AGENT_DRAINING")
  }

  var condition: Workload.Member.Condition {
    let status = statuses?.last
    switch state {
    case "TASK_RUNNING" where status?.healthy == false: return .failing
    case "TASK_RUNNING":
      let isHealthy = healthCheck == nil || status?.healthy == true
      return isHealthy && status?.check?.passes != false ? .ready : .pending
    case "TASK_STAGING", "TASK_STARTING": return .pending
    case "TASK_KILLING": return .failing
    default: return .ended
    }
  }
}
