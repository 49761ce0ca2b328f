package import ForgeModel
package import ForgeSupport

/// A formatter of findings as `file:line:column: error: message [id]`, with source line and hint.
package struct FindingText: Sendable {
  private let style: TextStyle

  package init(usesColor: Bool) { style = TextStyle(isColoured: usesColor) }

  package func render(_ findings: [Finding]) -> TerminalText {
    guard !findings.isEmpty else { return "" }
    let errors = findings.count { $0.severity == .error }
    let counts = [(errors, "error"), (findings.count - errors, "warning")]
      .filter { $0.0 > 0 }.map { "\($0.0) \($0.1)\($0.0 == 1 ? "" : "s")" }
    let count = TerminalText(counts.joined(separator: ", ") + "\n")
    return TerminalText(lines: findings.flatMap(lines) + [count])
  }

  package func lines(_ finding: Finding) -> [TerminalText] {
    let place = finding.position.map { "\($0.file):\($0.line):\($0.column): " } ?? ""
    let colour = finding.severity == .error ? "31" : "33"
    let head =
      style.paint(place, "1") + style.paint("\(finding.severity.rawValue):", "1;\(colour)")
      + TerminalText(" \(finding.message) [\(finding.id)]")
    let hint = finding.hint.isEmpty ? [] : [TerminalText("  hint: \(finding.hint)")]
    return [head] + quote(finding, colour) + hint
  }

  private func quote(_ finding: Finding, _ colour: String) -> [TerminalText] {
    guard let position = finding.position, let line = finding.sourceLine else { return [] }
    let number = String(position.line)
    let margin = String(repeating: " ", count: number.count)
    // The column is counted in Unicode scalars, but the caret's indentation must be counted in
    // terminal cells.
    let before = String(String.UnicodeScalarView(line.unicodeScalars.prefix(position.column - 1)))
    let indent = String(repeating: " ", count: before.printable.terminalWidth)
    return [
      TerminalText("  \(number) | \(line.printable)"),
      TerminalText("  \(margin) | \(indent)") + style.paint("^", "1;\(colour)"),
    ]
  }
}
