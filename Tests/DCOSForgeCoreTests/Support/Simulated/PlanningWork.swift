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
    #expect(!PlanResult(wanted.spec, plan).lines.isEmpty)
    _ = LiveBoard(wanted.spec, plan: plan)
    return plan.steps.count
  }
}

/// Returns a closure that reads Marathon's listing of ten tasks per agent, and plans and renders a
/// restart of all agents. It returns the number of apps in the plan.
func makeDrainPlanningBenchmark(agents count: Int) -> () throws -> Int {
  var spec = Samples.cluster(of: count + 6)
  spec.dcos.version = DCOSVersion(2, 2, 1)
  let wanted = Samples.wanted(spec)
  let agents = spec.nodes(.agent)

  let time = "2024-01-01T00:00:00.000Z"
  // One app has a replica on every agent, and the others have nine each.
  let apps = ([Array(0..<count)] + (0..<count).map { Array($0..<$0 + 9) }).enumerated().map {
    app, places in
    let tasks = places.map {
      #"{"id":"a\#(app).\#($0)","host":"\#(agents[$0 % count].address)","state":"TASK_RUNNING","#
        + #""startedAt":"\#(time)","healthCheckResults":[{"alive":true,"lastSuccess":"\#(time)"}]}"#
    }
    return #"{"id":"/a\#(app)","instances":\#(places.count),"healthChecks":[{}],"#
      + #""cpus":1,"constraints":[["hostname","UNIQUE"]],"#
      + #""tasks":[\#(tasks.joined(separator: ","))]}"#
  }
  let output = WorkloadSamples.output(apps: apps.joined(separator: ","))
  let room = agents.map {
    #"{"id":"\#($0.name)","hostname":"\#($0.address)","active":true,"resources":{"cpus":20}}"#
  }
  let complete = Samples.complete(wanted)
  return {
    var report = try WorkloadsReport(output, on: wanted.spec.nodes[1])
    report.judge(answers: [:])
    var listing = WorkloadListing(report.workloads, at: 0)
    listing.agents = try WorkloadSamples.agents(room)
    var observed = complete
    observed.workloads = .success(listing)
    let plan = Planner(wanted, observed: observed, Request(.power(.restart, agents.map(\.name))))
      .plan()
    #expect(!PlanResult(wanted.spec, plan).lines.isEmpty)
    return plan.outlooks.count { $0.gap == nil }
  }
}
