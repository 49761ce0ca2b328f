import Algorithms
import ForgeDCOS
package import ForgeEngine
package import ForgeModel
package import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A runner of trials, each a temporary Marathon app on one agent.
package struct TrialRunner: Sendable {
  private let spec: ClusterSpec
  private let context: ForgeContext
  private let connections: NodeConnections
  private let mesos: MesosClient
  private let origin: TrialRequest.Origin
  /// The counter that selects the master that relays requests. It advances only on failure, because
  /// a watchdog on that master deletes the trial apps as abandoned if the polls stop.
  private var round = 0
  /// The reason why no further agent can be tested.
  private var blockingReason: String?
  private var hasUncheckedVolumes = false
  package private(set) var hasDeletedAllApps = true

  /// A timeout that allows for another framework holding a Mesos offer for two minutes.
  private static let launchTimeout = Duration.seconds(180)
  private static let leaderTimeout = Duration.seconds(60)
  private static let deleteTimeout = Duration.seconds(20)
  private static let interval = PollInterval.backoff(from: .milliseconds(250), upTo: .seconds(2))
  private static let expired = ForgeError(.timeout, "the trial task timed out", next: [.retry()])

  package init(
    _ spec: ClusterSpec, for origin: TrialRequest.Origin, context: ForgeContext,
    connections: NodeConnections
  ) {
    self.spec = spec
    self.origin = origin
    self.context = context
    self.connections = connections
    mesos = MesosClient(spec, connections: connections)
  }

  /// Runs a trial task on each agent. Throws only if the run is interrupted.
  package mutating func run(on agents: [NodeSpec]) async throws(ForgeError) -> [TrialResult] {
    let restore = await pendingRestore()
    blockingReason = restore.reason
    var list = AgentsReport(agents: nil, source: "no master responded")
    if blockingReason == nil { await read(&list, awaiting: agents) }
    hasUncheckedVolumes = list.readable.contains { !$0.volumes.isEmpty }
    if hasUncheckedVolumes, let master = restore.unreachable {
      blockingReason =
        "agents have persistent volumes, and \(master) cannot say whether a restore is pending"
    }
    var results: [TrialResult] = []
    for batch in agents.chunks(ofCount: LimitSpec.trialBatch).map(Array.init) {
      if let blockingReason {
        results += batch.map { TrialResult($0.name, .notTested, blockingReason) }
      } else if !context.stop.isRaised {
        let tested = await test(batch, list)
        results += tested
      }
      if context.stop.isRaised || Task.isCancelled { throw .stopped }
    }
    return results
  }

  private func pendingRestore() async -> (reason: String?, unreachable: NodeName?) {
    let masters = spec.nodes(.master)
    let connections = self.connections
    let reports = await connections.onEach(masters) {
      (master: NodeSpec) async throws(ForgeError) -> TrialReport in
      try await connections.run(TrialRequest(.check, run: "", at: master.address), on: master)
    }
    for master in masters {
      if case .success(let report)? = reports[master.name], report.isRefused {
        return (report.reason, nil)
      }
    }
    return (nil, masters.first { (try? reports[$0.name]?.get()) == nil }?.name)
  }

  private mutating func read(_ list: inout AgentsReport, awaiting agents: [NodeSpec]) async {
    await Self.poll(context, for: Self.leaderTimeout) {
      if let read = try? await mesos.agents(via: mesos.master(inRound: round)) { list = read }
      if list.agents == nil { round += 1 }
      // Any awaited agent may be a missing one, because Mesos does not list its address.
      let isComplete = agents.allSatisfy { !list.agents(at: $0.address).isEmpty }
      return list.agents != nil && (isComplete || list.awaited.isEmpty)
    }
    if list.agents == nil { blockingReason = "cannot list the agents: \(list.source)".printable }
  }

  private mutating func test(_ agents: [NodeSpec], _ list: AgentsReport) async -> [TrialResult] {
    let run = "\(origin.rawValue)-\(context.clock.wallMilliseconds)"
    var trials = agents.enumerated().map {
      AgentTrial($0.element, id: "\(TrialRequest.prefix)\(run)-\($0.offset)", list)
    }
    if spec.dcos.version.honorsMaintenance,
      let schedule = try? await mesos.maintenanceSchedule(via: mesos.master(inRound: round))
    {
      let time = context.clock.wallMilliseconds
      for index in trials.indices { trials[index].observe(schedule, at: time) }
    }
    let ids = trials.filter { !$0.isDecided }.map(\.id)
    var listed = Set<String>()
    var isRefused = false
    await Self.poll(context, for: Self.launchTimeout) {
      guard !ids.isEmpty else { return true }
      var missing: [String: String] = [:]
      for trial in trials where !trial.isDecided && !listed.contains(trial.id) {
        missing[trial.id] = trial.hostname
      }
      let (report, reason) = await send(.launch(missing, hasVolumes: hasUncheckedVolumes), run)
      guard let apps = report?.apps else {
        blockingReason = reason
        isRefused = report?.isRefused == true
        return isRefused
      }
      blockingReason = nil
      hasUncheckedVolumes = false
      // An app that Marathon has listed once is never launched again, even if it disappears. After
      // a switch to another master, the first master's watchdog deletes the apps as abandoned.
      listed.formUnion(apps.map(\.id))
      for index in trials.indices {
        let id = trials[index].id
        trials[index].observe(apps.first { $0.id == id }, at: context.clock.now)
      }
      return trials.allSatisfy { $0.isDecided }
    }
    let isDeleted = await delete(ids, run)
    let launchedNothing = isRefused && listed.isEmpty
    if !isDeleted, !launchedNothing { hasDeletedAllApps = false }
    guard let reason = blockingReason else { return trials.map(\.result) }
    return trials.map { trial in
      trial.isDecided || trial.result.outcome == .failed
        ? trial.result : TrialResult(trial.result.node, .notTested, reason)
    }
  }

  /// Deletes the trial apps, including those of earlier runs, and returns whether all are gone.
  private mutating func delete(_ ids: [String], _ run: String) async -> Bool {
    var remaining = ids
    await Self.poll(context, for: Self.deleteTimeout) {
      guard let report = await send(.delete(remaining), run).report else { return false }
      guard let apps = report.apps else { return report.isRefused }
      remaining = apps.filter { $0.run == run || hasEnded($0.run ?? "") }.map(\.id)
      return remaining.isEmpty && !report.isDeploying
    }
    return remaining.isEmpty
  }

  private func hasEnded(_ run: String) -> Bool {
    let words = run.split(separator: "-").map { String($0) }
    // A trial app from another `up` is a leftover if this run is also an `up`, because the
    // cluster's lock admits only one `up` at a time.
    if origin == .up, words.first == origin.rawValue { return true }
    let began = Int64(words.last ?? "") ?? 0
    return began < context.clock.wallMilliseconds - LimitSpec.trialLimit.wholeMilliseconds
  }

  private mutating func send(
    _ part: TrialRequest.Part, _ run: String
  ) async -> (report: TrialReport?, reason: String) {
    let master = mesos.master(inRound: round)
    do throws(ForgeError) {
      let report = try await connections.run(
        TrialRequest(part, run: run, at: master.address), on: master,
        timeout: connections.queryTimeout + .seconds(45))
      if report.apps == nil, !report.isRefused { round += 1 }
      return (report, report.reason)
    } catch {
      round += 1
      return (nil, "\(master.name): \(error.summaryWithCause)".printable)
    }
  }

  /// Polls `isDone` at least once, so that an interrupted run still deletes its apps.
  private static func poll(
    _ context: ForgeContext, for timeout: Duration, until isDone: () async -> Bool
  ) async {
    let deadline = context.clock.now.advanced(by: timeout)
    _ = try? await context.poll(
      until: deadline, every: interval, onChange: { _, _ in },
      { () async throws(ForgeError) -> PollResult<Bool> in
        if await isDone() { return .done(true) }
        return .pending("", Self.expired)
      })
  }
}

