import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// What a plan does to the workloads. It reads the agents that leave service from the plan's
/// losses, so that every step that ends tasks is covered.
struct WorkloadReview {
  let inventory: ClusterInventory
  let observed: ObservedCluster
  let step: StepFactory
  private var spec: ClusterSpec { inventory.spec }
  private var request: Request { inventory.request }

  /// The most replicas of one app whose moves add to a step's timeout.
  private static let countedMoves = 20
  private static let listedBlockers = 10

  func applied(to plan: Plan) -> Plan {
    guard request.disturbsWorkloads else { return plan }
    var plan = plan
    let traffic = AgentTraffic(inventory: inventory, plan: plan)
    plan.departures = traffic.departures
    plan.revivedAgents = traffic.revived
    addMarathonOutage(to: &plan)
    switch observed.workloads {
    case nil: return plan
    // The masters take all workloads with them, as the losses say.
    case _ where spec.nodes(.master).allSatisfy({ request.erasesDisks(of: $0.name) }): return plan
    case .failure(let error)?:
      if plan.drainsAgents {
        plan.warnings.append(
          "the plan cannot name the apps, because Marathon does not answer: "
            + (error.observed.split(separator: "\n").first.map(String.init) ?? error.summary))
      }
      plan.outlooks = withoutVolumes([])
    case .success(let listing)?: add(listing, traffic, to: &plan)
    }
    addOutages(to: &plan)
    if looksAtEnd(plan) {
      plan.steps.append(
        step(.workloads, reason: "verify that they are back", requires: plan.steps.map(\.id)))
    }
    return plan
  }

  private func looksAtEnd(_ plan: Plan) -> Bool {
    guard request.command.canRunStep(.workloads), request.extent.lastStage == .health,
      !plan.steps.isEmpty
    else { return false }
    let awaitsHealth = plan.steps.contains { $0.id.kind == .health }
    guard case .success(let listing)? = observed.workloads else { return awaitsHealth }
    let stopsMasters = plan.steps.contains {
      $0.id.kind.has(.leavesAgentOut) && $0.id.node.flatMap(spec.node)?.role == .master
    }
    return (!listing.ids.isEmpty || request.command == .restore) && (awaitsHealth || !stopsMasters)
  }

  private func add(_ listing: WorkloadListing, _ traffic: AgentTraffic, to plan: inout Plan) {
    let workloads = listing.workloads
    let serving = Set(workloads.flatMap(\.members).filter(\.isReady).map(\.address))
    for (name, departure) in plan.departures where serving.contains(departure.address) {
      plan.departures[name]?.isServing = true
    }
    let departures = Dictionary(
      (plan.departures.values + traffic.stoppedAgentsLosingVolumes).map { ($0.address, $0) }
    ) { first, _ in first }
    let obstacles = obstacles(listing, departures, traffic, plan)
    var spared: Set<String> = []
    if case .restore(let restoration) = request.action {
      spared = restoration.backup.state.tasks ?? []
    }
    plan.sightings = listing.sightings
    plan.outlooks = withoutVolumes(
      workloads.compactMap {
        WorkloadOutlook(
          $0, departures, obstacles: obstacles, spared: spared,
          allowsDowntime: request.allowsDowntime)
      })
    plan.warnings += warnings(about: workloads, departures)
    let blocked = plan.outlooks.filter { $0.blocker != nil && !$0.isGivenUp }
    if !blocked.isEmpty { plan.refusals.append(refusal(blocked)) }

    guard let most = plan.outlooks.map(\.wanted).max() else { return }
    let batchSize = spec.batchSize
    for (index, step) in plan.steps.enumerated() where step.id.kind.has(.drainsAgent) {
      guard let departure = step.id.node.flatMap({ plan.departures[$0] }) else { continue }
      // Each wait has its own timeout. The agents of a batch may have to take turns.
      plan.steps[index].limit =
        (step.limit + spec.limits.join * (min(most, Self.countedMoves) + 2))
        * (departure.returns ? batchSize : 1)
    }
  }

