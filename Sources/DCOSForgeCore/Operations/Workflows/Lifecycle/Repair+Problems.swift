import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgeRedaction

extension Repair {
  /// The most nodes whose journals one round reads.
  private static let diagnosedNodes = 10

  /// Returns the problems, which are none only if the cluster is healthy, or nil if it is absent.
  package func problems() async throws(ForgeError) -> [Problem]? {
    var repair = self
    return try await repair.findProblems(awaitingShutdowns: false)
  }

  /// Returns ``problems()`` or, if a hypervisor is unreachable, its error and what `repair --auto`
  /// would start on the others.
  package func reachableProblems() async throws(ForgeError) -> ([Problem]?, skipped: ForgeError?) {
    do throws(ForgeError) {
      return (try await problems(), nil)
    } catch {
      let steps = await (try await startRound(despite: error))?.closeConnections().steps ?? []
      let kinds: [StepKind: Problem.Kind] = [
        .network: .network, .pool: .pool, .start: .machineStopped,
      ]
      let problems = steps.compactMap { step in
        kinds[step.id.kind].map { Problem($0, on: step.id.node, seen: step.reason, .start) }
      }
      return (problems, error)
    }
  }

  mutating func findProblems(awaitingShutdowns: Bool = true) async throws(ForgeError) -> [Problem]?
  {
    let (observed, connections) = try await workflow.observe(awaitingShutdowns: awaitingShutdowns)
    await connections.close()
    self.observed = observed
    var addresses: [NodeName: [IPv4Address]] = [:]
    for (record, metadata) in ClusterIdentity(wanted.spec).owned(among: observed.domains) {
      guard case .unreachable? = observed.nodes[metadata.node], addresses[metadata.node] == nil
      else { continue }
      addresses[metadata.node] = try await context.hypervisors.addresses(of: record)
    }
    let planner = Planner(wanted, observed: observed, workflow.request)
    if let error = planner.ownership.obstacle {
      let kind: Problem.Kind = error.code == .otherCluster ? .foreignObject : .machineChanged
      return [Problem(kind, seen: "\(error.summary): \(error.observed)", .byHand, next: error.next)]
    }
    let isInstalled = observed.nodes.values.contains {
      if case .facts(let facts) = $0 { facts.dcos.isFinished } else { false }
    }
    guard planner.hasObjects || isInstalled else { return nil }
    let problems = planner.problems(addresses: addresses)
    return await healthProblems(planner.plan(), besides: problems)
  }

  /// Returns a problem for each node that lacks DC/OS. Otherwise a round of repairs would wait for
  /// the health of a node that only a later round installs.
  private func installationProblems(_ plan: Plan) -> [Problem] {
    plan.steps.filter { [.installMaster, .installAgent].contains($0.id.kind) }.compactMap { step in
      guard case .facts(let facts)? = step.id.node.flatMap({ observed?.nodes[$0] }),
        !facts.dcos.isFinished
      else { return nil }
      return Problem(.unhealthy, on: step.id.node, seen: "DC/OS is not installed", .make)
    }
  }

  /// Returns `problems` and those inside running nodes, or else an unhealthy cluster's root cause.
  private func healthProblems(_ plan: Plan, besides problems: [Problem]) async -> [Problem] {
    let diagnoses = await diagnoseFailingNodes()
    let health = diagnoses[0].health
    guard !health.isHealthy else {
      let waiting = Set(health.shortWorkloads.map(\.id))
      let unfinished = health.unfinishedWork(of: wanted.spec.name).map { work in
        guard !waiting.contains(work.subject) else {
          let seen = "\(work.subject) \(work.summary)"
          return Problem(.persistentVolumeLost, seen: seen, .byHand, next: work.next)
        }
        let node = wanted.spec.nodes.first { $0.name.description == work.subject }
        return Problem(.unhealthy, on: node?.name, seen: work.summary, .byHand, next: work.next)
      }
      return (problems.isEmpty ? clockProblems(health) : problems) + unfinished
    }
    // Clocks and data inside nodes are not repaired if the plan is refused for a reason unrelated
    // to the problems found, because the cluster file may then not describe these nodes.
    let refusal = plan.refusals.first { refusal in
      refusal.category == .refused && !problems.contains { $0.node?.description == refusal.subject }
    }
    var inside = refusal == nil ? await nodeProblems(diagnoses) : []
    if problems.contains(where: { $0.resolution == .rebuild }) {
      // Recovering from the loss of most masters also replaces the surviving masters' data, so
      // repairing that data separately is unnecessary.
      inside.removeAll { !$0.hasQuorum || [.copyLog, .byHand].contains($0.resolution) }
    }
    // Resizing or otherwise changing VMs to match the cluster file is postponed while nodes have
    // internal problems, because it requires a quorum.
    guard inside.isEmpty else {
      let others = problems.filter { $0.kind != .machineChanged }
      return (others.isEmpty ? installationProblems(plan) : others) + inside
    }
    guard problems.isEmpty else { return problems }
    let node = health.firstCause?.node
    if plan.hasChanges, plan.refusals.isEmpty {
      return [Problem(.unhealthy, on: node, seen: health.summary, .make)]
    }
    let manual = Self.manualRemedies(diagnoses)
    var remedies = plan.refusals.first?.next ?? manual ?? [.run("diagnose")]
    // Manual remedies come before the advice to run `adopt`, because they work without it.
    if remedies.first?.command?.subcommand == "adopt", let manual, manual != remedies {
      remedies = manual + remedies
    }
    let seen = [health.summary] + plan.refusals.prefix(1).map(\.description)
    return [
      Problem(.unhealthy, on: node, seen: seen.joined(separator: "\n"), .byHand, next: remedies)
    ]
  }

