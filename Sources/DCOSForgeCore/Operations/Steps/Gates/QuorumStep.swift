import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeEvents
import ForgeHealth
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A step that verifies the ZooKeeper quorum. No agent is installed before it has succeeded.
struct QuorumStep: Step {
  /// Whether to wait for each Exhibitor's first poll, as after a restore, whose next steps need the
  /// databases that start in that time.
  let awaitsExhibitor: Bool

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let masters = context.spec.nodes(.master)
    let (leader, evidence) = try await context.waitForQuorum(
      QuorumGate(masters: masters, awaitsExhibitor: awaitsExhibitor))
    // The verified quorum is recorded before any agent is installed. From this point on, dcosforge
    // checks that the quorum would survive before it stops or removes one of these masters.
    try await context.machines.record(.quorumVerified, of: masters)
    // The masters are marked as installed only after all of them are marked as having had a quorum.
    // Otherwise, after a power cut, one installed master among masters without that flag would look
    // like the survivor of a lost majority.
    try await context.machines.record(.installed, .recovered, of: masters)
    let rule = QuorumEvaluation.rule(for: context.spec.dcos.version)
    context.forge.emit(.gateOpened(context.id, evidence: evidence + [rule]))
    return .unchanged("leader \(leader), \(masters.count) of \(masters.count) serving")
  }
}

extension StepContext {
  /// Waits until a single reading shows all masters serving under one ZooKeeper leader.
  func waitForQuorum() async throws(ForgeError) {
    _ = try await waitForQuorum(QuorumGate(singleReadingOf: spec.nodes(.master)))
  }

  fileprivate func waitForQuorum(
    _ gate: QuorumGate
  ) async throws(ForgeError) -> (leader: NodeName, evidence: [String]) {
    var gate = gate
    var watch = faultWatch
    let masters = spec.nodes(.master)
    return try await wait(timeout: quorumTimeout([]), maxInterval: .seconds(2)) {
      let began = now.sinceStart
      let round = await connections.readQuorum(masters)
      switch gate.feed(round, readDuring: began...now.sinceStart) {
      case .open(let leader, let evidence):
        return .done((leader, evidence))
      case .awaiting(let good, let reasons):
        promptMasters()
        let status =
          reasons.isEmpty
          ? "\(min(good, gate.needed)) of \(gate.needed) consecutive checks passed"
            + (good < gate.needed ? "" : "; waiting for the leader to prove stable")
          : reasons.map(\.description).joined(separator: "; ")
        let failing = Set(reasons.compactMap(\.master)).sorted()
        // `start` installs nothing, so it need not wait for a master that lacks DC/OS.
        let isChecked = watch.isDue && blueprint.request.command == .start
        let health = isChecked ? await healthReader(for: masters).read() : nil
        return await watch.pending(
          status, await addingVMFault(of: masters, to: quorumTimeout(reasons)),
          failing: failing.map { HealthCause(node: $0, component: .exhibitor) },
          in: health)
      }
    }
  }

  private func quorumTimeout(_ reasons: [QuorumEvaluation.Reason]) -> ForgeError {
    ForgeError(
      .timeout, "timed out after \(limits.quorum.brief) waiting for the ZooKeeper quorum",
      on: reasons.compactMap(\.master?.description).first ?? spec.name,
      observed: reasons.map(\.description).joined(separator: "\n"),
      next: [.run("diagnose", to: "find the cause")],
      note: "no agent was changed; check that ports 2181, 2888 and 3888 are open between the "
        + "masters, and `journalctl -u dcos-exhibitor` on the first master listed",
      disposition: .final, code: reasons.lazy.compactMap(\.code).first)
  }
}
