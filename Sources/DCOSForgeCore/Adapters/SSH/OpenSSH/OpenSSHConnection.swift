import ForgeModel
import ForgePorts
import ForgePrograms
import ForgeSupport
import Subprocess

/// A connection to a node, with one `ssh` process per command and one multiplexed login.
final class OpenSSHConnection: CommandChannel {
  let endpoint: NodeEndpoint
  private let login: [String]
  private let sharing: [String]
  private let connectTimeout: Duration
  private let queue: LoginQueue
  private let refused: RefusedLogins
  private let state = Locked((failure: ForgeError?.none, hasLoggedIn: false, offersAllKeys: false))

  private static let hangUpTimeout = Duration.seconds(2)
  /// The most attempts at a login that sshd drops.
  private static let attempts = 8

  init(
    _ endpoint: NodeEndpoint, of cluster: String, socketsIn directory: String,
    connectTimeout: Duration,
    queue: LoginQueue, refused: RefusedLogins
  ) {
    self.endpoint = endpoint
    self.connectTimeout = connectTimeout
    self.queue = queue
    self.refused = refused
    let target = endpoint.login?.arguments ?? ["--", "\(endpoint.address)"]
    let way = ([cluster] + target).joined(separator: "\0")
    let name = SHA256Sum(hashing: Array(way.utf8)).description.prefix(16)
    sharing = ["ControlMaster=auto", "ControlPath=\(directory)/\(name)-node", "ControlPersist=15"]
      .flatMap { ["-o", $0] }
    login =
      OpenSSH.options([
        "ConnectTimeout=\(connectTimeout.wholeSeconds + 1)", "ServerAliveInterval=10",
        "ServerAliveCountMax=6",
      ]) + target
  }

  /// Makes further commands fail. The shared `ssh` login exits by itself once it has been idle.
  func close() async { state.withLock { $0.failure = $0.failure ?? SSHErrors.closed(endpoint) } }

  /// Runs a command, logging in first if necessary. Its timeout begins only when it starts.
  func perform(
    _ request: CommandRequest, input: InputReader?, output: OutputHandler?
  ) async throws(ForgeError) -> CommandOutcome {
    do throws(ForgeError) {
      return try await logInAndRun(request, input, output)
    } catch {
      if error.category == .unreachable { state.withLock { $0.failure = error } }
      throw error
    }
  }

  /// Runs a command, and repeats the login if sshd drops it. Repeating is safe because the input is
  /// not read until the command has started.
  private func logInAndRun(
    _ request: CommandRequest, _ input: InputReader?, _ output: OutputHandler?
  ) async throws(ForgeError) -> CommandOutcome {
    let began = ContinuousClock.now
    if !state.withLock(\.hasLoggedIn) { try await refused.admit(endpoint) }
    var attempt = 1
    while true {
      if let failure = state.withLock(\.failure) { throw failure }
      var delay = CommandResult.Delay()
      let command = try await run(request, sharing, input, output) { delay.queue = .now - began }
      if var outcome = try command.result?.get() {
        delay.login = command.loginTime
        outcome.delay = delay
        return outcome
      }
      // A node may accept only a key in the agent, which ssh has not offered yet.
      if endpoint.login?.identityFile != nil, let said = command.diagnostics,
        said.contains("Permission denied"), !OpenSSH.isConnectionDrop(said),
        !state.withLock({ exchange(&$0.offersAllKeys, with: true) })
      {
        continue
      }
      guard let said = command.diagnostics, said.isEmpty || OpenSSH.isConnectionDrop(said) else {
        throw failure(command.diagnostics)
      }
      // Find out why the connection dropped by running `ssh` again without multiplexing. With
      // ControlPersist, ssh discards the messages of its jump host or ProxyCommand. OpenSSH 9.5 and
      // later reports the drop itself only at level INFO.
      let verbose = ["-S", "none", "-o", "LogLevel=INFO"]
      let probe = try await run(
        .framing("true", timeout: connectTimeout), verbose, nil, nil)
      if let cause = probe.diagnostics, !OpenSSH.causes(in: cause).isEmpty {
        throw failure(cause)
      }
      guard attempt < Self.attempts else {
        let error = failure(probe.diagnostics ?? said)
        throw await OpenSSH.throttling(of: endpoint, login: login) ?? error
      }
      await queue.noteDrop()
      try? await Task.sleep(for: .milliseconds(Int.random(in: 50...250) * attempt))
      attempt += 1
    }
  }

