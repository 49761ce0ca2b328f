package import ForgeModel
package import ForgePorts

/// An open libssh2 connection to a node.
package final class SSHConnection: CommandChannel {
  package let endpoint: NodeEndpoint
  private let reactor: SSHReactor
  private let session: UInt64

  init(reactor: SSHReactor, session: UInt64, endpoint: NodeEndpoint) {
    self.reactor = reactor
    self.session = session
    self.endpoint = endpoint
  }

  deinit {
    // Close the socket even if `close()` was never called.
    let reactor = reactor
    let session = session
    Task { await reactor.forget(session) }
  }

  /// Closes the connection, after giving abandoned commands two seconds to exit on SIGHUP.
  package func close() async {
    await reactor.waitForAbandonedCommands(session)
    await reactor.close(session)
  }

  /// Runs a command line of at most ``RemoteCommand/lengthLimit`` quoted bytes in the login shell.
  /// `output` runs on the calling task, and meanwhile at most 256 KiB more is read. Without
  /// `input`, standard input is empty. Without `collectsOutput`, memory use stays bounded.
  package func execute(
    _ command: String, input: ByteSource? = nil, timeout: Duration, collectsOutput: Bool = true,
    output: (@Sendable (OutputChunk) -> Void)? = nil
  ) async throws(ForgeError) -> CommandResult {
    let outcome = try await perform(
      command, input: input.map { InputReader($0) }, collectsOutput: collectsOutput,
      timeout: timeout,
      output: output)
    return CommandResult(outcome)
  }

  func perform(
    _ request: CommandRequest, input: InputReader?, output: OutputHandler?
  ) async throws(ForgeError) -> CommandOutcome {
    let running = RunningCommand(id: reactor.makeID(), session: session, endpoint: endpoint)
    let reactor = reactor
    let result = await withTaskCancellationHandler {
      await withDiscardingTaskGroup { group in
        defer { group.cancelAll() }
        return await drive(running, request, input, output, &group)
      }
    } onCancel: {
      Task { await reactor.cancel(running) }
    }
    return try result.get()
  }

  private func drive(
    _ command: RunningCommand, _ request: CommandRequest, _ input: InputReader?,
    _ output: (@Sendable (OutputChunk) async throws(ForgeError) -> Void)?,
    _ group: inout DiscardingTaskGroup
  ) async -> Result<CommandOutcome, ForgeError> {
    var fault: ForgeError?
    var event = await reactor.run(command.id, request, on: command.session, endpoint: endpoint)
    while true {
      switch event {
      case .finished(let result): return fault.map { .failure($0) } ?? result
      case .output(let chunks):
        do throws(ForgeError) {
          for chunk in chunks where fault == nil { try await output?(chunk) }
        } catch {
          fault = error
          await reactor.cancel(command)
        }
        event = await reactor.next(command)
      case .needsInput:
        if let awaitNext = input?.awaitNext {
          group.addTask { [reactor] in await reactor.supply(await awaitNext(), to: command) }
          event = await reactor.next(command)
          continue
        }
        do throws(ForgeError) {
          let chunk = try input?.next() ?? InputChunk(bytes: [], isLast: true)
          event = await reactor.next(command, input: chunk)
        } catch {
          fault = error
          await reactor.cancel(command)
          event = await reactor.next(command)
        }
      }
    }
  }
}
