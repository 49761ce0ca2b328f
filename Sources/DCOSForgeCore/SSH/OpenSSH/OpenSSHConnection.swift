import ForgeModel
import ForgePorts
import ForgeSupport
import Subprocess

/// One node through OpenSSH: a process for each command, over one multiplexed login.
final class OpenSSHConnection: CommandChannel {
  let endpoint: NodeEndpoint
  private let arguments: [String]
  private let failure = Locked<ForgeError?>(nil)

  /// How long a hang-up may take.
  private static let hangUpTimeout = Duration.seconds(2)

  init(_ endpoint: NodeEndpoint, socketsIn directory: String, connectTimeout: Duration) {
    self.endpoint = endpoint
    let login = endpoint.login?.arguments ?? ["--", "\(endpoint.address)"]
    let name = SHA256Sum(hashing: Array(login.joined(separator: "\0").utf8)).description.prefix(16)
    let settings = [
      "ControlMaster=auto", "ControlPath=\(directory)/\(name)-node", "ControlPersist=15",
      "ConnectTimeout=\(connectTimeout.wholeSeconds + 1)", "ServerAliveInterval=10",
      "ServerAliveCountMax=6",
    ]
    arguments = OpenSSH.options(settings) + login
  }

  /// The login ends by itself once it is idle.
  func close() async { failure.withLock { $0 = $0 ?? SSHErrors.closed(endpoint) } }

  func perform(
    _ request: CommandRequest, input: InputReader?, output: OutputHandler?
  ) async throws(ForgeError) -> CommandOutcome {
    if let failure = failure.withLock({ $0 }) { throw failure }
    if Task.isCancelled { throw SSHErrors.cancelled(endpoint) }
    var platform = OpenSSH.platformOptions
    // Cancellation must leave time for the hang-up; SIGCONT does nothing.
    platform.teardownSequence = [
      .send(signal: .resume, allowedDurationToNextStep: Self.hangUpTimeout * 2)
    ]
    var command = FramedCommand(request, endpoint: endpoint)
    do {
      _ = try await Subprocess.run(
        .name("ssh"),
        arguments: Arguments(arguments + [String(decoding: request.line, as: UTF8.self)]),
        platformOptions: platform, input: .inputWriter, output: .sequence, error: .sequence
      ) { process in await drive(process, &command, input, output) }
    } catch {
      if command.result == nil {
        throw Task.isCancelled ? SSHErrors.cancelled(endpoint) : OpenSSH.error(starting: error)
      }
    }
    let result = command.result ?? .failure(OpenSSH.error(command.diagnostics, endpoint))
    if case .failure(let error) = result, error.category == .unreachable {
      failure.withLock { $0 = error }
    }
    return try result.get()
  }

  private enum Event: Sendable {
    /// The reader goes on once it is resumed, which bounds memory.
    case printed(OutputChunk, resume: AsyncStream<Void>.Continuation)
    case streamEnded, needsInput, timedOut
  }

  private func drive(
    _ process: Execution<CustomWriteInput, SequenceOutput, SequenceOutput>,
    _ command: inout FramedCommand, _ input: InputReader?, _ output: OutputHandler?
  ) async {
    let (events, sink) = AsyncStream<Event>.makeStream()
    let timeout = command.request.timeout
    await withDiscardingTaskGroup { group in
      group.addTask { await Self.read(process.standardOutput, as: { .standardOutput($0) }, sink) }
      group.addTask { await Self.read(process.standardError, as: { .standardError($0) }, sink) }
      group.addTask { if (try? await Task.sleep(for: timeout)) != nil { sink.yield(.timedOut) } }
      sink.yield(.needsInput)
      var openStreams = 2
      do throws(ForgeError) {
        for await event in events {
          switch event {
          case .printed(let chunk, let resume):
            if let body = try command.take(chunk) { try await output?(body) }
            resume.yield()
          case .needsInput:
            let chunk = try input?.next() ?? InputChunk(bytes: [], isLast: true)
            group.addTask { await Self.write(chunk, to: process.standardInputWriter, sink) }
          case .streamEnded: openStreams -= 1
          case .timedOut: throw SSHErrors.timedOut(endpoint, timeout, tail: command.tail)
          }
          if command.result != nil || openStreams == 0 { break }
        }
        if command.result == nil, Task.isCancelled { throw SSHErrors.cancelled(endpoint) }
      } catch {
        command.result = .failure(error)
        await hangUp(command)
      }
      // A child of the command may keep the streams open.
      try? process.send(signal: .terminate)
      group.cancelAll()
    }
  }

