@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts

/// A shell whose nodes print what `answer` returns. Tasks for which that is nil go to `base`.
struct AnsweringShell: RemoteShell {
  let base: any RemoteShell
  let answer: @Sendable (NodeName, any NodeTask) -> String?

  func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection {
    Connection(base: try await base.connect(to: endpoint, timeout: timeout)) {
      answer(endpoint.node, $0)
    }
  }

  private final class Connection: NodeConnection {
    let base: any NodeConnection
    let answer: @Sendable (any NodeTask) -> String?

    init(base: any NodeConnection, answer: @escaping @Sendable (any NodeTask) -> String?) {
      self.base = base
      self.answer = answer
    }

    func run(
      _ task: any NodeTask, timeout: Duration, output: (@Sendable (OutputChunk) -> Void)?
    ) async throws(ForgeError) -> CommandResult {
      if let text = answer(task) { return CommandResult(status: .exited(0), standardOutput: text) }
      return try await base.run(task, timeout: timeout, output: output)
    }

    func stream(
      _ task: any NodeTask, input: CommandInput?, timeout: Duration,
      output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
    ) async throws(ForgeError) -> CommandResult.Status {
      throw ForgeError(.internalFault, "unexpected stream")
    }

    func upload(
      _ content: ByteSource, to path: String, mode: UInt16, timeout: Duration,
      progress: (@Sendable (Int64) -> Void)?
    ) async throws(ForgeError) { throw ForgeError(.internalFault, "unexpected upload") }

    func download(
      _ path: String, timeout: Duration,
      receive: @escaping @Sendable (RemoteFile, [UInt8]) throws(ForgeError) -> Void
    ) async throws(ForgeError) -> RemoteFile {
      throw ForgeError(.internalFault, "unexpected download")
    }

    func close() async { await base.close() }
  }
}
