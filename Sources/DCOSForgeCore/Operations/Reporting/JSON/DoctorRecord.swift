import ForgeHealth
import ForgeModel
package import ForgeWorkflows

package struct DoctorRecord: Codable, Sendable {
  package struct Check: Codable, Sendable {
    package var check: String
    /// The subject of the check, such as a hypervisor.
    package var on: String
    /// One of `ok`, `warn`, `fail` and `unknown`.
    package var state: String
    package var evidence: String
    /// The advice, which is empty if nothing is wrong.
    package var fix: String
    package var commands: [String]
    /// The ID of the known fault, to pass to `dcosforge explain`.
    package var knownFault: String?

    enum CodingKeys: String, CodingKey {
      case check, on, state, evidence, fix, commands
      case knownFault = "known_fault"
    }
  }

  package var schema = 1
  package var cluster: String
  /// Whether no check failed.
  package var ready: Bool
  package var checks: [Check]

  package init(cluster: String, _ checks: [DoctorCheck]) {
    self.cluster = cluster
    ready = !checks.contains { $0.state == .fail }
    self.checks = checks.map {
      Check(
        check: $0.name, on: $0.subject, state: $0.state.rawValue.lowercased(),
        evidence: $0.evidence, fix: $0.fix, commands: $0.command.map { [$0.description] } ?? [],
        knownFault: $0.knownFault)
    }
  }
}
