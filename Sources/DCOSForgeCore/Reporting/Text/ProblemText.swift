import ForgeModel
package import ForgePlanning
import ForgeSupport

/// Problems as a table, and as JSON.
package struct ProblemText: Sendable {
  private let cluster: String
  private let problems: [Problem]?

  /// Makes the text of what `repair` found; nil for a cluster that does not exist.
  package init(cluster: String, _ problems: [Problem]?) {
    self.cluster = cluster
    self.problems = problems
  }

  /// The table with the advice under it, or one line when there is nothing to repair.
  package var lines: [String] {
    guard let problems else {
      return ["\(cluster): nothing to repair; the cluster does not exist (run `dcosforge up`)"]
    }
    guard !problems.isEmpty else {
      return ["\(cluster): nothing to repair; the cluster is healthy"]
    }
    var table = Table(header: ["NODE", "PROBLEM", "RESOLUTION", "DETAILS"])
    for problem in problems {
      table.add([
        problem.node?.description ?? "-", problem.kind.rawValue, problem.resolution.rawValue,
        problem.seen.split(whereSeparator: \.isNewline).joined(separator: "; "),
      ])
    }
    return table.lines + problems.filter { !$0.advice.isEmpty }.map { "→ \($0.advice)" }
  }
}
