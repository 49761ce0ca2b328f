import CTerminal
import ForgeModel
import ForgeNodeProtocol
import ForgeReporting
import ForgeSupport

/// A printer of the nodes' log entries and of tasks' output, as text or as JSON lines.
struct LogPrinter: Sendable {
  private let text: LogText
  private let isJSON: Bool

  init(_ nodes: [NodeSpec], units: [String], isJSON: Bool) {
    self.isJSON = isJSON
    text = LogText(nodes: nodes.map(\.name), units: units, style: Self.style)
  }

  private static var style: TextStyle {
    TextStyle(isColoured: Console.allowsColor && ct_columns(1) > 0)
  }

  static func show(_ outputs: [TaskOutput], isJSON: Bool) async {
    let text = TaskOutputText(outputs, style: style)
    for output in outputs where output.lines?.isEmpty == false {
      await OutputQueue.standard.waitForCapacity()
      if isJSON {
        Console.standard.printData(TaskOutputRecord.lines(output).joined(separator: "\n"))
      } else {
        Console.standard.printResult(TerminalText(lines: text.lines(output)))
      }
    }
  }

  func show(_ entries: [LogEntry]) async {
    guard !entries.isEmpty else { return }
    await OutputQueue.standard.waitForCapacity()
    if isJSON {
      Console.standard.printData(entries.map { LogRecord($0).json }.joined(separator: "\n"))
    } else {
      Console.standard.printResult(TerminalText(lines: entries.flatMap(text.lines)))
    }
  }
}
