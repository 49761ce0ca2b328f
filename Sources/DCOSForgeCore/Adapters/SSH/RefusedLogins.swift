import ForgeModel
import ForgeSupport

/// A record of refused logins, whose errors are repeated for a while without connecting, so that
/// polling does not make sshd block the workstation (see ``SSHPenalty``).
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

  /// The longest time that other logins wait for the first one through a jump host, which may be to
  /// a node that is down.
  private let headStart: Duration
  /// The time for which a refusal is remembered.
  private let pause: Duration

  private let refusals = Locked<[Target: Refusal]>([:])
  /// The time at which other logins may follow the first one, by jump host.
  private let openings = Locked<[String: ContinuousClock.Instant]>([:])

  init(headStart: Duration = .seconds(5), pause: Duration = SSHPenalty.pause) {
    self.headStart = headStart
    self.pause = pause
  }

  /// Waits until a login may start, or rethrows a recent refusal by the node or its jump host.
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

  /// Records the result of a login; `error` is nil on success. If the jump host refused, use
  /// ``noteJumpHost(of:said:)`` instead.
  func note(_ endpoint: NodeEndpoint, error: ForgeError? = nil) {
    if let jumpHost = endpoint.login?.jumpHost { openings.withLock { $0[jumpHost] = .now } }
    guard let error, error.code == .loginRefused else { return }
    let refusal = Refusal(expiry: .now + pause) { _ in error }
    refusals.withLock { $0[Target(endpoint)] = refusal }
  }

  func noteJumpHost(of endpoint: NodeEndpoint, said: String) {
    let jumpHost = endpoint.login?.jumpHost
    // The refusal is remembered for twice as long, because finding its cause took a second failed
    // login.
    let refusal = Refusal(expiry: .now + pause * 2) { OpenSSH.error(said, $0) }
    refusals.withLock { $0[jumpHost.map(Target.jumpHost) ?? Target(endpoint)] = refusal }
    if let jumpHost { openings.withLock { $0[jumpHost] = nil } }
  }
}
