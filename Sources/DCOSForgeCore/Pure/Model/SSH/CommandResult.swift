import ForgeSupport

package struct CommandResult: Hashable, Sendable {
  package enum Status: Hashable, Sendable {
    case exited(Int32)
    /// The signal that ended the command, by its name without `SIG`.
    case signalled(String)
  }

  package struct Delay: Sendable {
    /// The time for which the login was queued behind logins to other nodes.
    package var queue = Duration.zero
    package var login = Duration.zero

    package init() {}
  }

  package var status: Status
  package var standardOutput: String
  package var standardError: String
  /// The number of bytes of output that were discarded.
  package var omitted = 0
  /// The wait before the command started, which is zero unless it needed a new SSH login.
  @Uncompared package var delay = Delay()

  package init(status: Status, standardOutput: String = "", standardError: String = "") {
    self.status = status
    self.standardOutput = standardOutput
    self.standardError = standardError
  }

  package var succeeded: Bool { status == .exited(0) }
}
