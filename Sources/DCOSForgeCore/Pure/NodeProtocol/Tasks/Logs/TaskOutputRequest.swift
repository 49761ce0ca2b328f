package import ForgeModel

/// A request to read the ends of tasks' `stdout` and `stderr` in their sandboxes on one agent.
package struct TaskOutputRequest: Hashable, Sendable {
  package struct File: Hashable, Sendable {
    var sandbox: String
    package var task: AppExecutor.Task
    package var stream: String
  }

  package let files: [File]
  /// The number of newest lines to read of each file.
  let lines: Int
  /// The most bytes to read of each file.
  let byteLimit: Int

  /// Creates a request whose files share `room` bytes, or ``LogRequest/byteLimit`` if that is less.
  package init(_ executors: [AppExecutor], lines: Int, room: Int = LogRequest.byteLimit) {
    files = executors.flatMap { executor in
      executor.tasks.flatMap { task in
        ["stdout", "stderr"].map { File(sandbox: executor.directory, task: task, stream: $0) }
      }
    }
    self.lines = lines
    byteLimit = min(room, LogRequest.byteLimit) / max(1, files.count)
  }
}

extension TaskOutputRequest: NodeTask {
  package static let name = "read-task-output"
  package var action: String { "reading the tasks' output" }

  package var outputLimit: Int { 2 * LogRequest.byteLimit + NodeReport.smallLimit }

  package var variables: ScriptVariables {
    [
      "sandboxes": files.map(\.sandbox), "tasks": files.map(\.task.id),
      "streams": files.map(\.stream), "lines": lines, "limit": byteLimit,
    ]
  }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError)
    -> [TaskOutput]
  {
    try TaskOutput.all(of: self, in: records(in: result, on: node), on: node)
  }
}
