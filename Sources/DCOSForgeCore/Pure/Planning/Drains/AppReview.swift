import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol

/// What a plan does to Marathon's apps. It reads the agents that leave service from the plan's
/// losses, so that every step that ends tasks is covered.
struct AppReview {
  let inventory: ClusterInventory
  let observed: ObservedCluster
  private var spec: ClusterSpec { inventory.spec }
  private var request: Request { inventory.request }

  /// The most replicas of one app whose moves add to a step's timeout.
  private static let countedMoves = 20

  func applied(to plan: Plan) -> Plan {
    guard [.up, .wipe, .repair, .stop, .restart, .drain].contains(request.command) else {
      return plan
    }
    var plan = plan
    plan.departures = departures(in: plan)
    switch observed.apps {
    case nil: break
    case .failure(let error)?:
      plan.warnings.append(
        "the plan cannot name the apps, because Marathon does not answer: "
          + (error.observed.split(separator: "\n").first.map(String.init) ?? error.summary))
    case .success(let apps)?: add(apps, to: &plan)
    }
    return plan
  }

  private func departures(in plan: Plan) -> [NodeName: Departure] {
    var departures: [NodeName: Departure] = [:]
    var roles: [NodeName: NodeRole] = [:]
    for step in plan.steps {
      let objects = Set(step.losses.map(\.key.object)).intersection([.tasks, .containers])
      guard !objects.isEmpty, let name = step.id.node, let agent = agent(name) else { continue }
      var departure = departures[name] ?? Departure(name, at: agent.address)
      departure.endsOnlyDocker =
        objects == [.containers] && (departures[name]?.endsOnlyDocker ?? true)
      if step.id.kind.has(.leavesAgentOut) { departure.returns = false }
      departure.erasesVolumes = request.erasesDisks(of: name)
      // A maintenance window is recorded in the VM's metadata, which an existing machine lacks.
      let version = spec.dcos.version
      departure.canClose =
        version.drainsAgents || version.honorsMaintenance && agent.existing == nil
      departures[name] = departure
      roles[name] = agent.role
    }
    guard !departures.isEmpty else { return [:] }
    let staying = spec.nodes.filter {
      $0.role.isAgent && departures[$0.name]?.returns != false && isInService($0, plan)
    }
    let names = Dictionary(grouping: staying, by: \.role).mapValues { $0.prefix(2).map(\.name) }
    for (name, role) in roles {
      departures[name]?.isLast = names[role, default: []].allSatisfy { $0 == name }
    }
    return departures
  }

  /// Returns the agent as Mesos knows it, which the cluster file may no longer describe.
  private func agent(_ name: NodeName) -> NodeSpec? {
    let node =
      inventory.vm(of: name).map {
        NodeSpec(name: name, role: $0.metadata.role, address: $0.metadata.address)
      } ?? spec.node(name)
    return node?.role.isAgent == true ? node : nil
  }

  private func isInService(_ agent: NodeSpec, _ plan: Plan) -> Bool {
    guard agent.existing == nil else { return true }
    let vm = inventory.vm(of: agent.name)
    guard vm?.metadata.drain == nil else { return false }
    // `up` starts and installs every agent before it restarts or retires another.
    return vm?.record.state == .running && vm?.metadata.awaitsInstallation == false
      || request.command == .up && !plan.uninspected.contains(agent.name)
  }

  private func add(_ apps: [MarathonApp], to plan: inout Plan) {
    let serving = Set(apps.flatMap(\.replicas).filter { $0.condition == .ready }.map(\.address))
    for (name, departure) in plan.departures where serving.contains(departure.address) {
      plan.departures[name]?.isServing = true
    }
    let drained = Set(plan.steps.filter { $0.id.kind.has(.drainsAgent) }.compactMap(\.id.node))
    let isForced = request.force && request.command == .wipe
    let byAddress = plan.departures.values.reduce(into: [IPv4Address: Departure]()) {
      var departure = $1
      // Without a drain, nothing waits for a replica to move.
      if isForced || !drained.contains(departure.node) { departure.isLast = true }
      $0[departure.address] = departure
    }
    plan.apps = apps.compactMap {
      AppOutlook($0, byAddress, allowsDowntime: request.allowsDowntime)
    }
    let returning = byAddress.filter { $0.value.returns && $0.value.canClose }
    if !spec.dcos.version.drainsAgents,
      apps.contains(where: { app in
        app.isResident && app.replicas.contains { $0.address.flatMap { returning[$0] } != nil }
      })
    {
      plan.warnings.append(
        "before DC/OS 2.0, a task with a volume may start five minutes after its agent is back")
    }
    let moves = plan.apps.map(\.instances).filter { $0 > 1 }.max().map {
      min($0, Self.countedMoves)
    }
    var gaps = plan.apps.compactMap { app in
      app.gap.map { Loss(.interrupt, .app(app.id), of: nil, "\(app.id) \($0)") }
    }
    for (index, step) in plan.steps.enumerated() {
      guard let departure = step.id.node.flatMap({ plan.departures[$0] }),
        step.losses.contains(where: { [.tasks, .containers].contains($0.key.object) })
      else { continue }
      plan.steps[index].losses += gaps
      gaps = []
      guard let moves, step.id.kind.has(.drainsAgent) else { continue }
      // Each wait has its own timeout. The agents of a batch may have to take turns.
      plan.steps[index].limit =
        (step.limit + spec.limits.join * (moves + 1)) * (departure.returns ? batchSize : 1)
    }
  }

  private let batchSize: Int

  init(inventory: ClusterInventory, observed: ObservedCluster) {
    self.inventory = inventory
    self.observed = observed
    batchSize = inventory.spec.batchSize
  }
}

extension ClusterSpec {
  /// Whether runs ask Marathon, which they do not if its health check is ignored.
  package var asksMarathon: Bool { !ignoredChecks.contains(HealthComponent.marathon.rawValue) }
}
