import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of `up` after edits to the cluster file, and of `destroy`.
@Suite(.limited(.cpu)) struct ChangeTests {
  @Test func upRetiresAnAgentRemovedFromTheClusterFileAfterAllOtherChanges() throws {
    var bench = try Bench.installed()
    bench.spec.nodes.removeAll { $0.name == Samples.name("lxb003") }
    let report = try bench.up(yes: true)
    #expect(report.status == .success)
    let changing = report.records.filter { $0.step.changes }.map(\.step.id)
    #expect(changing.suffix(2) == [StepID(.retire, Samples.name("lxb003")), StepID(.pruneFilters)])
    #expect(bench.cluster.state.domains.values.count == 6)
    #expect(try !bench.up().plan.hasChanges)
  }

  @Test func addingAnAgentChangesNoOtherNode() throws {
    var spec = Samples.spec
    spec.nodes.removeLast()
    var bench = try Bench.installed(spec)
    bench.spec = Samples.spec
    let report = try bench.up()
    #expect(report.status == .success)
    let nodes = Set(report.plan.steps.filter(\.changes).compactMap(\.id.node))
    #expect(nodes == [Samples.name("lxb003")])
  }

  @Test func upRefusesToRemoveAMaster() throws {
    var bench = try Bench.installed()
    let before = bench.cluster.state.changes
    bench.spec.nodes.removeAll { $0.name == Samples.name("lxzk03") }
    expectError(.refused, "a master node cannot be removed from a live cluster") { try bench.up() }
    #expect(bench.cluster.state.changes == before)
  }

  @Test(arguments: [
    (
      MachineSize(memory: .gibibytes(12), vcpus: 2, disk: .gibibytes(50)),
      "disk: 60GiB → 50GiB needs a reimage"
    ),
    (
      MachineSize(memory: .gibibytes(8), vcpus: 2, disk: .gibibytes(40)),
      "a disk cannot shrink"
    ),
  ])
  func upRefusesToShrinkADiskUntilTheNodeIsWiped(_ size: MachineSize, _ text: String) throws {
    var bench = try Bench.installed()
    bench.spec.nodes[4].size = size
    do {
      try bench.up()
      Issue.record("was not refused")
    } catch let error as ForgeError {
      #expect(error.category == .refused)
      #expect(error.observed.contains(text), "\(error.observed)")
    }
    // A wipe recreates the node with the size given in the cluster file.
    #expect(try bench.wipe(["lxb001"], rejoins: true).status == .success)
    #expect(try !bench.up().plan.hasChanges)
  }

  @Test func planRefusesAChangedMACAddressOfAMasterUntilThatMasterIsWiped() throws {
    var bench = try Bench.installed()
    bench.spec.nodes[1].mac = MACAddress(for: Samples.address("10.1.1.200"))
    #expect(try bench.plan().refusals.first?.observed.contains("needs a reimage") == true)
    #expect(try bench.wipe(["lxzk01"], rejoins: true).status == .success)
    #expect(try !bench.plan().hasChanges)
  }

  @Test func upStartsAStoppedVMWithItsNewMemorySize() throws {
    var bench = try Bench.installed()
    bench.cluster.powerOff(Samples.name("lxb001"))
    bench.spec.nodes[4].size.memory = .gibibytes(12)
    #expect(try bench.up().status == .success)
    #expect(try bench.metadata("lxb001").parts[.memory] == "12GiB")
  }

  @Test func destroyKeepsUnmanagedDomainsAndOptionallyTheBaseImageAndRemovesTheRest() throws {
    let bench = Bench(seed: 36)
    let foreign = DomainRecord(name: "foreign", uuid: "f", state: .running, metadata: nil)
    bench.cluster.plantForeign(domain: foreign)
    try bench.up()
    try bench.destroy(keepingImage: true)
    var state = bench.cluster.state
    #expect(state.domains.values.map(\.record) == [foreign])
    #expect(state.networks.isEmpty)
    #expect(bench.volumes.allSatisfy(Blueprint.isBaseImage))
    #expect(bench.volumes.count == 1)
    try bench.destroy()
    state = bench.cluster.state
    #expect(state.pools.isEmpty)
    #expect(state.domains.values.map(\.record) == [foreign])
    try bench.destroy()
  }

  @Test(arguments: [true, false])
  func destroyRefusesToDeleteAPoolThatContainsUnmanagedVolumes(poolRuns: Bool) throws {
    let bench = try Bench.installed()
    let pool = Blueprint(bench.wanted).identity.pool(on: HypervisorSpec())
    _ = try Simulation.run(on: bench.cluster) { cluster in
      try await cluster.hypervisor.createVolume(
        VolumeDefinition(name: "backup.qcow2", capacity: .gibibytes(1), format: .qcow2),
        in: pool.name)
    }
    bench.cluster.change { $0.pools[pool.uuid]?.isActive = poolRuns }
    let before = bench.cluster.state.changes
    expectError(.refused, "contains volumes not managed by this cluster") { try bench.destroy() }
    #expect(bench.cluster.state.changes == before + (poolRuns ? 0 : 1))
    try bench.destroy(keepingImage: true)
    let left = bench.volumes
    #expect(left.count == 2)
    #expect(left.contains("backup.qcow2"))
  }

  /// A domain has no readable metadata when a newer dcosforge wrote that metadata, or when it is
  /// someone else's VM with a disk in the cluster's pool.
  @Test func destroyRefusesWhenADomainWithoutMetadataUsesAClusterDisk() throws {
    let bench = try Bench.installed()
    let uuid = ClusterIdentity(bench.spec).domainUUID(Samples.name("lxb001"))
    bench.cluster.change { $0.domains[uuid]?.record.metadata = nil }
    let before = bench.cluster.state.changes
    for keepsImage in [true, false] {
      let error = #expect(throws: ForgeError.self) {
        try bench.destroy(keepingImage: keepsImage)
      }
      #expect(error?.category == .refused && error?.subject == "domain dcos_gsi-lxb001")
    }
    #expect(bench.cluster.state.changes == before)
  }

  @Test func clusterRecognizesItsOwnVolumeNamesButNotSimilarOnes() throws {
    let identity = ClusterIdentity(Samples.spec)
    let layer = "prepared-0123456789abcdef.qcow2"
    let base = "base-\(Samples.sum).qcow2"
    let own = ["lxb001", "a-b"].flatMap {
      identity.volumes(of: Samples.name($0), generation: 12).all
    }
    let ours = own + [own[2] + ".0", own[2] + ".13", layer, base]
    for name in ours { #expect(identity.isManagedVolumeName(name), "\(name)") }
    let copies =
      ours.flatMap { [$0 + ".bak", "old-" + $0] } + own.map { $0.replacing("-12-", with: "-13-") }
    let others = [
      "debian-12.qcow2", "lxb001-1.qcow2", "lxb001.qcow2", "-1.qcow2", "base-x.qcow2",
      "base-\(Samples.sum).bak.qcow2", own[0] + ".0", own[2] + ".x", "",
    ]
    for name in copies + others where !ours.contains(name) {
      #expect(!identity.isManagedVolumeName(name), "\(name)")
    }
    var other = Samples.spec
    other.name = "other"
    #expect(!ClusterIdentity(other).isManagedVolumeName(own[0]))
  }

  @Test func upRedefinesAnUndefinedDomainWithItsExistingDisk() throws {
    let bench = try Bench.installed()
    let node = Samples.name("lxzk02")
    for generation in 1...2 {
      let uuid = ClusterIdentity(bench.spec).domainUUID(node, generation: generation)
      bench.cluster.powerOff(node)
      let seed = Blueprint(bench.wanted).volumes(bench.spec.nodes[2]).seed
      bench.cluster.change {
        $0.domains[uuid] = nil
        // Deleting the cloud-init seed image as well must do no harm, because dcosforge can
        // recreate it.
        if generation == 2 {
          $0.pools[Blueprint(bench.wanted).identity.pool(on: HypervisorSpec()).uuid]?.volumes[
            seed] = nil
        }
      }
      #expect(try bench.up().status == .success)
      #expect(try bench.metadata("lxzk02").generation == generation)
      #expect(try bench.node("lxzk02").boots == 2)
      #expect(
        try !bench.metadata("lxzk02").awaitsQuorumVerification, "its disk belongs to the ensemble")
      if generation == 1 {
        #expect(try bench.wipe(["lxzk02"], rejoins: true).status == .success)
      }
    }
  }

  @Test func upRefusesARenamedAgentWhileItsOldVMStillHasTheAddress() throws {
    var bench = try Bench.installed()
    bench.spec.nodes[6] = NodeSpec(
      name: Samples.name("lxb009"), role: .agent, address: bench.spec.nodes[6].address)
    let before = bench.cluster.state.changes
    expectError(.refused, "address is in use by another VM of the cluster") { try bench.up() }
    #expect(bench.cluster.state.changes == before)
  }

  @Test func planOffersANewVMForANodeWithABrokenPartialInstallation() throws {
    let agent = Samples.name("lxb002")
    let bench = Bench(seed: 37, faults: [.installBreaks(agent)])
    #expect(try bench.up().status == .step)
    let wanted = bench.wanted
    let plan = try Simulation.run(on: bench.cluster) { cluster in
      try await Workflow(Request(), wanted, context: cluster.context()).plan()
    }.value
    #expect(plan.nodesNeedingNewVM == [agent])
    #expect(try bench.wipe(["lxb002"], rejoins: true).status == .success)
  }

  /// A changed SSH user can be applied only by recreating every node.
  @Test func changedSSHUserIsAppliedByWipingNodesOneAtATime() throws {
    var bench = try Bench.installed()
    bench.spec.ssh.user = "centos"
    expectError(.refused, "the VM no longer matches the cluster file") { try bench.up() }
    for node in bench.spec.nodes {
      #expect(try bench.wipe([node.name.description], rejoins: true).status == .success)
    }
    #expect(try !bench.up().plan.hasChanges)
    for node in bench.spec.nodes {
      #expect(try bench.metadata(node.name.description).parts[.login]?.hasPrefix("centos:") == true)
    }
  }

  /// A node that could not rejoin must be refused before the wipe advances its generation.
  @Test func refusedWipeDoesNotIncrementTheNodesGeneration() throws {
    var bench = try Bench.installed()
    bench.spec.nodes[6].role = .publicAgent
    bench.spec.nodes.removeAll { $0.name == Samples.name("lxzk03") }
    expectError(.refused, "a master node cannot be removed from a live cluster") {
      try bench.wipe(["lxb001"], rejoins: true)
    }
    #expect(bench.ring.all.hosts[Samples.name("lxb001")]?.generation == 1)
  }

  @Test func wipeIncrementsTheVMsGenerationEvenIfTheStateDirectoryHasAnOlderValue() throws {
    let bench = try Bench.installed()
    #expect(try bench.wipe(["lxb001"]).status == .success)
    #expect(try bench.wipe(["lxb001"]).status == .success)
    let late = Bench(bench.cluster, spec: bench.spec)
    #expect(try late.wipe(["lxb001"]).status == .success)
    #expect(try late.metadata("lxb001").generation == 4)
  }
}
