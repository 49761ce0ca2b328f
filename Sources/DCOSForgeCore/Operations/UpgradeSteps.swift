import ForgeDCOS
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

extension StepRunner {
  /// Looks whether DC/OS is well enough to be upgraded.
  func upgradeGate(_ id: StepID, _ deadline: Moment) async throws(ForgeError) -> StepOutcome {
    let reader = healthReader(of: spec)
    var begun: NodeName?
    let outcome = try await poll(id, until: deadline, upgradeRefusal("", on: spec.name)) {
      begun = await nodeThatHasBegun()
      guard begun == nil else { return .ended(.unchanged("")) }
      let health = await reader.read()
      guard health.verdict == .healthy else {
        let node = health.firstCause?.node.description ?? spec.name
        var refusal = upgradeRefusal(health.summary, on: node)
        refusal.code = health.faultCode
        refusal.advice += health.ignoreAdvice(except: Self.electing + [.marathon])
        return .waiting(health.summary, refusal)
      }
      do throws(ForgeError) {
        let deployments = try await deployments()
        guard deployments.isEmpty else {
          let seen = "Marathon deploys \(deployments.joined(separator: ", "))"
          return .waiting(seen, upgradeRefusal(seen, on: "Marathon"))
        }
        // From here on only an upgrade deactivates agents, and reactivates them.
        let list = try await listing(at: spec.nodes(.master)[0])
        guard let agents = list.agents else {
          return .waiting(list.source, upgradeRefusal(list.source, on: "Mesos"))
        }
        if let agent = agents.first(where: \.isDeactivated) {
          let seen = "\(agent.hostname) is deactivated: it gets no tasks"
          return .waiting(seen, upgradeRefusal(seen, on: "Mesos"))
        }
      } catch {
        return .waiting(error.summary, upgradeRefusal(error.description, on: "Marathon"))
      }
      return .ended(.unchanged("\(health.summary); no deployment runs"))
    }
    guard let begun else { return outcome }
    throw ForgeError(
      .step, "its upgrade had begun before, which the plan could not see", on: "\(begun)",
      advice: "run up again: it goes on", disposition: .replan)
  }

  /// A node that did not answer when the run was planned, and is in the middle of the same change.
  private func nodeThatHasBegun() async -> NodeName? {
    let members = spec.nodes.filter { $0.role != .bootstrap }
    let records = await connections.onEach(members, atOnce: members.count) {
      (node) async throws(ForgeError) in try await facts(of: node).installedFrom
    }
    let inputs = blueprint.generation.inputs
    return members.map(\.name).first { name in
      guard case .success(let installed?)? = records[name] else { return false }
      return Planner.hasBegun(installed, to: inputs)
    }
  }

  private func facts(of node: NodeSpec) async throws(ForgeError) -> FactsReport {
    try await run(.facts(blueprint.factsRequest(node)), on: node, timeout: readingTimeout)
      .reading(on: node.name, FactsReport.init(_:on:))
  }

  private func upgradeRefusal(_ seen: String, on subject: String) -> ForgeError {
    ForgeError(
      .refused, "is not well enough for an upgrade", on: subject, observed: seen,
      advice: "repair it first (dcosforge diagnose); nothing was changed", disposition: .final)
  }

  /// What Marathon changes now: the ids of its apps, from the first master that answers.
  private func deployments() async throws(ForgeError) -> [String] {
    let masters = spec.nodes(.master)
    for master in masters.dropLast() {
      if let apps = try? await deployments(at: master) { return apps }
    }
    return try await deployments(at: masters[masters.count - 1])
  }

  private func deployments(at master: NodeSpec) async throws(ForgeError) -> [String] {
    let result = try await run(
      .ask(.deployments, at: master.address), on: master, timeout: readingTimeout)
    return try DeploymentsReport(result, on: master).apps
  }

  /// Fetches the packages of the upgrade while DC/OS goes on.
  func fetchPackages(_ node: NodeSpec) async throws(ForgeError) -> StepOutcome {
    let result = try await run(.fetchPackages(try upgrade()), on: node, timeout: limits.transfer)
    let report = try UpgradeReport(result, on: node.name)
    return report.changed ? .changed(report.summary) : .unchanged(report.summary)
  }

