import ForgeDCOS
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeRedaction
import ForgeSupport
import ForgeWorkflows
import ForgeWorld

/// The saved state of a healthy cluster, from which scenarios can start.
struct HealthyCluster: Sendable {
  let world: SimulatedWorld
  let knowledge: InvariantState
}

/// A driver that runs the commands of one scenario against one simulated cluster.
struct SimulationDriver {
  let rehearsal: Rehearsal
  let cluster: SimulatedCluster
  let invariants: Invariants
  private let keys: SimulatedKeys
  private let began: Moment
  var simulationRun: SimulationRun
  var keepsEvents = false

  /// The number of attempts to bring the cluster up before the faults are removed.
  static let attemptsUnderFaults = 2
  /// The virtual time within which `up` must succeed once the faults are removed.
  private var bound: Duration {
    let parallel = rehearsal.spec.parallel
    let nodesAtOnce = min(
      parallel.steps, parallel.machines, parallel.installs, parallel.preparations ?? parallel.steps)
    let oneByOne = Duration.seconds(20 * 60) * rehearsal.spec.nodes.count
    return max(.seconds(2 * 3600), oneByOne / nodesAtOnce)
  }

  /// The limits beyond which a command counts as never finishing. They grow with the number of
  /// nodes, because a large cluster takes days of virtual time.
  private var limits: Simulation.Limits {
    var limits = Simulation.Limits.standard
    limits.virtualTime = max(limits.virtualTime, bound)
    limits.jobs = max(limits.jobs, 2000 * rehearsal.spec.nodes.count)
    return limits
  }

  /// Creates the world for a scenario. Without `healthyCluster`, it runs `up` from nothing.
  init(_ rehearsal: Rehearsal, _ scenario: Scenario, _ healthyCluster: HealthyCluster? = nil) {
    self.rehearsal = rehearsal
    keys = SimulatedKeys(rehearsal.spec)
    simulationRun = SimulationRun(scenario: scenario)
    if scenario.beginning == .healthy, let healthyCluster {
      cluster = SimulatedCluster(
        beginningWith: healthyCluster.world, seed: scenario.seed, faults: scenario.faults)
      invariants = Invariants(knowing: healthyCluster.knowledge)
      invariants.evaluate(cluster)
    } else {
      simulationRun.scenario.beginning = .nothing
      simulationRun.scenario.act = .up
      cluster = SimulatedCluster(
        seed: scenario.seed, faults: scenario.faults, host: rehearsal.host, cache: rehearsal.cache)
      invariants = Invariants(rehearsal.spec, secret: SimulatedKeys.secret)
      ForeignObjects.plant(beside: rehearsal.spec, on: cluster)
      invariants.watch(cluster)
      for name in ClusterIdentity(rehearsal.spec).dataPools(among: [], volumes: []) {
        let pool = PoolDefinition(name: name, uuid: "data-\(name)", path: "/srv/data/\(name)")
        for host in rehearsal.spec.hypervisors { cluster.plantForeign(pool: pool, on: host.name) }
      }
      cluster.startExistingMachines(of: rehearsal.spec, areAdopted: true)
    }
    began = cluster.virtualClock.now
  }

  var healthyCluster: HealthyCluster? {
    isUp && simulationRun.violation == nil
      ? HealthyCluster(world: cluster.state, knowledge: invariants.knowledge) : nil
  }

  // MARK: scenarios

  /// Runs `up` twice. If the first run leaves the cluster healthy, the second must change no node.
  mutating func runUpTwice() {
    up(interruptedBy: simulationRun.scenario.interruption)
    up(changing: isUp ? [] : nil)
    close()
  }

  /// Runs the scenario's command, runs `up` until the cluster is healthy, and destroys the cluster.
  mutating func runWholeScenario() {
    let scenario = simulationRun.scenario
    act()
    for _ in 1..<Self.attemptsUnderFaults where !isUp { up() }
    cluster.removeFaults()
    if !isUp { upWithoutFaults() }
    if isUp { up(changing: []) }
    if scenario.keepsImage { destroy(killedAfter: nil, keepingImage: true) }
    destroy(killedAfter: scenario.destroyKillAtChange)
    if simulationRun.violation == nil { simulationRun.violation = invariants.leftovers(cluster) }
    close()
  }

