import ForgeModel
package import ForgeNodeProtocol
package import ForgeSupport

/// A formatter of tasks' output as lines with the node, task, state, stream and message.
package struct TaskOutputText: Sendable {
  private let widths: [Int]
  private let style: TextStyle

  private static let widestLabel = 40

  package init(_ outputs: [TaskOutput], style: TextStyle) {
    let labels = outputs.map(Self.labels)
    widths = (0..<4).map { column in labels.map { $0[column].terminalWidth }.max() ?? 0 }
    self.style = style
  }

  package func lines(_ output: TaskOutput) -> [TerminalText] {
    let head = zip(Self.labels(output), widths).map { $0.padded(to: $1 + 2) }.joined()
    return (output.lines ?? []).map { style.dim(head) + TerminalText($0) }
  }

  private static func labels(_ output: TaskOutput) -> [String] {
    let task = output.file.task
    let state = task.state.trimmingPrefix("TASK_").lowercased()
    return [output.node.description, task.shortID, state, output.file.stream]
      .map { $0.printable.cut(to: widestLabel) }
  }
}
