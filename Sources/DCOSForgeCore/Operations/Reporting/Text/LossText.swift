import ForgeModel
package import ForgePlanning
import ForgeSupport

/// Losses in words: a line for each, with all the nodes that have it.
package struct LossText: Sendable {
  private let losses: [Loss]

  package init(_ losses: [Loss]) { self.losses = losses }

  /// What a run will take away; empty for nothing.
  package var planned: [String] { lines("Losses:", losses) }

  /// What a run has taken away for good; empty for nothing.
  package var gone: [String] { lines("Gone:", losses.filter(\.key.kind.isLasting)) }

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
