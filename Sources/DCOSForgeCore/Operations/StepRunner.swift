import ForgeRedaction
import ForgeSupport
import ForgeEvents
import ForgePorts
import ForgePlanning
import ForgeNodeProtocol
import ForgeRendering
import ForgeModel

/// Does the steps of a plan: one method per kind, each safe to repeat.
struct StepRunner: Sendable {
  let blueprint: Blueprint
  let context: ForgeContext
  let connections: NodeConnections
  /// Where machines stand, and where those that are missing are made.
  let placement: Placement
  /// The hypervisors' hosts, by name.
  let hosts: [String: HostFacts]
  /// The SHA-256 of the `dcos_install.sh` that is served; nodes run no other.
  ///
  /// The bootstrap node says it over SSH, with its facts and at the step `serve`.
  let installer: Locked<SHA256Sum?>
  /// The releases that nodes have whose DC/OS is exchanged.
  let releases: [DCOSVersion]
  /// The nodes that the plan has a step for.
  let planned: Set<NodeName>
  /// The nodes that the run is not about.
  let unasked: Set<NodeName>
  /// The scripts that exchange it, as the bootstrap node said at the step `generate`.
  let upgradeScripts = Locked<[UpgradeScript]>([])
  let agents = AgentListing()
  let domainReadings = SharedReading<[NodeName: [DomainRecord]]>()
  let poolReadings = SharedReading<PoolReading?>()
  let seeds: CloudInit

  var spec: ClusterSpec { blueprint.wanted.spec }
  var limits: LimitSpec { spec.limits }

  /// Does one step until the deadline.
  func perform(_ step: PlannedStep, _ deadline: Moment) async throws(ForgeError) -> StepOutcome {
    // Also after an attempt that failed: it may have come far.
    defer { noteChange(of: step.id.kind == .preparedLayer ? nil : step.id.node) }
    do throws(ForgeError) {
      return try await attempt(step, deadline)
    } catch {
      guard [.leftovers, .installationFailed].contains(error.code),
        step.id.node.flatMap(spec.node)?.existing != nil
      else { throw error }
      var error = error
      error.advice = ExistingMachine.reimaging
      throw error
    }
  }

  private func attempt(
    _ step: PlannedStep, _ deadline: Moment
  ) async throws(ForgeError) -> StepOutcome {
    let id = step.id
    return switch id.kind {
    case .adopt: throw id.misplaced("is no step of up")
    case .network: try await network(id)
    case .pool: try await pool(id)
    case .baseImage: try await baseImage(id)
    case .drain: try await drain(id, try node(of: id).name, deadline)
    case .quorumGuard: try await quorumGuard(id, try node(of: id), deadline)
    case .remove: try await remove(try node(of: id))
    case .preparedLayer: try await preparedLayer(id, try node(of: id), deadline)
    case .machine: try await machine(id, try node(of: id))
    case .reachable where id.node.flatMap(spec.node)?.existing != nil:
      try await reachExisting(id, deadline)
    case .reachable: try await reachable(id, try node(of: id), deadline)
    case .preScripts: try await scripts(.beforePrerequisites, id, try node(of: id))
    case .postScripts: try await scripts(.afterInstall, id, try node(of: id))
    case .time: try await time(id, try node(of: id), deadline)
    case .prerequisites: try await prerequisites(id, try node(of: id))
    case .ipDetect: try await ipDetect(try node(of: id))
    case .reachPeers: try await reachPeers(try node(of: id))
    case .upgradeGate: try await upgradeGate(id, deadline)
    case .backup: try await backup(id, deadline)
    case .generate: try await generate(id, try node(of: id))
    case .serve: try await serve(id, try node(of: id))
    case .fetch: try await fetch(try node(of: id))
    case .preflight: try await preflight(try node(of: id))
    case .fetchPackages: try await fetchPackages(try node(of: id))
    case .upgradeMasters: try await upgradeMasters(id, deadline)
    case .upgradeAgent: try await upgradeAgent(step, try node(of: id), deadline)
    case .installMaster, .installAgent: try await install(id, try node(of: id))
    case .quorum: try await quorum(id, deadline)
    case .join: try await join(id, try node(of: id), deadline)
    case .retire: try await retire(id, deadline)
    case .health: try await health(id, deadline)
    }
  }

  /// An existing machine changes only by a plan that has looked at it.
  private func reachExisting(_ id: StepID, _ deadline: Moment) async throws(ForgeError)
    -> StepOutcome
  {
    let node = try node(of: id)
    _ = try await reachable(id, node, deadline)
    throw ForgeError(
      .unreachable, "answers now, but the plan has not looked at it", on: "\(node.name)",
      advice: "run up again", disposition: .replan)
  }

  private func node(of id: StepID) throws(ForgeError) -> NodeSpec {
    guard let node = id.node.flatMap(spec.node) else {
      throw id.misplaced("is planned for no node of the cluster")
    }
    return node
  }

  /// The hypervisor on which a node's machine stands, or is made.
  func hypervisor(of node: NodeSpec) throws(ForgeError) -> any Hypervisor {
    try context.hypervisors.named(placement[node.name])
  }

  /// The hypervisor that a step is for.
  func hypervisor(of id: StepID) throws(ForgeError) -> any Hypervisor {
    guard context.hypervisors.names.contains(id.hypervisor ?? "") else {
      throw id.misplaced("is planned for no hypervisor of the cluster")
    }
    return try context.hypervisors.named(id.hypervisor)
  }

  /// What the cluster file says of a hypervisor.
  func hypervisorSpec(_ name: String) throws(ForgeError) -> HypervisorSpec {
    guard let spec = spec.hypervisors.first(where: { $0.name == name }) else {
      throw ForgeError(
        .internalFault, "is no hypervisor of the cluster", on: name, disposition: .final)
    }
    return spec
  }

  /// Runs a task on a node.
  func run(
    _ task: NodeTask, on node: NodeSpec, timeout: Duration
  ) async throws(ForgeError) -> CommandResult {
    try await connections.run(task, on: node, timeout: timeout)
  }

  /// Runs a task on a node and shows each line it writes to standard error as the step's progress.
  func runShowing(
    _ id: StepID, _ task: NodeTask, on node: NodeSpec, timeout: Duration
  ) async throws(ForgeError) -> CommandResult {
    let context = self.context
    return try await connections.run(task, on: node, timeout: timeout) { chunk in
      guard case .standardError(let bytes) = chunk,
        let line = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline).last
      else { return }
      context.emit(.stepProgress(id, detail: Redaction().text(String(line))))
    }
  }

  /// Says what a step is doing.
  func progress(_ id: StepID, _ detail: String) { context.emit(.stepProgress(id, detail: detail)) }

  /// Waits between two looks; throws when the operator stopped the run, or `expired` when the
  /// deadline is nearer than that.
  func pause(
    _ interval: Duration, before deadline: Moment, expired: () async -> ForgeError
  ) async throws(ForgeError) {
    if context.stop.isRaised { throw .stopped }
    guard context.clock.now.advanced(by: interval) < deadline else { throw await expired() }
    do {
      try await context.clock.sleep(for: interval)
    } catch {
      throw .stopped
    }
  }
}

extension StepID {
  /// The fault of a plan that holds a step which cannot be done.
  func misplaced(_ why: String) -> ForgeError {
    ForgeError(.internalFault, why, on: description, disposition: .final)
  }
}
