package import ForgeSupport

/// How a command ended and what it printed.
package struct CommandResult: Hashable, Sendable {
  /// How a command ended.
  package enum Status: Hashable, Sendable {
    /// It exited by itself.
    case exited(Int32)
    /// A signal ended it; the name without `SIG`.
    case signalled(String)
  }

  package struct Delay: Sendable {
    /// Behind the logins to other nodes.
    package var queue = Duration.zero
    package var login = Duration.zero

    package init() {}
  }

  /// How it ended.
  package var status: Status
  /// All of its standard output.
  package var standardOutput: String
  /// All of its standard error.
  package var standardError: String
  /// How many bytes it printed that were not kept.
  package var omitted = 0
  /// What passed before it started, where a shell logs in with the command.
  @Uncompared package var delay = Delay()
  /// What was read of such outputs before; nil for what a real node printed.
  @Uncompared package var cache: OutputCache? = nil

  package init(status: Status, standardOutput: String = "", standardError: String = "") {
    self.status = status
    self.standardOutput = standardOutput
    self.standardError = standardError
  }

  /// Whether it exited with 0.
  package var succeeded: Bool { status == .exited(0) }

  /// What follows from a node's standard output, read unless the cache has it.
  package func reading<Value>(
    on node: NodeName, _ read: (Self, NodeName) throws(ForgeError) -> Value
  ) throws(ForgeError) -> Value {
    guard let cache, succeeded else { return try read(self, node) }
    return try cache.value(of: standardOutput) { () throws(ForgeError) in try read(self, node) }
  }

  /// What follows from its standard output and from `more`, read unless the cache has it.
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
