import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

extension Request.Action {
  /// Returns the action of `wipe NAME --rejoin`.
  static func rejoin(_ names: String...) -> Request.Action {
    .wipe(names.map(Samples.name), .cluster(until: .health))
  }
}

extension Bench {
  static func withoutLayers(_ spec: ClusterSpec) throws -> Bench {
    var bench = try Bench.installed(spec)
    bench.usesLayer = false
    return bench
  }

  /// Returns the names of the disks of the node's first generation.
  func oldDisks(of name: String) -> [String] {
    volumes.filter { $0.hasPrefix("\(name)-1-") && $0.hasSuffix(".qcow2") }
  }

  @discardableResult
  func run(
    _ action: Request.Action, force: Bool = false, stop: StopSignal = StopSignal(),
    events: EventLog = EventLog()
  ) throws -> RunReport {
    let wanted = wanted
    let delegate = UnattendedDelegate(ring: ring)
    return try Simulation.run(on: cluster) { cluster in
      var context = cluster.context(events, of: wanted.spec)
      context.stop = stop
      let workflow = Workflow(
        Request(action, force: force, usesPreparedLayer: false), wanted, context: context)
      return try await workflow.run(delegate: delegate)
    }.value
  }

  func kill(_ action: Request.Action, after kind: StepKind) {
    let events = EventLog { [cluster] event in
      if case .stepFinished(let step, _) = event.kind, step.kind == kind { cluster.killRun() }
    }
    #expect(throws: Simulation.Failure.self) { try run(action, events: events) }
  }

  /// Runs `repair --auto --yes`.
  func repair() throws {
    let wanted = wanted
    let delegate = UnattendedDelegate(ring: ring)
    try Simulation.run(on: cluster) { cluster in
      try await Repair(wanted, context: cluster.context(of: wanted.spec), usesPreparedLayer: false)
        .run(delegate: delegate)?.check()
    }.value
  }

  func keptData() throws -> KeptData {
    let wanted = wanted
    return try Simulation.run(on: cluster) { cluster in
      let context = cluster.context(of: wanted.spec)
      let vms = ClusterIdentity(wanted.spec).owned(among: try await context.hypervisors.domains())
      return await KeptData.read(wanted.spec, keys: wanted.keys, vms: vms, context: context)
    }.value
  }
}