  /// Returns the refusal with the remedies for a master that needs manual repair, or nil unless it
  /// advises `repair --auto`, which is this command.
  func manualRefusal(for error: ForgeError, besides problems: [Problem]) async -> ForgeError? {
    guard error.category == .refused,
      let index = error.next.firstIndex(where: { $0.command == Remedy.repair.command })
    else { return nil }
    let masters = Set(wanted.spec.nodes(.master).map(\.name))
      .subtracting(problems.compactMap(\.node))
    let diagnoses = await diagnoseFailingNodes().filter {
      $0.health.firstCause.map { masters.contains($0.node) } == true
    }
    guard let remedies = Self.manualRemedies(diagnoses) else { return nil }
    var error = error
    error.next.replaceSubrange(index...index, with: remedies)
    return error
  }

  private func diagnoseFailingNodes() async -> [Diagnosis] {
    await Diagnose(wanted.spec, keys: wanted.keys, context: context, redaction: Redaction())
      .runOnFailingNodes(limit: Self.diagnosedNodes)
  }

  private static func manualRemedies(_ diagnoses: [Diagnosis]) -> [Remedy]? {
    diagnoses.map(\.next).first { $0.first?.command != Remedy.repair.command }
  }

  /// Returns the clocks that disagree, and the data that ZooKeeper or Mesos cannot use.
  private func nodeProblems(_ diagnoses: [Diagnosis]) async -> [Problem] {
    let health = diagnoses[0].health
    var problems = clockProblems(health)
    if let dns = health.nodes.lazy.compactMap({ $0[.dnsForwarder] }).first(where: {
      $0.state != .ignored && $0.codes.contains(.dnsmasqDown)
    }) {
      problems.append(Problem(.network, seen: dns.evidence, .restartDNS))
    }
    let masters = wanted.spec.nodes(.master).map(\.name)
    let onMasters = Self.manualRemedies(
      diagnoses.filter { $0.health.firstCause.map { masters.contains($0.node) } == true }
    )
    .map { $0 + [.retry("if the masters have just started, run the command again")] }
    var torn: [NodeName] = []
    for diagnosis in diagnoses {
      guard let fault = diagnosis.fault, let kind = Problem.Kind(rawValue: fault.id),
        let node = diagnosis.health.firstCause.flatMap({ wanted.spec.node($0.node) })
      else { continue }
      switch kind {
      case .zooKeeperData: torn.append(node.name)
      case .agentCheckpoint, .agentGone: problems.append(await agentProblem(kind, fault, on: node))
      default: break
      }
    }
    let epochs = await epochProblems(on: torn)
    return problems + (epochs ?? zooKeeperProblems(on: torn, health, first: onMasters))
      + (LostReplicas(health.nodes).map { [logProblem($0, first: onMasters)] } ?? [])
  }

  /// Returns a problem for each node whose clock must be stepped. A difference from the workstation
  /// alone counts only if NTP synchronizes the workstation and the nodes are behind. If they are
  /// ahead, the workstation may have been paused, which only makes a clock fall behind.
  private func clockProblems(_ health: ClusterHealth) -> [Problem] {
    let trustsWorkstation =
      wanted.workstation?.isClockSynchronised == true && health.isBehindWorkstation
    let codes: [FaultCode] =
      [.clockApart, .clockOffset] + (trustsWorkstation ? [.clockDiffers] : [])
    let problems = health.nodes.compactMap { node -> Problem? in
      guard let clock = node[.clock], clock.state != .ignored,
        clock.codes.contains(where: codes.contains)
      else { return nil }
      return Problem(.clockApart, on: node.node, seen: clock.evidence, .stepClock)
    }
    guard problems.contains(where: { $0.node == wanted.spec.bootstrap?.name }) else {
      return problems
    }
    // If the bootstrap node's clock is wrong, every reachable node is stepped, whatever its check
    // found. The check compares each clock with the median of all, which is itself wrong if most of
    // them have jumped, and chronyd needs twelve minutes to make up each minute without a step.
    let others = health.nodes.filter { node in
      node[.ssh]?.state.isGood == true && !problems.contains { $0.node == node.node }
    }
    return problems
      + others.map {
        Problem(.clockApart, on: $0.node, seen: "differs from the bootstrap node", .stepClock)
      }
  }

