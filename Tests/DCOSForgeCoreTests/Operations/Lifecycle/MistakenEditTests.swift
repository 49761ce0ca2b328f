import Testing

@testable import ForgeEngine
@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that a mistaken edit of the cluster file does no damage and can be reverted.
@Suite(.limited(.cpu)) struct MistakenEditTests {
  private static var fiveMasters: ClusterSpec {
    var spec = Samples.spec
    spec.nodes += [4, 5].map {
      NodeSpec(
        name: Samples.name("lxzk0\($0)"), role: .master,
        address: Samples.must(IPv4Address("10.1.1.\(48 + $0)")))
    }
    return spec
  }

  @Test(arguments: [true, false]) func upRefusesAddedMastersWithoutCreatingVMs(isStopped: Bool)
    throws
  {
    var bench = try Bench.installed()
    if isStopped { try bench.power(.stop) }
    bench.spec = Self.fiveMasters
    let error = try #require(throws: ForgeError.self) { try bench.up(yes: true) }
    #expect(error.observed.contains("master_list") && error.advice.hasPrefix("revert"))
    #expect(bench.cluster.state.domains.values.count == Samples.spec.nodes.count)
    bench.spec = Samples.spec
    #expect(try bench.up().status == .success)
  }

  @Test func upRetiresARemovedMasterThatNeverJoinedTheEnsemble() throws {
    var bench = try Bench.installed(Self.fiveMasters, until: .machines)
    bench.spec = Samples.spec
    let error = #expect(throws: ForgeError.self) { try bench.wipe(["lxzk01"]) }
    #expect(error?.next.first?.arguments == "up")
    #expect(try bench.up(yes: true).status == .success)
    #expect(bench.cluster.state.domains.values.count == Samples.spec.nodes.count)
  }

  @Test func upRefusesToRetireAMasterThatBelongsToTheEnsemble() throws {
    var bench = try Bench.installed(Self.fiveMasters)
    bench.spec = Samples.spec
    let error = #expect(throws: ForgeError.self) { try bench.up() }
    #expect(error?.summary == "a master node cannot be removed from a live cluster")
    #expect(bench.cluster.state.domains.values.count == Self.fiveMasters.nodes.count)
  }

  @Test func removingTheFirstAgentOfANameRangeIsRefusedWithAdviceToRaiseTheStartAddress() throws {
    var wanted = Samples.wanted()
    for index in [5, 6] { wanted.spec.nodes[index].address = Samples.spec.nodes[index - 1].address }
    wanted.spec.nodes.remove(at: 4)
    let refusal = try #require(Planner(wanted, observed: Samples.complete()).plan().refusals.first)
    #expect(refusal.next.map(\.action) == [.revert, .edit])
    #expect(refusal.advice.contains("raise `address`"))
  }

  @Test(arguments: 0...3) func removingAnyAgentNeedsConfirmation(count: Int) {
    var wanted = Samples.wanted()
    let observed = Samples.complete(wanted)
    wanted.spec.nodes.removeLast(count)
    let plan = Planner(wanted, observed: observed).plan()
    #expect(plan.needsConfirmation == (count > 0))
    #expect(Consent(to: [], and: .allButData).covers(plan.losses) == (count == 0))
  }

  @Test func adoptReturnsANodeWhoseReplacementVMWasDeletedToItsPreviousDisks() throws {
    let bench = try AdoptionBench(seed: 3)
    let agent = Samples.name("lxb001")
    let directory = try bench.stateDirectory("state")
    try bench.up(directory)
    let disk = try bench.record("lxb001").diskPath
    _ = bench.cluster.applyAccident(.undefined(agent))
    try directory.advanceGenerations(past: [agent: 1])
    #expect(try bench.adopt(directory).status == .success)
    #expect(try bench.wanted(directory).keys.hosts[agent]?.generation == 1)
    try bench.up(directory)
    #expect(try bench.record("lxb001").diskPath == disk)
  }

  @Test func planRefusesToRemoveAMasterEvenIfItsDomainIsUndefined() throws {
    var bench = try Bench.installed(Samples.cluster(masters: 3, agents: 1, publicAgents: 0))
    for name in ["m2", "m3"].map(Samples.name) {
      _ = bench.cluster.applyAccident(.undefined(name))
      bench.spec.nodes.removeAll { $0.name == name }
    }
    let refusals = try bench.plan().refusals.filter { $0.summary.contains("cannot be removed") }
    #expect(refusals.map(\.subject) == ["m2", "m3"])
  }
}
