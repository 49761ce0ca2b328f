import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts

/// A step that ensures that the cluster's storage pool exists and is active.
struct PoolStep: Step {
  let hypervisor: HypervisorSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let host = try context.forge.hypervisors.named(hypervisor.name)
    try await host.redefinePool(as: hypervisor.name, of: context.blueprint.identity)
    let domains = try await host.domains()
    let pool = context.blueprint.identity.pool(
      on: hypervisor, pools: try await host.pools(), domains: domains)
    try await host.ensurePool(pool)
    // The pool's contents are checked here, because planning cannot list an inactive pool.
    if let contents = try await host.poolContents(uuid: pool.uuid),
      var refusal = Blueprint(context.blueprint.wanted).emptyPoolRefusal(contents, domains)
    {
      if context.blueprint.request.replacesMissingDisks { refusal.disposition = .replan }
      throw refusal
    }
    return .changed("\(pool.name) at \(pool.path)")
  }
}
