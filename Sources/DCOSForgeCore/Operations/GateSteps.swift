import ForgeEvents
import ForgeSupport
import ForgePorts
import ForgePlanning
import ForgeNodeProtocol
import ForgeModel
import ForgeHealth

extension StepRunner {
  /// The pause between two rounds of a gate.
  private static let pollInterval = Duration.seconds(5)
  /// How long one reading on a node may take.
  var readingTimeout: Duration { connections.readingTimeout }
  /// How long one reading of a node's whole health may take, DC/OS's own checks included; the
  /// cluster file may say more.
  private static let healthDeadline = Duration.seconds(45)
  /// The longest pause while health is awaited: the verdict comes soon after the last part is well.
  private static let healthPause = Duration.seconds(10)
  /// How many findings of ignored checks the verdict of a run names.
  private static let shownFindings = 5

  /// Proves the ZooKeeper quorum: no agent is installed before this step has succeeded.
  func quorum(_ id: StepID, _ deadline: Moment) async throws(ForgeError) -> StepOutcome {
    let masters = spec.nodes(.master)
    var gate = QuorumGate(masters: masters)
    var proof: [String] = []
    let outcome = try await poll(id, until: deadline, quorumError([])) {
      switch gate.feed(await connections.readQuorum(masters)) {
      case .open(let leader, let evidence):
        proof = evidence + [QuorumEvaluation.rule(for: spec.dcos.version)]
        return .ended(.unchanged("\(leader) leads, \(masters.count) of \(masters.count) serve"))
      case .awaiting(let good, let seen):
        let text =
          seen.isEmpty
          ? "\(good) good rounds of \(gate.needed)"
          : seen.map(\.description).joined(separator: "; ")
        return .waiting(text, quorumError(seen))
      }
    }
    // Before any agent: from here on the guard protects these masters, whatever becomes of them.
    try await note(on: masters) { $0.awaitsProof = false }
    context.emit(.gateOpened(id, evidence: proof))
    return outcome
  }

  /// Proves, right before a master's machine goes, that the masters that stay keep the quorum;
  /// waits for those that are coming back.
  func quorumGuard(
    _ id: StepID, _ node: NodeSpec, _ deadline: Moment
  ) async throws(ForgeError) -> StepOutcome {
    let masters = spec.nodes(.master)
    let domains = try await context.hypervisors.domains()
    let going = masters.filter { blueprint.transition($0, among: domains).makes }.map(\.name)
    let staying = masters.filter { !going.contains($0.name) }
    let never = QuorumGuard(masters, [:]).refusal(wiping: [node.name], of: spec)
    return try await poll(id, until: deadline, never ?? .stopped) {
      let round = await connections.readQuorum(masters, on: staying)
      let standings = QuorumGuard.standings(masters, wiping: going, round)
      let isEnsemble = await mayBeEnsemble() || QuorumGuard.isServing(round)
      let survivors = QuorumGuard(masters, standings, isEnsemble: isEnsemble)
      if let refusal = survivors.refusal(wiping: [node.name], of: spec) {
        return .waiting(refusal.observed, refusal)
      }
      return .ended(.unchanged("\(staying.count) of \(masters.count) masters keep the quorum"))
    }
  }

  /// As ``Blueprint/mayBeEnsemble(among:volumes:)``; when the hypervisor cannot be asked, they may.
  private func mayBeEnsemble() async -> Bool {
    do throws(ForgeError) {
      let domains = try await context.hypervisors.domains()
      let volumes = try await context.hypervisors.volumes(inPool: blueprint.identity.poolUUID)
      return blueprint.mayBeEnsemble(among: domains, volumes: volumes)
    } catch {
      return true
    }
  }

  func quorumError(_ seen: [QuorumEvaluation.Reason]) -> ForgeError {
    ForgeError(
      .timeout, "the ZooKeeper quorum was not proved within \(limits.quorum.brief)",
      on: seen.compactMap(\.master?.description).first ?? spec.name,
      observed: seen.map(\.description).joined(separator: "\n"),
      advice: "no agent was touched; see that ports 2181, 2888 and 3888 are open between the "
        + "masters, and `journalctl -u dcos-exhibitor` on the first one named",
      disposition: .final, code: seen.lazy.compactMap(\.code).first)
  }

  /// Waits until the leading master lists the agent, active and with resources.
  func join(
    _ id: StepID, _ node: NodeSpec, _ deadline: Moment
  ) async throws(ForgeError) -> StepOutcome {
    let masters = spec.nodes(.master)
    var round = 0
    return try await poll(id, until: deadline, joinError(node, "")) {
      let master = masters[round % masters.count]
      round += 1
      switch await standing(of: node, at: master) {
      case .joined(let evidence): return .ended(.unchanged(evidence))
      case .notYet(let seen): return .waiting(seen, joinError(node, seen))
      }
    }
  }

  func joinError(_ node: NodeSpec, _ seen: String) -> ForgeError {
    ForgeError(
      .timeout, "the leader did not list it within \(limits.join.brief)",
      on: node.name.description, observed: seen,
      advice: "see `journalctl -u dcos-mesos-slave` on the node", disposition: .final,
      code: .agentNotRegistered)
  }

