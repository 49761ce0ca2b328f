/// A limit on concurrent OpenSSH logins. Each costs about 30 ms of local CPU time, and a jump
/// host's sshd starts dropping connections when ten are unauthenticated (`MaxStartups`).
actor LoginQueue {
  private static let fewest = 6
  private static let usual = 16
  private static let most = 64

  private var limit = usual
  private var mayGrow = true
  private var running = 0
  private var waiting: [CheckedContinuation<Void, Never>] = []
  /// A moving average of the duration of successful logins.
  private var average = Duration.zero

  /// Waits for a slot, and returns how long the caller may keep it, so that a node that is down
  /// does not block other logins.
  func enter() async -> Duration {
    if running < limit {
      running += 1
    } else {
      await withCheckedContinuation { waiting.append($0) }
    }
    return max(.milliseconds(500), average * 3)
  }

  func leave() {
    running -= 1
    while running < limit, !waiting.isEmpty {
      running += 1
      waiting.removeFirst().resume()
    }
  }

  /// Records a successful login. Fast direct logins raise the limit, to hide network latency.
  func noteLogin(taking time: Duration, throughJumpHost: Bool) {
    average = average == .zero ? time : (average * 7 + time) / 8
    guard mayGrow, !throughJumpHost else { return }
    limit = time < .seconds(1) ? min(Self.most, limit + 1) : max(Self.usual, limit - 1)
  }

  func noteDrop() {
    mayGrow = false
    limit = max(Self.fewest, min(Self.usual, limit) - 2)
  }
}