  mutating func runScenarioCommand() {
    act()
    close()
  }

  mutating func act() {
    switch simulationRun.scenario.act {
    case .power(let action, let names): power(action, names)
    case .up, .upgrade, .resize, .reconfigure:
      up(interruptedBy: simulationRun.scenario.interruption)
    case .attributes:
      for agent in rehearsal.spec.nodes(.agent).prefix(2) {
        cluster.setAttribute("rehearsed", to: "old", on: agent.name)
      }
      up(interruptedBy: simulationRun.scenario.interruption)
    case .repair: repair(interruptedBy: simulationRun.scenario.interruption)
    case .destroy: destroy(simulationRun.scenario.interruption)
    case .wipe(let names, let rejoins): wipe(names, rejoins: rejoins)
    case .systemDiskWipe(let names): systemDiskWipe(names)
    }
  }

  var isUp: Bool { simulationRun.timeToHealthy != nil }

  /// Runs `up`, and again two minutes later if it was refused while Mesos had no leader.
  mutating func upAwaitingElection() {
    let isElecting = cluster.read { $0.ensemble.mesosLeader == nil }
    up()
    guard isElecting, case .threw(let error)? = simulationRun.commandRuns.last?.ending,
      error.category == .refused
    else { return }
    _ = try? Simulation.run(on: cluster, limits: limits) { cluster in
      try await cluster.clock.sleep(for: .seconds(120))
    }
    up()
  }

  mutating func upWithoutFaults() {
    upAwaitingElection()
    guard simulationRun.violation == nil else { return }
    let last = simulationRun.commandRuns.last
    if !isUp {
      simulationRun.violation =
        "convergence: all faults were removed, but up \(last?.outcome ?? "did not run")"
    } else if let last, last.elapsed > bound {
      simulationRun.violation = "convergence: the fault-free run took \(last.elapsed.brief)"
    }
  }

  mutating func close() {
    simulationRun.checks = invariants.checks
  }

  func diagnose(_ edited: WantedCluster? = nil) throws -> Diagnosis {
    let spec = edited?.spec ?? rehearsal.spec
    let keys = edited?.keys ?? self.keys.current
    return try Simulation.run(on: cluster, limits: limits) { cluster in
      let context = ForgeContext(
        hypervisors: cluster.hypervisors(of: spec), shell: cluster.shell, clock: cluster.clock,
        buildSeed: SimulatedCluster.buildSeed, sink: { _ in })
      return await Diagnose(spec, keys: keys, context: context, redaction: Redaction()).run()
    }.value
  }

  // MARK: runs

  var wanted: WantedCluster {
    rehearsal.wanted(keys.current, after: simulationRun.scenario.act)
  }

  func request(_ action: Request.Action) -> Request {
    let drains = [.upgrade(isRelease: false), .resize].contains(simulationRun.scenario.act)
    // The request uses `--accept-risk`, because the simulated next version may not be on a
    // documented upgrade path.
    return Request(
      action, drains: drains && rehearsal.spec.dcos.version.drainsAgents, acceptsRisk: true)
  }

  var delegate: SimulatedOperator {
    SimulatedOperator(
      invariants: invariants, keys: keys, cluster: cluster)
  }

  /// Runs `up --yes`. If `changing` is not nil, it must succeed and may change only those nodes.
  mutating func up(
    changing: Set<NodeName>? = nil, interruptedBy interruption: Scenario.Interruption? = nil
  ) {
    let request = request(.up())
    let wanted = wanted
    let delegate = delegate
    run("up", .up(changing: changing), interruption) { context in
      try await Workflow(request, wanted, context: context).run(delegate: delegate)
    }
    noteHealth()
    if simulationRun.violation == nil, simulationRun.commandRuns.last?.succeeded == true {
      simulationRun.violation = cluster.read {
        $0.staleSetting(of: wanted.spec, userKey: wanted.keys.userPublicLine)
      }
    }
    guard changing != nil, simulationRun.violation == nil,
      let last = simulationRun.commandRuns.last, !last.succeeded
    else {
      return
    }
    simulationRun.violation = "convergence: the cluster was healthy, but up \(last.outcome)"
  }

