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
    // The plan has 3 shared steps, 4 on each of the 7 nodes (machine, reachable, time,
    // prerequisites), 5 on each of the 6 masters and agents (ip-detect, fetch, preflight, stage,
    // install), 3 more on the bootstrap node, the quorum check, 3 waits for agents to join, the
    // health check and a test task.
    #expect(plan.steps.count == 70)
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
    for index in 4...6 { kept.only.domains[index].metadata?.pending = [.installation] }
    #expect(followers(plan(kept)) == 0)
    kept.only.domains[6].metadata?.keptSerials = ["data"]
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

  /// A master stays unverified when a run is killed after it installs the last master and before it
  /// verifies the ZooKeeper quorum.
  @Test func quorumVerificationIsPlannedWhileAnyMasterHasNotPassedIt() {
    var observed = Samples.complete()
    #expect(step(plan(observed), .quorum) == nil)
    observed.only.domains[2].metadata?.awaitsQuorumVerification = true
    #expect(plan(observed).steps.map(\.id.kind) == [.quorum, .health])
  }

  /// The masters count as a ZooKeeper ensemble unless their VM metadata shows with certainty that
  /// their quorum was never verified.
  @Test func mastersAreAssumedToHaveHadAQuorumUnlessAllAreMarkedAsNeverVerified() {
    let blueprint = Blueprint(Samples.wanted())
    var domains = Samples.complete().domains
    #expect(blueprint.mayHaveFormedEnsemble(among: domains, volumes: []))
    for index in 1...3 { domains[index].metadata?.awaitsQuorumVerification = true }
    #expect(!blueprint.mayHaveFormedEnsemble(among: domains, volumes: []))
    domains[3].metadata?.awaitsQuorumVerification = false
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
    #expect(plan.steps.map(\.id.description) == ["start lxb002", "reachable lxb002", "health"])
    #expect(plan.steps[0].reason == "VM is shut off")
    observed.only.domains[5].metadata?.pending = [.installation]
    #expect(step(self.plan(observed), .machine, "lxb002") != nil)
    #expect(step(self.plan(observed), .installAgent, "lxb002") != nil)
  }

  /// A power cut during the first boot leaves partially written files. Only a VM that never
  /// responded is recreated.
  @Test(arguments: [DomainRecord.State.shutoff, .crashed])
  func vmInterruptedDuringItsFirstBootIsRecreated(_ state: DomainRecord.State) throws {
    var observed = Samples.complete()
    observed.only.domains[5].state = state
    observed.only.domains[5].metadata?.hasCompletedFirstBoot = false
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
    observed.only.domains[5].metadata?.hasCompletedFirstBoot = false
    let plan = self.plan(observed)
    #expect(plan.steps.map(\.id) == [StepID(.reachable, Samples.name("lxb002")), StepID(.health)])
  }

  @Test func planWaitsForAnUnreachableNodeInsteadOfRecreatingItsVM() throws {
    let error = ForgeError(.unreachable, "connection refused", disposition: .retry)
    let plan = self.plan(
      Samples.complete { $0.name == Samples.name("lxzk02") ? .unreachable(error) : nil })
    #expect(try #require(step(plan, .reachable, "lxzk02")).reason.contains("connection refused"))
    #expect(step(plan, .machine, "lxzk02") == nil)
    #expect(plan.refusals.isEmpty)
    #expect(!plan.hasChanges)
    let text = PlanText(Samples.spec, plan).lines.joined(separator: "\n")
    #expect(text.contains("? unreachable     connection refused"))
    #expect(text.hasSuffix("No changes on reachable nodes. Unreachable: lxzk02."))
    #expect(PlanRecord(Samples.spec, plan).unseen == ["lxzk02"])
  }
}

