import ForgeModel
import ForgePorts

/// Describes a command to run over one SSH channel.
struct CommandRequest: Sendable {
  /// This is the command line to run, already wrapped in the shell code that prints its start and
  /// end markers.
  var line: [UInt8]
  /// This random string identifies the command's start and end markers in its output.
  var nonce: String
  /// If this is false, the command's standard input is empty.
  var hasInput = false
  /// If this is true, all output is kept and returned in the outcome.
  var collectsOutput = true
  /// If this is true, error messages quote the end of the command's output, even if
  /// `collectsOutput` is false.
  var includesTailInErrors = false
  /// If this is true, output is passed to the caller in chunks as it arrives.
  var streams = false
  /// The command is terminated if it prints more than this many bytes. Nil means no limit. In
  /// collected output, an invalid UTF-8 byte counts as three bytes, because it becomes U+FFFD.
  var limit: Int?
  /// This is true if killing the command requires `sudo`.
  var isPrivileged = false
  /// This is true for an internal command, such as one that sends SIGHUP to another command. An
  /// internal command must not wait behind other commands.
  var isControl = false
  var timeout: Duration
}

/// Contains a finished command's exit status and its collected output.
struct CommandOutcome: Sendable {
  var status: CommandResult.Status
  var standardOutput: [UInt8]
  var standardError: [UInt8]
  var delay = CommandResult.Delay()
}

/// Contains a chunk of a command's standard input. An empty chunk with `isLast` set marks the end
/// of the input.
struct InputChunk: Sendable {
  var bytes: [UInt8]
  var isLast: Bool
}

/// Tells the caller of a running command that output has arrived, that more input is needed, or
/// that the command has finished.
enum OperationEvent: Sendable {
  case output([OutputChunk])
  case needsInput
  case finished(Result<CommandOutcome, ForgeError>)
}

/// Tracks one command on an SSH connection. ``Session`` drives it, and it is used only on the
/// reactor's thread.
final class Operation {
  enum Phase {
    case queued, requesting, running, closing, done
  }

  /// The channel is not read while this many bytes of output are waiting for the caller.
  static let pendingLimit = 256 * 1024
  /// No more input is sent while this many bytes are waiting to be written to the socket.
  static let unsentLimit = 256 * 1024
  static let readSize = 32 * 1024
  /// Each step reads a stream at most this many times, so that other sessions get their turn.
  private static let readsPerStep = 16
  /// After SIGHUP is sent to a command, its output is still read for this long, unless its streams
  /// end earlier. Bash prints a message when a child receives SIGHUP. If the stream were already
  /// closed, that write would kill bash before its traps had run.
  static let hangUpGracePeriod: Duration = .seconds(2)
  /// A command that is terminated for printing too much gets only this long to run its traps after
  /// SIGHUP.
  private static let floodGracePeriod: Duration = .milliseconds(200)

  let id: UInt64
  let request: CommandRequest
  let endpoint: NodeEndpoint
  let deadline: ContinuousClock.Instant
  var phase = Phase.queued
  var channel: ChannelHandle?

  private var input: ArraySlice<UInt8> = []
  private var inputIsComplete: Bool
  private var eofIsSent = false
  private var output: FrameReader
  private var errors: FrameReader
  private var standardOutput: [UInt8] = []
  private var standardError: [UInt8] = []
  /// Contains the last bytes of output for error messages, even if the output is not collected.
  private var recent: [UInt8] = []
  private var pending: [OutputChunk] = []
  private var pendingCount = 0
  /// Counts the output bytes toward the request's `limit`.
  private var received = 0
  private var waiter: CheckedContinuation<OperationEvent, Never>?
  private var outcome: Result<CommandOutcome, ForgeError>?
  private let signalGrace: Duration
  private var signal: (name: String, reportAt: ContinuousClock.Instant)?

