import Testing

@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

extension DCOSVersion {
  /// One version for each way of closing an agent: none, a window, and deactivation.
  static let closings = [DCOSVersion(1, 11, 13), DCOSVersion(1, 13, 10), DCOSVersion(2, 2, 1)]
}

extension Bench {
  static func installed(on version: DCOSVersion, seed: UInt64 = 1) throws
    -> Bench
  {
    var spec = Samples.spec
    spec.dcos.version = version
    return try .installed(spec, seed: seed)
  }

  var agents: [NodeName] { spec.nodes(.agent).map(\.name) }

  /// Starts an app with one replica for each index of an agent, and waits until all serve.
  func deploy(_ name: String, on places: [Int], _ define: (inout SimulatedApp) -> Void = { _ in })
    throws
  {
    var app = SimulatedApp(instances: places.count)
    define(&app)
    let nodes = try places.map { try node("\(agents[$0])") }
    cluster.change { world in
      for node in nodes {
        guard let address = node.address else { continue }
        world.marathon.launchCount += 1
        app.replicas.append(
          .init(
            launch: world.marathon.launchCount, address: address,
            host: (node.disk, node.boots, node.taskNumber), started: world.now))
      }
      world.deploy(app, as: name)
    }
    try idle(seconds: 200)
    cluster.change { $0.resetFewestServing() }
  }

  func fewestServing(_ name: String) -> Int? {
    cluster.state.marathon.replicated[name]?.fewestServing
  }

  func serving(_ name: String) -> Int? {
    cluster.state.marathon.replicated[name].map(cluster.state.servingCount)
  }

  func hosts(of name: String) -> [NodeName] {
    let world = cluster.state
    return (world.marathon.replicated[name]?.replicas ?? []).filter(world.runs)
      .compactMap { world.name(at: $0.address) }.sorted()
  }

  /// The running agents that Marathon would not launch a task on.
  var closedAgents: [NodeName] {
    let world = cluster.state
    return spec.nodes(.agent).filter { agent in
      guard let node = world.node(agent.name), node.isUp else { return false }
      return node.isHeld || world.ensemble.drained.contains(agent.address)
        || world.isInMaintenance(agent.address)
    }.map(\.name)
  }

  @discardableResult
  func run(_ request: Request, killAtChanges: Int? = nil, stopAfter delay: Duration? = nil) throws
    -> RunReport
  {
    let (wanted, ring) = (wanted, ring)
    return try Simulation.run(on: cluster, killAtChanges: killAtChanges) { cluster in
      let context = cluster.context(of: wanted.spec)
      async let _: Void = {
        guard let delay, (try? await cluster.clock.sleep(for: delay)) != nil else { return }
        context.stop.raise()
      }()
      return try await Workflow(request, wanted, context: context)
        .run(delegate: UnattendedDelegate(ring: ring))
    }.value
  }

  /// Runs the request, and changes the world once its plan is made.
  func run(
    _ request: Request, afterPlanning change: @escaping @Sendable (inout SimulatedWorld) -> Void
  )
    throws -> RunReport
  {
    let wanted = wanted
    return try Simulation.run(on: cluster) { cluster in
      try await Workflow(request, wanted, context: cluster.context(of: wanted.spec))
        .run(delegate: UnattendedDelegate(beforeRun: { cluster.change(change) }))
    }.value
  }

  func health() throws -> ClusterHealth {
    let wanted = wanted
    return try Simulation.run(on: cluster) { cluster in
      await Status(wanted.spec, keys: wanted.keys, context: cluster.context(of: wanted.spec)).read()
    }.value
  }

  func statusText() throws -> String {
    StatusText(spec, try health()).closingLines.joined(separator: "\n")
  }
}

extension RunReport {
  var firstFailure: ForgeError? { records.compactMap(\.failure).first }
}