  private mutating func noteHealth() {
    if !isUp, simulationRun.commandRuns.last?.succeeded == true, !invariants.hasLatePowerCut {
      simulationRun.timeToHealthy = cluster.virtualClock.now.since(began)
    }
  }

  /// Runs `stop`, `start` or `restart`. Without faults or an interruption, it must succeed unless
  /// the quorum guard refuses it.
  private mutating func power(_ action: PowerAction, _ names: [NodeName]) {
    let spec = rehearsal.spec
    let keys = self.keys
    let scenario = simulationRun.scenario
    let delegate = delegate
    if action == .start { names.forEach(cluster.powerOff) }
    let what = names.count == spec.nodes.count ? [] : names.map(\.description)
    let command = ([action.rawValue] + what).joined(separator: " ")
    run(command, .power(action, Set(names)), scenario.interruption) { context in
      try await Workflow(
        Request(
          .power(action, names)),
        WantedCluster(spec: spec, keys: keys.current), context: context
      ).run(delegate: delegate)
    }
    guard scenario.faults.faults.isEmpty, scenario.interruption == nil else { return }
    if action == .stop, case .threw(let error)? = simulationRun.commandRuns.last?.ending,
      error.category == .refused, !what.isEmpty
    {
      return
    }
    expectLastCommandSucceeded()
  }

  mutating func repair(interruptedBy interruption: Scenario.Interruption?) {
    let wanted = wanted
    let delegate = delegate
    run("repair --auto", .up(changing: nil), interruption) { context in
      try await Repair(wanted, context: context).run(delegate: delegate)
    }
  }

  /// Runs `wipe`. Without faults or an interruption, it must succeed unless it would remove the
  /// only master. The wipe and the following `up` must not change any other node.
  private mutating func wipe(_ names: [NodeName], rejoins: Bool) {
    let scenario = simulationRun.scenario
    wipe(names, rejoins ? .cluster(until: .health) : .machines(of: names), scenario.interruption)
    guard scenario.faults.faults.isEmpty,
      names.count == 1 || names.count == rehearsal.spec.nodes.count
    else { return }
    if scenario.interruption == nil {
      if names == rehearsal.spec.nodes(.master).map(\.name) {
        expectLastCommandRefused()
      } else {
        expectLastCommandSucceeded()
      }
    }
    if !isUp { up(changing: Set(names)) }
  }

  mutating func wipe(
    _ names: [NodeName], _ extent: RunExtent, _ interruption: Scenario.Interruption?
  ) {
    let request = request(.wipe(names, extent))
    let wanted = wanted
    let delegate = delegate
    let what =
      names.count == rehearsal.spec.nodes.count
      ? "--all" : names.map(\.description).joined(separator: " ")
    let rejoins = if case .cluster = extent { " --rejoin" } else { "" }
    run("wipe \(what)\(rejoins)", .wipe(Set(names)), interruption) { context in
      try await Workflow(request, wanted, context: context).run(delegate: delegate)
    }
    if !rejoins.isEmpty { noteHealth() }
  }

  private mutating func systemDiskWipe(_ names: [NodeName]) {
    up()
    guard isUp else { return }
    simulationRun.timeToHealthy = nil
    let wanted = wanted
    let delegate = delegate
    let scenario = simulationRun.scenario
    let command = "wipe \(names.map(\.description).joined(separator: " ")) --keep-data-disks"
    run(command, .systemDiskWipe(Set(names)), scenario.interruption) { context in
      try await Workflow(Request(.systemDiskWipe(names)), wanted, context: context)
        .run(delegate: delegate)
    }
    if scenario.faults.faults.isEmpty, scenario.interruption == nil { expectLastCommandSucceeded() }
  }

  mutating func destroy(killedAfter changes: Int?, keepingImage: Bool = false) {
    for limit in [changes, nil] {
      destroy(limit.map { .killAtChange($0) }, keepingImage: keepingImage)
      guard case .killed? = simulationRun.commandRuns.last?.ending else { break }
    }
    expectLastCommandSucceeded()
  }

  private mutating func destroy(
    _ interruption: Scenario.Interruption?, keepingImage: Bool = false
  ) {
    let spec = rehearsal.spec
    let delegate = delegate
    let command = keepingImage ? "destroy --keep-image" : "destroy"
    run(command, .destroy, interruption) { context in
      try await Destroy(spec, context: context, keepingImage: keepingImage).run(delegate: delegate)
      return nil
    }
  }