  /// Checks the masters in `torn`, whose ZooKeeper cannot load its data, for partly written epoch
  /// files, and returns nil if none has any. This least invasive repair comes first, because it may
  /// restore the quorum that the other repairs need.
  private func epochProblems(on torn: [NodeName]) async -> [Problem]? {
    var problems: [Problem] = []
    for master in torn.compactMap(wanted.spec.node) {
      let files = await inspect(master, with: ZooKeeperRepair.inspectEpochs) ?? ""
      let seen = "ZooKeeper cannot load its data" + (files.isEmpty ? "" : "; torn: \(files)")
      problems.append(
        Problem(.zooKeeperData, on: master.name, seen: seen, files.isEmpty ? .byHand : .repairEpoch)
      )
    }
    return problems.contains { $0.resolution == .repairEpoch } ? problems : nil
  }

  private func inspect(_ node: NodeSpec, with task: some NodeTask<MaintenanceReport>) async
    -> String?
  {
    let connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    return try? await connections.closing { () async throws(ForgeError) in
      try await connections.run(task, on: node).detail
    }
  }

  /// Returns a problem for each master in `torn`, whose ZooKeeper cannot load its data. `first`
  /// contains any remedies that other masters need beforehand.
  private func zooKeeperProblems(on torn: [NodeName], _ health: ClusterHealth, first: [Remedy]?)
    -> [Problem]
  {
    let masters = health.nodes.filter { $0.role == .master }
    let quorum = masters.count / 2 + 1
    let seen = "ZooKeeper cannot load its data"
    let intact = masters.filter { !torn.contains($0.node) && $0.runsZooKeeper }
    if intact.count >= quorum,
      first == nil || intact.count(where: { $0.zooKeeper != nil }) >= quorum
    {
      return torn.map { Problem(.zooKeeperData, on: $0, seen: seen, .resync) }
    }
    // Of the masters with corrupt ZooKeeper data, only as many are emptied as a quorum needs, so
    // that the quorum must include every intact master. A running ZooKeeper is not proof of intact
    // data, because a master that was just replaced runs it without any.
    let isKnown =
      intact.contains { $0.hasEmptyReplica == false } && intact.count + torn.count == masters.count
    let emptied = torn.prefix(isKnown ? max(0, quorum - intact.count) : 0)
    // Restoring a backup is advised only if every master could be queried, because an unreachable
    // master may still have all the data.
    let lastResort: Remedy =
      masters.contains { $0[.exhibitor]?.state == .unknown }
      ? .external(.fixNode, "fix the masters whose ZooKeeper \(dcosforge: "status") cannot query")
      : .restoreBackup
    return torn.map { master in
      let seen = seen + ", and the other masters have no quorum"
      guard emptied.contains(master) else {
        return Problem(
          .zooKeeperData, on: master, seen: seen, .byHand,
          next: first ?? [emptied.isEmpty ? lastResort : .repair])
      }
      var problem = Problem(.zooKeeperData, on: master, seen: seen, .resync)
      problem.hasQuorum = false
      return problem
    }
  }

  private func logProblem(_ replicas: LostReplicas, first: [Remedy]?) -> Problem {
    guard replicas.unknown == 0 else {
      return Problem(
        .replicatedLogLost,
        seen: replicas.description + "\na master that does not respond may have a later replica",
        .byHand,
        next: first ?? [.external(.fixNode, "bring back the masters that do not respond")])
    }
    var problem = Problem(
      .replicatedLogLost, on: replicas.survivors[0],
      seen: replicas.description
        + "\nthat copy may lack the last changes: agents that were added, removed or marked gone, "
        + "quotas, weights and maintenance", .copyLog)
    problem.recipients = replicas.recipients
    return problem
  }

  /// Returns the problem of an agent that cannot use its Mesos ID. A new ID is offered only if the
  /// agent runs no task, which would be lost. Marathon 1.8 and later releases its reservations on
  /// an agent marked gone, and destroys their volumes once they are offered again
  /// (`InstanceUpdater.scala`).
  private func agentProblem(
    _ kind: Problem.Kind, _ fault: KnownFault, on agent: NodeSpec
  ) async -> Problem {
    func byHand(_ reason: String, _ remedy: Remedy) -> Problem {
      Problem(kind, on: agent.name, seen: "\(fault.title); \(reason)", .byHand, next: [remedy])
    }
    let findings = await inspect(agent, with: MesosRepair.inspectAgent)
    guard let findings else { return byHand("its tasks cannot be listed", .retry()) }
    if findings.contains("tasks") {
      return byHand(
        "a new agent ID would kill the tasks that still run there",
        .external(.fixNode, "when they may end, reboot the node"))
    }
    if kind == .agentGone, findings.contains("reservations") {
      return byHand(
        "if it returns, schedulers may destroy its persistent volumes", .dropGoneAgentID)
    }
    return Problem(kind, on: agent.name, seen: fault.title, .reregister)
  }
}

extension Remedy {
  static let restoreBackup = Remedy.run("restore BACKUP", erasing: "all changes since that backup")
}
