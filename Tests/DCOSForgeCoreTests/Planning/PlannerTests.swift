import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct PlannerTests {
  private func plan(
    _ observed: ObservedCluster, wanted: WantedCluster = Samples.wanted()
  ) -> Plan {
    Planner(wanted, observed: observed).plan()
  }

  private func step(_ plan: Plan, _ kind: StepKind, _ node: String? = nil) -> PlannedStep? {
    plan.steps.first { $0.id == StepID(kind, node.map(Samples.name)) }
  }

  /// Returns all steps that `id` requires, directly or transitively.
  private func requirements(_ id: StepID, in plan: Plan) -> Set<StepID> {
    var found: Set<StepID> = []
    var open = [id]
    while let next = open.popLast() {
      for required in plan.steps.first(where: { $0.id == next })?.requires ?? []
      where found.insert(required).inserted { open.append(required) }
    }
    return found
  }

  @Test func importedClustersTimeServerAllowsClientsFromASubnetThatCoversAllNodes() {
    var wanted = Samples.wanted()
    wanted.spec.imported = ImportedSpec(clusterID: "a")
    wanted.spec.time.servers = [.bootstrap]
    wanted.spec.nodes[6].address = Samples.address("10.1.6.1")
    let settings = Blueprint(wanted).timeSettings(wanted.spec.nodes[0])
    #expect(settings.clientNetwork == IPv4Network("10.1.0.0/21"))
  }

  @Test func planForAnEmptyHypervisorContainsAllStepsToCreateAndInstallTheCluster() {
    let plan = self.plan(Samples.empty)
    #expect(plan.refusals.isEmpty)
    #expect(plan.hasChanges)
    // The plan has 3 shared steps, 5 on each of the 7 nodes (machine, reachable, time,
    // prerequisites, filter), 5 on each of the 6 masters and agents (ip-detect, fetch, preflight,
    // stage, install), 3 more on the bootstrap node, the quorum check, 3 waits for agents to join,
    // the health check and a trial task.
    #expect(plan.steps.count == 77)
  }

  @Test func planForAHealthyClusterContainsOnlyTheHealthCheck() {
    let plan = self.plan(Samples.complete())
    #expect(plan.steps.map(\.id) == [StepID(.health)])
    #expect(!plan.hasChanges)
    #expect(plan.refusals.isEmpty)
  }

  @Test func everyAgentInstallationRequiresTheQuorumAndEveryMaster() {
    let plan = self.plan(Samples.empty)
    for agent in ["lxb001", "lxb002", "lxb003"] {
      let before = requirements(StepID(.installAgent, Samples.name(agent)), in: plan)
      #expect(before.contains(StepID(.quorum)))
      for master in ["lxzk01", "lxzk02", "lxzk03"] {
        #expect(before.contains(StepID(.installMaster, Samples.name(master))))
      }
    }
  }

  @Test func masterInstallationsWaitForPreflightButNotForTheQuorumOrEachOther() {
    let plan = self.plan(Samples.empty)
    for step in plan.steps where step.id.kind == .installMaster {
      #expect(!requirements(step.id, in: plan).contains(StepID(.quorum)))
      #expect(!step.requires.contains { $0.kind == .installMaster })
      #expect(step.requires.filter { $0.kind == .preflight }.count == 3)
      #expect(step.after.isEmpty)
    }
  }

  @Test func canaryAgentIsInstalledFirstUnlessThereAreOnlyAFewAgentsAllOnNewVMs() {
    func followers(_ plan: Plan) -> Int {
      plan.steps.count {
        $0.id.kind == .installAgent && $0.requires.contains(StepID(.join, Samples.name("lxb001")))
      }
    }
    var spec = Samples.spec
    for number in 4...6 {
      #expect(followers(plan(Samples.empty, wanted: Samples.wanted(spec))) == 0)
      spec.nodes.append(
        NodeSpec(
          name: Samples.name("lxb00\(number)"), role: .agent,
          address: Samples.address("10.1.1.10\(number)")))
    }
    #expect(followers(plan(Samples.empty, wanted: Samples.wanted(spec))) == 5)
    spec = Samples.spec
    spec.nodes[6].existing = ExistingMachine(hostKey: [])
    #expect(followers(plan(Samples.empty, wanted: Samples.wanted(spec))) == 2)
    var kept = Samples.complete { $0.role.isAgent ? .notRunning : nil }
    for index in 4...6 { kept.only.domains[index].metadata?.reset(to: .installing) }
    #expect(followers(plan(kept)) == 0)
    kept.only.domains[6].metadata?.reset(to: .installing, keptSerials: ["data"])
    #expect(followers(plan(kept)) == 2)
  }

  @Test func publicAgentsAreInstalledAfterPrivateAgentsJoin() throws {
    var spec = Samples.spec
    spec.nodes[4].role = .publicAgent
    let plan = self.plan(Samples.empty, wanted: Samples.wanted(spec))
    let first = try #require(step(plan, .installAgent, "lxb001"))
    #expect(
      first.after == [StepID(.join, Samples.name("lxb002")), StepID(.join, Samples.name("lxb003"))])
    #expect(try #require(step(plan, .installAgent, "lxb002")).requires.contains(StepID(.quorum)))
  }

  @Test func planForANewAgentCoversOnlyThatAgentAndTheQuorumVerification() {
    let plan = self.plan(
      Samples.complete { node in
        node.name == Samples.name("lxb003")
          ? .facts(
            FactsReport(
              hostname: "lxb003", prerequisites: [],
              clock: .init(isSynchronised: true, errorMilliseconds: 0, source: ""),
              isTimeSet: true, dcos: .absent))
          : nil
      })
    let nodes = Set(plan.steps.compactMap(\.id.node))
    #expect(nodes == [Samples.name("lxb003")])
    #expect(step(plan, .quorum) != nil)
    #expect(step(plan, .machine, "lxb003") == nil)
  }

  /// A run can be killed between installing the last master and verifying the quorum.
  @Test func quorumVerificationIsPlannedWhileAnyMasterHasNotPassedIt() {
    var observed = Samples.complete()
    #expect(step(plan(observed), .quorum) == nil)
    observed.only.domains[2].metadata?.reset(marks: [.quorum])
    #expect(plan(observed).steps.map(\.id.kind) == [.quorum, .health])
  }

  @Test func mastersAreAssumedToHaveHadAQuorumUnlessAllAreMarkedAsNeverVerified() {
    let blueprint = Blueprint(Samples.wanted())
    var domains = Samples.complete().domains
    #expect(blueprint.mayHaveFormedEnsemble(among: domains, volumes: []))
    for index in 1...3 { domains[index].metadata?.reset(marks: [.quorum]) }
    #expect(!blueprint.mayHaveFormedEnsemble(among: domains, volumes: []))
    domains[3].metadata?.record(.quorumVerified)
    #expect(blueprint.mayHaveFormedEnsemble(among: domains, volumes: []))
    domains.remove(at: 3)
    #expect(!blueprint.mayHaveFormedEnsemble(among: domains, volumes: Samples.volumes("lxb001")))
    #expect(blueprint.mayHaveFormedEnsemble(among: domains, volumes: Samples.volumes("lxzk03")))
    #expect(blueprint.mayHaveFormedEnsemble(among: domains, volumes: nil), "the pool does not run")
  }

  @Test func everyStepIsListedAfterItsDependencies() {
    let plan = self.plan(Samples.empty)
    var seen: Set<StepID> = []
    for step in plan.steps {
      #expect(Set(step.requires + step.after).isSubset(of: seen), "\(step.id)")
      seen.insert(step.id)
    }
  }

  @Test(arguments: Stage.allCases) func planLimitedToAPhaseContainsNoStepsOfLaterPhases(
    _ stage: Stage
  ) {
    let cut = plan(Samples.empty).until(stage)
    #expect(cut.steps.allSatisfy { $0.id.kind.stage <= stage })
    #expect(cut.steps.contains { $0.id.kind.stage == stage })
  }

  @Test func planStartsAStoppedVMAndWaitsUntilItIsReachable() throws {
    var observed = Samples.complete()
    observed.only.domains[5].state = .shutoff
    observed.nodes[Samples.name("lxb002")] = nil
    let plan = self.plan(observed)
    #expect(
      plan.steps.map(\.id.description) == [
        "start lxb002", "reachable lxb002", "filter lxb002", "health",
      ])
    #expect(plan.steps[0].reason == "VM is shut off")
    observed.only.domains[5].metadata?.reset(to: .installing)
    #expect(step(self.plan(observed), .machine, "lxb002") != nil)
    #expect(step(self.plan(observed), .installAgent, "lxb002") != nil)
  }

  /// A power cut during the first boot leaves partially written files. Only a VM that never
  /// responded is recreated.
  @Test(arguments: [DomainRecord.State.shutoff, .crashed])
  func vmInterruptedDuringItsFirstBootIsRecreated(_ state: DomainRecord.State) throws {
    var observed = Samples.complete()
    observed.only.domains[5].state = state
    observed.only.domains[5].metadata?.reset(to: .firstBoot)
    observed.nodes[Samples.name("lxb002")] = nil
    let disk = observed.only.domains[5].diskName
    observed.only.poolContents?.volumes.removeAll { Blueprint.isBaseImage($0) || $0 == disk }
    let plan = self.plan(observed)
    let machine = try #require(step(plan, .machine, "lxb002"))
    #expect(machine.reason == "first boot was interrupted")
    #expect(machine.requires.contains(StepID(.baseImage)) && plan.refusals.isEmpty)
    #expect(step(plan, .reachable, "lxb002") != nil && step(plan, .remove, "lxb002") == nil)
  }

  /// Without metadata saying that the VM was once reachable, a later power cut would look like an
  /// interrupted first boot. The VM would then be recreated, and the installation lost.
  @Test func planWaitsForSSHOnAnInstalledVMWhoseFirstBootIsNotMarkedAsComplete() throws {
    var observed = Samples.complete()
    observed.only.domains[5].metadata?.reset(to: .firstBoot)
    let plan = self.plan(observed)
    #expect(plan.steps.map(\.id.description) == ["reachable lxb002", "health", "trial"])
  }

  @Test func planWaitsForAnUnreachableNodeInsteadOfRecreatingItsVM() throws {
    let error = ForgeError(.unreachable, "connection refused", disposition: .retry)
    let plan = self.plan(
      Samples.complete { $0.name == Samples.name("lxzk02") ? .unreachable(error) : nil })
    #expect(try #require(step(plan, .reachable, "lxzk02")).reason.contains("connection refused"))
    #expect(step(plan, .machine, "lxzk02") == nil)
    #expect(plan.refusals.isEmpty)
    #expect(!plan.hasChanges)
    let text = PlanResult(Samples.spec, plan).lines.joined(separator: "\n")
    #expect(text.contains("? unreachable     connection refused"))
    #expect(text.hasSuffix("No changes on reachable nodes. Unreachable: lxzk02."))
    #expect(PlanRecord(Samples.spec, plan).unseen == ["lxzk02"])
  }
}
