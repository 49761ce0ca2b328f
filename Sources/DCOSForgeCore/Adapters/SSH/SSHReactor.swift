import CSSH2
import ForgeModel
import ForgeSupport
import HeapModule
import Synchronization

/// The owner of all libssh2 sessions, which drives them on one thread that sleeps in epoll.
///
/// The client works around these pitfalls of libssh2 1.10 and sshd:
///
/// - libssh2 works on memory buffers, so that it never sees a partially sent packet.
/// - A killed command has status 0, so the exit signal is read too.
/// - Unread standard error blocks standard output, so both are read on every turn.
/// - Buffered data is dropped at end of file, so libssh2 sees that only once all channels are read.
/// - Freeing a session may wait for the peer, so it is freed on dead buffers, which cannot block.
/// - Nagle's algorithm and delayed ACKs add latency, so sockets get `TCP_NODELAY`, and
///   `TCP_QUICKACK` before each sleep.
/// - The kernel answers TCP keepalives for a stopped sshd, so SSH keepalives are sent as well.
actor SSHReactor {
  nonisolated let loop: EventLoop
  nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe loop.asUnownedSerialExecutor() }

  private nonisolated let lastID = Atomic<UInt64>(0)
  private let settings: SSHSettings
  private let signer: SigningKey
  private(set) var sessions: [UInt64: Session] = [:]
  /// The sessions that have work to do before the thread sleeps again.
  private var scheduled: [Session] = []
  /// The connections that count toward the limit on concurrent handshakes.
  private var slots: Set<UInt64> = []
  /// The connections that wait for a slot. The lowest ID has waited longest.
  private var queue = Heap<UInt64>()
  private(set) var waiters: [UInt64: CheckedContinuation<Void, Never>] = [:]
  /// A lower bound on the deadlines of all sessions.
  private var nextTick: ContinuousClock.Instant?

  init(settings: SSHSettings, signer: SigningKey) throws(SSHLibraryError) {
    self.settings = settings
    self.signer = signer
    self.loop = try EventLoop()
    try loop.start { [weak self] ready in
      guard let self else { return .never }
      return self.assumeIsolated { $0.turn(ready) }
    }
  }

  deinit { loop.stop() }

  /// Returns a nonzero ID that is unique among this reactor's sessions and commands.
  nonisolated func makeID() -> UInt64 {
    lastID.wrappingAdd(1, ordering: .relaxed).newValue
  }

  // MARK: Connections

  func connect(
    _ id: UInt64, to endpoint: NodeEndpoint, timeout: Duration
  ) async -> Result<Void, ForgeError> {
    await takeSlot(id)
    defer { releaseSlot(id) }
    // A cancellation after this check arrives as a call to `close`, which is queued behind this
    // call.
    if Task.isCancelled { return .failure(SSHErrors.cancelled(endpoint)) }
    let session: Session
    do throws(SSHLibraryError) {
      session = try Session(
        id: id, endpoint: endpoint, settings: settings, signer: signer, timeout: timeout,
        now: .now)
      try loop.watch(session.transport.descriptor, as: id)
    } catch {
      return .failure(SSHErrors.cannotConnect(endpoint, error))
    }
    sessions[id] = session
    return await withCheckedContinuation { continuation in
      session.awaitOpen(continuation)
      schedule(session)
    }
  }

  /// Waits for a handshake slot or cancellation, with no socket open. sshd's listen queue holds
  /// only 128 connections, and accepted ones count against `MaxStartups` and `LoginGraceTime`.
  private func takeSlot(_ id: UInt64) async {
    if slots.count < settings.handshakeLimit {
      slots.insert(id)
    } else if !Task.isCancelled {
      queue.insert(id)
      await withCheckedContinuation { waiters[id] = $0 }
    }
  }

  private func releaseSlot(_ id: UInt64) {
    slots.remove(id)
    while slots.count < settings.handshakeLimit, let next = queue.popMin() {
      guard let waiter = waiters.removeValue(forKey: next) else { continue }
      slots.insert(next)
      waiter.resume()
    }
  }

  func waitForAbandonedCommands(_ id: UInt64) async {
    let limit = ContinuousClock.now + Operation.hangUpGracePeriod
    while let session = sessions[id], session.hasAbandonedCommands, ContinuousClock.now < limit {
      // The task is unstructured, because the caller may be canceled, and a canceled sleep returns
      // immediately.
      await Task { try? await Task.sleep(for: .milliseconds(10)) }.value
    }
  }

  /// Closes a session. Unless it has already failed, its pending calls fail with any given `error`.
  func close(_ id: UInt64, because error: ForgeError? = nil) {
    waiters.removeValue(forKey: id)?.resume()
    guard let session = sessions[id] else { return }
    if let error { session.fail(with: error) } else { session.close() }
  }

  func forget(_ id: UInt64) {
    close(id)
    sessions[id] = nil
  }

  // MARK: Commands

  /// Starts a command and returns its first event.
  func run(
    _ id: UInt64, _ request: CommandRequest, on sessionID: UInt64, endpoint: NodeEndpoint
  ) async -> OperationEvent {
    if Task.isCancelled { return .finished(.failure(SSHErrors.cancelled(endpoint))) }
    guard let session = sessions[sessionID] else {
      return .finished(.failure(SSHErrors.closed(endpoint)))
    }
    let operation = Operation(
      id: id, request: request, endpoint: endpoint, signalGrace: settings.signalGrace, now: .now)
    session.start(operation)
    return await wait(for: operation, on: session)
  }

  /// Passes any `input` to a command, and waits for its next event.
  func next(_ operation: RunningCommand, input: InputChunk? = nil) async -> OperationEvent {
    guard let session = sessions[operation.session],
      let found = session.operation(operation.id)
    else {
      let error = sessions[operation.session]?.failure ?? SSHErrors.closed(operation.endpoint)
      return .finished(.failure(error))
    }
    if let input { found.supply(input) }
    return await wait(for: found, on: session)
  }

  /// Passes input to a command whose caller is already waiting for its next event.
  func supply(_ input: InputChunk, to command: RunningCommand) {
    guard let session = sessions[command.session] else { return }
    session.operation(command.id)?.supply(input)
    schedule(session)
  }

  private func wait(for operation: Operation, on session: Session) async -> OperationEvent {
    await withCheckedContinuation { continuation in
      operation.wait(continuation)
      schedule(session)
    }
  }

  func cancel(_ command: RunningCommand) {
    guard let session = sessions[command.session] else { return }
    session.cancel(command.id)
    schedule(session)
  }

  // MARK: One turn of the loop

  private func schedule(_ session: Session) {
    guard !session.isScheduled else { return }
    session.isScheduled = true
    scheduled.append(session)
  }

  private func turn(_ ready: [UInt64]) -> EventLoop.Wake {
    let now = ContinuousClock.now
    for id in ready {
      guard let session = sessions[id] else { continue }
      // A connection that was too slow to keep its place among the concurrent handshakes counts
      // toward their limit again when the node responds.
      if session.phase == .connecting { slots.insert(id) }
      session.socketIsReady()
      schedule(session)
    }
    if let nextTick, now >= nextTick { tick(now) }
    let batch = scheduled
    scheduled = []
    for session in batch {
      session.isScheduled = false
      if session.pump(now) { schedule(session) }
      noteDeadline(of: session)
    }
    if !scheduled.isEmpty { return .now }
    return nextTick.map { .at($0) } ?? .never
  }

  private func noteDeadline(of session: Session) {
    guard let deadline = session.nextDeadline else { return }
    nextTick = min(nextTick ?? deadline, deadline)
  }

  private func tick(_ now: ContinuousClock.Instant) {
    nextTick = nil
    for session in sessions.values.sorted(by: { $0.id < $1.id }) {
      if let deadline = session.nextDeadline, now >= deadline {
        session.tick(now)
        // Stop counting this connection toward the limit on concurrent handshakes, so that nodes
        // that are off do not delay other connections.
        if session.phase == .connecting { releaseSlot(session.id) }
        schedule(session)
      }
      noteDeadline(of: session)
    }
  }
}

struct RunningCommand: Sendable {
  var id: UInt64
  var session: UInt64
  var endpoint: NodeEndpoint
}
