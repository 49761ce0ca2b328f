import DCOSForgeCore
import ForgeDCOS
import ForgeEngine
import ForgeEvents
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeRedaction
import ForgeSimulation
import ForgeSupport

/// A simulated cluster that is up, for simulation runs to begin with.
struct HealthyCluster: Sendable {
  let world: SimulatedWorld
  let knowledge: InvariantState
}

/// Drives one simulation run on one simulated world, run after run.
struct SimulationDriver {
  let rehearsal: Rehearsal
  let cluster: SimulatedCluster
  let invariants: Invariants
  private let keys: SimulatedKeys
  private let began: Moment
  var simulationRun: SimulationRun
  /// Whether the simulation run gets the events of its runs.
  var keepsEvents = false
  /// What is wrong with the cluster file or the state directory.
  var mistake: Accident?

  /// How often `up` is tried while faults last.
  static let triesUnderFaults = 2
  /// How long the run that must end well may take, in virtual time: longer where the file lets
  /// only few nodes be worked on at once.
  private var bound: Duration {
    let parallel = rehearsal.spec.parallel
    let nodesAtOnce = min(
      parallel.steps, parallel.machines, parallel.installs, parallel.preparations ?? parallel.steps)
    let oneByOne = Duration.seconds(20 * 60) * rehearsal.spec.nodes.count
    return max(.seconds(2 * 3600), oneByOne / nodesAtOnce)
  }

  /// What a run may take before it counts as endless; a large cluster takes days.
  private var limits: Simulation.Limits {
    var limits = Simulation.Limits.standard
    limits.virtualTime = max(limits.virtualTime, bound)
    limits.jobs = max(limits.jobs, 2000 * rehearsal.spec.nodes.count)
    return limits
  }

  /// A simulation run that is to begin with a healthy cluster, where there is none, begins with
  /// nothing and `up`.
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

  /// The cluster as it is now, if it is up.
  var healthyCluster: HealthyCluster? {
    isUp && simulationRun.violation == nil
      ? HealthyCluster(world: cluster.state, knowledge: invariants.knowledge) : nil
  }

  // MARK: courses

  /// `up` as the scenario has it, and once more.
  mutating func twoRuns() {
    up(cutShort: simulationRun.scenario.interruption)
    up(changing: isUp ? [] : nil)
    close()
  }

  /// What the seed has drawn, what it takes to be up after it, and to nothing.
  mutating func wholeRun() {
    let scenario = simulationRun.scenario
    act()
    for _ in 1..<Self.triesUnderFaults where !isUp { up() }
    cluster.removeFaults()
    if !isUp { upWithoutFaults() }
    if isUp { up(changing: []) }
    if isUp, let accident = scenario.accident { survive(accident) }
    if scenario.keepsImage { destroy(killedAfter: nil, keepingImage: true) }
    destroy(killedAfter: scenario.destroyKill)
    if simulationRun.violation == nil { simulationRun.violation = invariants.leftovers(cluster) }
    close()
  }

  /// The first run, as the scenario has it.
  mutating func oneRun() {
    act()
    close()
  }

  mutating func act() {
    switch simulationRun.scenario.act {
    case .power(let action, let names): power(action, names)
    case .up, .upgrade, .resize, .reconfigure: up(cutShort: simulationRun.scenario.interruption)
    case .attributes:
      for agent in rehearsal.spec.nodes(.agent).prefix(2) {
        cluster.setAttribute("rehearsed", to: "old", on: agent.name)
      }
      up(cutShort: simulationRun.scenario.interruption)
    case .repair: repair(cutShort: simulationRun.scenario.interruption)
    case .destroy: destroy(simulationRun.scenario.interruption)
    case .wipe(let names, let rejoins): wipe(names, rejoins: rejoins)
    case .reimage(let names): reimage(names)
    }
  }

  var isUp: Bool { simulationRun.timeToHealthy != nil }

  /// One `up`, and another if the guards refuse it during a leader election.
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

  /// Once faults stop, one `up` ends well.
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

