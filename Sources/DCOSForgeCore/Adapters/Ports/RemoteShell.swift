package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// Opens SSH connections to nodes. `SSHShell` and `OpenSSHShell` are the real implementations, and
/// `SimulatedShell` is the simulated one. The real and simulated shells pass the same contract
/// tests.
package protocol RemoteShell: Sendable {
  /// Opens a connection, and verifies that the node presents the expected host key.
  ///
  /// Failures throw an `unreachable` error. Its disposition is `final` if the host key is wrong. It
  /// is `retry` if the node does not respond, refuses or drops the connection, or refuses the
  /// login, because cloud-init may not have run yet.
  ///
  /// `OpenSSHShell` defers the login to the first command, which then throws these errors.
  /// `timeout` applies to that login, and is separate from the command's own timeout.
  func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection
}

/// Represents an open connection to a node. It is safe to use from many tasks, and their commands
/// run concurrently. Once the connection has broken, every call throws an `unreachable` error with
/// disposition `retry`, and the caller must open a new connection. If a call's task is canceled,
/// the call immediately throws an `interrupted` error, and the remote process receives SIGHUP.
package protocol NodeConnection: Sendable {
  /// Runs a task on the node and collects its output. `output` is called from the calling task with
  /// each chunk, in order, as it arrives. A command that is killed by a signal returns a result
  /// instead of throwing. Throws a `timeout` error after `timeout`, and a `step` error if the
  /// output exceeds ``NodeTask/outputLimit``. In both cases, the remote process receives SIGHUP.
  func run(
    _ task: NodeTask, timeout: Duration, output: (@Sendable (OutputChunk) -> Void)?
  ) async throws(ForgeError) -> CommandResult

  /// Runs a task on the node and passes its output to `output` without keeping it, so that memory
  /// use stays bounded. This behaves like ``run(_:timeout:output:)``, except that a
  /// ``NodeTask/shell(_:)`` task has no output limit. The node waits while `output` runs, and an
  /// error from `output` ends the call. `input` becomes the task's standard input, which is
  /// otherwise empty.
  func stream(
    _ task: NodeTask, input: CommandInput?, timeout: Duration,
    output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
  ) async throws(ForgeError) -> CommandResult.Status

  /// Writes a file on the node atomically. The content goes to a temporary file, which is verified
  /// by SHA-256 and then renamed. Missing parent directories are created. Throws a `step` error if
  /// the node cannot write the file.
  func upload(
    _ content: ByteSource, to path: String, mode: UInt16, timeout: Duration,
    progress: (@Sendable (Int64) -> Void)?
  ) async throws(ForgeError)

  /// Reads a regular file from the node in chunks, and verifies its SHA-256 at the end.
  ///
  /// `receive` is called from the calling task with each chunk, in order, and an error from it ends
  /// the call. The received data must not be trusted unless the call returns normally.
  ///
  /// Throws a `step` error if the file is missing or is not a regular file. If the file changed
  /// during the read, that error has disposition `retry`.
  func download(
    _ path: String, timeout: Duration,
    receive: @escaping @Sendable (RemoteFile, [UInt8]) throws(ForgeError) -> Void
  ) async throws(ForgeError) -> RemoteFile

  /// Closes the connection. Any calls that are still running throw.
  func close() async
}

extension NodeConnection {
  package func run(
    _ task: NodeTask, timeout: Duration
  ) async throws(ForgeError) -> CommandResult {
    try await run(task, timeout: timeout, output: nil)
  }

  /// Runs a task on the node with empty standard input, and passes its output to `output` as it
  /// arrives.
  package func stream(
    _ task: NodeTask, timeout: Duration,
    output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
  ) async throws(ForgeError) -> CommandResult.Status {
    try await stream(task, input: nil, timeout: timeout, output: output)
  }

  /// Reads a file of at most `limit` bytes. Throws a `step` error if the file is larger or is
  /// missing.
  package func download(
    _ path: String, limit: Int, timeout: Duration
  ) async throws(ForgeError) -> [UInt8] {
    let bytes = Locked<[UInt8]>([])
    _ = try await download(path, timeout: timeout) { (file, piece) throws(ForgeError) in
      guard bytes.withLock({ $0.count }) + piece.count <= limit, file.size <= limit else {
        throw ForgeError(
          .step, "file is larger than expected", on: path,
          observed: "\(max(file.size, Int64(limit) + 1)) bytes or more, limit \(limit)")
      }
      bytes.withLock { $0 += piece }
    }
    return bytes.withLock { $0 }
  }
}

extension ForgeError {
  /// Returns the error for a command that was terminated because it printed more than `limit`
  /// bytes.
  package static func tooMuchOutput(_ limit: Int, on node: NodeName) -> ForgeError {
    ForgeError(
      .step, "a command printed more than \(limit >> 10) KiB", on: node.description,
      observed: "sent SIGHUP and discarded the remaining output",
      next: [.external(.fixNode, "a healthy node does not print this much; log in and inspect it")])
  }
}

/// Provides the standard input of a remote command.
package struct CommandInput: Sendable {
  package var content: ByteSource
  /// This closure receives the number of bytes sent so far.
  package var progress: (@Sendable (Int64) -> Void)?

  package init(_ content: ByteSource, progress: (@Sendable (Int64) -> Void)? = nil) {
    self.content = content
    self.progress = progress
  }
}

/// Describes a regular file on a node.
package struct RemoteFile: Hashable, Sendable {
  /// This is the size in bytes that `stat` reports. It is 0 for files in `/proc`, even though they
  /// have contents.
  package var size: Int64
  package var mode: UInt16

  package init(size: Int64, mode: UInt16) {
    self.size = size
    self.mode = mode
  }
}

package enum OutputChunk: Hashable, Sendable {
  case standardOutput([UInt8])
  case standardError([UInt8])
}
