import Testing

@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct PlacementTests {
  private func placed(
    _ spec: ClusterSpec, fixedHypervisors: [NodeName: String] = [:], room: Int64 = 128
  ) -> [String: Set<String>] {
    let rooms = Dictionary(
      uniqueKeysWithValues: spec.hypervisors.map { ($0.name, ByteCount.gibibytes(room)) })
    let placement = Placement(spec, fixedHypervisors: fixedHypervisors, room: rooms)
    return Dictionary(grouping: spec.nodes) { placement[$0.name] }
      .mapValues { Set($0.map(\.name.description)) }
  }

  @Test func mastersAndAgentsAreSpreadEvenlyAcrossHypervisors() {
    let hosts = placed(Samples.spec(on: 3))
    #expect(hosts.count == 3)
    for nodes in hosts.values {
      #expect(nodes.count { $0.hasPrefix("lxzk") } == 1)
      #expect(nodes.count { $0.hasPrefix("lxb") } == 1)
    }
  }

  @Test func addingANodeDoesNotMoveExistingVMs() {
    var spec = Samples.spec(on: 3)
    let before = Placement(spec, fixedHypervisors: [:], room: [:])
    spec.nodes.append(
      NodeSpec(
        name: Samples.name("lxb004"), role: .agent, address: Samples.address("10.1.1.16")))
    let fixedHypervisors = Dictionary(
      uniqueKeysWithValues: Samples.spec.nodes.map { ($0.name, before[$0.name]) })
    let after = Placement(spec, fixedHypervisors: fixedHypervisors, room: [:])
    for node in Samples.spec.nodes { #expect(after[node.name] == before[node.name]) }
  }

  @Test func hypervisorClosedToNewVMsGetsOnlyNodesPinnedToIt() {
    var spec = Samples.spec(on: 3)
    spec.hypervisors[0].isClosed = true
    #expect(placed(spec)["hv1"] == nil)
    spec.nodes[6].hypervisor = "hv1"
    #expect(placed(spec)["hv1"] == ["lxb003"])
  }

  @Test func unpinnedMastersAvoidTheHypervisorOfAPinnedMaster() {
    var spec = Samples.spec(on: 3)
    spec.nodes[3].hypervisor = "hv1"
    #expect(placed(spec)["hv1"]?.filter { $0.hasPrefix("lxzk") } == ["lxzk03"])
  }

  @Test func hypervisorWithoutFreeMemoryGetsNoMoreVMs() {
    var spec = Samples.spec(on: 2)
    spec.nodes[0].size.memory = .gibibytes(100)
    let hosts = placed(spec)
    #expect(hosts["hv1"]?.contains("lxcm02") != hosts["hv2"]?.contains("lxcm02"))
    let big = hosts.first { $0.value.contains("lxcm02") }?.value.count ?? 0
    #expect(big <= 4)
  }

  @Test func placementSaysWhetherQuorumAndAgentsSurviveTheLossOfOneHypervisor() {
    func survival(_ count: Int, room: Int64 = 128) -> String? {
      let spec = Samples.spec(on: count)
      let rooms = Dictionary(
        uniqueKeysWithValues: spec.hypervisors.map { ($0.name, ByteCount.gibibytes(room)) })
      return Placement(spec, fixedHypervisors: [:], room: rooms).survival(of: spec)
    }
    #expect(survival(1) == nil)
    #expect(
      survival(2)
        == "If one host fails: the quorum is lost if it is hv1; its agents fit on the other hosts.")
    #expect(
      survival(3) == "If one host fails: the quorum holds; its agents fit on the other hosts.")
    #expect(
      survival(3, room: 20)
        == "If one host fails: the quorum holds; its agents do not fit on the other hosts."
    )
  }

  @Test func planRefusesAMajorityOfMastersOnOneOfThreeHypervisors() {
    var wanted = Samples.wanted(Samples.spec(on: 3))
    for index in 1...2 { wanted.spec.nodes[index].hypervisor = "hv2" }
    let plan = Planner(wanted, observed: Samples.empty(on: 3)).plan()
    #expect(plan.refusals.map(\.subject) == ["hypervisor hv2"])
    #expect(plan.refusals.first?.observed.hasPrefix("2 of 3") == true)
  }

  @Test func planRefusesANodeWithVMsOnTwoHypervisors() {
    let wanted = Samples.wanted(Samples.spec(on: 2))
    var observed = Samples.empty(on: 2)
    let node = wanted.spec.nodes[4]
    let domain = Blueprint(wanted).domain(node, on: wanted.spec.hypervisors[0], usesKVM: true)
    for name in ["hv1", "hv2"] {
      var record = DomainRecord(
        name: domain.name, uuid: domain.uuid, state: .running, metadata: domain.metadata)
      record.hypervisor = name
      observed.hypervisors[name]?.domains = [record]
    }
    let plan = Planner(wanted, observed: observed).plan()
    #expect(plan.refusals.first?.summary == "has more than one VM")
  }

  @Test func planCreatesAPoolAndBaseImageOnEachHypervisor() {
    let wanted = Samples.wanted(Samples.spec(on: 3))
    let plan = Planner(wanted, observed: Samples.empty(on: 3)).plan()
    #expect(plan.refusals.isEmpty)
    for kind in [StepKind.pool, .baseImage] {
      let steps = plan.steps.filter { $0.id.kind == kind }
      #expect(Set(steps.compactMap(\.id.hypervisor)) == ["hv1", "hv2", "hv3"])
    }
    for step in plan.steps where step.id.kind == .machine {
      let place = step.id.node.flatMap { plan.placement?[$0] }
      #expect(step.requires.filter { $0.kind == .baseImage }.map(\.hypervisor) == [place])
    }
  }

  @Test func placementSpreadsVMsByHypervisorWeightAndNeverExceedsCapacity() {
    var spec = Samples.cluster(of: 12)
    spec.spread(over: 2)
    spec.hypervisors[1].weight = 2
    #expect(placed(spec).mapValues(\.count) == ["hv1": 4, "hv2": 8])
    spec.hypervisors[1].capacity = .gibibytes(16)
    #expect(placed(spec)["hv2"]?.count == 2)
    spec.hypervisors[0].capacity = .gibibytes(16)
    let plan = Planner(Samples.wanted(spec), observed: Samples.empty(on: 2)).plan()
    #expect(plan.refusals.contains { $0.summary == "VM memory exceeds the configured capacity" })
  }

  @Test func availableMemoryIsTotalMinusUnmanagedVMsRegardlessOfFreeMemory() {
    var host = Samples.empty.only.host
    host.memory = .gibibytes(64)
    host.freeMemory = .gibibytes(1)
    var other = DomainRecord(name: "other", uuid: "1", state: .running, metadata: nil)
    other.unmanagedDomainMemory = .gibibytes(24)
    let own = Samples.complete().domains
    #expect(
      Placement.room(for: Samples.spec, on: ["": host], own + [other]) == ["": .gibibytes(40)])
  }

  @Test func twoMastersMayShareAHypervisorWhenOneOfThreeHypervisorsAcceptsNoNewVMs() {
    var wanted = Samples.wanted(Samples.spec(on: 3))
    wanted.spec.hypervisors[1].isClosed = true
    let plan = Planner(wanted, observed: Samples.empty(on: 3)).plan()
    #expect(plan.refusals.isEmpty)
    let lines = PlanResult(wanted.spec, plan).lines
    #expect(lines.contains("lxzk02  master  10.1.1.50  on hv3 (fewest masters)"))
    #expect(lines.contains { $0.contains("the quorum is lost if it is hv1") })
  }
}
