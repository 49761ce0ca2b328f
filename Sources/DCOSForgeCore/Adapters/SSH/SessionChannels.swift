extension Session {
  var channelsInUse: Int {
    operations.count { $0.channel != nil } + discarded.count + (spare == nil ? 0 : 1)
      + (isOpening ? 1 : 0)
  }

  func advanceOperations(_ now: ContinuousClock.Instant) throws(SSHLibraryError) -> Bool {
    var moved = try requestNext()
    var isRead = false
    for operation in operations where operation.phase == .running {
      isRead = isRead || !operation.isPaused
      moved = try operation.step(transport, now: now) || moved
    }
    moved = try openChannel(now) || moved
    if !isRead { try readIdle() }
    moved = try freeClosedChannels() || moved
    return hangUpAbandoned(now) || moved
  }

  /// Starts the next command on the spare channel, and returns whether it made progress. Only one
  /// request is outstanding, because libssh2 1.10 mistakes the reply to one channel's request for
  /// the failure of another.
  private func requestNext() throws(SSHLibraryError) -> Bool {
    var moved = false
    if !operations.contains(where: { $0.phase == .requesting }), let channel = spare,
      let next = nextQueued
    {
      spare = nil
      next.channel = channel
      next.phase = .requesting
      moved = true
    }
    guard let operation = operations.first(where: { $0.phase == .requesting }),
      let channel = operation.channel
    else { return moved }
    do {
      guard try transport.execute(operation.request.line, on: channel) else { return moved }
      operation.phase = .running
    } catch  where error.code == Code.channelRequestDenied || error.code == Code.channelClosed {
      operation.phase = .closing
      operation.finish(.failure(SSHErrors.commandRefused(endpoint, error)))
    }
    return true
  }

  private var nextQueued: Operation? {
    let working = operations.count { $0.channel != nil && !$0.request.isControl }
    return operations.first { $0.phase == .queued && $0.request.isControl }
      ?? (working < settings.commandLimit ? operations.first { $0.phase == .queued } : nil)
  }

  private static let retryPauses = (first: Duration.milliseconds(20), longest: Duration.seconds(2))

  /// Keeps a spare channel open, which saves the next command a round trip. A refusal is retried:
  /// sshd may allow fewer sessions than expected, or still count one whose channel has been closed.
  private func openChannel(_ now: ContinuousClock.Instant) throws(SSHLibraryError) -> Bool {
    let isRetryDue = now >= (retryOpening?.at ?? now)
    guard isOpening || (spare == nil && channelsInUse < settings.channelLimit && isRetryDue)
    else { return false }
    isOpening = true
    do {
      guard let channel = try transport.openChannel() else { return false }
      isOpening = false
      hasOpened = true
      retryOpening = nil
      spare = channel
    } catch  where error.code == Code.channelFailure {
      isOpening = false
      let pause =
        retryOpening.map { min($0.pause * 2, Self.retryPauses.longest) }
        ?? Self.retryPauses.first
      retryOpening = (now + pause, pause)
      if !hasOpened {
        let refused = SSHErrors.commandRefused(endpoint, error)
        for operation in operations where operation.phase == .queued {
          operation.finish(.failure(refused))
        }
      }
    }
    return true
  }

  /// Lets libssh2 process incoming data, such as keepalive responses, while no command reads.
  private func readIdle() throws(SSHLibraryError) {
    guard let channel = spare, !operations.contains(where: { $0.phase == .requesting }) else {
      return
    }
    if let bytes = try transport.read(channel, stream: 0, limit: Operation.readSize),
      bytes.isEmpty
    {
      // sshd closed the spare channel.
      spare = nil
      discarded.append(channel)
    }
  }

  private func freeClosedChannels() throws(SSHLibraryError) -> Bool {
    var moved = false
    for operation in operations where operation.phase == .closing {
      if let channel = operation.channel, try transport.free(channel) {
        operation.channel = nil
        operation.phase = .done
        moved = true
      }
    }
    while let channel = discarded.last, try transport.free(channel) {
      discarded.removeLast()
      moved = true
    }
    if moved { retryOpening = nil }
    operations.removeAll { $0.phase == .done && $0.isDelivered }
    return moved
  }

  /// Sends SIGHUP to each abandoned command, once its process group is known.
  private func hangUpAbandoned(_ now: ContinuousClock.Instant) -> Bool {
    var moved = false
    for operation in operations
    where operation.isAbandoned && operation.hungUpAt == nil && operation.phase == .running
      && !operation.request.isControl
    {
      guard let group = operation.processGroup, group > 1 else { continue }
      operation.hungUpAt = now
      let nonce = RemoteCommand.nonce()
      guard
        let text = try? RemoteCommand.hangUp(
          group: group, sudo: operation.request.isPrivileged ? endpoint.sudo : ""),
        let line = try? RemoteCommand.framed(text, nonce: nonce)
      else { continue }
      let request = CommandRequest(
        line: Array(line.utf8), nonce: nonce, collectsOutput: false, limit: Self.hangUpOutputLimit,
        isControl: true, timeout: Self.hangUpTimeout)
      operations.append(
        Operation(
          id: 0, request: request, endpoint: endpoint, signalGrace: settings.signalGrace, now: now))
      moved = true
    }
    return moved
  }

  var hasAbandonedCommands: Bool {
    phase == .open
      && operations.contains {
        ($0.isAbandoned && ($0.phase == .requesting || $0.phase == .running))
          || ($0.request.isControl && !$0.hasOutcome)
      }
  }

  private static let hangUpTimeout: Duration = .seconds(30)
  /// The byte limit for the command that sends SIGHUP, which prints only errors from `kill`.
  private static let hangUpOutputLimit = 64 << 10
}
