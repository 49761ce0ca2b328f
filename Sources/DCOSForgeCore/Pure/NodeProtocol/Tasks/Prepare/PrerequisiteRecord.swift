/// The state of one prerequisite on one node. ``NodeTask/prepare(_:)`` and ``NodeTask/facts(_:)``
/// print it as the record `item`.
package struct PrerequisiteRecord: Hashable, Codable, Sendable {
  static let kind = "item"

  package enum State: String, Codable, Sendable {
    /// The prerequisite was already met.
    case satisfied
    /// The prerequisite was not met, and has been fixed.
    case fixed
    /// The prerequisite is not met, and no fix was attempted.
    case missing
    /// The prerequisite is not met, although a fix was attempted.
    case failed
    /// The node differs from what DC/OS wants in a way that dcosforge does not change, which is
    /// only a warning.
    case noted
  }

  /// This is a stable name, such as `package:unzip`, `docker`, `firewalld`, `selinux` or
  /// `group:nogroup`.
  package var item: String
  package var state: State
  /// This is the observed value, or the end of the failed command's output.
  package var detail: String

  /// The cause is `yum` if a yum transaction failed, in which case a package mirror may be at
  /// fault.
  package var cause: String?

  /// This is true if the prerequisite still has to be fixed.
  package var needsFix: Bool { state == .missing || state == .failed }

  package init(item: String, state: State, detail: String = "", cause: String? = nil) {
    self.item = item
    self.state = state
    self.detail = detail
    self.cause = cause
  }
}
