import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePorts

/// A run of `prompt.sh` on a node.
struct SimulatedPromptScript: Sendable {
  var request: PromptRequest
  var run: Int
  var ends: Moment
  var sent: [PromptRecord] = []
}

extension PromptRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try run.change { world, node in
      let ends = world.now.advanced(by: Self.duration)
      world.machines[node.disk]?.promptScript = .init(request: self, run: world.run, ends: ends)
      world.sendDuePrompts(on: node.disk)
    }
    try await run.wait { world, node in
      node.promptScript.flatMap { $0.ends > world.now ? $0.ends : nil }
    }
    return try await run.work(.zero) { world, node in
      world.machines[node.disk]?.promptScript = nil
      return world.printed(node.promptScript?.sent ?? [], PromptRecord.text)
    }
  }
}

/// The prompts, and their effects. A prompt that comes too early or does harm is a violation.
extension SimulatedWorld {
  /// The time from a prompt until its effect.
  private static let promptDelay = Duration.milliseconds(500)

  mutating func sendDuePrompts(on disk: String) {
    guard let node = machines[disk], var script = node.promptScript, now < script.ends,
      node.dcosStarted != nil
    else { return }
    let due = script.request.prompts.filter { prompt in
      (prompt.action != .wake || sleeps(prompt.unit, on: node))
        && !node.promptsInEffect.contains(prompt)
        && prompt.conditions.allSatisfy { holds($0, on: node) }
    }
    guard !due.isEmpty else { return }
    let isRefused = faults.contains(.promptsFail(node.name))
    script.sent = due.map { PromptRecord($0, error: isRefused ? "Access denied" : "") }
    script.ends = now
    machines[disk]?.promptScript = script
    groupsToWake.append(node.group)
    for prompt in due {
      emit(.prompted(node.name, prompt))
      if let harm = harm(of: prompt, on: node) {
        violation = violation ?? "prompt: \(prompt.summary) on \(node.name), although \(harm)"
      }
      guard !isRefused else { continue }
      machines[disk]?.promptsInEffect.insert(prompt)
      schedule(.promptTakesEffect(prompt), after: Self.promptDelay, disk: disk)
    }
  }

  mutating func applyPrompt(_ prompt: StartupPrompt, on disk: String) {
    machines[disk]?.promptsInEffect.remove(prompt)
    guard let node = machines[disk], let started = node.dcosStarted else { return }
    if prompt.action == .startZooKeeper {
      if node.exhibitorStarted != nil { launchZooKeeper(disk) }
    } else if let link = link(of: prompt, on: node) {
      attempt(link, on: disk, dcosStarted: started)
    }
    advanceStartup(disk)
  }

  private func link(of prompt: StartupPrompt, on node: SimulatedNode) -> Link? {
    switch prompt.action {
    case .startZooKeeper: nil
    case .rewriteResolvConf: .resolvConf
    case .restartMesosDNS: .marathonName
    case .wake: Link.allCases.first { $0.unit(on: node.installedRole ?? .agent) == prompt.unit }
    }
  }

  private func harm(of prompt: StartupPrompt, on node: SimulatedNode) -> String? {
    if prompt.action == .startZooKeeper {
      if faults.contains(.sharedExhibitorBackend) { return "Exhibitor's backend is shared" }
      let others = ensemble.members.filter { $0 != node.address }
      let idle = others.filter { !ensemble.serving.contains($0) }.compactMap(disk)
      let mayOutvote = node.data.isEmpty && idle.contains { machines[$0]?.hasMesosLog == true }
      return mayOutvote ? "it has no data, and a master that has is not serving" : nil
    }
    guard let link = link(of: prompt, on: node), !isReady(link, node) else { return nil }
    return "what it needs is not there"
  }

  private func sleeps(_ unit: String, on node: SimulatedNode) -> Bool {
    guard let role = node.installedRole else { return false }
    if let outage = node.outages[unit] { return outage.kind == .broken }
    return node.startup.pending.contains { $0.unit(on: role) == unit }
  }

  private func holds(_ condition: StartupPrompt.Condition, on node: SimulatedNode) -> Bool {
    let others = ensemble.members.filter { $0 != node.address }
    let hasNames = hasPassed(.net, node) && hasPassed(.resolvConf, node)
    let hasLeaderName = hasNames && ensemble.mesosLeader != nil && anyMasterHasPassed(.mesosDNS)
    return switch condition {
    case .runs(let unit): node.outages[unit] == nil && !sleeps(unit, on: node)
    case .listens, .socketExists, .forwarderAnswers: hasPassed(.net, node)
    case .masterListens: anyMasterHasPassed(.net)
    case .clockIsSynchronized: node.isClockSynchronised
    case .zooKeeperIsDown: !node.runsZooKeeper
    case .zooKeeperServes: node.address.map(ensemble.serving.contains) == true
    case .ensembleIsStatic: !others.isEmpty && !faults.contains(.sharedExhibitorBackend)
    case .exhibitorIsLatent: node.exhibitorStarted.map { now.since($0) < .seconds(25) } == true
    case .hasDataOrPeersServe: !node.data.isEmpty || others.allSatisfy(ensemble.serving.contains)
    case .exhibitorReports(let serving):
      node.exhibitorView.count { $0.code == 3 } >= serving
        && node.exhibitorView.contains { $0.address == node.address && $0.code == 3 }
    case .resolvConfBypassesForwarder: !hasPassed(.resolvConf, node)
    case .resolves("ready.spartan"): hasNames
    case .resolves("leader.mesos"): hasLeaderName
    case .resolves: hasLeaderName && anyMasterHasPassed(.marathonName)
    case .marathonLacksName: !hasPassed(.marathonName, node) && anyMasterHasPassed(.marathon)
    // The simulated leader never lists a task, so that only the run's own knowledge protects apps.
    case .noTaskRuns: true
    }
  }
}
