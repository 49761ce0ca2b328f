import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// One line of `logs --app --output json`.
package struct TaskOutputRecord: Encodable, Sendable {
  var schema = 1
  var node: String
  var task: String
  var state: String
  var stream: String
  var message: String

  package static func lines(_ output: TaskOutput) -> [String] {
    // Each line repeats these, so a node must not choose their length.
    let task = output.file.task.id.shortened(to: 255)
    let state = output.file.task.state.shortened(to: 40)
    return (output.lines ?? []).compactMap { message in
      try? TaskOutputRecord(
        node: output.node.description, task: task, state: state, stream: output.file.stream,
        message: message
      ).lineJSON()
    }
  }
}