  private mutating func expectLastCommandRefused() {
    guard simulationRun.violation == nil, let last = simulationRun.commandRuns.last else { return }
    if case .threw(let error) = last.ending, error.category == .refused, last.changes == 0 {
      return
    }
    simulationRun.violation =
      "quorum: \(last.command) would remove the only master, but \(last.outcome)"
  }

  mutating func expectLastCommandSucceeded() {
    guard simulationRun.violation == nil, let last = simulationRun.commandRuns.last, !last.succeeded
    else { return }
    simulationRun.violation = "convergence: \(last.command) \(last.outcome)"
  }

  mutating func run(
    _ command: String, _ act: Invariants.Act, _ interruption: Scenario.Interruption?,
    _ body: @escaping @Sendable (ForgeContext) async throws -> RunReport?
  ) {
    guard simulationRun.violation == nil else { return }
    let number = simulationRun.commandRuns.count + 1
    invariants.begin(
      act, leases: Set(RunRecorder.leases(number, of: rehearsal.spec).map(\.uuid)))
    let recorder = RunRecorder(
      cluster: cluster, invariants: invariants, spec: rehearsal.spec, number: number,
      interruption: interruption, keepsEvents: keepsEvents)
    let changes = cluster.read { $0.changes }
    let began = cluster.virtualClock.now
    var (lastChange, lastJob): (Int?, Int?)
    if case .killAtChange(let number) = interruption { lastChange = changes + number }
    if case .killAtJob(let number) = interruption { lastJob = number }
    var commandRun = SimulationRun.CommandRun(
      command: command, ending: .killed, elapsed: .zero, changes: 0, records: 0)
    do {
      let outcome = try Simulation.run(
        on: cluster, limits: limits, killAtChanges: lastChange, killAtJob: lastJob
      ) { cluster in
        try await recorder.run(command, body)
      }
      commandRun.report = outcome.value
      commandRun.jobs = outcome.jobs
      commandRun.ending = .ended(outcome.value?.status ?? .success)
      simulationRun.digest = simulationRun.digest &* 31 &+ outcome.digest
    } catch {
      evaluate(error, &commandRun)
    }
    commandRun.elapsed = cluster.virtualClock.now.since(began)
    commandRun.changes = cluster.read { $0.changes } - changes
    commandRun.records = recorder.count
    simulationRun.events += recorder.events
    simulationRun.commandRuns.append(commandRun)
    if !commandRun.isKilled, simulationRun.violation == nil {
      simulationRun.violation = invariants.inspectEnd(cluster)
    }
    if simulationRun.violation == nil { simulationRun.violation = invariants.inspect(cluster) }
    if simulationRun.violation != nil, simulationRun.lastEvents.isEmpty {
      simulationRun.lastEvents = cluster.read { $0.trace.suffix(12).map(\.description) }
    }
  }

  private mutating func evaluate(_ error: any Error, _ commandRun: inout SimulationRun.CommandRun) {
    switch error {
    case let failure as Simulation.Failure:
      simulationRun.lastEvents = failure.lastEvents
      switch failure.reason {
      case .killed: simulationRun.lastEvents = []
      case .violation(let text): simulationRun.violation = text
      case .deadlock: simulationRun.violation = "the run deadlocked"
      case .virtualTime:
        simulationRun.violation = "the run exceeded \(limits.virtualTime.brief)"
      case .jobs: simulationRun.violation = "the run livelocked"
      }
    case let error as ForgeError: commandRun.ending = .threw(error)
    case is CancellationError: commandRun.ending = .ended(.interrupted)
    default: simulationRun.violation = "the run threw \(error)"
    }
  }
}

extension SimulationRun.CommandRun {
  /// The result as a phrase that can follow the command's name, such as "was killed".
  package var outcome: String {
    switch ending {
    case .killed: "was killed"
    case .threw(let error): "failed: \(error)"
    case .ended(.success): "succeeded"
    case .ended(let status):
      "exited with code \(status.rawValue): "
        + (report?.records.compactMap(\.failure).first?.description ?? "no step failed")
    }
  }
}
