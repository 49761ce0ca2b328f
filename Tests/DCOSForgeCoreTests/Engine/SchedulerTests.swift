import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct SchedulerTests {
  private func step(_ id: StepID, requires: [StepID] = [], after: [StepID] = []) -> PlannedStep {
    PlannedStep(.plain(id), reason: "", requires: requires, after: after, limit: .seconds(1))
  }

  private let a = StepID(.network)
  private let b = StepID(.pool)
  private let c = StepID(.baseImage)

  /// Starts every step that is ready, finishes each with `outcome`, and returns their IDs.
  @discardableResult
  private func advance(
    _ run: inout Scheduler, _ plan: Plan, ending outcome: StepOutcome = .changed("")
  ) -> [StepID] {
    let places = run.start()
    for place in places {
      run.finish(
        place,
        StepRecord(step: plan.steps[place], outcome: outcome, started: .zero, ended: .zero))
    }
    return places.map { plan.steps[$0].id }
  }

  @Test func stepsThatDependOnAFailedStepAreSkippedAndNameItAsTheCause() {
    let plan = Plan(steps: [step(a), step(b, requires: [a]), step(c, requires: [b])])
    var run = Scheduler(plan: plan, limits: ParallelSpec())
    #expect(advance(&run, plan, ending: .failed(ForgeError(.hypervisor, "no"))) == [a])
    let settled = run.skipSteps(isStopping: false, at: .seconds(1))
    #expect(settled.map(\.step.id) == [b, c])
    #expect(settled.allSatisfy { $0.outcome == .skipped(because: a, "no") })
    #expect(run.start().isEmpty)
    #expect(run.records.count == 3)
  }

  @Test func stepThatFollowsAFailedStepButDoesNotRequireItStillRuns() {
    let plan = Plan(steps: [step(a), step(b, after: [a])])
    var run = Scheduler(plan: plan, limits: ParallelSpec())
    #expect(advance(&run, plan, ending: .failed(ForgeError(.hypervisor, "no"))) == [a])
    #expect(run.skipSteps(isStopping: false, at: .zero).isEmpty)
    #expect(advance(&run, plan) == [b])
  }

  @Test func stoppingARunMarksAllPendingStepsAsStoppedAndStartsNone() {
    let plan = Plan(steps: [step(a), step(b, after: [a]), step(c)])
    var run = Scheduler(plan: plan, limits: ParallelSpec())
    #expect(
      run.skipSteps(isStopping: true, at: .zero).map(\.outcome) == [.stopped, .stopped, .stopped])
    #expect(run.start().isEmpty)
  }

  @Test func stepThatWaitsForAStepMissingFromThePlanFailsWithInternalError() {
    let plan = Plan(steps: [step(b, after: [a]), step(c, requires: [b])])
    var run = Scheduler(plan: plan, limits: ParallelSpec())
    #expect(run.start().isEmpty)
    let errors = run.failBlockedSteps(at: .zero).compactMap(\.failure)
    #expect(errors.map(\.observed) == ["waits for network", "waits for pool"])
    #expect(errors.allSatisfy { $0.category == .internalFault })
  }

  @Test func schedulerEnforcesPerKindAndTotalConcurrencyLimits() {
    let nodes = (1...6).map { Samples.name("n\($0)") }
    let plan = Plan(
      steps: nodes.map { step(StepID(.machine, $0)) } + nodes.map { step(StepID(.time, $0)) })
    var limits = ParallelSpec()
    limits.machines = 2
    limits.steps = 5
    var run = Scheduler(plan: plan, limits: limits)
    let first = run.start().map { plan.steps[$0].id }
    #expect(first.count { $0.kind == .machine } == 2)
    #expect(first.count == 5)
    #expect(run.start().isEmpty)
  }

  /// A VM starts booting in its `machine` step, before its `reachable` step starts.
  @Test func nodeOccupiesAConcurrencySlotFromVMCreationUntilItIsReachable() {
    let nodes = (1...3).map { Samples.name("n\($0)") }
    let plan = Plan(
      steps: nodes.map { step(StepID(.machine, $0)) }
        + nodes.map { step(StepID(.reachable, $0), requires: [StepID(.machine, $0)]) }
        + nodes.map { step(StepID(.ipDetect, $0)) })
    var limits = ParallelSpec()
    limits.preparations = 2
    var run = Scheduler(plan: plan, limits: limits)
    func steps(_ kind: StepKind, _ nodes: some Sequence<NodeName>) -> [StepID] {
      nodes.map { StepID(kind, $0) }
    }
    #expect(advance(&run, plan) == steps(.machine, nodes.prefix(2)) + steps(.ipDetect, nodes))
    #expect(advance(&run, plan) == steps(.reachable, nodes.prefix(2)))
    #expect(advance(&run, plan) == steps(.machine, nodes.suffix(1)))
    #expect(advance(&run, plan) == steps(.reachable, nodes.suffix(1)))
  }

  @Test func vmCreationStepMarkedAsExemptStartsEvenWhenTheConcurrencyLimitIsReached() {
    var steps = ["lxb001", "lxb002", "lxzk01"].map { step(StepID(.machine, Samples.name($0))) }
    steps[2].mayExceedPreparationLimit = true
    let plan = Plan(steps: steps)
    var limits = ParallelSpec()
    limits.preparations = 1
    var run = Scheduler(plan: plan, limits: limits)
    #expect(advance(&run, plan) == [steps[0].id, steps[2].id])
  }
}
