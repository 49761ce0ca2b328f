package import ForgeModel

/// A Mesos executor with the tasks of one instance of an app or pod, from its agent's `/state`.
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
    enum CodingKeys: String, CodingKey { case executors, ended = "completed_executors" }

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
    var state: String
    var statuses: [Status]?
  }

  private let state: State

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    state = try report.answer(to: .agent).answer(State.self, from: "the Mesos agent", on: node)
  }

  /// Returns the executors of an app, whose ID begins with `/`.
  package func executors(of app: String) -> [AppExecutor] {
    // A task's ID is the app's with `_` for `/`, a dot and a UUID, which newer releases and pods
    // surround with more words (`Task.Id` in Marathon). An app's ID may have dots itself.
    let prefix = app.dropFirst().replacing("/", with: "_") + "."
    let rest = /(?:instance-|marathon-)?([0-9a-f]{8})-[-0-9a-f]{27}(?:\._app)?(\..*)?/
    func own(_ tasks: [MesosTask]?) -> [AppExecutor.Task] {
      (tasks ?? []).compactMap { task in
        guard task.id.hasPrefix(prefix),
          let match = task.id.dropFirst(prefix.count).wholeMatch(of: rest)
        else { return nil }
        return .init(id: task.id, shortID: "\(match.1)\(match.2 ?? "")", state: task.state)
      }
    }
    let executors = (state.frameworks + (state.ended ?? [])).flatMap {
      ($0.ended ?? []) + ($0.executors ?? [])
    }
    return executors.compactMap { executor in
      let live = own(executor.tasks)
      let tasks = own(executor.ended) + live
      guard let directory = executor.directory, !tasks.isEmpty else { return nil }
      let times = (executor.ended ?? []).compactMap { $0.statuses?.last?.timestamp }
      return AppExecutor(
        directory: directory, tasks: tasks, ended: live.isEmpty ? times.max() ?? 0 : nil)
    }
  }
}