@Suite(.limited(.cpu)) struct RefusalTests {
  private func refusals(
    _ observed: ObservedCluster, wanted: WantedCluster = Samples.wanted()
  ) -> [String] {
    Planner(wanted, observed: observed).plan().refusals.map(\.description)
  }

  @Test func planRefusesAnUnmanagedDomainWithANodesName() {
    var observed = Samples.empty
    observed.only.domains = [
      DomainRecord(name: "dcos_gsi-lxb001", uuid: "x", state: .running, metadata: nil)
    ]
    #expect(refusals(observed).count == 1)
    #expect(refusals(observed).first?.contains("not managed by this cluster") == true)
  }

  @Test func planRefusesAVMThatHasANodesUUIDButIsMarkedAsBelongingToAnotherCluster() {
    var observed = Samples.complete()
    observed.only.domains[0].metadata?.cluster = "other"
    #expect(refusals(observed).count == 1)
  }

  @Test func planRefusesAVMWhoseDiskIsLargerThanTheClusterFileSpecifies() {
    var spec = Samples.spec
    spec.nodes[1].size.disk = .gibibytes(16)
    #expect(
      refusals(Samples.complete(), wanted: Samples.wanted(spec)).first?.contains("lxzk01") == true)
  }

  @Test func planRefusesUnmanagedNetworksWithTheSameNameOrOverlappingAddresses() {
    var observed = Samples.empty
    observed.only.networks = [
      NetworkRecord(name: "dcosforge", uuid: "x", isActive: false, cidr: nil, hosts: []),
      NetworkRecord(
        name: "default", uuid: "y", isActive: true, cidr: IPv4Network("10.0.0.0/8"), hosts: []),
      NetworkRecord(
        name: "fine", uuid: "z", isActive: true, cidr: IPv4Network("10.1.2.0/24"), hosts: []),
    ]
    #expect(refusals(observed).count == 2)
  }

  @Test func planRefusesARiskyParameterChangeOnInstalledNodes() {
    var wanted = Samples.wanted()
    let observed = Samples.complete(wanted)
    wanted.genconf = wanted.genconf.with(config: wanted.genconf.config + Array("x: y\n".utf8))
    let found = refusals(observed, wanted: wanted)
    #expect(found.count == 1)
    #expect(found.first?.contains("is risky to apply to running nodes") == true)
    #expect(found.first?.contains("x: nothing → y") == true)
  }

  /// The installed nodes record their own configuration, so the bootstrap node may be off or new.
  @Test func planDetectsAChangedDCOSParameterWhileTheBootstrapNodeIsUnavailable() {
    var wanted = Samples.wanted()
    var observed = Samples.complete(wanted)
    observed.nodes[Samples.name("lxcm02")] = nil
    #expect(refusals(observed, wanted: wanted).isEmpty)
    wanted.genconf = wanted.genconf.with(config: wanted.genconf.config + Array("x: y\n".utf8))
    #expect(refusals(observed, wanted: wanted).count == 1)
    observed.only.domains.removeFirst()
    let found = refusals(observed, wanted: wanted)
    #expect(found.count == 1 && found[0].contains("x: nothing → y"))
  }

  @Test func planRefusesANodeWithAPartialDCOSInstallation() {
    let observed = Samples.complete { node in
      guard node.name == Samples.name("lxb001") else { return nil }
      var facts = Samples.goodFacts(node, generated: "")
      facts.dcos = .broken("no active link")
      return .facts(facts)
    }
    #expect(refusals(observed).first?.contains("partial DC/OS installation") == true)
  }

  @Test func planRefusesInsufficientMemoryUnlessOvercommitIsAllowed() {
    var observed = Samples.empty
    observed.only.host.freeMemory = .gibibytes(55)
    #expect(refusals(observed).first?.contains("needs 56.0 GiB, 55.0 GiB free") == true)
    observed.only.host.freeMemory = .gibibytes(56)
    #expect(refusals(observed).isEmpty)
    var spec = Samples.spec
    spec.hypervisors[0].allowsOvercommit = true
    observed.only.host.freeMemory = .gibibytes(1)
    #expect(refusals(observed, wanted: Samples.wanted(spec)).isEmpty)
  }

  /// The majority must be computed from the real ensemble, not from the masters that remain in the
  /// cluster file.
  @Test func wipeIsRefusedWhileAMasterIsMissingFromTheClusterFile() {
    let observed = Samples.complete()
    var wanted = Samples.wanted()
    wanted.spec.nodes.removeAll { $0.name == Samples.name("lxzk03") }
    let planner = Planner(
      wanted, observed: observed, wiped: [Samples.name("lxzk02")], rejoins: false)
    let found = planner.plan().refusals
    #expect(found.map(\.subject) == ["lxzk03"])
    #expect(found.first?.summary.contains("cannot be removed from a live cluster") == true)
  }

  @Test func planAcceptsAHostWithLittleFreeMemoryWhenAllVMsAreAlreadyRunning() {
    var observed = Samples.complete()
    observed.only.host.freeMemory = .gibibytes(1)
    #expect(refusals(observed).isEmpty)
  }
}