  /// Interprets the error output of `ssh`, and records a refusal so that it is not retried at once.
  private func failure(_ said: String?) -> ForgeError {
    let error = OpenSSH.error(said, endpoint)
    let isRefusal = [.loginRefused, .hostKeyUnknown, .hostKeyChanged].contains(error.code)
    if let said, isRefusal, OpenSSH.isConnectionDrop(said) {
      refused.noteJumpHost(of: endpoint, said: said)
    } else {
      refused.note(endpoint, error: error)
    }
    return error
  }

  /// Runs `ssh` once. The command's `result` is nil if `ssh` itself failed.
  private func run(
    _ request: CommandRequest, _ options: [String], _ input: InputReader?, _ output: OutputHandler?,
    starting: () -> Void = {}
  ) async throws(ForgeError) -> FramedCommand {
    let keys = state.withLock(\.offersAllKeys) ? ["-o", "IdentitiesOnly=no"] : []
    let words = options + keys + login + [String(decoding: request.line, as: UTF8.self)]
    var ssh = await Configuration.program("ssh", words, detached: true)
    // On cancellation, delay killing `ssh`, so that there is time to send SIGHUP to the remote
    // command. The teardown step sends SIGCONT because that signal has no effect.
    ssh.platformOptions.teardownSequence = [
      .send(signal: .resume, allowedDurationToNextStep: Self.hangUpTimeout * 2)
    ]
    var command = FramedCommand(request, endpoint: endpoint)
    var slot = Slot(queue, slotTimeout: request.isControl ? nil : await queue.enter())
    starting()
    do {
      try Task.checkCancellation()
      let end = try await Subprocess.run(
        ssh, input: .inputWriter, output: .sequence, error: .sequence
      ) { process in await drive(process, &command, &slot, input, output) }
      // ssh exits with 255 for its own errors.
      if command.result == nil, case .exited(let status) = end.terminationStatus, status != 255 {
        command.result = .failure(
          SSHErrors.missingExitStatus(endpoint, observed: command.shellOutput))
      }
    } catch {
      let cause = Task.isCancelled ? SSHErrors.cancelled(endpoint) : OpenSSH.error(starting: error)
      command.result = command.result ?? .failure(cause)
    }
    await slot.release()
    return command
  }

  /// A login's place among the limited number that may run concurrently.
  private struct Slot {
    private let queue: LoginQueue
    /// The longest time for which the login may keep the slot, or nil once it is released.
    private(set) var slotTimeout: Duration?
    let taken = ContinuousClock.now

    init(_ queue: LoginQueue, slotTimeout: Duration?) {
      self.queue = queue
      self.slotTimeout = slotTimeout
    }

    mutating func release() async {
      if slotTimeout.take() != nil { await queue.leave() }
    }
  }

  private enum Event: Sendable {
    /// A chunk of output. Reading pauses until `resume` is signaled, which bounds memory use.
    case printed(OutputChunk, resume: AsyncStream<Void>.Continuation)
    case streamEnded, needsInput, loginIsSlow, loginTimedOut, timedOut
  }

