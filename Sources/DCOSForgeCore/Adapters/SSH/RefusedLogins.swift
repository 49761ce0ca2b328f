import ForgeModel
import ForgeSupport

/// Repeats a refusal without connecting, so that polling earns no ``SSHPenalty``.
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

  /// How long the first login through a jump host goes alone: its node may be down.
  private let headStart: Duration
  /// How long a refusal is repeated.
  private let pause: Duration

  private let refusals = Locked<[Target: Refusal]>([:])
  /// By jump host: when the other logins may follow the first.
  private let openings = Locked<[String: ContinuousClock.Instant]>([:])

  init(headStart: Duration = .seconds(5), pause: Duration = SSHPenalty.pause) {
    self.headStart = headStart
    self.pause = pause
  }

  /// Returns when a login may be tried; throws the refusal that it would meet.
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

  /// Takes the end of a login that no jump host refused.
  func note(_ endpoint: NodeEndpoint, error: ForgeError? = nil) {
    if let jumpHost = endpoint.login?.jumpHost { openings.withLock { $0[jumpHost] = .now } }
    guard let error, error.code == .loginRefused else { return }
    let refusal = Refusal(expiry: .now + pause) { _ in error }
    refusals.withLock { $0[Target(endpoint)] = refusal }
  }

  /// Takes what `ssh` said about a jump host that it could not log in to.
  func noteJumpHost(of endpoint: NodeEndpoint, said: String) {
    let jumpHost = endpoint.login?.jumpHost
    // It takes a second login to learn the cause.
    let refusal = Refusal(expiry: .now + pause * 2) { OpenSSH.error(said, $0) }
    refusals.withLock { $0[jumpHost.map(Target.jumpHost) ?? Target(endpoint)] = refusal }
    if let jumpHost { openings.withLock { $0[jumpHost] = nil } }
  }
}
