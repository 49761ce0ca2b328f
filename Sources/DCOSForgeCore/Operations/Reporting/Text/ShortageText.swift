package import ForgeModel
import ForgeSupport

/// The workloads that are down or short, each with its ways out.
package struct ShortageText: Sendable {
  /// The most shortages to spell out. The others are only named.
  private static let limit = 20

  package let lines: [String]
  /// A last line that names them again, or an empty text.
  package let reminder: String

  package init(_ shortages: [ForgeError]) {
    reminder = shortages.isEmpty ? "" : "Down or short, as above: \(shortages.map(\.subject).brief)"
    let groups = shortages.gathered { [$0.summary] + $0.adviceLines }
    let shown = groups.prefix(Self.limit).flatMap { same in
      let names = same.map(\.subject).joined(separator: ", ") + (same.count > 1 ? " each" : "")
      return ["  \(names) \(same[0].summary)"] + same[0].adviceLines.map { "    " + $0 }
    }
    let others = groups.dropFirst(Self.limit).joined().map(\.subject)
    lines =
      shortages.isEmpty
      ? []
      : ["Down or short:"] + shown
        + (others.isEmpty ? [] : ["  and \(others.joined(separator: ", "))"])
  }
}
