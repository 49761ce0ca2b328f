import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeWorkflows
import ForgeWorld

/// A delegate without a terminal that tells the invariants which losses the plan showed.
struct SimulatedOperator: RunDelegate {
  let invariants: Invariants
  let keys: SimulatedKeys
  let cluster: SimulatedCluster

  var isPreapproved = true
  var isAttended: Bool { false }
  var canConfirm: Bool { isPreapproved }

  func showRefusals(of plan: Plan) {}

  func show(_ losses: [Loss]) { invariants.agree(to: losses) }

  func confirm(_ plan: Plan) throws(ForgeError) -> Approval {
    guard isPreapproved else {
      throw ForgeError(
        .refused, "not confirmed, nothing was changed", next: [.retry("confirm", with: "--yes")])
    }
    return .preapproved
  }

  func nextKeys(past generations: [NodeName: Int]) -> ClusterKeys { keys.next(past: generations) }

  func commitNextGenerations(past generations: [NodeName: Int]) throws(ForgeError) {
    try checkAlive()
    keys.advance(past: generations)
  }

  func restoreKeys(of generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try checkAlive()
    return keys.restore(generations)
  }

  /// Throws if the command was killed, because a dead process cannot write to the state directory.
  private func checkAlive() throws(ForgeError) {
    guard cluster.read(\.isRunAlive) else { throw .stopped }
  }

  func supervise(_ run: @escaping Run) async throws -> RunReport { try await run { _ in } }
}
