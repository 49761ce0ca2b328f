import ForgeClusterAccess
import ForgeEngine
import ForgeEvents
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeRedaction
import ForgeSupport

/// The dependencies and the deadline for one attempt of a step.
struct StepContext: Sendable {
  let id: StepID
  private(set) var deadline: Moment
  let blueprint: Blueprint
  private(set) var forge: ForgeContext
  let connections: NodeConnections
  let mesos: MesosClient
  let machines: Provisioner
  let gate: LossGate
  let commit: PendingCommit
  /// The restore of lost masters from a survivor's data, whose archive ``SaveSurvivorStep`` adds.
  let rebuild: Locked<Restoration>
  let agentGuard: Locked<SharedPoll>
  let drains: SharedDrains
  /// The wiped agents that could not be marked gone, which ``EraseDisksStep`` tries again.
  let postponedAgents: Locked<[VMMetadata]>
  /// The result of the final health check, once all nodes are healthy.
  let verdict: Locked<ClusterHealth?>
  let prompter: Prompter
  var packetFilter: PacketFilter?

  static let pollInterval = Duration.milliseconds(250)

  var spec: ClusterSpec { blueprint.wanted.spec }
  var limits: LimitSpec { spec.limits }
  var now: Moment { forge.clock.now }

  func limited(to timeout: Duration) -> StepContext {
    var context = self
    context.deadline = min(deadline, now.advanced(by: timeout))
    return context
  }

  /// A copy of the context whose waits go on after a first Ctrl-C.
  var ignoringStop: StepContext {
    var context = self
    context.forge = forge.ignoringStop
    return context
  }

  func progress(_ detail: String) { forge.emit(.stepProgress(id, detail: detail)) }

  /// Has DC/OS's start-up prompted on the masters and on `others`, until the current wait or the
  /// step ends.
  func promptMasters(and others: [NodeSpec] = []) { prompter.promptMasters(and: others, for: id) }

  /// Returns a callback that reports a transfer once per 10 percent, such as `base.qcow2 40%`.
  func transferProgress(of total: Int64, name: String = "") -> @Sendable (Int64) -> Void {
    let reported = Locked<Int64>(0)
    return { sent in
      let tenth = total > 0 ? sent * 10 / total : 10
      let isNew = reported.withLock { reported in
        defer { reported = max(reported, tenth) }
        return tenth > reported
      }
      if isNew { progress((name.isEmpty ? "" : name + " ") + "\(tenth * 10)%") }
    }
  }

  /// Runs a task. With `showsProgress`, the lines of its standard error become the step's progress.
  func run<Request: NodeTask>(
    _ task: Request, on node: NodeSpec, timeout: Duration? = nil, showsProgress: Bool = false
  ) async throws(ForgeError) -> Request.Report {
    let timeout = timeout ?? connections.queryTimeout
    let result = try await gate.incur(losses(of: task, on: node.name)) {
      () async throws(ForgeError) in
      try await connections.result(of: task, on: node, timeout: timeout) { chunk in
        guard showsProgress, case .standardError(let bytes) = chunk,
          let line = ReportText.lastLine(of: bytes)
        else { return }
        progress(Redaction().text(line))
      }
    }
    return try task.report(of: result, on: node.name)
  }

  /// Uploads a file unless the node already has it, and returns whether it did.
  @discardableResult
  func upload(
    _ file: LocalArtifact, to path: String, mode: UInt16, on node: NodeSpec
  ) async throws(ForgeError) -> Bool {
    let name = path.fileName
    return try await connections.upload(
      file, to: path, mode: mode, on: node, timeout: limits.transfer,
      progress: transferProgress(of: file.content.count, name: name))
  }

  /// Polls a condition until the deadline, and reports its status as progress. A check that the
  /// deadline interrupted is inconclusive, so the previous check's error is thrown, or else
  /// `timeout`.
  func wait<Value>(
    timeout: ForgeError, minInterval: Duration = pollInterval, maxInterval: Duration? = nil,
    for check: () async -> PollResult<Value>
  ) async throws(ForgeError) -> Value {
    var timeout = timeout
    defer { prompter.stopPrompting(for: id) }
    return try await forge.poll(
      until: deadline, every: .backoff(from: minInterval, upTo: maxInterval),
      onChange: { forge.emit(.stepProgress(id, detail: $0, code: $1.code)) },
      {
        let result = await check()
        guard case .pending(_, let error) = result else { return result }
        guard now < deadline else { return .failed(timeout) }
        timeout = error
        return result
      })
  }

  /// Adds to an error about unresponsive nodes the fault that libvirt reports for one of their VMs.
  func addingVMFault(of nodes: [NodeSpec], to error: ForgeError) async -> ForgeError {
    guard [.nodeSilent, .portsSilent].contains(error.code) else { return error }
    for node in nodes where node.existing == nil {
      guard let fault = try? await machines.vm(of: node).record.fault else { continue }
      var error = error
      error.code = fault.code
      error.observed = "\(node.name): \(fault.text)\n\(error.observed)"
      error.note = ""
      error.next = [.run("up", to: "bring the VM back and continue")]
      return error
    }
    return error
  }

  var faultWatch: FaultWatch { FaultWatch(spec, connections: connections, clock: forge.clock) }

  /// Returns a reader that also runs DC/OS's own checks, on all nodes by default.
  func healthReader(for nodes: [NodeSpec]? = nil) -> HealthReader {
    var spec = spec
    if let nodes { spec.nodes = nodes }
    return HealthReader(gating: spec, context: forge, connections: connections)
  }

  func facts(of node: NodeSpec) async throws(ForgeError) -> FactsReport {
    try await run(blueprint.factsRequest(node), on: node)
  }

  /// Returns what running the task on the node is certain to destroy or interrupt.
  private func losses(of task: any NodeTask, on node: NodeName) -> [Loss.Key] {
    let interruption = Loss.Key(.interrupt, .services, of: node)
    return switch task {
    case is Upgrade, ZooKeeperRepair.reset, ZooKeeperRepair.repairEpochs, MesosRepair.packLog,
      MesosRepair.installLog:
      [interruption]
    case let request as AttributeRequest where request.part == .extend: [interruption]
    case let request as AttributeRequest where request.part == .replace:
      [interruption, Loss.Key(.interrupt, .tasks, of: node), Loss.Key(.detach, .agent, of: node)]
    case let request as RestartUnitsRequest:
      request.units.map {
        $0 == Preparation.dockerUnit ? Loss.Key(.interrupt, .containers, of: node) : interruption
      }
    case MesosRepair.resetAgent: [Loss.Key(.detach, .agent, of: node)]
    case let request as RestoreRequest where [.stop, .clients, .fenceSource].contains(request.part):
      [interruption]
    case let request as RestoreRequest where [.replace, .users].contains(request.part):
      [interruption, Loss.Key(.erase, .data, of: node)]
    default: []
    }
  }
}