@Suite(.limited(.cpu)) struct BlueprintTests {
  @Test func domainAndNetworkUUIDsStayTheSameWhenAVMIsResized() throws {
    let one = Blueprint(Samples.wanted())
    var spec = Samples.spec
    spec.nodes[0].size.vcpus = 4
    let other = Blueprint(Samples.wanted(spec))
    #expect(one.network?.uuid == other.network?.uuid)
    let uuid = one.domain(Samples.spec.nodes[0], on: HypervisorSpec(), usesKVM: true).uuid
    #expect(uuid == other.domain(spec.nodes[0], on: HypervisorSpec(), usesKVM: false).uuid)
    #expect(uuid.count == 36)
    #expect(Array(uuid)[14] == "8")
    #expect(
      MachineChange.changes(
        from: one.metadata(Samples.spec.nodes[0]), to: other.metadata(spec.nodes[0])
      ).map(\.description) == ["vcpus: 2 → 4"])
  }

  /// The default DNS domain is not stored in a VM's metadata, so that VMs whose metadata lacks the
  /// field show no change.
  @Test func changingTheDNSDomainRequiresANewCluster() throws {
    let node = Samples.spec.nodes[1]
    let made = Blueprint(Samples.wanted()).metadata(node)
    #expect(made.parts[.domain] == nil)
    var spec = Samples.spec
    func changes() -> [MachineChange] {
      MachineChange.changes(from: made, to: Blueprint(Samples.wanted(spec)).metadata(node))
    }
    spec.network.domain = "dcos-gsi.internal"
    #expect(changes() == [])
    spec.network.domain = "dc1.example.com"
    #expect(changes().map(\.description) == ["domain: nothing → dc1.example.com"])
    #expect(changes().map(\.need) == [.scratch])
    let other = Blueprint(Samples.wanted(spec))
    #expect(other.layer(node) != Blueprint(Samples.wanted()).layer(node))
  }

  /// The VM's metadata contains the whole host key, but a plan shows only fingerprints.
  @Test func planShowsAChangedSSHHostKeyAsFingerprints() throws {
    let node = Samples.spec.nodes[0]
    var wanted = Samples.wanted()
    let made = Blueprint(wanted).metadata(node)
    let keys = (0..<2).map { [UInt8](repeating: UInt8(9 * $0), count: 32) }
    #expect(made.parts[.hostKey] == HostKey.line(of: keys[0]))
    wanted.keys.hosts[node.name]?.key.publicBytes = keys[1]
    let changes = MachineChange.changes(from: made, to: Blueprint(wanted).metadata(node))
    #expect(
      changes.map(\.description) == [
        "host-key: \(HostKey.fingerprint(of: keys[0])) → \(HostKey.fingerprint(of: keys[1]))"
      ])
    #expect(changes.map(\.need) == [.keys])
  }

  @Test func changingIPDetectAnotherGenconfFileOrTheDCOSVersionChangesTheRecordedGenconfInputs() {
    let wanted = Samples.wanted()
    let base = Blueprint(wanted).generation.inputs
    var changed = wanted
    changed.genconf.ipDetect += "#"
    #expect(Blueprint(changed).generation.inputs != base)
    changed = wanted
    changed.genconf.others["license.txt"] = []
    #expect(Blueprint(changed).generation.inputs != base)
    changed = wanted
    changed.spec.dcos.version = DCOSVersion(1, 11, 3)
    #expect(Blueprint(changed).generation.inputs != base)
  }

  @Test(
    arguments: [
      (false, true, nil, false), (true, false, nil, false), (true, true, nil, true),
      (false, true, "S1", true),
    ] as [(Bool, Bool, String?, Bool)])
  func wipeDrainsOnlyAnAgentThatMayHaveRegistered(
    hasCompletedFirstBoot: Bool, hadQuorum: Bool, id: String?, isDrained: Bool
  ) {
    var wanted = Samples.wanted()
    let agent = Samples.name("lxb001")
    var observed = Samples.complete(wanted).recordingWipe(of: [agent])
    wanted.keys.hosts[agent]?.generation = 2
    for master in 1...3 {
      observed.only.domains[master].metadata?.awaitsQuorumVerification = !hadQuorum
    }
    observed.only.domains[4].metadata?.pending.insert(.installation)
    observed.only.domains[4].metadata?.hasCompletedFirstBoot = hasCompletedFirstBoot
    observed.only.domains[4].metadata?.agentID = id
    let steps = Planner(wanted, observed: observed, wiped: [agent]).plan().steps.map(\.id)
    #expect(steps.contains(StepID(.remove, agent)))
    #expect(steps.contains(StepID(.drain, agent)) == isDrained)
  }

  /// `--force` does not extend to another node's unfinished wipe. The test also checks that the
  /// quorum is checked after the agents are drained.
  @Test func forcedWipeSkipsTheDrainAndTheQuorumCheckOnlyForTheNamedNodes() {
    var wanted = Samples.wanted()
    let agent = Samples.name("lxb001")
    let master = Samples.name("lxzk02")
    let observed = Samples.complete(wanted).recordingWipe(of: [agent, master])
    for name in [agent, master] { wanted.keys.hosts[name]?.generation = 2 }
    func steps(drains: Bool, _ wiping: NodeName) -> [PlannedStep] {
      Planner(wanted, observed: observed, wiped: [wiping], force: !drains).plan().steps
    }
    let forced = steps(drains: false, agent)
    #expect(!forced.contains { $0.id == StepID(.drain, agent) })
    #expect(forced.contains { $0.id == StepID(.quorumGuard, master) })
    let forcedMaster = steps(drains: false, master)
    #expect(forcedMaster.contains { $0.id == StepID(.drain, agent) })
    #expect(
      forcedMaster.first { $0.id == StepID(.remove, master) }?.requires
        .contains(StepID(.drain, agent)) == true, "the master may be the leader")
    let orderly = steps(drains: true, agent)
    #expect(
      orderly.first { $0.id == StepID(.quorumGuard, master) }?.requires
        .contains(StepID(.drain, agent)) == true)
  }

  @Test(arguments: ["/mnt/vms", "/mnt//vms/", "/mnt/x/../vms/."])
  func existingPoolKeepsItsPathWhenTheConfiguredPathIsEquivalent(_ path: String) {
    let identity = ClusterIdentity(Samples.spec)
    let pool = PoolRecord(
      name: identity.poolName, uuid: identity.poolUUID, isActive: false, path: "/mnt/./vms")
    var host = HypervisorSpec()
    host.poolPath = path
    #expect(identity.pool(on: host, pools: [pool]).path == pool.path)
    host.poolPath = path + "/other"
    #expect(identity.pool(on: host, pools: [pool]).path == host.poolPath)
  }

  @Test func changedTimeServersAreAppliedToRunningNodes() {
    let wanted = Samples.wanted()
    let observed = Samples.complete(wanted) { node in
      var facts = Samples.goodFacts(node, generated: Blueprint(wanted).generation.inputs)
      facts.isTimeSet = node.name.description != "lxzk02"
      return .facts(facts)
    }
    let steps = Planner(wanted, observed: observed).plan().steps.filter { $0.id.kind != .health }
    #expect(steps.map(\.id) == [StepID(.time, Samples.name("lxzk02"))])
    #expect(steps.first?.reason.contains("time.servers") == true)
  }
}
