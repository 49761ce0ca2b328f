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
    let isMember = node.role != .bootstrap && !vm.metadata.awaitsInstallation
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
    var outcomes: [StepOutcome] = []
    if isMember, node.role.isAgent, vm.record.state == .running,
      context.blueprint.request.drains
    {
      context.progress("draining")
      try await AgentMaintenance(agent: node, recordsDrain: true).drain(context)
      outcomes.append(.changed("drained"))
    }

    _ = try await StopStep(node: node, mode: mode, isRestart: true).run(context)
    let stopped = context.now
    outcomes.append(try await StartStep(node: node, appliesChanges: appliesChanges).run(context))
    context.progress("booting")
    _ = try await ReachableStep(node: node).waitForBoot(context.limited(to: context.limits.boot))
    if context.blueprint.isDue(.login, in: vm.metadata) {
      outcomes.append(try await AuthorizedKeysStep(node: node).run(context))
    }
    if appliesChanges, context.blueprint.isDue(.resolvers, in: vm.metadata) {
      outcomes.append(try await ResolversStep(node: node).run(context))
    }
    outcomes.append(try await FilterStep(node: node).run(context))
    outcomes.append(try await DisksStep(node: node).run(context))

    if isMember, case .broken(let why)? = try? await context.facts(of: node).dcos {
      throw ForgeError(
        .step, "has restarted, but its DC/OS installation is broken", on: "\(node.name)",
        observed: why, next: [.repair], disposition: .final, code: .leftovers)
    }
    if isMember, node.role.isAgent {
      outcomes.append(try await ReactivateStep(agent: node).run(context))
    }
    let isInstalledAgent = isMember && node.role.isAgent
    if mustRejoin || isInstalledAgent {
      _ = try await RejoinStep(node: node).run(context)
    }
    let notes = outcomes.compactMap { if case .changed(let text) = $0 { text } else { nil } }
    return .changed(
      (notes + ["back after \(context.now.since(stopped).brief)"]).joined(separator: "; "))
  }
}
