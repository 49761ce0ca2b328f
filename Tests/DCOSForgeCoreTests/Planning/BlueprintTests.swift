import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples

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

  /// The default domain is not stored, so that VMs whose metadata lacks the field show no change.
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
    var observed = Samples.complete(wanted)
    observed.only.domains[4].metadata?.reset(to: hasCompletedFirstBoot ? .installing : .firstBoot)
    observed = observed.recordingWipe(of: [agent])
    wanted.keys.hosts[agent]?.generation = 2
    for master in 1...3 {
      observed.only.domains[master].metadata?.reset(marks: hadQuorum ? [] : [.quorum])
    }
    observed.only.domains[4].metadata?.agentID = id
    let steps = Planner(wanted, observed: observed, wiped: [agent]).plan().steps.map(\.id)
    #expect(steps.contains(StepID(.remove, agent)))
    #expect(steps.contains(StepID(.drain, agent)) == isDrained)
  }

  /// `--force` does not extend to another node's unfinished wipe. The quorum check follows the
  /// drain.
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
