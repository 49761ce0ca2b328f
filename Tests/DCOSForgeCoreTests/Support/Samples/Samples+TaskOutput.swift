@testable import ForgeNodeProtocol

extension Samples {
  /// Returns a request for the two streams of the task `web.1`.
  static func taskOutputRequest(sandbox: String = "/run/1", lines: Int = 9, room: Int = 1000)
    -> TaskOutputRequest
  {
    let task = AppExecutor.Task(id: "web.1", shortID: "1", state: "TASK_RUNNING")
    return TaskOutputRequest(
      [AppExecutor(directory: sandbox, tasks: [task])], lines: lines, room: room)
  }
}
