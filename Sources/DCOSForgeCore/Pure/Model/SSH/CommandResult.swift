import ForgeSupport

/// A command's exit status and output.
package struct CommandResult: Hashable, Sendable {
  package enum Status: Hashable, Sendable {
    case exited(Int32)
    /// A signal ended the command. The signal's name omits the `SIG` prefix.
    case signalled(String)
  }

  package struct Delay: Sendable {
    /// This is how long the SSH login to this node was queued behind logins to other nodes.
    package var queue = Duration.zero
    package var login = Duration.zero

    package init() {}
  }

  package var status: Status
  package var standardOutput: String
  package var standardError: String
  /// This counts the bytes of output that were discarded.
  package var omitted = 0
  /// This is the time that passed before the command started. It is zero unless the shell logs in
  /// as part of running a command.
  @Uncompared package var delay = Delay()

  package init(status: Status, standardOutput: String = "", standardError: String = "") {
    self.status = status
    self.standardOutput = standardOutput
    self.standardError = standardError
  }

  package var succeeded: Bool { status == .exited(0) }
}
