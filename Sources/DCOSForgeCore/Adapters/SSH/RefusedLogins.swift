import ForgeModel
import ForgeSupport

/// Remembers refused logins, and repeats the error for a while without connecting. This prevents
/// polling from making sshd block the workstation's address (see ``SSHPenalty``).
final class RefusedLogins: Sendable {
  private enum Target: Hashable {
    case node(place: String, user: String, login: OperatorLogin?)
    case jumpHost(String)

    init(_ endpoint: NodeEndpoint) {
      self = .node(place: endpoint.place, user: endpoint.user, login: endpoint.login)
    }
  }

  private struct Refusal {
    let expiry: ContinuousClock.Instant
    let error: @Sendable (NodeEndpoint) -> ForgeError
  }

  /// Other logins wait at most this long for the first login through a jump host, because that
  /// login's node may be down.
  private let headStart: Duration
  /// A refusal is remembered for this long.
  private let pause: Duration

  private let refusals = Locked<[Target: Refusal]>([:])
  /// Maps each jump host to the time at which other logins may follow the first one.
  private let openings = Locked<[String: ContinuousClock.Instant]>([:])

  init(headStart: Duration = .seconds(5), pause: Duration = SSHPenalty.pause) {
    self.headStart = headStart
    self.pause = pause
  }

  /// Waits until an SSH login to the node may be attempted. If the node or its jump host has
  /// recently refused a login, throws that error again instead.
  func admit(_ endpoint: NodeEndpoint) async throws(ForgeError) {
    let jumpHost = endpoint.login?.jumpHost
    let targets = [Target(endpoint)] + (jumpHost.map { [Target.jumpHost($0)] } ?? [])
    while true {
      let now = ContinuousClock.now
      let known = refusals.withLock { all in targets.compactMap { all[$0] } }
      if let refusal = known.first(where: { now < $0.expiry }) { throw refusal.error(endpoint) }
      guard let jumpHost else { return }
      let isOpen = openings.withLock { openings in
        if let opening = openings[jumpHost] { return now >= opening }
        openings[jumpHost] = now + headStart
        return true
      }
      if isOpen { return }
      guard (try? await Task.sleep(for: .milliseconds(50))) != nil else {
        throw SSHErrors.cancelled(endpoint)
      }
    }
  }

  /// Records the result of an SSH login to a node, so that a refused login is not retried for a
  /// while. `error` is nil if the login succeeded. If the node's jump host refused, use
  /// ``noteJumpHost(of:said:)`` instead.
  func note(_ endpoint: NodeEndpoint, error: ForgeError? = nil) {
    if let jumpHost = endpoint.login?.jumpHost { openings.withLock { $0[jumpHost] = .now } }
    guard let error, error.code == .loginRefused else { return }
    let refusal = Refusal(expiry: .now + pause) { _ in error }
    refusals.withLock { $0[Target(endpoint)] = refusal }
  }

  /// Records that the login to a jump host failed. `said` is the error output of `ssh`.
  func noteJumpHost(of endpoint: NodeEndpoint, said: String) {
    let jumpHost = endpoint.login?.jumpHost
    // The refusal is remembered for twice as long, because finding its cause took a second failed
    // login.
    let refusal = Refusal(expiry: .now + pause * 2) { OpenSSH.error(said, $0) }
    refusals.withLock { $0[jumpHost.map(Target.jumpHost) ?? Target(endpoint)] = refusal }
    if let jumpHost { openings.withLock { $0[jumpHost] = nil } }
  }
}
