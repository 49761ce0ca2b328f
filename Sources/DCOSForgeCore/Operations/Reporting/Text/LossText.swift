import ForgeModel
package import ForgePlanning
import ForgeSupport

/// Formats what a run destroys or interrupts as text, with one line per distinct loss that lists
/// all affected nodes.
package struct LossText: Sendable {
  private let losses: [Loss]

  package init(_ losses: [Loss]) { self.losses = losses }

  /// Returns the lines that list what a run will destroy or interrupt. The result is empty if there
  /// are no such losses.
  package var planned: [String] { lines("Losses:", losses) }

  /// Returns the lines that list what a finished run has permanently removed. The result is empty
  /// if there is nothing to list.
  package var gone: [String] { lines("Gone:", losses.filter(\.key.kind.isPermanent)) }

  private func lines(_ title: String, _ losses: [Loss]) -> [String] {
    guard !losses.isEmpty else { return [] }
    var order: [String] = []
    var nodes: [String: [NodeName]] = [:]
    for loss in losses {
      let kind = loss.key.kind.rawValue.replacing("-", with: " ")
      let text = "  \(kind.padded(to: 10)) \(loss.detail)"
      if nodes[text] == nil { order.append(text) }
      nodes[text, default: []] += loss.key.node.map { [$0] } ?? []
    }
    return [title]
      + order.map { text in
        let names = nodes[text, default: []].sorted().map(\.description).joined(separator: ", ")
        return names.isEmpty ? text : "\(text): \(names)"
      }
  }
}
