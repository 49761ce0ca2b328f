package import ForgeModel
package import ForgeNodeProtocol
package import ForgeSupport
internal import FoundationEssentials

/// A formatter of log entries as lines with the node, time, unit and message.
package struct LogText: Sendable {
  /// Each node's index, which selects the color of its name.
  private let numbers: [NodeName: Int]
  private let nodeWidth: Int
  private let unitWidth: Int
  private let style: TextStyle

  static let widestUnit = 22
  /// In characters. `-o json` has the whole message.
  private static let longestMessage = 8192

  package init(nodes: [NodeName], units: [String], style: TextStyle) {
    numbers = Dictionary(zip(nodes, 0...)) { first, _ in first }
    self.style = style
    nodeWidth = nodes.map(\.description.count).max() ?? 0
    unitWidth = min(Self.widestUnit, units.map { Self.brief($0).count }.max() ?? 0)
  }

  package func lines(_ entry: LogEntry) -> [TerminalText] {
    let name = entry.node.description.padded(to: nodeWidth)
    let head =
      style.tinted(name, numbers[entry.node] ?? 0) + "  "
      + style.dim(LogRecord.iso(entry.microseconds)) + "  "
      + TerminalText(Self.brief(entry.unit).cut(to: Self.widestUnit).padded(to: unitWidth)) + "  "
    let lines = entry.message.shortened(to: Self.longestMessage).cleaned
      .split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    let isError = entry.priority.map { $0 <= 3 } ?? false
    return lines.map { head + (isError ? style.red($0) : TerminalText($0)) }
  }

  private static func brief(_ unit: String) -> String {
    (unit.hasSuffix(".service") ? String(unit.dropLast(".service".count)) : unit).printable
  }
}
