import ForgeClusterAccess
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A step that reboots a node through its hypervisor, and waits until it has rejoined the cluster.
struct RestartStep: Step {
  let node: NodeSpec
  let appliesChanges: Bool
  let mode: StopMode

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let vm = try await context.machines.vm(of: node)
    var isMember = node.role != .bootstrap && !vm.metadata.awaitsInstallation
    if !isMember, node.role.isAgent, vm.record.state == .running {
      let isInstalled = (try? await context.facts(of: node))?.dcos.isFinished
      isMember = isInstalled ?? context.drains.departures[node.name]?.isServing ?? false
    }
    let masters = context.spec.nodes(.master)
    var mustRejoin = node.role == .master && !vm.metadata.hasNeverJoined
    if mustRejoin, mode == .forced {
      // A forced restart waits for the master to rejoin only if a quorum may exist. Otherwise there
      // is no quorum to lose, and forming one may require restarting the next master.
      mustRejoin = QuorumGuard.mayBeServing(await context.connections.readQuorum(masters))
    } else if vm.record.state.isOn {
      try await context.guardQuorum(without: node, before: "restart")
      if isMember, mode != .forced { try await context.guardAgent(node, before: "restart") }
    }
    let patch = context.blueprint.request.patch
    let isInstalledAgent = isMember && node.role.isAgent
    let drain = AgentDrain(agent: node, isBrief: patch.run == nil, holdsAgent: patch.run != nil)
    var outcomes: [StepOutcome] = []
    if patch.run != nil, vm.record.state != .running {
      _ = try await StartStep(node: node, appliesChanges: false).run(context)
      outcomes.append(try await waitForBoot(context))
    }
    if isInstalledAgent { outcomes.append(try await drain.run(context)) }
    var (commandMayRun, hasRebooted) = (false, false)
    do throws(ForgeError) {
      if let line = patch.run, !context.forge.stop.isRaised {
        context.progress("running the command of --run")
        commandMayRun = true
        let report = try await context.runPatch(line, on: node)
        (commandMayRun, hasRebooted) = (false, report.hasBooted)
        let done = report.state == .current ? "the command had already run" : "ran the command"
        outcomes.append(.changed(done + (hasRebooted ? ", and the node has rebooted since" : "")))
        if mode != .forced, !hasRebooted {
          try await context.guardQuorum(without: node, before: "restart")
        }
      }
      if context.forge.stop.isRaised { throw .stopped }
    } catch {
      guard isInstalledAgent else { throw error }
      guard commandMayRun, error.category != .step else {
        throw await drain.reopening(after: error, context)
      }
      throw error.addingAdvice(
        "\(node.name) takes no tasks until you repeat the restart, or run \(dcosforge: "up")")
    }

    if !hasRebooted { _ = try await StopStep(node: node, mode: mode, isRestart: true).run(context) }
    let stopped = context.now
    outcomes.append(try await StartStep(node: node, appliesChanges: appliesChanges).run(context))
    outcomes.append(try await waitForBoot(context))
    outcomes.append(try await DisksStep(node: node).run(context))

    if isMember, case .broken(let why)? = try? await context.facts(of: node).dcos {
      throw ForgeError(
        .step, "has restarted, but its DC/OS installation is broken", on: "\(node.name)",
        observed: why, next: [.repair], disposition: .final, code: .leftovers)
    }
    if isInstalledAgent { outcomes.append(try await ReactivateStep(agent: node).run(context)) }
    if mustRejoin || isInstalledAgent { _ = try await RejoinStep(node: node).run(context) }
    outcomes.append(.changed("back after \(context.now.since(stopped).brief)"))
    let warnings = outcomes.flatMap(\.warnings) + (try await drain.finish(context))
    _ = try await CheckStep(node: node, timeout: min(Patch.checkTimeout, context.limits.health))
      .run(context)
    if patch.run != nil { try await context.machines.record(.patched, of: [node]) }
    return .changed(outcomes.compactMap(\.change).joined(separator: "; "), warnings: warnings)
  }

  private func waitForBoot(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    context.progress("booting")
    context.prompter.reset(node.name)
    return try await ReachableStep(node: node).waitForBoot(context.limited(to: context.limits.boot))
  }
}
