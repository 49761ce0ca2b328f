import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeWorld

/// Returns a closure that plans and renders `up` for `count` nodes, and returns the step count.
func makePlanningBenchmark(_ count: Int, isInstalled: Bool, on hosts: Int) -> () -> Int {
  var spec = Samples.cluster(of: count)
  spec.spread(over: hosts)
  let wanted = Samples.wanted(spec)
  let observed: ObservedCluster
  if isInstalled {
    observed = Samples.complete(wanted)
  } else {
    observed = hosts == 1 ? Samples.empty : Samples.empty(on: hosts)
  }
  return {
    let plan = Planner(wanted, observed: observed).plan()
    #expect(!PlanText(wanted.spec, plan).lines.isEmpty)
    _ = LiveBoard(wanted.spec, plan: plan)
    return plan.steps.count
  }
}
