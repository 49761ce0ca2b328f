import DCOSForgeCore
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeSimulation

/// This delegate approves every plan as `--yes` does, and tells the invariant checker which losses
/// the plan showed to the operator.
struct SimulatedOperator: RunDelegate {
  let invariants: Invariants
  let renew: @Sendable ([NodeName: Int]) throws(ForgeError) -> ClusterKeys
  let restore: @Sendable ([NodeName: Int]) -> ClusterKeys

  var isAttended: Bool { false }

  var isPreapproved: Bool { true }

  func showRefusals(of plan: Plan) {}

  func show(_ losses: [Loss]) { invariants.agree(to: losses) }

  func confirm(_ plan: Plan) -> Approval { .preapproved }

  func commitNextGenerations(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try renew(generations)
  }

  func restoreKeys(of generations: [NodeName: Int]) -> ClusterKeys { restore(generations) }

  func supervise(_ run: @escaping Run) async throws -> RunReport { try await run { _ in } }
}
