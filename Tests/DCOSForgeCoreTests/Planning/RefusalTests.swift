import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples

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

  /// The majority must be that of the real ensemble, not of the masters left in the cluster file.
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