  /// How the cluster is now.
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
    rehearsal.wanted(keys.current, after: simulationRun.scenario.act).with(mistake)
  }

  func request(_ action: Request.Action) -> Request {
    let drains = [.upgrade(isRelease: false), .resize].contains(simulationRun.scenario.act)
    // The next release may be none that is documented.
    return Request(
      action, drains: drains && rehearsal.spec.dcos.version.drainsAgents, acceptsRisk: true)
  }

  var delegate: SimulatedOperator {
    SimulatedOperator(
      invariants: invariants, renew: keys.renewal(on: cluster), restore: keys.restore)
  }

  /// One `up --yes`, which may change these nodes only, unless that is nil.
  mutating func up(
    changing: Set<NodeName>? = nil, cutShort interruption: Scenario.Interruption? = nil
  ) {
    let request = request(.up())
    let wanted = wanted
    let delegate = delegate
    run("up", .up(changing: changing), interruption) { context in
      try await Workflow(request, wanted, context: context).run(delegate: delegate)
    }
    noteHealth()
    if simulationRun.violation == nil, simulationRun.commandRuns.last?.isWell == true {
      simulationRun.violation = cluster.read {
        $0.staleSetting(of: wanted.spec, userKey: wanted.keys.userPublicLine)
      }
    }
    guard changing != nil, simulationRun.violation == nil,
      let last = simulationRun.commandRuns.last, !last.isWell
    else {
      return
    }
    simulationRun.violation = "convergence: the cluster was healthy, but up \(last.outcome)"
  }

  private mutating func noteHealth() {
    if !isUp, simulationRun.commandRuns.last?.isWell == true, !invariants.hasLatePowerCut {
      simulationRun.timeToHealthy = cluster.virtualClock.now.since(began)
    }
  }

  /// One `stop`, `start` or `restart`; undisturbed, only the quorum guard may refuse it.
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
          .power(action, names), drains: action == .restart && spec.dcos.version.drainsAgents),
        WantedCluster(spec: spec, keys: keys.current), context: context
      ).run(delegate: delegate)
    }
    guard scenario.faults.faults.isEmpty, scenario.interruption == nil else { return }
    if action == .stop, case .threw(let error)? = simulationRun.commandRuns.last?.ending,
      error.category == .refused, !what.isEmpty
    {
      return
    }
    mustHaveEndedWell()
  }

  /// One `repair --auto`.
  mutating func repair(cutShort interruption: Scenario.Interruption?) {
    let wanted = wanted
    let delegate = delegate
    run("repair --auto", .up(changing: nil), interruption) { context in
      try await Repair(wanted, context: context).run(delegate: delegate)
    }
  }

  /// Makes nodes again as the scenario has it; undisturbed it ends well, and no other node is
  /// touched by it or by the `up` that follows.
  private mutating func wipe(_ names: [NodeName], rejoins: Bool) {
    let scenario = simulationRun.scenario
    wipe(names, rejoins ? .cluster(until: .health) : .machines(of: names), scenario.interruption)
    guard scenario.faults.faults.isEmpty,
      names.count == 1 || names.count == rehearsal.spec.nodes.count
    else { return }
    if scenario.interruption == nil {
      if names == rehearsal.spec.nodes(.master).map(\.name) {
        mustHaveBeenRefused()
      } else {
        mustHaveEndedWell()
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

  private mutating func reimage(_ names: [NodeName]) {
    up()
    guard isUp else { return }
    simulationRun.timeToHealthy = nil
    let wanted = wanted
    let delegate = delegate
    let scenario = simulationRun.scenario
    let command = "wipe \(names.map(\.description).joined(separator: " ")) --keep-data-disks"
    run(command, .reimage(Set(names)), scenario.interruption) { context in
      try await Workflow(Request(.reimage(names)), wanted, context: context)
        .runAgentByAgent(delegate: delegate)
    }
    if scenario.faults.faults.isEmpty, scenario.interruption == nil { mustHaveEndedWell() }
  }

  /// Removes everything; a run that was killed is continued.
  mutating func destroy(killedAfter changes: Int?, keepingImage: Bool = false) {
    for limit in [changes, nil] {
      destroy(limit.map { .killAtChange($0) }, keepingImage: keepingImage)
      guard case .killed? = simulationRun.commandRuns.last?.ending else { break }
    }
    mustHaveEndedWell()
  }

  /// One `destroy --yes`.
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

  private mutating func mustHaveBeenRefused() {
    guard simulationRun.violation == nil, let last = simulationRun.commandRuns.last else { return }
    if case .threw(let error) = last.ending, error.category == .refused, last.changes == 0 {
      return
    }
    simulationRun.violation =
      "quorum: \(last.command) would remove the only master, but \(last.outcome)"
  }

  mutating func mustHaveEndedWell() {
    guard simulationRun.violation == nil, let last = simulationRun.commandRuns.last, !last.isWell
    else { return }
    simulationRun.violation = "convergence: \(last.command) \(last.outcome)"
  }

  /// One command run of the simulation run; nothing runs after a violation.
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
    if case .killed = commandRun.ending {
    } else if simulationRun.violation == nil {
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
  /// How it ended, as the end of a sentence.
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
