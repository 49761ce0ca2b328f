package import ForgeEvents
import ForgeModel
package import ForgePlanning

/// The JSON output of `repair --report`.
package struct ProblemsRecord: Codable, Sendable {
  package struct Problem: Codable, Sendable {
    /// The kind of problem, such as `machine-stopped`.
    package var problem: String
    /// The node, or nil for a problem of the whole cluster.
    package var node: String?
    /// The observed symptom.
    package var seen: String
    /// The action that repairs the problem, such as `start`.
    package var resolution: String
    /// What to do if the problem cannot be repaired automatically.
    package var advice: String
    package var nextRemedies: [RemedyRecord]

    private enum CodingKeys: String, CodingKey {
      case problem, node, seen, resolution, advice
      case nextRemedies = "next_moves"
    }
  }

  package var schema = 1
  package var cluster: String
  package var problems: [Problem]

  package init(cluster: String, _ problems: [ForgePlanning.Problem]) {
    self.cluster = cluster
    self.problems = problems.map {
      Problem(
        problem: $0.kind.rawValue, node: $0.node?.description, seen: $0.seen,
        resolution: $0.resolution.rawValue, advice: $0.advice,
        nextRemedies: $0.next.map(RemedyRecord.init))
    }
  }
}
