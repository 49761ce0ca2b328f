package import ForgeModel
import ForgeSupport

/// What Marathon changes now.
package struct DeploymentsReport: Hashable, Sendable {
  private struct Deployment: Decodable {
    var id: String
    var affectedApps: [String]?
    var affectedPods: [String]?
  }

  /// The apps and pods that change; the id of the deployment where it names none.
  package var apps: [String]

  /// Reads the answer to ``ClusterQuestion/deployments``; throws category `step` when it is torn or
  /// no such list.
  package init(_ result: CommandResult, on node: NodeSpec) throws(ForgeError) {
    let action = "querying Marathon"
    let report = try NodeReport(result, of: action, on: node.name.description)
    let reading = try report.answer(to: .deployments, of: action, on: node)
    apps = try reading.answer([Deployment].self, from: "Marathon", on: node).flatMap {
      let names = ($0.affectedApps ?? []) + ($0.affectedPods ?? [])
      return names.isEmpty ? [$0.id] : names
    }
  }
}

/// An agent as it sees itself.
package struct AgentStateReport: Hashable, Sendable {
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

  /// The id that the master gave it; empty until it first registers.
  package var id: String
  /// When its process started, in Unix time.
  var startTime: Double?
  /// The ids of the tasks that run.
  package var running: Set<String> = []
  /// The name of each of those tasks, or its ID if it has none.
  package var runningNames: [String] = []
  /// Those of tasks that came to their own good end, or that their framework ended.
  package var finished: Set<String> = []
  package var volumes: Set<PersistentVolume> = []
  /// What dynamic reservations leave of its CPUs, and of its memory in MiB; no entry without any.
  package var unreserved: [MachinePart: Double] = [:]
  /// As they were spelled when it started.
  package var attributes = AgentAttributes("")
  /// Whether it may restart with more attributes, as DC/OS configures it.
  package var isAdditive = false

  /// Reads the answer to ``ClusterQuestion/agentState``; throws category `step` when it is torn or
  /// no such account.
  package init(_ result: CommandResult, on node: NodeSpec) throws(ForgeError) {
    let action = "querying the Mesos agent"
    let report = try NodeReport(result, of: action, on: node.name.description)
    let reading = try report.answer(to: .agent, of: action, on: node)
    let answer = try reading.answer(Answer.self, from: "the Mesos agent", on: node)
    id = answer.id
    startTime = answer.startTime
    attributes = AgentAttributes(answer.flags?.attributes ?? "")
    isAdditive = answer.flags?.policy == "additive"
    volumes = answer.reserved?.volumes(on: node.address.description) ?? []
    let reserved = (answer.reserved ?? [:]).values.joined().filter {
      $0.reservations?.contains { $0.type == "DYNAMIC" } == true
    }
    for (part, name, total) in [
      (MachinePart.vcpus, "cpus", answer.resources?.cpus), (.memory, "mem", answer.resources?.mem),
    ] {
      let amounts = reserved.filter { $0.name == name }.compactMap(\.scalar?.value)
      if let total, !amounts.isEmpty { unreserved[part] = total - amounts.reduce(0, +) }
    }
    for executor in (answer.frameworks + (answer.ended ?? [])).flatMap({
      ($0.executors ?? []) + ($0.ended ?? [])
    }) {
      for task in (executor.tasks ?? []) + (executor.ended ?? []) {
        switch task.state {
        case "TASK_RUNNING" where !TrialRequest.owns(task: task.id):
          running.insert(task.id)
          runningNames.append(task.name ?? task.id)
        case "TASK_FINISHED", "TASK_KILLED": finished.insert(task.id)
        default: break
        }
      }
    }
  }

  /// Its id and the tasks that run, a line each, for the node to keep.
  package var note: String { ([id] + running.sorted()).joined(separator: "\n") }

  /// Reads what a node kept; nil when that is nothing.
  package init?(note: String) {
    let lines = ReportText.lines(note).map(String.init)
    guard let id = lines.first else { return nil }
    self.id = id
    running = Set(lines.dropFirst())
  }

  /// How many tasks run later, and which have ended since this state without being lost: Marathon
  /// ends those whose health checks fail.
  package func tasks(in later: Self) -> String {
    let ended = running.intersection(later.finished).sorted()
    let names = ended.prefix(3).joined(separator: ", ") + (ended.count > 3 ? ", …" : "")
    return later.running.count.of("task")
      + (ended.isEmpty ? "" : "; \(ended.count) finished or killed in the meantime: \(names)")
  }

  /// What is gone since this state; nil when the agent is the same and its tasks run on.
  package func loss(in later: Self) -> String? {
    guard later.id == id else { return "agent ID changed from \(id) to \(later.id)" }
    let lost = running.subtracting(later.running).subtracting(later.finished).sorted()
    guard let first = lost.first else { return nil }
    return "\(lost.count.of("task")) lost: \(first)" + (lost.count > 1 ? ", …" : "")
  }
}
