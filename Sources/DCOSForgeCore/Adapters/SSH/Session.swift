import ForgeModel
import ForgeSupport

/// The state machine of one connection, which ``SSHReactor`` drives on its thread only.
final class Session {
  enum Phase {
    case connecting, exchangingKeys, loggingIn, open, failed
  }

  /// The approximate limit on bytes received per turn, so that other sessions get theirs.
  private static let budget = 1 << 20
  private static let roundLimit = 64
  /// The number of bytes received before the login completes at which the peer cannot be an sshd.
  /// The key exchange and the login take about 4 KiB.
  private static let handshakeBytesLimit = 256 << 10
  /// The time after which a pending TCP connection stops counting as a concurrent handshake.
  private static let slotTimeout = Duration.milliseconds(200)

  let id: UInt64
  let endpoint: NodeEndpoint
  let transport: Transport
  let settings: SSHSettings
  private let signer: SigningKey
  private let connectTimeout: Duration
  private let connectDeadline: ContinuousClock.Instant
  /// The end of `slotTimeout`, or nil once it has passed.
  private var slotDeadline: ContinuousClock.Instant?

  private(set) var phase: Phase
  /// The error that every call throws once the session has failed.
  private(set) var failure: ForgeError?
  var isScheduled = false

  private var connectWaiter: CheckedContinuation<Result<Void, ForgeError>, Never>?
  private var ended: SSHLibraryError?
  private var lastHeard: ContinuousClock.Instant
  private var lastPing: ContinuousClock.Instant

  var operations: [Operation] = []
  var spare: ChannelHandle?
  var discarded: [ChannelHandle] = []
  var isOpening = false
  /// After sshd has refused a channel, the next attempt and the backoff. Nil once a channel closes.
  var retryOpening: (at: ContinuousClock.Instant, pause: Duration)?
  /// Whether sshd has granted at least one channel.
  var hasOpened = false

  init(
    id: UInt64, endpoint: NodeEndpoint, settings: SSHSettings, signer: SigningKey,
    timeout: Duration, now: ContinuousClock.Instant
  ) throws(SSHLibraryError) {
    var inProgress = false
    self.transport = try Transport(to: endpoint, settings: settings, inProgress: &inProgress)
    self.id = id
    self.endpoint = endpoint
    self.settings = settings
    self.signer = signer
    self.connectTimeout = timeout
    self.connectDeadline = now + timeout
    self.slotDeadline = now + min(timeout, Self.slotTimeout)
    self.phase = inProgress ? .connecting : .exchangingKeys
    self.lastHeard = now
    self.lastPing = now
  }

  // MARK: Requests from callers

  func awaitOpen(_ continuation: CheckedContinuation<Result<Void, ForgeError>, Never>) {
    connectWaiter = continuation
    if let failure { finishConnect(.failure(failure)) }
  }

  func start(_ operation: Operation) {
    if let failure {
      operation.finish(.failure(failure))
      return
    }
    operations.append(operation)
  }

  func operation(_ id: UInt64) -> Operation? { operations.first { $0.id == id } }

  func cancel(_ id: UInt64) {
    operation(id)?.abandon(SSHErrors.cancelled(endpoint))
  }

  func close() {
    guard phase != .failed else { return }
    if phase == .open {
      transport.sendDisconnect()
      try? transport.flush()
    }
    fail(with: SSHErrors.closed(endpoint))
  }

  func fail(with error: ForgeError) {
    guard phase != .failed else { return }
    phase = .failed
    failure = error
    spare = nil
    discarded = []
    for operation in operations {
      operation.channel = nil
      operation.phase = .done
      operation.finish(.failure(error))
    }
    operations.removeAll(where: \.isDelivered)
    transport.shut()
    finishConnect(.failure(error))
  }

  private func finishConnect(_ result: Result<Void, ForgeError>) {
    connectWaiter?.resume(returning: result)
    connectWaiter = nil
  }

  // MARK: Time

  /// The latest time at which ``tick(_:)`` must be called.
  var nextDeadline: ContinuousClock.Instant? {
    switch phase {
    case .failed: nil
    case .open:
      operations.reduce(
        min(
          lastHeard + settings.silenceLimit, nextPing,
          isOpening ? nextPing : retryOpening?.at ?? nextPing)
      ) { min($0, $1.nextDeadline ?? $0) }
    case .connecting: slotDeadline ?? connectDeadline
    case .exchangingKeys, .loggingIn: connectDeadline
    }
  }

  private var nextPing: ContinuousClock.Instant {
    max(lastHeard, lastPing) + settings.keepaliveInterval
  }