private struct AgentTrial {
  let id: String
  let hostname: String
  private let address: IPv4Address
  /// The result so far, which stands if the trial times out undecided.
  private(set) var result: TrialResult
  private(set) var isDecided: Bool
  private var task: TrialReport.Status?
  private var unchangedSince = Moment(sinceStart: .zero)

  /// The time a task must run to pass, as an executor reports `TASK_RUNNING` as soon as it forks.
  private static let minimumRunningTime = Duration.seconds(2)
  /// The time with an unchanged status after which a task that is not running counts as stuck.
  private static let stagingTimeout = Duration.seconds(55)
  private static let noOfferReason = "Marathon got no suitable offer"

  init(_ node: NodeSpec, id: String, _ list: AgentsReport) {
    let listed = list.agents(at: node.address)
    let agent = listed.first(where: \.isActive) ?? listed.first
    var reason = agent?.shortage
    if agent?.isActive != true { reason = "the agent is not active in Mesos" }
    if agent?.isDeactivated == true { reason = "the agent is drained or deactivated" }
    self.id = id
    address = node.address
    hostname = agent?.customHostname ?? node.address.description
    result = TrialResult(node.name, .notTested, reason ?? Self.noOfferReason)
    isDecided = reason != nil
  }

  mutating func observe(_ schedule: MaintenanceSchedule, at time: Int64) {
    guard !isDecided, schedule.isUnavailable(address, hostname: hostname, at: time) else { return }
    result = TrialResult(result.node, .notTested, "the agent is in a maintenance window")
    isDecided = true
  }

  mutating func observe(_ app: TrialReport.App?, at now: Moment) {
    guard !isDecided else { return }
    let current = app?.tasks?.first
    if current != task {
      task = current
      unchangedSince = now
    }
    let node = result.node
    let age = now.since(unchangedSince)
    if current?.state == "TASK_RUNNING", age >= Self.minimumRunningTime {
      result = TrialResult(node, .passed)
      isDecided = true
    } else if let failure = app?.lastTaskFailure,
      failure.state == "TASK_FAILED" || failure.state == "TASK_ERROR"
    {
      result = TrialResult(node, .failed, failure.text)
      isDecided = true
    } else if let current, age >= Self.stagingTimeout {
      result = TrialResult(node, .failed, "the task is stuck in \(current.text)")
    } else {
      let reason = current == nil ? Self.noOfferReason : "the task was launched too late"
      // A master failover can lose a task even on a healthy agent. Marathon then launches another
      // task.
      result = TrialResult(node, .notTested, app?.lastTaskFailure?.text ?? reason)
    }
  }
}
