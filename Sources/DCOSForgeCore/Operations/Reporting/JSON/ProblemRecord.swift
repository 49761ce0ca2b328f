package import ForgeEvents
import ForgeModel
package import ForgePlanning

/// Lists the problems that `repair --report` found, for JSON output.
package struct ProblemsRecord: Codable, Sendable {
  package struct Problem: Codable, Sendable {
    /// This is the kind of problem, such as `machine-stopped`.
    package var problem: String
    /// This names the node that has the problem. The field is absent for a problem that affects the
    /// whole cluster.
    package var node: String?
    /// This describes the problem's observed symptom.
    package var seen: String
    /// This names the action that repairs the problem, such as `start`.
    package var resolution: String
    /// This tells the operator what to do if dcosforge cannot repair the problem automatically.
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
