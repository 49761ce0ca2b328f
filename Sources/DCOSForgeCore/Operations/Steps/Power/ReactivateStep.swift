import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that reopens an agent that a run has drained. `drain --undo` reopens it whoever closed it.
struct ReactivateStep: Step {
  let agent: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let vm = try await context.machines.findVM(of: agent.name)
    let metadata = vm?.metadata
    if case .undoDrain = context.blueprint.request.action {
      try await context.machines.record(.takenBack, of: [agent])
      let masters = context.spec.nodes(.master)
      var running = masters.count { $0.existing != nil }
      for master in masters {
        let vm = try await context.machines.findVM(of: master.name)
        if vm?.metadata.hasNeverJoined == false, vm?.record.state == .running { running += 1 }
      }
      guard running > masters.count / 2 else {
        return .changed("most masters are off; \(dcosforge: "up") returns it to service")
      }
    } else if metadata?.has(.reactivation) == false || metadata?.drain != nil {
      return .unchanged("not drained by a run")
    } else if let command = try await runningCommand(metadata, context) {
      var refusal = command.stillRunning(on: agent.name)
      refusal.summary = "stays closed: " + refusal.summary
      throw refusal
    }
    // An agent that has returned to a broken installation never registers.
    guard vm.flatMap(context.blueprint.reason(toRecreate:)) == nil,
      (try? await context.facts(of: agent))?.dcos.isFinished != false
    else {
      let warning = "\(agent.name) takes no tasks until \(dcosforge: "up") has installed DC/OS"
      return .unchanged("DC/OS is not installed", warnings: [warning])
    }
    try await AgentMaintenance(agent: agent).reopen(
      context.limited(to: context.limits.quorum + context.limits.join))
    return .changed("reactivated")
  }

  /// Returns the command of a `restart` that has outlived its run, and that a reboot is to follow.
  private func runningCommand(_ metadata: VMMetadata?, _ context: StepContext)
    async throws(ForgeError) -> OperatorProgram?
  {
    do throws(ForgeError) {
      return try await context.run(ProgramsRequest(), on: agent).first { $0.kind != .script }
    } catch {
      // Without an unfinished `restart --run`, an agent whose SSH is down can still be reopened.
      guard metadata?.lifecycle.patch?.isDone != false else { throw error }
      return nil
    }
  }
}
