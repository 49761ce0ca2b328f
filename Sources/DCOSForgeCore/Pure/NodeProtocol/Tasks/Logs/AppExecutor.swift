package import ForgeModel

/// A Mesos executor with the tasks of one member of a workload, from its agent's `/state`.
package struct AppExecutor: Hashable, Sendable {
  package struct Task: Hashable, Sendable {
    package var id: String
    /// The start of the ID's UUID, then a pod's container and the number of the launch, if any.
    package var shortID: String
    /// Mesos's word, such as `TASK_FAILED`.
    package var state: String
  }

  /// The sandbox, on the agent.
  package var directory: String
  package var tasks: [Task]
  /// When the last task ended, in seconds since 1970, or nil if one has not.
  package var ended: Double?
}

/// The executors of an agent, also those that have ended.
package struct ExecutorsReport: QueryReport {
  package static let query = ClusterQuery.agentState

  private struct State: Decodable {
    enum CodingKeys: String, CodingKey { case frameworks, ended = "completed_frameworks" }

    var frameworks: [Framework]
    var ended: [Framework]?
  }

  private struct Framework: Decodable {
    enum CodingKeys: String, CodingKey { case name, executors, ended = "completed_executors" }

    var name: String?
    var executors, ended: [Executor]?
  }

  private struct Executor: Decodable {
    enum CodingKeys: String, CodingKey { case directory, tasks, ended = "completed_tasks" }

    var directory: String?
    var tasks, ended: [MesosTask]?
  }

  private struct MesosTask: Decodable {
    struct Status: Decodable {
      var timestamp: Double?
    }

    var id: String
    var name: String?
    var state: String
    var statuses: [Status]?
  }

  private let state: State

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    state = try report.answer(to: .agent).answer(State.self, from: "the Mesos agent", on: node)
  }

  /// Returns the executors of the app, pod, job or framework with this name, which begins with `/`.
  package func executors(of path: String) -> [AppExecutor] {
    // A task's ID is the app's with `_` for `/`, a dot and a UUID, which newer releases and pods
    // surround with more words (`Task.Id` in Marathon). An app's ID may have dots itself.
    let name = String(path.dropFirst())
    let prefix = name.replacing("/", with: "_") + "."
    let rest = /(?:instance-|marathon-)?([0-9a-f]{8})-[-0-9a-f]{27}(?:\._app)?(\..*)?/
    func shortID(of task: MesosTask, in framework: String?) -> String? {
      guard framework != FrameworkTasks.metronome else {
        let run = task.id.prefix { $0 != "." }.split(separator: "_").last
        return FrameworkTasks.job(task.id) == name ? run.map(String.init) : nil
      }
      // The SDK names a task after its kind of pod, which `services` shows after a slash.
      if let service = framework?.trimmingPrefix("/"), let own = task.name {
        let pod = name.dropFirst(service.count + 1)
        if name == service || name == "\(service)/\(pod)" && own.hasPrefix("\(pod)-") { return own }
      }
      guard task.id.hasPrefix(prefix) else { return nil }
      return task.id.dropFirst(prefix.count).wholeMatch(of: rest).map { "\($0.1)\($0.2 ?? "")" }
    }
    var found: [AppExecutor] = []
    for framework in state.frameworks + (state.ended ?? []) {
      func own(_ tasks: [MesosTask]?) -> [AppExecutor.Task] {
        (tasks ?? []).compactMap { task in
          guard let short = shortID(of: task, in: framework.name) else { return nil }
          return AppExecutor.Task(id: task.id, shortID: short, state: task.state)
        }
      }
      for executor in (framework.ended ?? []) + (framework.executors ?? []) {
        let live = own(executor.tasks)
        let tasks = own(executor.ended) + live
        guard let directory = executor.directory, !tasks.isEmpty else { continue }
        let times = (executor.ended ?? []).compactMap { $0.statuses?.last?.timestamp }
        let ended: Double? = live.isEmpty ? times.max() ?? 0 : nil
        found.append(AppExecutor(directory: directory, tasks: tasks, ended: ended))
      }
    }
    return found
  }
}
