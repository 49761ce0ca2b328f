import ForgeDCOS
import ForgeHealth
import ForgeModel
import ForgePlanning

/// A step that waits until a rebooted node is back in the cluster.
struct RejoinStep: Step {
  let node: NodeSpec

  /// The components that must be healthy on a restarted master before the next one is restarted.
  private static let services = HealthComponent.quorum + [.mesosDNS, .marathon, .otherUnits]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let advice = "no further node was restarted"
    if node.role == .master {
      try await context.waitForMasters(
        failure: "did not recover after its restart", on: node.name.description,
        note: advice, awaiting: [node], in: Self.services
      ) { $0.problem(on: node, in: Self.services) }
    } else {
      do throws(ForgeError) {
        _ = try await JoinStep(agent: node).run(context.limited(to: context.limits.join))
      } catch {
        throw error.category == .timeout ? error.addingAdvice(advice) : error
      }
    }
    try await context.machines.record(.rejoined, of: [node])
    return .unchanged("back in the cluster")
  }
}
