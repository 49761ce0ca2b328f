import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// A runner of one command line on several nodes at once.
package struct Execute: Sendable {
  private let connections: NodeConnections
  private let clock: any ForgeClock
  private let atOnce: Int
  private let input: ByteSource?
  /// The extra time for a command in an imported cluster, where it includes the SSH login.
  private let loginAllowance: Duration

  /// Creates a runner that gives each node all of `input` on its standard input.
  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext, atOnce: Int = .max,
    input: ByteSource? = nil
  ) {
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
    clock = context.clock
    self.atOnce = atOnce
    self.input = input
    // The extra time for SSH logins grows by one connection timeout per six nodes, because at least
    // six logins run concurrently.
    let rounds = spec.imported == nil ? 0 : 2 + min(atOnce, spec.nodes.count) / 6
    loginAllowance = connections.connectTimeout * rounds
  }

  /// The most bytes of each node's output and errors together that ``run(_:on:timeout:)`` keeps.
  /// All results are in memory at once, and one byte can take six when it is escaped in JSON.
  package static let keptLimit = 1 << 20

  /// Runs the command and returns the results in the order of `nodes`.
  package func run(
    _ command: String, on nodes: [NodeSpec], timeout: Duration
  ) async -> [Result<CommandResult, ForgeError>] {
    await connections.visit(nodes, atOnce: atOnce) { (node) async throws(ForgeError) in
      let kept = Locked(KeptOutput())
      let status = try await streamed(command, on: node, timeout: timeout) { chunk in
        kept.withLock { $0.take(chunk) }
      }.get()
      return kept.withLock { $0.result(status) }
    }
  }

  /// Runs the command, passes its output to `print`, and returns the results in the order of
  /// `nodes`. Several tasks call `print` concurrently, but each node's lines keep their order.
  /// While `print` is suspended, the node's output is blocked and the timeout keeps running. If
  /// it throws, that node's command is stopped.
  package func stream(
    _ command: String, on nodes: [NodeSpec], timeout: Duration,
    print: @escaping @Sendable (OutputLines) async throws(ForgeError) -> Void
  ) async -> [Result<CommandResult.Status, ForgeError>] {
    await connections.visit(nodes, atOnce: atOnce) { (node) async throws(ForgeError) in
      let buffers = Locked([false, true].map { OutputLines.Buffer(node: node.name, isError: $0) })
      let result = await streamed(command, on: node, timeout: timeout) {
        (chunk) async throws(ForgeError) in
        let lines = buffers.withLock { buffers in
          switch chunk {
          case .standardOutput(let bytes): buffers[0].take(bytes)
          case .standardError(let bytes): buffers[1].take(bytes)
          }
        }
        if let lines { try await print(lines) }
      }
      for var buffer in buffers.withLock(\.self) {
        // The command has ended, so there is nothing left to stop.
        if let lines = buffer.flush() { try? await print(lines) }
      }
      return try result.get()
    }
  }

  /// Runs the command on one node, under a deadline that holds even if `output` stops consuming.
  /// That deadline is well after the connection's own timeout for the command and its output.
  private func streamed(
    _ command: String, on node: NodeSpec, timeout: Duration,
    output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
  ) async -> Result<CommandResult.Status, ForgeError> {
    do throws(ForgeError) {
      _ = try await connections.connection(to: node)
      let end = clock.now.advanced(by: loginAllowance + timeout + .seconds(5))
      let status = try await withDeadline(end, on: clock) {
        ForgeError(
          .timeout, "the command's output was not consumed within \(timeout.brief)",
          on: node.name.description)
      } _: { () async throws(ForgeError) in
        try await connections.stream(
          .shell(command), input: input.map { CommandInput($0) }, on: node, timeout: timeout,
          output: output)
      }
      return .success(status)
    } catch {
      return .failure(error)
    }
  }

  /// Returns the exit code for the worst of the results. The command's own exit status is not
  /// passed through, because it would be mistaken for one of dcosforge's.
  package static func exitStatus(
    of results: [Result<CommandResult.Status, ForgeError>]
  ) -> ExitStatus {
    let codes: [ExitStatus] = results.map { result in
      switch result {
      case .success(.exited(0)): .success
      case .success: .step
      case .failure(let error): error.exitStatus
      }
    }
    let order: [ExitStatus] = [.interrupted, .internalFault, .unreachable, .timeout, .step]
    return order.first { codes.contains($0) } ?? codes.first { $0 != .success } ?? .success
  }
}

private struct KeptOutput {
  private var output: [UInt8] = []
  private var errors: [UInt8] = []
  private var omitted = 0

  mutating func take(_ chunk: OutputChunk) {
    let room = Execute.keptLimit - output.count - errors.count
    let bytes: [UInt8]
    switch chunk {
    case .standardOutput(let new):
      bytes = new
      output += new.prefix(room)
    case .standardError(let new):
      bytes = new
      errors += new.prefix(room)
    }
    omitted += max(0, bytes.count - room)
  }

  func result(_ status: CommandResult.Status) -> CommandResult {
    var result = CommandResult(
      status: status, standardOutput: String(decoding: output, as: UTF8.self),
      standardError: String(decoding: errors, as: UTF8.self))
    result.omitted = omitted
    return result
  }
}
