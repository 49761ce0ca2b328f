/// The state of the DC/OS installation on a node, as detected by `lib/dcos.sh`.
/// ``NodeTask/facts(_:)`` prints it as the record `dcos`. ``NodeTask/preflight(_:)`` and
/// ``NodeTask/readHealth(_:)`` print it as the record `installation`.
package struct InstallationRecord: Codable, Hashable, Sendable {
  /// The state is `absent`, `installing`, `installed` or `broken`. `installing` includes an
  /// interrupted installation that can be resumed.
  package var state: String
  /// This lists the DC/OS roles in `/etc/mesosphere/roles`, separated by spaces.
  package var roles: String
  /// This explains the state of the DC/OS installation in words, such as `setup has finished` or a
  /// list of leftover files.
  package var detail: String
  /// This is the active DC/OS version, which the preflight task does not report.
  package var release: String?
  /// This is the active configuration's ID, which only ``NodeTask/readHealth(_:)`` reports.
  package var configuration: String?

  package init(state: String, roles: String = "", detail: String = "") {
    self.state = state
    self.roles = roles
    self.detail = detail
  }
}
