package import DCOSForgeCore
import ForgeHealth

/// What `doctor` found, as a JSON value, schema 1.
package struct DoctorRecord: Codable, Sendable {
  package struct Check: Codable, Sendable {
    /// What was looked at.
    package var check: String
    /// On what.
    package var on: String
    /// `ok`, `warn`, `fail` or `unknown`.
    package var state: String
    /// What was seen.
    package var evidence: String
    /// What to do; empty where nothing is wrong.
    package var fix: String
    /// The lines for a shell that do it.
    package var commands: [String]
    /// The id that `explain` takes; absent when no known fault fits.
    package var knownFault: String?

    enum CodingKeys: String, CodingKey {
      case check, on, state, evidence, fix, commands
      case knownFault = "known_fault"
    }
  }

  /// The version of this form.
  package var schema = 1
  package var cluster: String
  /// Whether nothing was found that stands in the way.
  package var ready: Bool
  package var checks: [Check]

  package init(cluster: String, _ checks: [DoctorCheck]) {
    self.cluster = cluster
    ready = !checks.contains { $0.state == .fail }
    self.checks = checks.map {
      Check(
        check: $0.name, on: $0.subject, state: $0.state.rawValue.lowercased(),
        evidence: $0.evidence, fix: $0.fix, commands: $0.commands, knownFault: $0.knownFault)
    }
  }
}
