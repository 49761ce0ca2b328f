import ForgeModel
import ForgePorts

/// A command to run over one SSH channel.
struct CommandRequest: Sendable {
  /// The command line, including the shell code that prints its start and end markers.
  var line: [UInt8]
  /// The random string that identifies the markers in the output.
  var nonce: String
  var hasInput = false
  var collectsOutput = true
  /// Whether errors quote the end of the output, even if it is not collected.
  var includesTailInErrors = false
  /// Whether output is passed to the caller as it arrives.
  var streams = false
  /// The most bytes that the command may print before it is terminated, or nil for no limit. In
  /// collected output, an invalid UTF-8 byte counts as three, because it becomes U+FFFD.
  var limit: Int?
  /// Whether killing the command requires `sudo`.
  var isPrivileged = false
  /// Whether the command is internal, such as one that sends SIGHUP, and skips the queue.
  var isControl = false
  var timeout: Duration
}

struct CommandOutcome: Sendable {
  var status: CommandResult.Status
  var standardOutput: [UInt8]
  var standardError: [UInt8]
  var delay = CommandResult.Delay()
}

struct InputChunk: Sendable {
  var bytes: [UInt8]
  var isLast: Bool
}

enum OperationEvent: Sendable {
  case output([OutputChunk])
  case needsInput
  case finished(Result<CommandOutcome, ForgeError>)
}

/// A command on an SSH connection, which ``Session`` drives on the reactor's thread only.
final class Operation {
  enum Phase {
    case queued, requesting, running, closing, done
  }

  /// The number of output bytes waiting for the caller at which reading pauses.
  static let pendingLimit = 256 * 1024
  /// The number of bytes waiting for the socket at which sending input pauses.
  static let unsentLimit = 256 * 1024
  static let readSize = 32 * 1024
  /// The most reads of a stream per step, so that other sessions get their turn.
  private static let readsPerStep = 16
  /// The longest time for which output is still read after SIGHUP. Bash prints a message when a
  /// child receives SIGHUP; on a closed stream, that write would kill bash before its traps had
  /// run.
  static let hangUpGracePeriod: Duration = .seconds(2)
  /// The time for traps to run after SIGHUP, for a command that printed too much.
  private static let floodGracePeriod: Duration = .milliseconds(200)

  let id: UInt64
  let request: CommandRequest
  let endpoint: NodeEndpoint
  let deadline: ContinuousClock.Instant
  var phase = Phase.queued
  var channel: ChannelHandle?

  private var input: ArraySlice<UInt8> = []
  private var inputIsComplete: Bool
  private var isInputRequested = false
  private var eofIsSent = false
  private var output: FrameReader
  private var errors: FrameReader
  private var standardOutput: [UInt8] = []
  private var standardError: [UInt8] = []
  /// The last bytes of output for error messages, even if the output is not collected.
  private var recent: [UInt8] = []
  private var pending: [OutputChunk] = []
  private var pendingCount = 0
  /// The output bytes that count toward the request's `limit`.
  private var received = 0
  private var waiter: CheckedContinuation<OperationEvent, Never>?
  private var outcome: Result<CommandOutcome, ForgeError>?
  private let signalGrace: Duration
  private var signal: (name: String, reportAt: ContinuousClock.Instant)?

  /// Whether the caller has the outcome, so that the operation may be discarded.
  private(set) var isDelivered: Bool
  /// Whether the caller has stopped waiting, although the command may still be running.
  private(set) var isAbandoned = false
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

  /// The command's process group ID, or nil until its start marker has arrived.
  var processGroup: Int32? { output.processID ?? errors.processID }
  /// Whether reading waits for the caller to fetch the pending output.
  var isPaused: Bool {
    phase == .running && !isAbandoned && pendingCount >= Self.pendingLimit
  }
  var hasOutcome: Bool { outcome != nil }
  /// The next time at which the operation needs attention, even if no data arrives.
  var nextDeadline: ContinuousClock.Instant? {
    if outcome == nil {
      return isPaused ? deadline : min(deadline, signal?.reportAt ?? deadline)
    }
    return phase == .running ? hungUpAt.map { $0 + gracePeriod } : nil
  }

  // MARK: The caller's side

  func supply(_ chunk: InputChunk) {
    guard !isAbandoned else { return }
    isInputRequested = false
    input = chunk.bytes[...]
    inputIsComplete = chunk.isLast
  }

  func wait(_ continuation: CheckedContinuation<OperationEvent, Never>) {
    waiter = continuation
    deliverNextEvent()
  }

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
    } else if phase == .running, !inputIsComplete, input.isEmpty, !isInputRequested {
      isInputRequested = true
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

  var tail: String {
    let kept = standardError.isEmpty ? standardOutput : standardError
    let bytes = request.includesTailInErrors ? recent : kept
    let text = String(decoding: bytes.suffix(Self.tailLength), as: UTF8.self)
    return text.split(whereSeparator: \.isNewline).suffix(3).joined(separator: " / ")
  }

  // MARK: The channel's side

  /// Sends pending input, reads available output, and returns whether it made progress.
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
    if request.includesTailInErrors { recent.append(body, keepingLast: Self.tailLength) }
  }

  /// Detects an end without markers, when a signal killed the shell or no shell ran at all.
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