  private func standing(of node: NodeSpec, at master: NodeSpec) async -> AgentsReport.Standing {
    let id: String
    do throws(ForgeError) {
      id = try await tasks(on: node).id
    } catch {
      return .notYet(
        [error.summary, error.observed].filter { !$0.isEmpty }.joined(separator: ": "))
    }
    guard !id.isEmpty else { return .notYet("its Mesos agent has not registered yet") }
    do throws(ForgeError) {
      return try await listing(at: master, only: id).standing(of: node.address)
    } catch {
      return .notYet("\(master.name) could not be asked: \(error.summary)")
    }
  }

  /// What the leading Mesos master lists now, asked through a master: all agents, or one by its id.
  func listing(at master: NodeSpec, only id: String? = nil) async throws(ForgeError) -> AgentsReport
  {
    let result = try await run(
      .listAgents(at: master.address, only: id), on: master, timeout: readingTimeout)
    return try result.reading(with: master.address) { () throws(ForgeError) in
      try AgentsReport(result, at: master.address, on: master.name)
    }
  }

  /// The same for all steps that wait for it, asked for since a moment; nil while it is awaited.
  func listing(
    at master: NodeSpec, since earliest: Moment, isEnough: (AgentsReport) -> Bool
  ) async throws(ForgeError) -> AgentsReport? {
    try await agents.latest(since: earliest, context.clock, isEnough: isEnough) {
      () async throws(ForgeError) in try await listing(at: master)
    }
  }

  /// Waits until every component answers well on every node that the run is about: the verdict that
  /// exit 0 means.
  ///
  /// What is well rests while the others are asked again.
  func health(_ id: StepID, _ deadline: Moment) async throws(ForgeError) -> StepOutcome {
    var asked = spec
    if !unasked.isEmpty { asked.nodes.removeAll { unasked.contains($0.name) } }
    let reader = healthReader(of: asked)
    var well: [NodeName: NodeObservation] = [:]
    return try await poll(id, until: deadline, healthError(nil), atMost: Self.healthPause) {
      let rested = well.keys
      var health = await reader.read(sparing: &well)
      if health.verdict == .healthy, !rested.isEmpty {
        // Meanwhile it may have turned ill.
        for node in rested { well[node] = nil }
        health = await reader.read(sparing: &well)
      }
      guard health.isHealthy else { return .waiting(health.summary, healthError(health)) }
      let lines = [health.summary] + health.ignoredFindings.prefix(Self.shownFindings)
      return .ended(.unchanged(lines.joined(separator: "; ")))
    }
  }

  /// Reads the whole health of a cluster, DC/OS's own checks included.
  func healthReader(of spec: ClusterSpec) -> HealthReader {
    HealthReader(
      spec: spec, context: context, connections: connections,
      deadline: max(Self.healthDeadline, limits.answer), runsChecks: true)
  }

  private func healthError(_ health: ClusterHealth?) -> ForgeError {
    ForgeError(
      .timeout, "the cluster was not healthy within \(limits.health.brief)",
      on: health?.firstCause?.node.description ?? spec.name, observed: health?.summary ?? "",
      advice: "dcosforge status shows every component" + (health?.ignoreAdvice() ?? ""),
      disposition: .final, code: health?.faultCode)
  }

  /// What a reading means for the step.
  enum Reading {
    case ended(StepOutcome)
    /// Not yet: what was seen, and the error should it have been the last reading.
    case waiting(String, ForgeError)
    /// Waiting cannot help.
    case failed(ForgeError)
  }

  /// Takes readings until one ends the step; what is seen is reported when it changes.
  ///
  /// The pause between two is as long as the last one took, and at least ``pollInterval``: a node
  /// that answers slowly keeps half of its time for its work. It grows to a twentieth of the time
  /// for which nothing has changed, and never beyond `longest`. The error is that of the last whole
  /// reading, also when the limit comes in the middle of one; `never` is for a limit that comes
  /// before the first.
  func poll(
    _ id: StepID, until deadline: Moment, _ never: ForgeError, atMost longest: Duration? = nil,
    _ read: () async -> Reading
  ) async throws(ForgeError) -> StepOutcome {
    var (reported, error) = ("", never)
    var changed = context.clock.now
    while true {
      let began = context.clock.now
      let reading = await read()
      if case .ended(let outcome) = reading { return outcome }
      if case .failed(let error) = reading { throw error }
      guard context.clock.now < deadline else { throw error }
      if case .waiting(let seen, let latest) = reading {
        if seen != reported {
          context.emit(.stepProgress(id, detail: seen, code: latest.code))
          changed = began
        }
        (reported, error) = (seen, latest)
      }
      let now = context.clock.now
      let last = error
      let rest = max(Self.pollInterval, now.since(began), now.since(changed) / 20)
      try await pause(min(rest, longest ?? rest), before: deadline) { last }
    }
  }
}
