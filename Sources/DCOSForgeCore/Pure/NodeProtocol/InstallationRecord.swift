/// The state of the DC/OS installation on a node, as `lib/dcos.sh` detects it. The record's kind is
/// `dcos` in a node's facts, and `installation` in preflight and health reports.
package struct InstallationRecord: Codable, Hashable, Sendable {
  /// One of `absent`, `installing`, `installed` and `broken`. `installing` includes an interrupted
  /// installation that can be resumed.
  package var state: String
  /// The roles in `/etc/mesosphere/roles`, separated by spaces.
  package var roles: String
  /// The state in words, such as `setup has finished` or a list of leftover files.
  package var detail: String
  /// The active DC/OS version, which the preflight task does not report.
  package var release: String?
  /// The active configuration's ID, which only a ``HealthRequest`` reports.
  package var configuration: String?

  package init(state: String, roles: String = "", detail: String = "") {
    self.state = state
    self.roles = roles
    self.detail = detail
  }
}
