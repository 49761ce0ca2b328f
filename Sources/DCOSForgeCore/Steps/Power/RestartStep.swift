import ForgePorts
import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgePlanning
import ForgeSupport

/// Reboots a node of a running cluster through its hypervisor, and waits until it is back.
struct RestartStep: Step {
  let node: NodeSpec
  let appliesChanges: Bool
  let isForced: Bool

  /// What a master must run again before the next one goes down.
  private static let services = HealthComponent.quorum + [.mesosDNS, .marathon, .otherUnits]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let vm = try await context.machines.vm(of: node)
    let isMember = node.role != .bootstrap && !vm.mark.pending.contains(.installation)
    let masters = context.spec.nodes(.master)
    var mustRejoin = node.role == .master
    if mustRejoin, isForced {
      // Without a quorum there is none to lose, and it may take the next master to form one.
      mustRejoin = QuorumGuard.isServing(await context.connections.readQuorum(masters))
    } else if mustRejoin, vm.record.state.isOn, masters.count > 1 {
      try await context.waitForMajority(without: node, before: "restart")
    }
    var outcomes: [StepOutcome] = []
    if isMember, node.role.isAgent, vm.record.state == .running,
      context.blueprint.wanted.drainsAgents
    {
      // First, so that a later run reactivates the agent whatever becomes of this one.
      try await context.machines.updateMarks(of: [node]) { $0.pending.insert(.reactivation) }
      context.progress("draining")
      try await AgentMaintenance(agent: node).drain(context)
      outcomes.append(.changed("drained"))
    }

    _ = try await StopStep(node: node, isForced: isForced).run(context)
    let stopped = context.now
    outcomes.append(try await StartStep(node: node, appliesChanges: appliesChanges).run(context))
    context.progress("booting")
    _ = try await ReachableStep(node: node).waitForBoot(context.limited(to: context.limits.boot))
    outcomes.append(try await DisksStep(node: node).run(context))

    if mustRejoin {
      try await context.waitForMasters(
        failure: "did not recover after its restart", on: node.name.description,
        advice: "no further node was restarted; run `dcosforge diagnose`"
      ) { $0.problem(on: node, in: Self.services) }
    } else if isMember, node.role.isAgent {
      outcomes.append(try await ReactivateStep(agent: node).run(context))
      _ = try await JoinStep(agent: node).run(context.limited(to: context.limits.join))
    }
    let notes = outcomes.compactMap { if case .changed(let text) = $0 { text } else { nil } }
    return .changed(
      (notes + ["back after \(context.now.since(stopped).brief)"]).joined(separator: "; "))
  }
}
