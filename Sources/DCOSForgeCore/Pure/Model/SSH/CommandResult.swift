package import ForgeSupport

/// A command's exit status and output.
package struct CommandResult: Hashable, Sendable {
  package enum Status: Hashable, Sendable {
    case exited(Int32)
    /// A signal ended the command.
    ///
    /// The signal's name omits the `SIG` prefix.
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
  /// This is the time that passed before the command started.
  ///
  /// It is zero unless the shell logs in as part of running a command.
  @Uncompared package var delay = Delay()

  package init(status: Status, standardOutput: String = "", standardError: String = "") {
    self.status = status
    self.standardOutput = standardOutput
    self.standardError = standardError
  }

  package var succeeded: Bool { status == .exited(0) }

  /// Parses a node's standard output with `read`, unless the result is already cached.
  package func reading<Value>(
    on node: NodeName, _ read: (Self, NodeName) throws(ForgeError) -> Value
  ) throws(ForgeError) -> Value {
    guard let cache, succeeded else { return try read(self, node) }
    return try cache.value(of: standardOutput) { () throws(ForgeError) in try read(self, node) }
  }

  /// Parses the standard output with `read`, unless a result for the same output and the same
  /// `more` is cached.
  ///
  /// `more` stands for any other input on which `read` depends.
  package func reading<More: Hashable, Value>(
    with more: More, _ read: () throws(ForgeError) -> Value
  ) throws(ForgeError) -> Value {
    guard let cache, succeeded else { return try read() }
    return try cache.value(of: Key(output: standardOutput, more: more), read)
  }

  private struct Key<More: Hashable>: Hashable {
    var output: String
    var more: More
  }
}