  private func drive(
    _ process: Execution<CustomWriteInput, SequenceOutput, SequenceOutput>,
    _ command: inout FramedCommand, _ slot: inout Slot, _ input: InputReader?,
    _ output: OutputHandler?
  ) async {
    let (events, sink) = AsyncStream<Event>.makeStream()
    let timeout = command.request.timeout
    // If `ssh` has already logged in, a command that starts late only means that the node is busy.
    // It may then take its full timeout to start.
    let loginTimeout =
      command.request.isControl
      ? timeout : max(connectTimeout, state.withLock(\.hasLoggedIn) ? timeout : .zero)
    let slotTimeout = min(slot.slotTimeout ?? loginTimeout, loginTimeout)
    await withDiscardingTaskGroup { group in
      group.addTask { await Self.read(process.standardOutput, as: { .standardOutput($0) }, sink) }
      group.addTask { await Self.read(process.standardError, as: { .standardError($0) }, sink) }
      group.addTask {
        await Self.send(.loginIsSlow, after: slotTimeout, sink)
        await Self.send(.loginTimedOut, after: loginTimeout - slotTimeout, sink)
      }
      var openStreams = 2
      var hasStarted = false
      do throws(ForgeError) {
        for await event in events {
          switch event {
          case .printed(let chunk, let resume):
            let body = try command.take(chunk)
            if !hasStarted, command.hasStarted {
              hasStarted = true
              command.loginTime = .now - slot.taken
              sink.yield(.needsInput)
              group.addTask { await Self.send(.timedOut, after: timeout, sink) }
              await noteStart(after: command.loginTime)
              await slot.release()
            }
            if let body { try await output?(body) }
            resume.yield()
          case .needsInput:
            let writer = process.standardInputWriter
            if let awaitNext = input?.awaitNext {
              group.addTask { await Self.write(await awaitNext(), to: writer, sink) }
            } else {
              let chunk = try input?.next() ?? InputChunk(bytes: [], isLast: true)
              group.addTask { await Self.write(chunk, to: writer, sink) }
            }
          case .streamEnded: openStreams -= 1
          case .loginIsSlow: await slot.release()
          case .loginTimedOut:
            if hasStarted { break }
            throw SSHErrors.connectTimedOut(endpoint, loginTimeout, during: "connecting")
          case .timedOut: throw SSHErrors.timedOut(endpoint, timeout, tail: command.tail)
          }
          if command.result != nil || openStreams == 0 { break }
        }
        if command.result == nil, Task.isCancelled { throw SSHErrors.cancelled(endpoint) }
      } catch {
        command.result = .failure(error)
        await hangUp(command)
      }
      // Terminate `ssh` if its streams are still open, because a child of the remote command may
      // keep them open.
      if openStreams > 0 { try? process.send(signal: .terminate) }
      group.cancelAll()
    }
  }

  private func noteStart(after time: Duration) async {
    let isFirst = state.withLock { state in
      defer { state.hasLoggedIn = true }
      return !state.hasLoggedIn
    }
    guard isFirst else { return }
    refused.note(endpoint)
    await queue.noteLogin(taking: time, throughJumpHost: endpoint.login?.jumpHost != nil)
  }

  private static func send(
    _ event: Event, after time: Duration, _ sink: AsyncStream<Event>.Continuation
  ) async {
    if (try? await Task.sleep(for: time)) != nil { sink.yield(event) }
  }

  private static func read(
    _ stream: SubprocessOutputSequence, as chunk: ([UInt8]) -> OutputChunk,
    _ sink: AsyncStream<Event>.Continuation
  ) async {
    let (resumptions, resume) = AsyncStream<Void>.makeStream()
    var buffers = stream.makeAsyncIterator()
    var resumed = resumptions.makeAsyncIterator()
    while let buffer = try? await buffers.next() {
      let bytes = unsafe buffer.withUnsafeBytes { unsafe Array($0) }
      sink.yield(.printed(chunk(bytes), resume: resume))
      guard await resumed.next() != nil else { break }
    }
    sink.yield(.streamEnded)
  }

  /// Writes to standard input. Errors are ignored, because a command that does not read all of its
  /// input still has a result.
  private static func write(
    _ chunk: InputChunk, to writer: StandardInputWriter, _ sink: AsyncStream<Event>.Continuation
  ) async {
    let isWritten = (try? await writer.write(chunk.bytes)) != nil
    if isWritten, !chunk.isLast { sink.yield(.needsInput) } else { try? await writer.finish() }
  }

  /// Sends SIGHUP to the command, which sshd does not do on a disconnect without a terminal.
  private func hangUp(_ command: FramedCommand) async {
    guard !command.request.isControl, let group = command.processID,
      let line = try? RemoteCommand.hangUp(
        group: group, sudo: command.request.isPrivileged ? endpoint.sudo : "")
    else { return }
    guard var request = try? CommandRequest.framing(line, timeout: Self.hangUpTimeout) else {
      return
    }
    request.isControl = true
    // The task is unstructured, so that it runs even if the caller is canceled.
    await Task { [request] in _ = try? await run(request, sharing, nil, nil) }.value
  }
}

extension CommandRequest {
  fileprivate static func framing(_ line: String, timeout: Duration) throws(ForgeError) -> Self {
    let nonce = RemoteCommand.nonce()
    return CommandRequest(
      line: Array(try RemoteCommand.framed(line, nonce: nonce).utf8), nonce: nonce, limit: 1 << 16,
      timeout: timeout)
  }
}