  /// This is true once the caller has received the outcome, after which the operation may be
  /// discarded.
  private(set) var isDelivered: Bool
  /// This is true if the caller has stopped waiting, although the command may still be running.
  private(set) var isAbandoned = false
  /// This is the time at which SIGHUP was sent to the remote command, or nil if none has been sent.
  var hungUpAt: ContinuousClock.Instant?
  private var gracePeriod = hangUpGracePeriod

  init(
    id: UInt64, request: CommandRequest, endpoint: NodeEndpoint, signalGrace: Duration,
    now: ContinuousClock.Instant
  ) {
    self.signalGrace = signalGrace
    self.id = id
    self.request = request
    self.endpoint = endpoint
    self.deadline = now + request.timeout
    self.inputIsComplete = !request.hasInput
    self.isDelivered = request.isControl
    self.output = FrameReader(nonce: request.nonce)
    self.errors = FrameReader(nonce: request.nonce)
  }

  /// This is the remote command's process group ID, or nil until its start marker has arrived in
  /// the output.
  var processGroup: Int32? { output.processID ?? errors.processID }
  /// This is true while reading is paused until the caller fetches the pending output.
  var isPaused: Bool {
    phase == .running && !isAbandoned && pendingCount >= Self.pendingLimit
  }
  var hasOutcome: Bool { outcome != nil }
  /// Returns the next time at which the operation needs attention, even if no data arrives.
  var nextDeadline: ContinuousClock.Instant? {
    if outcome == nil {
      return isPaused ? deadline : min(deadline, signal?.reportAt ?? deadline)
    }
    return phase == .running ? hungUpAt.map { $0 + gracePeriod } : nil
  }

  // MARK: The caller's side

  /// Queues the next chunk of standard input.
  func supply(_ chunk: InputChunk) {
    guard !isAbandoned else { return }
    input = chunk.bytes[...]
    inputIsComplete = chunk.isLast
  }

  /// Resumes the continuation as soon as the next event is available.
  func wait(_ continuation: CheckedContinuation<OperationEvent, Never>) {
    waiter = continuation
    deliverNextEvent()
  }

  /// Resumes the waiting caller if there is output, an outcome, or a need for more input.
  func deliverNextEvent() {
    guard let waiter else { return }
    let event: OperationEvent
    if !pending.isEmpty {
      event = .output(pending)
      pending = []
      pendingCount = 0
    } else if let outcome {
      event = .finished(outcome)
      isDelivered = true
    } else if phase == .running, !inputIsComplete, input.isEmpty {
      event = .needsInput
    } else {
      return
    }
    self.waiter = nil
    waiter.resume(returning: event)
  }

  func finish(_ result: Result<CommandOutcome, ForgeError>) {
    guard outcome == nil else { return }
    outcome = result
    if phase == .queued { phase = .done }
    deliverNextEvent()
  }

  /// Fails the operation for the caller immediately, although the remote command may keep running.
  func abandon(_ error: ForgeError) {
    guard outcome == nil else { return }
    isAbandoned = true
    standardOutput = []
    standardError = []
    input = []
    inputIsComplete = true
    finish(.failure(error))
  }

  private static let tailLength = 400

  /// Returns the last lines of output, for use in error messages.
  var tail: String {
    let kept = standardError.isEmpty ? standardOutput : standardError
    let bytes = request.includesTailInErrors ? recent : kept
    let text = String(decoding: bytes.suffix(Self.tailLength), as: UTF8.self)
    return text.split(whereSeparator: \.isNewline).suffix(3).joined(separator: " / ")
  }

  // MARK: The channel's side

  /// Sends pending input and reads available output. Returns true if any progress was made.
  func step(_ transport: borrowing Transport, now: ContinuousClock.Instant) throws(SSHLibraryError)
    -> Bool
  {
    guard phase == .running, let channel else { return false }
    var moved = try send(transport, channel)
    if !isPaused {
      moved = try receive(transport, channel, stream: 0, into: &output) || moved
      moved = try receive(transport, channel, stream: 1, into: &errors) || moved
    }
    if output.hasEnded, errors.hasEnded, let status = output.status {
      end(RemoteCommand.status(status), now)
    } else if !isPaused {
      try checkEnd(transport, channel, now: now)
    }
    deliverNextEvent()
    return moved || phase != .running
  }

