import ForgeEvents
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// The invariants that a run reports the truth, keeps its limits, and leaks no secrets.
extension InvariantState {
  mutating func evaluate(_ event: Event, _ world: SimulatedWorld) -> String? {
    checks += 1
    if let violation = checkTaskLossReported(event.kind, world) { return violation }
    switch event.kind {
    case .runStarted(let command, let cluster, _):
      self.command = command
      running = [:]
      reportedHealthy = false
      return secrets([cluster])
    case .stepStarted(let id, let limit, _, _):
      if id.kind == .health { hasLatePowerCut = false }
      if id.kind == .trial { reportedHealthy = false }
      guard running[id] == nil else { return nil }
      running[id] = RunningStep(began: event.elapsed, limit: limit)
      return checkConcurrencyLimits(world)
    case .stepProgress(_, let detail, _), .prompted(_, let detail): return secrets([detail])
    case .stepRetrying(_, let error, _): return secrets(error.texts)
    case .stepFinished(let id, let outcome):
      let step = running.removeValue(forKey: id)
      if id.kind == .health, outcome.isGood { reportedHealthy = running[StepID(.trial)] == nil }
      if id.kind == .trial {
        reportedHealthy = outcome.isGood
        if outcome.isGood, outcome.warnings.isEmpty, let app = world.marathonApps.keys.min() {
          return "trial: \(app) remains"
        }
      }
      if let step, event.elapsed - step.began > step.limit {
        return "limits: \(id) took \((event.elapsed - step.began).brief) of \(step.limit.brief)"
      }
      return secrets(outcome.texts)
    case .gateOpened(_, let evidence): return open(evidence, world) ?? secrets(evidence)
    case .interrupted: return nil
    case .runFinished(let status, _): return checkReportedSuccess(of: status, world)
    }
  }

  private func checkConcurrencyLimits(_ world: SimulatedWorld) -> String? {
    let parallel = spec.parallel(
      on: Dictionary(uniqueKeysWithValues: spec.hypervisors.map { ($0.name, world.host) }))
    let preparing = Set(
      running.keys.filter { id in
        // Waiting for an installed node to boot does not count against the limit on nodes being set
        // up at once (`parallel.preparations`).
        let metadata = id.node.flatMap { domain($0, world)?.record.metadata }
        return id.kind.row.usesPreparationSlot
          && (id.kind != .reachable || metadata?.awaitsInstallation != false)
      }.map(\.node)
    ).count
    let lanes = Lane.allCases.map { lane in
      let count = running.keys.count { lane == .steps || $0.kind.row.lane == lane }
      return ("\(lane)", count, lane.limit(parallel))
    }
    let rows = lanes + [("preparations", preparing, parallel.preparations ?? preparing)]
    return rows.first { $0.1 > $0.2 }.map { "limits: \($0.1) \($0.0) at once, \($0.2) are allowed" }
  }

  /// Returns a violation if a run reports success although the cluster is not healthy. The check is
  /// skipped within a minute of a boot, power-off or fault, which the run may not have seen.
  private func checkReportedSuccess(of status: ExitStatus, _ world: SimulatedWorld) -> String? {
    guard command == "up" || reportedHealthy, !act.isPartial, status == .success,
      world.now.since(lastDisturbance) > .seconds(60)
    else {
      return nil
    }
    // A drained agent does not count. A wipe also ignores an agent that it does not name and whose
    // earlier wipe is unfinished.
    let spared = spec.nodes.filter { node in
      let metadata = domain(node.name, world)?.record.metadata
      guard case .wipe(let named) = act, node.role.isAgent, !named.contains(node.name),
        metadata?.drain == nil
      else { return metadata?.drain != nil }
      return metadata.map {
        $0.awaitsInstallation || $0.isPendingReplacement || $0.isWipingSystemDisk
      }
        ?? true
    }
    for node in spec.nodes where node.name != omitted && !spared.contains(node) {
      guard let machine = world.node(node.name), machine.isUp else {
        return "truth: the run succeeds although \(node.name) is off"
      }
      guard node.role == .bootstrap || machine.installedRole == node.role && machine.isSettled
      else { return "truth: the run succeeds although DC/OS is unhealthy on \(node.name)" }
      if node.role.isAgent, machine.address.map(world.ensemble.registered.contains) != true {
        return "truth: the run succeeds although \(node.name) is not registered"
      }
    }
    if spared.isEmpty, let violation = checkNodesUniform(world) { return violation }
    return world.ensemble.isComplete
      ? nil : "truth: the run succeeds although not every master is serving"
  }

  // MARK: secrets

  func secrets(_ texts: [String]) -> String? {
    texts.contains { containsSecret($0.utf8) } ? "secret: a private key appears in an event" : nil
  }

  func secrets(in task: any NodeTask) -> String? { secrets(task.variables.words) }

  /// Returns a violation if a volume other than a seed image contains a private key.
  func secrets(in volume: String, _ world: SimulatedWorld) -> String? {
    let name = volume.dropFirst(poolName.utf8.count + 1)
    guard !name.hasSuffix("-seed.iso"),
      let content = volumes(world)[String(name)]?.content
    else { return nil }
    return containsSecret(content) ? "secret: a private key is stored in volume \(volume)" : nil
  }

  func secrets(in path: String, on node: NodeName, _ world: SimulatedWorld) -> String? {
    guard case .bytes(let bytes)? = world.node(node)?.files[path], containsSecret(bytes) else {
      return nil
    }
    return "secret: a private key is stored in \(path) on \(node)"
  }

  private func containsSecret(_ bytes: some Collection<UInt8>) -> Bool {
    !secret.isEmpty && Array(bytes).holds(secret)
  }
}

extension ForgeError {
  fileprivate var texts: [String] {
    [summary, subject, observed, advice] + findings.flatMap { [$0.check, $0.detail, $0.fix] }
  }
}

extension StepOutcome {
  var isGood: Bool {
    switch self {
    case .changed, .unchanged: true
    case .failed, .skipped, .stopped: false
    }
  }

  fileprivate var texts: [String] {
    switch self {
    case .changed(let text), .unchanged(let text), .skipped(_, let text): [text]
    case .failed(let error): error.texts
    case .stopped: []
    }
  }
}