  private static func read(
    _ stream: SubprocessOutputSequence, as chunk: ([UInt8]) -> OutputChunk,
    _ sink: AsyncStream<Event>.Continuation
  ) async {
    let (resumptions, resume) = AsyncStream<Void>.makeStream()
    var (buffers, resumed) = (stream.makeAsyncIterator(), resumptions.makeAsyncIterator())
    while let buffer = try? await buffers.next() {
      let bytes = unsafe buffer.withUnsafeBytes { unsafe Array($0) }
      sink.yield(.printed(chunk(bytes), resume: resume))
      guard await resumed.next() != nil else { break }
    }
    sink.yield(.streamEnded)
  }

  /// A command that does not read all of its input still has a result.
  private static func write(
    _ chunk: InputChunk, to writer: StandardInputWriter, _ sink: AsyncStream<Event>.Continuation
  ) async {
    let isWritten = (try? await writer.write(chunk.bytes)) != nil
    if isWritten, !chunk.isLast { sink.yield(.needsInput) } else { try? await writer.finish() }
  }

  /// Without a terminal, sshd signals nothing when its client goes away.
  private func hangUp(_ command: FramedCommand) async {
    guard !command.request.isControl, let group = command.processID,
      let line = try? RemoteCommand.hangUp(
        group: group, sudo: command.request.isPrivileged ? endpoint.sudo : "")
    else { return }
    let nonce = RemoteCommand.nonce()
    guard let framed = try? RemoteCommand.framed(line, nonce: nonce) else { return }
    let request = CommandRequest(
      line: Array(framed.utf8), nonce: nonce, limit: 1 << 16, isControl: true,
      timeout: Self.hangUpTimeout)
    // No child: the caller may be canceled.
    await Task { _ = try? await perform(request, input: nil, output: nil) }.value
  }
}

/// The output of a command so far.
private struct FramedCommand {
  let request: CommandRequest
  var result: Result<CommandOutcome, ForgeError>?
  private let endpoint: NodeEndpoint
  private var frames: (output: FrameReader, error: FrameReader)
  private var kept: (output: [UInt8], error: [UInt8]) = ([], [])
  private var recent: [UInt8] = []
  private var count = 0

  init(_ request: CommandRequest, endpoint: NodeEndpoint) {
    self.request = request
    self.endpoint = endpoint
    frames = (FrameReader(nonce: request.nonce), FrameReader(nonce: request.nonce))
  }

  var processID: Int32? { frames.output.processID }

  /// The end of what the command printed, where that may be shown.
  var tail: String { SSHErrors.oneLine(String(decoding: recent, as: UTF8.self)) }

  /// What `ssh` said before the command started; nil once it has.
  var diagnostics: String? {
    processID == nil ? String(decoding: frames.error.noise, as: UTF8.self) : nil
  }

  /// The part of a chunk that belongs to the command.
  mutating func take(_ chunk: OutputChunk) throws(ForgeError) -> OutputChunk? {
    let (body, isError): ([UInt8], Bool)
    switch chunk {
    case .standardOutput(let bytes):
      (body, isError) = (frames.output.feed(bytes), false)
      count += bytes.count
    case .standardError(let bytes):
      (body, isError) = (frames.error.feed(bytes), true)
      count += bytes.count
    }
    if let limit = request.limit, count > limit { throw .tooMuchOutput(limit, on: endpoint.node) }
    if request.collects {
      if isError { kept.error += body } else { kept.output += body }
    }
    // The standard output of a task may hold secrets.
    if request.quotesEnd || isError { recent = (recent + body.suffix(400)).suffix(400) }
    if frames.output.hasEnded, frames.error.hasEnded, let status = frames.output.status {
      result = .success(
        CommandOutcome(
          status: RemoteCommand.status(status), standardOutput: kept.output,
          standardError: kept.error))
    }
    return body.isEmpty ? nil : isError ? .standardError(body) : .standardOutput(body)
  }
}
