import ForgeSupport
import ForgePorts
import ForgePlanning
import ForgeNodeProtocol
import ForgeModel
import ForgeRedaction

extension StepRunner {
  /// Configures the node's clock and waits until the kernel counts it as synchronised.
  func time(
    _ id: StepID, _ node: NodeSpec, _ deadline: Moment
  ) async throws(ForgeError) -> StepOutcome {
    let settings = blueprint.timeSettings(node)
    let result = try await run(
      .configureTime(settings), on: node, timeout: limits.timeSync)
    let changed = try result.reading(on: node.name, TimeReport.init(_:on:)).changed
    let serves = settings.servesTo != nil
    while true {
      let clock = try await run(.clock, on: node, timeout: limits.timeSync)
        .reading(on: node.name, ClockRecord.init(_:on:))
      if clock.isGood || serves && clock.source == ClockRecord.local {
        let text = "synchronised by \(clock.source)"
        return changed ? .changed(text) : .unchanged(text)
      }
      progress(id, "not synchronised yet (\(clock.source))")
      try await pause(.seconds(3), before: deadline) {
        ForgeError(
          .timeout, "its clock was not synchronised within \(limits.timeSync.brief)",
          on: node.name.description,
          observed:
            "\(clock.source), error \(clock.errorMilliseconds.map { "\($0) ms" } ?? "unknown")",
          advice:
            "see `dcosforge exec --node \(node.name) -- chronyc sources`; "
            + "time.servers in the cluster file names the servers",
          disposition: .final, code: .clockUnsynchronised)
      }
    }
  }

  /// Brings what DC/OS needs on a node.
  func prerequisites(_ id: StepID, _ node: NodeSpec) async throws(ForgeError) -> StepOutcome {
    let result = try await runShowing(
      id, .prepare(blueprint.preparation(node)), on: node, timeout: limits.prerequisites)
    let report = try result.reading(on: node.name, PrepareReport.init(_:on:))
    if let failure = report.failure(on: node.name) { throw failure }
    let fixed = report.items.filter { $0.state == .fixed }
    return fixed.isEmpty
      ? .unchanged("\(report.items.count) items are right")
      : .changed(fixed.map(\.item).joined(separator: ", "))
  }

  /// Runs the operator's scripts of a phase, up to the first that fails.
  func scripts(
    _ phase: ScriptSpec.Phase, _ id: StepID, _ node: NodeSpec
  ) async throws(ForgeError) -> StepOutcome {
    var ran: [String] = []
    for script in blueprint.scripts(phase, on: node) {
      // The output is not shown as progress: a secret of several lines is known only as a whole.
      progress(id, script.name)
      var report = try ScriptReport(
        try await run(.runScript(script), on: node, timeout: limits.scripts), on: node.name)
      report.output = Redaction().text(report.output)
      if let failure = report.failure(of: script, on: node.name) { throw failure }
      if report.state == .succeeded { ran.append(script.name) }
    }
    return ran.isEmpty ? .unchanged("ran before") : .changed(ran.joined(separator: ", "))
  }

  /// Runs ip-detect as DC/OS would: exactly the planned address, or stop.
  func ipDetect(_ node: NodeSpec) async throws(ForgeError) -> StepOutcome {
    let script = blueprint.wanted.genconf.installedDetect ?? blueprint.wanted.genconf.ipDetect
    let result = try await run(.detectIP(script: script), on: node, timeout: limits.preflight)
    let report = try DetectIPReport(result, on: node.name)
    if let failure = report.failure(of: script, on: node, genconf: spec.dcos.genconf) {
      throw failure
    }
    let slow = report.slowness.map { "; \($0)" } ?? ""
    return .unchanged("gives \(node.address)\(slow)")
  }

  /// Proves that a node reaches its peers with packets of every size.
  func reachPeers(_ node: NodeSpec) async throws(ForgeError) -> StepOutcome {
    let peers = placement.peers(of: node, in: spec)
    let next = [placement.nextAgents[node.name].flatMap(spec.node)].compactMap(\.self)
      .filter { !peers.contains($0) }
    let result = try await run(
      .reachPeers((peers + next).map(\.address)), on: node, timeout: limits.preflight)
    let report = try ReachReport(result, on: node.name)
    if let failure = report.failure(on: node.name, to: peers, mayBeOff: next) { throw failure }
    return .unchanged(
      "\(peers.count.of("node")) answer, packets of \(ReachReport.largePacket) bytes too")
  }
}
