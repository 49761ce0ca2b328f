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

  var script: NodeScript {
    NodeScript(
      [
        ("sandboxes", .list(files.map(\.sandbox))), ("tasks", .list(files.map(\.task.id))),
        ("streams", .list(files.map(\.stream))), ("lines", .text("\(lines)")),
        ("limit", .text("\(byteLimit)")),
      ], files: [PackageResources.read_task_output_sh])
  }
}
