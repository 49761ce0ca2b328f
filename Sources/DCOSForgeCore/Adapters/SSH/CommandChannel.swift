package import ForgeModel
import ForgeNodeProtocol
import ForgePorts

/// A connection that runs command lines between the start and end markers of `RemoteCommand`.
protocol CommandChannel: NodeConnection {
  typealias OutputHandler = @Sendable (OutputChunk) async throws(ForgeError) -> Void

  var endpoint: NodeEndpoint { get }

  /// Runs a command to completion, or terminates it and rethrows if `output` throws.
  func perform(
    _ request: CommandRequest, input: InputReader?, output: OutputHandler?
  ) async throws(ForgeError) -> CommandOutcome
}

extension CommandChannel {
  /// Runs a task whose script goes to standard input, so that it never appears in a process list.
  /// Tasks other than a ``ShellRequest`` run in bash as root.
  package func run(
    _ task: any NodeTask, timeout: Duration, output: (@Sendable (OutputChunk) -> Void)?
  ) async throws(ForgeError) -> CommandResult {
    CommandResult(
      try await perform(
        task, collectsOutput: true, limit: task.outputLimit, timeout: timeout, output: output))
  }

  package func stream(
    _ task: any NodeTask, input: CommandInput?, timeout: Duration,
    output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
  ) async throws(ForgeError) -> CommandResult.Status {
    let limit = task is ShellRequest ? nil : task.outputLimit
    return try await perform(
      task, input: input, collectsOutput: false, limit: limit, timeout: timeout, output: output
    ).status
  }

  private func perform(
    _ task: any NodeTask, input: CommandInput? = nil, collectsOutput: Bool, limit: Int?,
    timeout: Duration,
    output: (@Sendable (OutputChunk) async throws(ForgeError) -> Void)?
  ) async throws(ForgeError) -> CommandOutcome {
    let nonce = RemoteCommand.nonce()
    let interpreter: RemoteCommand.Interpreter =
      task is ShellRequest ? .loginShell : .rootBash(sudo: endpoint.sudo)
    let (command, script) = try RemoteCommand.scriptRunner(
      task.script, interpreter, nonce: nonce, passesRemainingInput: input != nil)
    let reader = InputReader(
      input?.content ?? .bytes([]), after: script, before: input?.live, progress: input?.progress)
    return try await perform(
      command, nonce: nonce, input: reader, collectsOutput: collectsOutput,
      includesTailInErrors: !collectsOutput && !interpreter.isPrivileged, limit: limit,
      isPrivileged: interpreter.isPrivileged, timeout: timeout, output: output)
  }

  func perform(
    _ command: String, nonce: String = RemoteCommand.nonce(), input: InputReader? = nil,
    collectsOutput: Bool = true, includesTailInErrors: Bool = false, limit: Int? = nil,
    isPrivileged: Bool = false,
    timeout: Duration, output: OutputHandler? = nil
  ) async throws(ForgeError) -> CommandOutcome {
    let request = CommandRequest(
      line: Array(try RemoteCommand.framed(command, nonce: nonce).utf8), nonce: nonce,
      hasInput: input != nil, collectsOutput: collectsOutput,
      includesTailInErrors: includesTailInErrors, streams: output != nil,
      limit: limit, isPrivileged: isPrivileged, timeout: timeout)
    return try await perform(request, input: input, output: output)
  }
}

extension NodeEndpoint {
  /// The prefix that makes a command run as root. With the operator's own login, the user name is
  /// not known locally, so the prefix tests on the node whether `sudo` is needed.
  package var sudo: String {
    guard login == nil else { return #"$([ "${USER-}" = root ] || echo sudo -n) "# }
    return user == "root" ? "" : "sudo -n "
  }
}

extension RemoteCommand.Interpreter {
  /// Whether the interpreter runs as root, so that killing it also requires root.
  var isPrivileged: Bool {
    if case .rootBash = self { true } else { false }
  }
}

extension CommandResult {
  init(_ outcome: CommandOutcome) {
    self.init(
      status: outcome.status,
      standardOutput: String(decoding: outcome.standardOutput, as: UTF8.self),
      standardError: String(decoding: outcome.standardError, as: UTF8.self))
    delay = outcome.delay
  }
}
