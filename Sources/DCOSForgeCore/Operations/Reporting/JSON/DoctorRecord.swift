package import DCOSForgeCore
import ForgeHealth
import ForgeModel

/// Describes the results of `doctor`, for JSON output.
package struct DoctorRecord: Codable, Sendable {
  package struct Check: Codable, Sendable {
    package var check: String
    /// This names the subject of the check, such as a hypervisor.
    package var on: String
    /// The value is `ok`, `warn`, `fail` or `unknown`.
    package var state: String
    package var evidence: String
    /// This advice says how to fix what the check found, and is empty if nothing is wrong.
    package var fix: String
    /// These shell commands fix the problem that the check found.
    package var commands: [String]
    /// This ID can be passed to `dcosforge explain`. The field is absent if no known fault matches.
    package var knownFault: String?

    enum CodingKeys: String, CodingKey {
      case check, on, state, evidence, fix, commands
      case knownFault = "known_fault"
    }
  }

  package var schema = 1
  package var cluster: String
  /// This is true if none of `doctor`'s checks failed.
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