  func tick(_ now: ContinuousClock.Instant) {
    guard phase == .open else {
      slotDeadline = nil
      if now >= connectDeadline { connectExpired() }
      return
    }
    for operation in operations where !operation.hasOutcome && now >= operation.deadline {
      operation.abandon(
        SSHErrors.timedOut(endpoint, operation.request.timeout, tail: operation.tail))
    }
    // If reading is paused for a slow caller, the lack of data does not mean that the node is
    // silent.
    if operations.contains(where: \.isPaused) { lastHeard = now }
    if now >= lastHeard + settings.silenceLimit {
      fail(with: SSHErrors.silent(endpoint, settings.silenceLimit))
    } else if now >= nextPing {
      lastPing = now
      do {
        try transport.sendKeepalive()
      } catch {
        fail(with: SSHErrors.lost(endpoint, error))
      }
    }
  }

  private func connectExpired() {
    if case .loggingIn = phase {
      return fail(with: SSHErrors.loginTimedOut(endpoint, connectTimeout))
    }
    let stage =
      switch phase {
      case .connecting: "waiting for the TCP connection"
      case .exchangingKeys:
        transport.received == 0 ? "waiting for the SSH banner" : "in the key exchange"
      case .loggingIn, .open, .failed: ""
      }
    fail(with: SSHErrors.connectTimedOut(endpoint, connectTimeout, during: stage))
  }

  // MARK: Bytes

  /// Does all work that needs no waiting. Returns true if it stopped early to give others a turn.
  func pump(_ now: ContinuousClock.Instant) -> Bool {
    guard phase != .failed, phase != .connecting else { return false }
    var budget = Self.budget
    for _ in 0..<Self.roundLimit {
      var arrived = 0
      switch ended == nil ? transport.fill() : .nothing {
      case .bytes(let count):
        arrived = count
        lastHeard = now
      case .ended(let fault): ended = fault
      case .nothing: break
      }
      let moved: Bool
      do {
        moved = try advance(now)
        // A failed send is recorded instead of thrown, so that data that has already arrived is
        // still read.
        if ended == nil { do { try transport.flush() } catch { ended = error } }
      } catch {
        fail(error)
        return false
      }
      guard phase != .failed else { return false }
      if arrived == 0 && !moved {
        if let ended {
          fail(ended)
        } else {
          transport.acknowledgeQuickly()
        }
        return false
      }
      budget -= arrived
      if budget <= 0 { break }
    }
    return true
  }

  func socketIsReady() {
    guard phase == .connecting else { return }
    do {
      try transport.checkConnected()
      phase = .exchangingKeys
    } catch {
      fail(error)
    }
  }

  private func fail(_ fault: SSHLibraryError) {
    switch phase {
    case .connecting: fail(with: SSHErrors.cannotConnect(endpoint, fault))
    case .exchangingKeys:
      fail(with: SSHErrors.handshakeFailed(endpoint, fault, head: transport.head))
    case .loggingIn:
      let refused = [Code.authenticationFailed, Code.publicKeyUnverified]
      if ended == nil, refused.contains(fault.code) {
        let fingerprint = HostKey.fingerprint(of: signer.publicKey)
        fail(with: SSHErrors.loginRefused(endpoint, fingerprint: fingerprint))
      } else {
        fail(with: SSHErrors.lost(endpoint, fault))
      }
    case .open: fail(with: SSHErrors.lost(endpoint, fault))
    case .failed: break
    }
  }

  enum Code {
    static let authenticationFailed: Int32 = -18
    static let publicKeyUnverified: Int32 = -19
    static let channelFailure: Int32 = -21
    static let channelRequestDenied: Int32 = -22
    static let channelClosed: Int32 = -26
  }

  // MARK: States

  private func advance(_ now: ContinuousClock.Instant) throws(SSHLibraryError) -> Bool {
    switch phase {
    case .connecting, .failed: return false
    case .exchangingKeys:
      guard try transport.handshake() else {
        if transport.received > Self.handshakeBytesLimit {
          throw SSHLibraryError(code: 0, text: "too many bytes without a key exchange")
        }
        return false
      }
      guard let shown = transport.hostKey else {
        throw SSHLibraryError(code: 0, text: "the host key format does not match its algorithm")
      }
      guard endpoint.isIdentified(by: shown) else {
        fail(with: SSHErrors.wrongHostKey(endpoint, shown: shown))
        return false
      }
      phase = .loggingIn
      return true
    case .loggingIn:
      guard try transport.authenticate(user: endpoint.user, signer: signer) else { return false }
      phase = .open
      finishConnect(.success(()))
      return true
    case .open: return try advanceOperations(now)
    }
  }
}