  /// Exchanges DC/OS on one master after the other, each while all others serve.
  ///
  /// The leaders come last: there is one election less for each master that is exchanged before.
  func upgradeMasters(_ id: StepID, _ deadline: Moment) async throws(ForgeError) -> StepOutcome {
    var left = spec.nodes(.master).filter { planned.contains($0.name) }
    var changed = 0
    while !left.isEmpty {
      if context.stop.isRaised { throw .stopped }
      let master = try await nextMaster(of: left, id, deadline)
      left.removeAll { $0.name == master.name }
      try await checkWayBack()
      progress(id, "\(master.name): DC/OS stops, and starts as it is served")
      let result = try await run(.upgrade(try upgrade()), on: master, timeout: limits.install)
      let report = try exchanged(result, on: master)
      if report.changed { changed += 1 }
      progress(id, "\(master.name): \(report.summary)")
      try await serves(master, id, deadline)
      try await allServe(id, deadline)
      try await note(.end, on: master)
    }
    let count = spec.nodes(.master).count
    return changed == 0
      ? .unchanged("all \(count) masters run what is served")
      : .changed("\(changed) of \(count) masters, one after the other")
  }

  /// The master to exchange now: one that does not serve, whose exchange was cut off; else one that
  /// leads neither ZooKeeper nor Mesos; else a leader.
  ///
  /// Waits until nothing stands in the way.
  private func nextMaster(
    of left: [NodeSpec], _ id: StepID, _ deadline: Moment
  ) async throws(ForgeError) -> NodeSpec {
    var next = left[0]
    try await awaitMasters(
      id, deadline, else: "no further master may stop", on: spec.name,
      advice: "repair it (dcosforge diagnose) or stop the deployment, then run up again"
    ) { health in
      next = await choice(among: left, in: health)
      return await obstacle(to: next, in: health)
    }
    return next
  }

  private func choice(among left: [NodeSpec], in health: ClusterHealth) async -> NodeSpec {
    for components in [Self.electing, serving] {
      if let ill = left.first(where: { health.fault(of: $0, in: components) != nil }) { return ill }
    }
    let leader = try? await listing(at: left[0]).source
    return left.first { node in
      node.address.description != leader
        && !health.nodes.contains { $0.node == node.name && $0.zooKeeper == .leader }
    } ?? left[0]
  }

  /// Why DC/OS may not stop on a master now; nil when it may.
  private func obstacle(to master: NodeSpec, in health: ClusterHealth) async -> String? {
    let isDown = health.fault(of: master, in: Self.electing) != nil
    // While one master is down, DC/OS's checks on the others miss its copy of the database.
    let needed = serving.filter { !isDown || $0 != .nodeChecks }
    let others = spec.nodes(.master).filter { $0.name != master.name }
    if let fault = others.compactMap({ health.fault(of: $0, in: needed) }).first { return fault }
    guard !isDown else { return nil }
    // Exhibitor and dcos-net would not start again.
    if let fault = health.fault(of: master, in: [.clock, .disk]) { return fault }
    // Marathon may be away until the last master is done.
    let apps = (try? await deployments()) ?? []
    return apps.isEmpty ? nil : "Marathon deploys \(apps.joined(separator: ", "))"
  }

  /// Reads the masters' health until `obstacle` finds none.
  private func awaitMasters(
    _ id: StepID, _ deadline: Moment, else summary: String, on subject: String, advice: String,
    obstacle: (ClusterHealth) async -> String?
  ) async throws(ForgeError) {
    var ensemble = spec
    ensemble.nodes = spec.nodes(.master)
    let reader = healthReader(of: ensemble)
    let deadline = min(deadline, context.clock.now.advanced(by: limits.quorum))
    func error(_ seen: String, _ more: String = "") -> ForgeError {
      ForgeError(
        .timeout, summary, on: subject, observed: seen, advice: advice + more, disposition: .final)
    }
    _ = try await poll(id, until: deadline, error("")) {
      let health = await reader.read()
      guard let seen = await obstacle(health) else { return .ended(.unchanged("")) }
      return .waiting(seen, error(seen, health.ignoreAdvice(except: Self.electing)))
    }
  }

  /// What makes a master a part of the quorum; it counts here even where the file ignores it.
  fileprivate static let electing: [HealthComponent] = [.exhibitor, .mesosMaster]

