import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeGenconf
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeSSH
@testable import ForgeSteps
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// A way to inject a known fault.
enum FaultInjection: Sendable {
  /// Faults for a running simulated cluster, and optionally a line for a node's journal.
  case faults([Fault], journal: (unit: String, text: String)? = nil)
  /// An action on a node's domain, which receives the domain's UUID.
  case domain(@Sendable (any Hypervisor, String) async throws -> Void)
  /// An edit of the observed health data, for faults that the simulation does not model.
  case seen(@Sendable (inout HealthSample) -> Void)
  /// The error that dcosforge would throw on detecting the fault.
  case error(ForgeError)
}

@Suite(.limited(.cpu)) struct KnownFaultTests {
  static let master = Samples.name("lxzk02")
  static let agent = Samples.name("lxb001")

  static func logs(
    _ component: HealthComponent, _ unit: String, _ text: String, on node: NodeName = master
  ) -> FaultInjection {
    .faults([.componentFails(node, component)], journal: (unit, text))
  }

  /// The ways to provoke known faults. Together with `messages.tsv`, they must cover every one.
  static let injections = generalInjections + journalInjections + upgradeInjections

  @Test(arguments: injections.indices)
  func injectedFaultIsMatchedToItsEntryInTheCatalogOfKnownFaults(_ index: Int) throws {
    let (id, plant) = Self.injections[index]
    let found: KnownFault?
    switch plant {
    case .error(let error): found = KnownFaults.of(error)
    case .seen(let alter):
      var sample = HealthSample()
      alter(&sample)
      found = Self.recognised(in: sample.health)
    case .faults(let faults, let journal):
      found = try diagnose { cluster in
        // In a cluster's first minutes, a line that shows a unit waiting for others is no fault.
        if id == "master-waits-for-all" { try await cluster.clock.sleep(for: .seconds(300)) }
        for fault in faults { cluster.plant(fault) }
        if let journal { cluster.log(Self.node(of: faults), unit: journal.unit, journal.text) }
      }
    case .domain(let act):
      let uuid = ClusterIdentity(Samples.spec).domainUUID(
        try #require(Samples.spec.nodes.first { $0.name == Self.agent }))
      found = try diagnose { try await act($0.hypervisor, uuid) }
    }
    #expect(found?.id == id)
  }

  /// Returns the known fault of the root cause, or else of the first component that is not OK.
  private static func recognised(in health: ClusterHealth) -> KnownFault? {
    let parts = health.nodes.flatMap(\.components)
    let cause = health.firstCause.flatMap { health[$0] }
    guard let part = cause ?? parts.first(where: { $0.state != .ok && $0.waitsOn == nil }) else {
      return nil
    }
    return KnownFaults.of(part)
  }

  private static func node(of faults: [Fault]) -> NodeName {
    for case .componentFails(let node, _) in faults { return node }
    return master
  }

  static func diagnosis(of cluster: SimulatedCluster) async -> Diagnosis {
    await Diagnose(
      Samples.spec, keys: Samples.wanted().keys, context: cluster.context(),
      redaction: Redaction()
    ).run()
  }

  func diagnose(
    _ plant: @escaping @Sendable (SimulatedCluster) async throws -> Void
  ) throws -> KnownFault? {
    let cluster = try SimulatedCluster.installed()
    return try Simulation.run(on: cluster) { cluster in
      try await plant(cluster)
      let diagnosis = await Self.diagnosis(of: cluster)
      #expect(diagnosis.health.nodes.contains { $0.state != .ok })
      return diagnosis.fault ?? Self.recognised(in: diagnosis.health)
    }.value
  }

  @Test func everyKnownFaultHasATestCaseAndACompleteDescription() throws {
    let ids = KnownFaults.all.map(\.id)
    #expect(ids.count >= 40 && Set(ids).count == ids.count)
    let planted = Self.injections.map(\.id) + (try Self.messages().map { $0[0] })
    #expect(Set(ids).symmetricDifference(planted) == ["none"])
    for fault in KnownFaults.all {
      #expect(fault.id.allSatisfy { $0.isLowercase || $0.isNumber || $0 == "-" }, "\(fault.id)")
      #expect(
        !fault.recognition.isEmpty && fault.signs.allSatisfy { !$0.texts.isEmpty }, "\(fault.id)")
      for text in [fault.title, fault.cause, fault.fix, fault.source] { #expect(!text.isEmpty) }
      #expect(GenconfParameters.named(fault.id) == nil, "\(fault.id)")
    }
    #expect(KnownFaults.nearest(to: "disk_ful") == "disk-full")
  }

  @Test func healthyClusterAndInternalErrorMatchNoKnownFault() throws {
    #expect(try diagnoseHealthyCluster() == nil)
    #expect(KnownFaults.of(ForgeError(.internalFault, "a checksum is no checksum")) == nil)
  }

  private func diagnoseHealthyCluster() throws -> String? {
    let cluster = try SimulatedCluster.installed()
    return try Simulation.run(on: cluster) { cluster in
      let diagnosis = await Self.diagnosis(of: cluster)
      #expect(diagnosis.health.verdict == .healthy)
      return diagnosis.fault?.id
    }.value
  }
}
