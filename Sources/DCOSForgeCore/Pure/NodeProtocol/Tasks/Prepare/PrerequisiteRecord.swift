package struct PrerequisiteRecord: Hashable, Codable, Sendable {
  static let kind = "item"

  package enum State: String, Codable, Sendable {
    case satisfied
    case fixed
    /// An unmet prerequisite for which no fix was attempted.
    case missing
    /// An unmet prerequisite whose fix failed.
    case failed
    /// A difference from what DC/OS wants that dcosforge does not change, but only warns of.
    case noted
  }

  /// A stable name, such as `package:unzip`, `docker`, `selinux` or `group:nogroup`.
  package var item: String
  package var state: State
  /// The observed value, or the end of the failed command's output.
  package var detail: String

  /// The word `yum` if a yum transaction failed, in which case a mirror may be at fault, or
  /// `in-use` if DC/OS uses a Docker of another version.
  package var cause: String?

  package var needsFix: Bool { state == .missing || state == .failed }

  package init(item: String, state: State, detail: String = "", cause: String? = nil) {
    self.item = item
    self.state = state
    self.detail = detail
    self.cause = cause
  }
}