  /// What must be well on a master before another one stops.
  ///
  /// What needs the leaders (Marathon, its pages, DNS) may come and go until the last master is
  /// done. From 1.13 on masters keep more than ZooKeeper's data together: CockroachDB's, later
  /// etcd's.
  private var serving: [HealthComponent] {
    Self.electing + (releases.allSatisfy(\.hasSharedDatabase) ? [.otherUnits, .nodeChecks] : [])
  }

  /// Waits until a master that was exchanged serves ZooKeeper and Mesos again.
  private func serves(
    _ master: NodeSpec, _ id: StepID, _ deadline: Moment
  ) async throws(ForgeError) {
    try await awaitMasters(
      id, deadline, else: "did not serve again after its upgrade", on: "\(master.name)",
      advice: "the other masters were left alone; see dcosforge diagnose, then run up again"
    ) { $0.fault(of: master, in: serving) }
  }

  /// Waits until every component of every master is well: agents come after that.
  private func allWell(_ id: StepID, _ deadline: Moment) async throws(ForgeError) {
    try await awaitMasters(
      id, deadline, else: "masters are not well after their upgrade", on: spec.name,
      advice: "the agents were left alone; see dcosforge diagnose, then run up again"
    ) { $0.isHealthy ? nil : $0.summary }
  }

  /// Refuses a way back on which a master may have led with the later release since it was planned.
  private func checkWayBack() async throws(ForgeError) {
    guard let later = releases.max(), later > spec.dcos.version else { return }
    var masters: [FactsReport.MasterRecord?] = []
    for master in spec.nodes(.master) { masters.append(try await facts(of: master).master) }
    guard masters.contains(where: { $0?.release != spec.dcos.version.description }),
      !Planner.canGoBack(to: spec.dcos.version, masters)
    else { return }
    throw ForgeError(
      .refused, "cannot go back to DC/OS \(spec.dcos.version) any more", on: spec.name,
      observed: "a master may have led with \(later) meanwhile, which stores what "
        + "\(spec.dcos.version) cannot read",
      advice: "put \(later) back into the file and run up", disposition: .final)
  }

  /// Exchanges DC/OS on an agent, and looks whether it comes back as the same one with its tasks,
  /// and to its masters.
  ///
  /// The first one of a run waits until the masters are well.
  func upgradeAgent(
    _ step: PlannedStep, _ node: NodeSpec, _ deadline: Moment
  ) async throws(ForgeError) -> StepOutcome {
    let id = step.id
    if !step.requires.contains(where: { $0.kind == .upgradeAgent }) {
      try await allWell(id, deadline)
    }
    do throws(ForgeError) {
      return try await exchange(on: node, id, deadline)
    } catch {
      guard await mayBeDeactivated(node) else { throw error }
      let notice =
        "\(node.name) stays deactivated and gets no tasks until dcosforge up completes its upgrade"
      // An interrupted step shows no error.
      progress(id, notice)
      var error = error
      error.advice = [error.advice, notice].filter { !$0.isEmpty }.joined(separator: "; ")
      throw error
    }
  }

  private func exchange(
    on node: NodeSpec, _ id: StepID, _ deadline: Moment
  ) async throws(ForgeError) -> StepOutcome {
    var now = try? await tasks(on: node)
    if blueprint.wanted.drainsAgents, now != nil {
      progress(id, "draining; it is deactivated until its upgrade is complete")
      // Whatever becomes of this run, a later one lets it have tasks again.
      try await note(.begin, on: node)
      try await empty(id, node, deadline)
      now = try? await tasks(on: node)
    }
    // One whose exchange was cut off may say nothing now; what it noted before that counts.
    let noted = try await note(.begin, of: now, on: node).noted
    guard let before = AgentStateReport(note: noted) else {
      throw ForgeError(
        .step, "does not say which tasks it runs", on: "\(node.name)",
        observed: "no answer from its Mesos agent",
        advice: "repair it first (dcosforge diagnose), then run up again", disposition: .retry)
    }
    let exchange = NodeTask.upgrade(try upgrade())
    let result = try await runShowing(id, exchange, on: node, timeout: limits.install)
    let report = try exchanged(result, on: node)
    let outcome = try await comesBack(id, node, before, report, deadline)
    if spec.dcos.version.drainsAgents { try await reactivate(id, node, deadline) }
    _ = try await join(id, node, deadline)
    try await note(.end, on: node)
    return outcome
  }

