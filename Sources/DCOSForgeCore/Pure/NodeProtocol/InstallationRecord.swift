/// The state of the DC/OS installation on a node, as detected by `lib/dcos.sh`.
/// ``NodeTask/facts(_:)`` prints it as the record `dcos`. ``NodeTask/preflight(_:)`` and
/// ``NodeTask/readHealth(_:)`` print it as the record `installation`.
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
  /// The active configuration's ID, which only ``NodeTask/readHealth(_:)`` reports.
  package var configuration: String?

  package init(state: String, roles: String = "", detail: String = "") {
    self.state = state
    self.roles = roles
    self.detail = detail
  }
}
