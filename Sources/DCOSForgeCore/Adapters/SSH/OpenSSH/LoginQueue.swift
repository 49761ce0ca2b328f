/// Limits the logins that go on at once.
///
/// Each costs this host some 30 ms of CPU, and the sshd of a jump host drops some connections while
/// ten have not logged in (`MaxStartups`).
actor LoginQueue {
  private static let fewest = 6
  private static let usual = 16
  private static let most = 64

  private var limit = usual
  private var mayGrow = true
  private var running = 0
  private var waiting: [CheckedContinuation<Void, Never>] = []
  /// A moving average of the logins that succeeded.
  private var average = Duration.zero

  /// Waits for a slot; returns how long to keep it, so that a node that is down holds nobody up.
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

  /// While logins are quick, more of them hide the network's latency.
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
