package import ForgeModel
import ForgeSupport

/// Marathon's deployments in progress.
package struct DeploymentsReport: Hashable, QueryReport {
  package static let query = ClusterQuery.deployments

  private struct Deployment: Decodable {
    var id: String
    var affectedApps: [String]?
    var affectedPods: [String]?
  }

  /// The apps and pods being deployed. A deployment that affects neither is listed by its own ID.
  package var apps: [String]
  package var ids: [String]

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    let reading = try report.answer(to: .deployments)
    let deployments = try reading.answer([Deployment].self, from: "Marathon", on: node)
    ids = deployments.map(\.id)
    apps = deployments.flatMap {
      let names = ($0.affectedApps ?? []) + ($0.affectedPods ?? [])
      return names.isEmpty ? [$0.id] : names
    }
  }
}

/// The state that a Mesos agent reports about itself.
package struct AgentStateReport: Hashable, QueryReport {
  package static let query = ClusterQuery.agentState

  private struct Answer: Decodable {
    struct Framework: Decodable {
      enum CodingKeys: String, CodingKey { case executors, ended = "completed_executors" }

      var executors: [Executor]?
      var ended: [Executor]?
    }
    struct Executor: Decodable {
      enum CodingKeys: String, CodingKey { case tasks, ended = "completed_tasks" }

      var tasks: [MesosTask]?
      var ended: [MesosTask]?
    }
    struct MesosTask: Decodable {
      var id: String
      var name: String?
      var state: String
    }

    struct Flags: Decodable {
      enum CodingKeys: String, CodingKey { case attributes, policy = "reconfiguration_policy" }

      var attributes: String?
      var policy: String?
    }
    struct Totals: Decodable {
      var cpus: Double?
      var mem: Double?
    }
    enum CodingKeys: String, CodingKey {
      case id, frameworks, resources, flags
      case startTime = "start_time"
      case ended = "completed_frameworks"
      case reserved = "reserved_resources_full"
    }
    var startTime: Double?
    var resources: Totals?
    var flags: Flags?
    var reserved: [String: [ReservedResource]]?

    var id: String
    var frameworks: [Framework]
    var ended: [Framework]?
  }

  /// The ID that the master assigns, which is empty until the agent first registers.
  package var id: String
  /// The start of the agent's process, in seconds since 1970.
  var startTime: Double?
  /// The IDs of the running tasks, without trial tasks.
  package var running: Set<String> = []
  /// The name of each running task, or its ID if it has none.
  package var runningNames: [String] = []
  /// The IDs of the tasks that are being killed.
  package var stopping: Set<String> = []
  /// The IDs of tasks that finished successfully or that their framework killed.
  package var finished: Set<String> = []
  package var volumes: Set<PersistentVolume> = []
  /// The CPUs and MiB of memory that are not dynamically reserved. A resource with no dynamic
  /// reservations has no entry.
  package var unreserved: [MachinePart: Double] = [:]
  /// The attributes, spelled as they were when the agent started.
  package var attributes = AgentAttributes("")
  /// Whether the agent may restart with more attributes, as DC/OS configures it.
  package var allowsAddedAttributes = false

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    let reading = try report.answer(to: .agent)
    let answer = try reading.answer(Answer.self, from: "the Mesos agent", on: node)
    id = answer.id
    startTime = answer.startTime
    attributes = AgentAttributes(answer.flags?.attributes ?? "")
    allowsAddedAttributes = answer.flags?.policy == "additive"
    volumes = answer.reserved?.volumes(on: address.description) ?? []
    let reserved = (answer.reserved ?? [:]).values.joined().filter {
      $0.reservations?.contains { $0.type == "DYNAMIC" } == true
    }
    for (part, name, total) in [
      (MachinePart.vcpus, "cpus", answer.resources?.cpus), (.memory, "mem", answer.resources?.mem),
    ] {
      let amounts = reserved.filter { $0.name == name }.compactMap(\.scalar?.value)
      if let total, !amounts.isEmpty { unreserved[part] = total - amounts.reduce(0, +) }
    }
    // The tasks of a framework that was torn down keep their last state.
    let live = Set(
      answer.frameworks.flatMap { $0.executors ?? [] }.flatMap { $0.tasks ?? [] }.map(\.id))
    for framework in answer.frameworks + (answer.ended ?? []) {
      let executors = (framework.executors ?? []) + (framework.ended ?? [])
      for task in executors.flatMap({ ($0.tasks ?? []) + ($0.ended ?? []) }) {
        switch task.state {
        case "TASK_RUNNING" where live.contains(task.id) && !TrialRequest.owns(task: task.id):
          running.insert(task.id)
          runningNames.append(task.name ?? task.id)
        case "TASK_KILLING" where live.contains(task.id): stopping.insert(task.id)
        case "TASK_FINISHED", "TASK_KILLED": finished.insert(task.id)
        default: break
        }
      }
    }
  }

  /// The IDs of the agent and its running tasks, one per line, for storing on the node.
  package var note: String { ([id] + running.sorted()).joined(separator: "\n") }

  package init?(note: String) {
    let lines = ReportText.lines(note).map(String.init)
    guard let id = lines.first else { return nil }
    self.id = id
    running = Set(lines.dropFirst())
  }

  /// Describes the tasks that run in `later`, and those that have ended since. Killed tasks do not
  /// count as lost, because Marathon kills tasks whose health checks fail.
  package func tasks(in later: Self) -> String {
    let ended = running.intersection(later.finished).sorted()
    let names = ended.prefix(3).joined(separator: ", ") + (ended.count > 3 ? ", …" : "")
    return later.running.count.of("task")
      + (ended.isEmpty ? "" : "; \(ended.count) finished or killed in the meantime: \(names)")
  }

  package func loss(in later: Self) -> String? {
    guard later.id == id else { return "agent ID changed from \(id) to \(later.id)" }
    let lost = running.subtracting(later.running).subtracting(later.finished).sorted()
    guard let first = lost.first else { return nil }
    return "\(lost.count.of("task")) lost: \(first)" + (lost.count > 1 ? ", …" : "")
  }
}