  /// Reads what an exchange came to: the node has the release of the cluster file now.
  private func exchanged(
    _ result: CommandResult, on node: NodeSpec
  ) throws(ForgeError) -> UpgradeReport {
    let report = try UpgradeReport(result, on: node.name)
    guard report.release == spec.dcos.version.description else {
      throw ForgeError(
        .step, "has another release after its upgrade", on: "\(node.name)",
        observed: "DC/OS \(report.release), the cluster file says \(spec.dcos.version)",
        advice: "dcos.installer is not that of dcos.version: correct it, then run up again",
        disposition: .final)
    }
    return report
  }

  /// Notes on a node how far its upgrade is, and what runs on it.
  @discardableResult
  private func note(
    _ part: Upgrade.Part, of tasks: AgentStateReport? = nil, on node: NodeSpec
  ) async throws(ForgeError) -> UpgradeReport {
    var upgrade = try upgrade()
    (upgrade.part, upgrade.tasks) = (part, tasks?.note ?? "")
    let result = try await run(.upgrade(upgrade), on: node, timeout: readingTimeout)
    return try UpgradeReport(result, on: node.name)
  }

  /// Waits until an agent is the one that it was before, with its tasks.
  ///
  /// What is lost fails one run; the next takes the agent as it is.
  private func comesBack(
    _ id: StepID, _ node: NodeSpec, _ before: AgentStateReport, _ report: UpgradeReport,
    _ deadline: Moment
  ) async throws(ForgeError) -> StepOutcome {
    let deadline = min(deadline, context.clock.now.advanced(by: limits.join))
    do throws(ForgeError) {
      return try await poll(id, until: deadline, joinError(node, "")) {
        do throws(ForgeError) {
          let now = try await tasks(on: node)
          if let loss = before.loss(in: now) { return .waiting(loss, lossError(node, loss)) }
          let text = report.summary + "; " + before.tasks(in: now)
          return .ended(report.changed ? .changed(text) : .unchanged(text))
        } catch {
          return .waiting(error.summary, joinError(node, error.description))
        }
      }
    } catch {
      if error.code == .tasksLost { _ = try? await note(.reported, on: node) }
      throw error
    }
  }

  private func lossError(_ node: NodeSpec, _ seen: String) -> ForgeError {
    ForgeError(
      .step, "did not come back as it was", on: "\(node.name)", observed: seen,
      advice: "no further agent was touched; see dcosforge services, then run up again to go on",
      disposition: .final, code: .tasksLost)
  }

  /// What an agent says of itself.
  func tasks(on node: NodeSpec) async throws(ForgeError) -> AgentStateReport {
    let result = try await run(
      .ask(.agentState, at: node.address), on: node, timeout: readingTimeout)
    return try result.reading(on: node.name) { (result, _) throws(ForgeError) in
      try AgentStateReport(result, on: node)
    }
  }

  private func upgrade() throws(ForgeError) -> Upgrade {
    let scripts = upgradeScripts.withLock(\.self)
    guard !scripts.isEmpty else {
      throw ForgeError(
        .internalFault, "comes before DC/OS is generated for it", on: "upgrade",
        disposition: .final)
    }
    return Upgrade(
      bootstrapURL: spec.bootstrapURL, inputs: blueprint.generation.inputs, scripts: scripts)
  }
}

extension ClusterHealth {
  /// What is wrong with these components of a master, or with its ZooKeeper; nil when nothing is.
  fileprivate func fault(of master: NodeSpec, in components: [HealthComponent]) -> String? {
    let node = nodes.first { $0.node == master.name }
    let ill = components.compactMap { node?[$0] }.first {
      !(StepRunner.electing.contains($0.component) ? $0.found : $0.state).isGood
    }
    // Like ZooKeeper's, the quorums of these cannot be ignored.
    let database = components.contains(.otherUnits) ? node?.stoppedDatabase : nil
    let seen =
      ill?.evidence ?? database.map { "\($0) is not active" }
      ?? (node?.zooKeeper == nil ? "ZooKeeper does not serve" : nil)
    return seen.map { "\(master.name): \($0)" }
  }
}
