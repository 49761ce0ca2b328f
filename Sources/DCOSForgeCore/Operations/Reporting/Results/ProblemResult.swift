package import ForgeModel
package import ForgePlanning
import ForgeSupport

package struct ProblemResult: PrintedResult {
  private let spec: ClusterSpec
  private let problems: [Problem]?
  private let isRepairing: Bool

  /// Creates the table. Pass nil for `problems` if the cluster does not exist. While
  /// `repair --auto` is repairing them, only the problems that need a manual repair get advice.
  package init(_ spec: ClusterSpec, _ problems: [Problem]?, isRepairing: Bool = false) {
    self.spec = spec
    self.problems = problems
    self.isRepairing = isRepairing
  }

  package var record: ProblemsRecord { ProblemsRecord(cluster: spec.name, problems ?? []) }

  package var lines: [String] {
    guard let problems else {
      return [
        "\(spec.name): nothing to repair; the cluster does not exist (run \(dcosforge: "up"))"
      ]
    }
    guard !problems.isEmpty else {
      return ["\(spec.name): nothing to repair; the cluster is healthy"]
    }
    var table = Table(header: ["NODE", "PROBLEM", "RESOLUTION", "DETAILS"])
    var advice: [String] = []
    let groups = problems.gathered { problem in
      [problem.node == nil ? "-" : "", problem.kind.rawValue, problem.resolution.rawValue]
        + [problem.seen, problem.advice].map { spec.generalized($0, of: problem.node) }
    }
    for same in groups {
      let first = same[0]
      let nodes = same.compactMap(\.node)
      let isSame = same.allSatisfy { $0.seen == first.seen }
      let seen = isSame ? first.seen : spec.generalized(first.seen, of: first.node)
      table.add([
        nodes.isEmpty ? "-" : nodes.nodeSet, first.kind.rawValue, first.resolution.rawValue,
        seen.split(whereSeparator: \.isNewline).joined(separator: "; "),
      ])
      guard !isRepairing || first.resolution == .byHand else { continue }
      let others = same.filter { $0.advice != first.advice }.compactMap(\.node)
      let likewise = others.isEmpty ? "" : "likewise for \(others.nodeSet)"
      advice += first.next.map(\.text).alternatives(after: "→ ", note: likewise)
    }
    return table.lines + advice
  }
}
