package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// A source of SSH connections to nodes. `SSHShell`, `OpenSSHShell` and `SimulatedShell` pass the
/// same contract tests.
package protocol RemoteShell: Sendable {
  /// Opens a connection, and verifies the node's host key.
  ///
  /// Failures throw an `unreachable` error: `final` for a wrong host key, and `retry` if the node
  /// is silent, refuses or drops the connection, or refuses the login, as cloud-init may not have
  /// run yet. `OpenSSHShell` defers the login and its errors to the first command. `timeout` then
  /// applies to that login, apart from the command's own timeout.
  func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection
}

/// An open connection to a node, on which many tasks can run commands concurrently. Once it has
/// broken, every call throws an `unreachable` error with disposition `retry`; the caller must
/// reconnect. A canceled call throws `interrupted` at once, and its process receives SIGHUP.
package protocol NodeConnection: AnyObject, Sendable {
  /// Runs a task and collects its output, passing each chunk in order to `output` on the calling
  /// task. A command that a signal kills returns a result. Exceeding `timeout` throws a `timeout`
  /// error, and exceeding ``NodeTask/outputLimit`` a `step` error; both send SIGHUP.
  func run(
    _ task: any NodeTask, timeout: Duration, output: (@Sendable (OutputChunk) -> Void)?
  ) async throws(ForgeError) -> CommandResult

  /// Runs a task like ``run(_:timeout:output:)``, but keeps no output and sets no output limit on a
  /// ``ShellRequest``. The node waits while `output` runs, and an error from it ends the
  /// call. Without `input`, standard input is empty.
  func stream(
    _ task: any NodeTask, input: CommandInput?, timeout: Duration,
    output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
  ) async throws(ForgeError) -> CommandResult.Status

  /// Writes a file and any missing parent directories. The file is verified by SHA-256 and replaced
  /// atomically. Throws a `step` error if the node cannot write it.
  func upload(
    _ content: ByteSource, to path: String, mode: UInt16, timeout: Duration,
    progress: (@Sendable (Int64) -> Void)?
  ) async throws(ForgeError)

  /// Reads a regular file in chunks, and verifies its SHA-256 at the end, so the data must not be
  /// trusted unless the call returns. `receive` gets the chunks in order on the calling task, and
  /// an error from it ends the call. Throws a `step` error if the file is missing or not regular,
  /// and one with disposition `retry` if it changed during the read.
  func download(
    _ path: String, timeout: Duration,
    receive: @escaping @Sendable (RemoteFile, [UInt8]) throws(ForgeError) -> Void
  ) async throws(ForgeError) -> RemoteFile

  /// Closes the connection. Calls that are still running throw.
  func close() async
}

extension NodeConnection {
  package func run(
    _ task: any NodeTask, timeout: Duration
  ) async throws(ForgeError) -> CommandResult {
    try await run(task, timeout: timeout, output: nil)
  }

  package func stream(
    _ task: any NodeTask, timeout: Duration,
    output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
  ) async throws(ForgeError) -> CommandResult.Status {
    try await stream(task, input: nil, timeout: timeout, output: output)
  }

  /// Reads a file, or throws a `step` error if it is missing or exceeds `limit` bytes.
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
  package static func tooMuchOutput(_ limit: Int, on node: NodeName) -> ForgeError {
    ForgeError(
      .step, "a command printed more than \(limit >> 10) KiB", on: node.description,
      observed: "sent SIGHUP and discarded the remaining output",
      next: [.external(.fixNode, "a healthy node does not print this much; log in and inspect it")])
  }
}

/// The standard input of a remote command.
package struct CommandInput: Sendable {
  /// A closure that waits for the next bytes, and returns none at the end or when it is canceled.
  package typealias Source = @Sendable () async -> [UInt8]

  package var content: ByteSource
  /// The input that follows `content`. Output arrives while it waits.
  package var live: Source?
  /// A closure that receives the number of bytes sent so far.
  package var progress: (@Sendable (Int64) -> Void)?

  package init(_ content: ByteSource, progress: (@Sendable (Int64) -> Void)? = nil) {
    self.content = content
    self.progress = progress
  }

  package init(live: @escaping Source) {
    self.init(.bytes([]))
    self.live = live
  }
}

/// A regular file on a node.
package struct RemoteFile: Hashable, Sendable {
  /// The size in bytes that `stat` reports, which is 0 for files in `/proc` despite their contents.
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