  private func send(
    _ transport: borrowing Transport, _ channel: ChannelHandle
  ) throws(SSHLibraryError) -> Bool {
    var moved = false
    while !input.isEmpty, transport.unsent < Self.unsentLimit {
      guard let count = try transport.write(input, to: channel), count > 0 else { break }
      input = input.dropFirst(count)
      moved = true
    }
    if input.isEmpty, inputIsComplete, !eofIsSent, try transport.sendEOF(channel) {
      eofIsSent = true
      moved = true
    }
    return moved
  }

  private func receive(
    _ transport: borrowing Transport, _ channel: ChannelHandle, stream: Int32,
    into reader: inout FrameReader
  ) throws(SSHLibraryError) -> Bool {
    var moved = false
    for _ in 0..<Self.readsPerStep where !isPaused {
      guard let bytes = try transport.read(channel, stream: stream, limit: Self.readSize),
        !bytes.isEmpty
      else { break }
      moved = true
      keep(reader.feed(bytes), stream: stream)
      count(bytes)
    }
    return moved
  }

  private func count(_ bytes: [UInt8]) {
    guard let limit = request.limit, !isAbandoned else { return }
    received +=
      request.collectsOutput ? String(decoding: bytes, as: UTF8.self).utf8.count : bytes.count
    guard received > limit else { return }
    gracePeriod = Self.floodGracePeriod
    abandon(.tooMuchOutput(limit, on: endpoint.node))
    // An internal command that sends SIGHUP to another command never gets a SIGHUP itself, so close
    // its channel directly.
    if request.isControl { phase = .closing }
  }

  private func keep(_ body: [UInt8], stream: Int32) {
    guard !body.isEmpty, !isAbandoned else { return }
    if request.streams {
      pending.append(stream == 0 ? .standardOutput(body) : .standardError(body))
      pendingCount += body.count
    }
    if request.collectsOutput {
      if stream == 0 { standardOutput += body } else { standardError += body }
    }
    if request.includesTailInErrors {
      recent += body.suffix(Self.tailLength)
      recent.removeFirst(max(0, recent.count - Self.tailLength))
    }
  }

  /// Detects a command that ended without printing its end markers, because a signal killed the
  /// shell or no shell ran at all.
  private func checkEnd(
    _ transport: borrowing Transport, _ channel: ChannelHandle, now: ContinuousClock.Instant
  ) throws(SSHLibraryError) {
    if let hungUpAt, now >= hungUpAt + gracePeriod {
      phase = .closing
    } else if hungUpAt == nil, let name = signal?.name ?? transport.exitSignal(channel) {
      end(.signalled(name), now)
    } else if transport.isAtEOF(channel), try transport.isClosed(channel) {
      var said = output.noise + errors.noise
      if said.isEmpty { said = Array(tail.utf8) }
      let words = String(decoding: said.suffix(300), as: UTF8.self)
        .split(whereSeparator: \.isNewline).joined(separator: " / ")
      let status = "sshd reports exit status \(transport.exitStatus(channel))"
      phase = .closing
      finish(
        .failure(
          SSHErrors.missingExitStatus(
            endpoint, observed: words.isEmpty ? status : "\(status); printed: \(words)")))
    }
  }

  private func end(_ status: CommandResult.Status, _ now: ContinuousClock.Instant) {
    if case .signalled(let name) = status, !isAbandoned {
      let reportAt = signal?.reportAt ?? now + signalGrace
      signal = (name, reportAt)
      guard now >= reportAt else { return }
    }
    complete(status)
  }

  private func complete(_ status: CommandResult.Status) {
    phase = .closing
    finish(
      .success(
        CommandOutcome(
          status: status, standardOutput: standardOutput, standardError: standardError)))
    standardOutput = []
    standardError = []
  }
}
