package import ForgeModel
package import ForgeNodeProtocol
package import ForgeSupport
internal import FoundationEssentials

/// Log entries as lines for people: node, time, unit, message.
package struct LogText: Sendable {
  /// The number of each node, which gives it a colour.
  private let numbers: [NodeName: Int]
  private let nodeWidth: Int
  private let unitWidth: Int
  private let style: TextStyle

  /// The widest that the column of units becomes, in characters.
  static let widestUnit = 22

  /// Makes a form whose columns fit the nodes and units that are read.
  package init(nodes: [NodeName], units: [String], style: TextStyle) {
    numbers = Dictionary(zip(nodes, 0...)) { first, _ in first }
    self.style = style
    nodeWidth = nodes.map(\.description.count).max() ?? 0
    unitWidth = min(Self.widestUnit, units.map { Self.brief($0).count }.max() ?? 0)
  }

  /// The lines of an entry: one for each line of its message.
  package func lines(_ entry: LogEntry) -> [TerminalText] {
    let name = entry.node.description.padded(to: nodeWidth)
    let head =
      style.tinted(name, numbers[entry.node] ?? 0) + "  "
      + style.dim(LogRecord.iso(entry.microseconds)) + "  "
      + TerminalText(Self.brief(entry.unit).cut(to: Self.widestUnit).padded(to: unitWidth)) + "  "
    let lines = ReportText.plain(entry.message)
      .split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    let isBad = entry.priority.map { $0 <= 3 } ?? false
    return lines.map { head + (isBad ? style.red($0) : TerminalText($0)) }
  }

  /// The unit without what all have.
  private static func brief(_ unit: String) -> String {
    (unit.hasSuffix(".service") ? String(unit.dropLast(".service".count)) : unit).printable
  }
}