  /// Returns why a replica has no other agent, by its launch.
  private func obstacles(
    _ listing: WorkloadListing, _ departures: [IPv4Address: Departure], _ traffic: AgentTraffic,
    _ plan: Plan
  ) -> [String: String] {
    guard let agents = listing.agents, !traffic.addsRoom else { return [:] }
    typealias Move = (app: Workload, members: [Workload.Member])
    // The agents that do not return are all out at once, and have the key nil.
    var moves: [IPv4Address?: [Move]] = [:]
    for app in listing.workloads where app.isMarathons && !app.hasVolumes {
      let leaving = app.members.compactMap { member in
        member.address.flatMap { departures[$0] }.flatMap {
          $0.isDrained && $0.ends(member, of: app) ? ($0.returns ? $0.address : nil, member) : nil
        }
      }
      for same in leaving.gathered(by: \.0) {
        moves[same[0].0, default: []].append((app, same.map(\.1)))
      }
    }
    let closed =
      departures.values.filter { !$0.returns }.map(\.address)
      + inventory.owned.filter { $0.metadata.drain != nil }.map(\.metadata.address)
    var room = Room(agents, without: Set(closed))
    // Each later agent of a rolling run finds the one before it empty.
    let first = plan.steps.lazy.filter { $0.id.kind.has(.drainsAgent) }
      .compactMap { $0.id.node.flatMap { plan.departures[$0] } }.first
    var obstacles: [String: String] = [:]
    for (address, apps) in moves {
      room.clear()
      let largestFirst = apps.sorted {
        $0.app.demand.amounts["mem"] ?? 0 > $1.app.demand.amounts["mem"] ?? 0
      }
      for (app, members) in largestFirst {
        let countsRoom = address == nil || address == first?.address
        obstacles.merge(room.place(members, of: app, countsRoom: countsRoom)) { $1 }
      }
    }
    return obstacles
  }

  /// Returns the outlooks, and those of the backup's apps and pods whose volumes no agent has.
  private func withoutVolumes(_ outlooks: [WorkloadOutlook]) -> [WorkloadOutlook] {
    guard case .restore(let restoration) = request.action, restoration.stores.contains(.zooKeeper)
    else { return outlooks }
    let backup = restoration.backup
    let kept = backup.knownVolumes(among: VolumeComparison(spec, observed).volumes)
    let counts = Dictionary(
      kept.map { (PersistentVolume(agent: "", id: $0).app, 1) }, uniquingKeysWith: +)
    let lacking = backup.definitions.all.compactMap { app -> WorkloadOutlook? in
      guard let (wanted, each) = app.persistentVolumes,
        case let left = counts[app.id, default: 0] / each, left < wanted
      else { return nil }
      var outlook = WorkloadOutlook(
        id: app.id.printable, name: app.id.printable, kind: app.kind == .pod ? .pod : .app,
        wanted: wanted, ready: 0,
        signal: "")
      outlook.staysDown = wanted - left
      outlook.gap =
        left == 0
        ? "will stay down: no agent has its volumes"
        : "will stay short: no agent has the volumes of \((wanted - left).of("replica"))"
      return outlook
    }
    let ids = Set(lacking.map(\.id))
    return outlooks.filter { !ids.contains($0.id) } + lacking
  }

