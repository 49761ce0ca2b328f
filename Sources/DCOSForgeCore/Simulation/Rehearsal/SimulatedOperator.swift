import DCOSForgeCore
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeSimulation

/// The delegate of a command without a terminal, which tells the invariant checker which losses
/// the plan showed to the operator.
struct SimulatedOperator: RunDelegate {
  let invariants: Invariants
  let renew: @Sendable ([NodeName: Int]) throws(ForgeError) -> ClusterKeys
  let restore: @Sendable ([NodeName: Int]) -> ClusterKeys

  var isPreapproved = true
  var isAttended: Bool { false }
  var canConfirm: Bool { isPreapproved }

  func showRefusals(of plan: Plan) {}

  func show(_ losses: [Loss]) { invariants.agree(to: losses) }

  func confirm(_ plan: Plan) throws(ForgeError) -> Approval {
    guard isPreapproved else { throw ForgeError(.refused, "not confirmed, nothing was changed") }
    return .preapproved
  }

  func commitNextGenerations(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try renew(generations)
  }

  func restoreKeys(of generations: [NodeName: Int]) -> ClusterKeys { restore(generations) }

  func supervise(_ run: @escaping Run) async throws -> RunReport { try await run { _ in } }
}
