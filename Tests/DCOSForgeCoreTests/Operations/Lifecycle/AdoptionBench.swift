import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// A simulated cluster whose nodes accept the operator's SSH key as well as the cluster's.
struct AdoptionBench {
  let cluster: SimulatedCluster
  let operatorKey: KeyPair
  let scratch: Scratch
  let invariants: Invariants
  var spec: ClusterSpec

  /// Creates a bootstrap node, three masters and an agent, or all seven nodes if `isWhole`.
  init(seed: UInt64, isWhole: Bool = false, faults: FaultPlan = .none) throws {
    cluster = SimulatedCluster(seed: seed, faults: faults)
    operatorKey = try KeyPair.generate(comment: "operator")
    scratch = try Scratch()
    spec = Samples.spec
    if !isWhole { spec.nodes.removeAll { $0.name.description > "lxb001" && $0.role == .agent } }
    spec.ssh.authorizedKeys = [operatorKey.publicLine]
    invariants = Invariants(spec, secret: "PRIVATE KEY")
    invariants.watch(cluster)
    invariants.begin(.up(changing: nil))
  }

  func stateDirectory(_ name: String) throws -> StateDirectory {
    try StateDirectory(root: scratch.file(name), cluster: spec.name)
  }

  func wanted(_ stateDirectory: StateDirectory) throws -> WantedCluster {
    var wanted = Samples.wanted(spec)
    wanted.keys = try stateDirectory.keys(for: spec).all
    return wanted
  }

  func context(
    _ identity: KeyPair, isPartial: Bool = false,
    sink: @escaping @Sendable (Event) -> Void = { _ in }
  ) -> ForgeContext {
    ForgeContext(
      hypervisors: Hypervisors(cluster.hypervisor), shell: cluster.shell(identity: identity),
      clock: cluster.clock, buildSeed: SimulatedCluster.buildSeed,
      sink: { event in
        if !isPartial { invariants.receive(event, on: cluster) }
        sink(event)
      }, jitterSeed: cluster.seed)
  }

  @discardableResult
  func up(_ stateDirectory: StateDirectory, until stage: Stage = .machines) throws -> RunReport {
    let wanted = try wanted(stateDirectory)
    let user = try stateDirectory.keys(for: spec).user
    return try Simulation.run(on: cluster) { _ in
      // An `up` that stops before its final health check is marked as partial, so that the
      // simulation does not expect a healthy cluster from it.
      try await Workflow(
        Request(.up(.cluster(until: stage))), wanted,
        context: context(user, isPartial: stage != .health)
      )
      .run()
    }.value
  }

  func plan(_ stateDirectory: StateDirectory, until stage: Stage = .machines) throws -> Plan {
    let wanted = try wanted(stateDirectory)
    let user = try stateDirectory.keys(for: spec).user
    return try Simulation.run(on: cluster) { _ in
      try await Workflow(Request(.up(.cluster(until: stage))), wanted, context: context(user))
        .plan()
    }.value
  }

  func wipe(_ node: String, _ stateDirectory: StateDirectory) throws {
    let wanted = try wanted(stateDirectory)
    let keys = try stateDirectory.keys(for: spec)
    let nodes = spec.nodes.filter { $0.name.description == node }
    invariants.begin(.wipe([Samples.name(node)]))
    defer { invariants.begin(.up(changing: nil)) }
    let report = try Simulation.run(on: cluster) { _ in
      let request = Request(.wipe(nodes.map(\.name), .machines(of: nodes.map(\.name))), force: true)
      let delegate = UnattendedDelegate(ring: StoredKeys(stateDirectory, spec), telling: invariants)
      return try await Workflow(request, wanted, context: context(keys.user)).run(
        delegate: delegate)
    }.value
    #expect(report.status == .success)
  }

  /// Runs `adopt`, with the state directory's key if `identity` is nil.
  @discardableResult
  func adopt(
    _ stateDirectory: StateDirectory, as identity: KeyPair? = nil, killAtChanges: Int? = nil,
    vouching hostKeys: [NodeName: String] = [:],
    sink: @escaping @Sendable (Event) -> Void = { _ in }
  ) throws -> RunReport {
    let user = try stateDirectory.keys(for: spec).user
    return try Simulation.run(on: cluster, killAtChanges: killAtChanges) { _ in
      var adopt = Adopt(
        spec, stateDirectory: stateDirectory, context: context(identity ?? user, sink: sink),
        identity: identity)
      adopt.vouchedHostKeys = hostKeys
      return try await adopt.run(try await adopt.prepare())
    }.value
  }

  func record(_ node: String) throws -> DomainRecord {
    let domains = cluster.state.domainRecords(on: "")
    return try #require(ClusterIdentity(spec).domain(of: Samples.name(node), among: domains)).record
  }

  func setMetadata(_ node: String, _ change: (inout VMMetadata) -> Void) throws {
    let record = try record(node)
    var metadata = try #require(record.metadata)
    change(&metadata)
    let changed = metadata
    _ = try Simulation.run(on: cluster) { cluster in
      try await cluster.hypervisor.setMetadata(changed, uuid: record.uuid)
    }
  }
}