  private func warnings(about workloads: [Workload], _ departures: [IPv4Address: Departure])
    -> [String]
  {
    func residents(on isMeant: (Departure) -> Bool) -> [Workload] {
      workloads.filter { app in
        app.isMarathons && app.hasVolumes
          && app.members.contains { $0.address.flatMap { departures[$0] }.map(isMeant) == true }
      }
    }
    var warnings: [String] = []
    if !spec.dcos.version.drainsAgents, !residents(on: { $0.returns && $0.canClose }).isEmpty {
      warnings.append(
        "before DC/OS 2.0, a task with a volume may start five minutes after its agent is back")
    }
    let exposed = residents { $0.isDrained && !$0.canClose }.filter(\.checks.punishesRelaunch)
    if !exposed.isEmpty {
      warnings.append(
        "\(exposed.map(\.id).brief) may start again without a grace period, because this DC/OS "
          + "cannot close an agent; a MESOS_HTTP or MESOS_TCP health check avoids that")
    }
    if request.allowsDowntime, departures.values.contains(where: \.isDrained), !workloads.isEmpty {
      warnings.append(
        "with --allow-downtime, a workload that turns out to block a drain may stay down too")
    }
    return warnings
  }

  private func refusal(_ blocked: [WorkloadOutlook]) -> ForgeError {
    let lines = blocked.prefix(Self.listedBlockers).map { "\($0.id) \($0.blocker ?? "")" }
    let drained = inventory.owned.map(\.metadata).filter {
      $0.drain != nil && spec.node($0.node) != nil && !request.drainTargets.contains($0.node)
    }
    let undo = Remedy.run(
      ["drain", drained.map(\.node).sorted(), "--undo"], to: "first return what is drained")
    let more = blocked.count - lines.count
    return ForgeError(
      .refused, "the drain would take \(blocked.map(\.id).brief) out of service", on: spec.name,
      observed: (lines + (more > 0 ? ["and \(more) more"] : [])).joined(separator: "\n"),
      next: (drained.isEmpty ? [] : [undo]) + [
        .run("services", to: "see what it lacks, mend that, and repeat the command"),
        .retry("if it may be down, go on", with: "--allow-downtime"),
      ], note: "nothing was changed", disposition: .final)
  }

  /// Attributes the outages to the first step that causes a loss of their kind.
  private func addOutages(to plan: inout Plan) {
    let outages = plan.outlooks.compactMap { outlook in
      outlook.gap.map { Loss(.interrupt, .app(outlook.id), of: nil, "\(outlook.id) \($0)") }
    }
    let index =
      plan.steps.firstIndex { $0.losses.contains(where: \.endsTasks) }
      ?? plan.steps.lastIndex { !$0.losses.isEmpty && $0.id.kind.row.losses.contains(.interrupt) }
    if let index { plan.steps[index].losses += outages }
  }

  /// Every Marathon exits as soon as its connection to ZooKeeper breaks, whether or not it leads
  /// (`RichCuratorFramework.scala`).
  private func addMarathonOutage(to plan: inout Plan) {
    let masters = spec.nodes(.master).map(\.name)
    let indexes = plan.steps.indices.filter {
      let step = plan.steps[$0]
      return step.id.kind.has(.interruptsMarathon) && step.id.node.map(masters.contains) != false
        && step.losses.contains { [.interrupt, .powerOff].contains($0.key.kind) }
    }
    guard let first = indexes.first else { return }
    let isForGood =
      plan.steps[first].id.kind.has(.leavesAgentOut) && indexes.count * 2 > masters.count
    let time =
      isForGood || request.command == .restore
      ? "until the masters are back" : "for up to a minute each time that a master goes down"
    plan.steps[first].losses.append(
      Loss(.interrupt, .marathon, of: nil, "Marathon's API will be down \(time)"))
  }
}

extension Request {
  fileprivate var disturbsWorkloads: Bool {
    switch action {
    case .up, .wipe, .systemDiskWipe, .power, .drain, .undoDrain, .repair, .restore,
      .snapshot(.create, _), .snapshot(.restore, _):
      true
    default: false
    }
  }
}

extension ClusterSpec {
  /// Whether runs ask for the workloads, which they do not if Marathon's health check is ignored.
  package var asksMarathon: Bool { !ignoredChecks.contains(HealthComponent.marathon.rawValue) }
}
