import ForgeModel
package import ForgePlanning
import ForgeSupport

/// A run's losses as text, with one line for each distinct loss and its nodes.
package struct LossText: Sendable {
  private let losses: [Loss]

  package init(_ losses: [Loss]) { self.losses = losses }

  package var planned: [String] {
    lines("Losses:", losses.filter { !$0.isOutage }) + outageLines
  }

  private var outageLines: [String] {
    let outages = losses.filter(\.isOutage).map { "  \($0.detail)" }
    return outages.isEmpty ? [] : ["Outages:"] + outages
  }

  /// The lines for what a finished run has permanently removed.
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
