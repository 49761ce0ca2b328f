package import ForgeEvents
import ForgeModel
package import ForgePlanning

/// What `repair --report` found, as a JSON value, schema 1.
package struct ProblemsRecord: Codable, Sendable {
  package struct Problem: Codable, Sendable {
    /// The kind.
    package var problem: String
    /// The node; absent for what all share.
    package var node: String?
    /// What was seen.
    package var seen: String
    /// What repairs it.
    package var resolution: String
    /// What to do where dcosforge does nothing by itself.
    package var advice: String
    package var nextRemedies: [RemedyRecord]

    private enum CodingKeys: String, CodingKey {
      case problem, node, seen, resolution, advice
      case nextRemedies = "next_moves"
    }
  }

  /// The version of this form.
  package var schema = 1
  package var cluster: String
  package var problems: [Problem]

  package init(cluster: String, _ problems: [ForgePlanning.Problem]) {
    self.cluster = cluster
    self.problems = problems.map {
      Problem(
        problem: $0.kind.rawValue, node: $0.node?.description, seen: $0.seen,
        resolution: $0.resolution.rawValue, advice: $0.advice.advised,
        nextRemedies: $0.next.map(RemedyRecord.init))
    }
  }
}
