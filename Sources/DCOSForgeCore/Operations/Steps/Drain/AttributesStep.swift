import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// A step that applies the Mesos attributes to an agent, and waits until it has registered again.
/// The old ID is never marked gone, because Marathon would then destroy the persistent volumes.
struct AttributesStep: Step {
  let agent: NodeSpec

  private static let advice = "no further agent was changed"

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let vm = agent.existing == nil ? try await context.machines.vm(of: agent).record : nil
    guard let record = try await context.facts(of: agent).attributes else {
      throw ForgeError.stalePlan("DC/OS is not installed", on: agent.name)
    }
    let update = AttributeUpdate(record, of: agent, vm: vm, in: context.spec)
    let outcome = update.isDue ? try await apply(update, context) : .changed("recorded")
    if vm != nil {
      let part = context.blueprint.metadata(agent).parts[.attributes]
      try await context.machines.updateMetadata(of: [agent]) { $0.parts[.attributes] = part }
    }
    try await send(.end, update.wanted.text, context)
    return outcome
  }

  private func apply(
    _ update: AttributeUpdate, _ context: StepContext
  ) async throws(ForgeError) -> StepOutcome {
    let names = update.names.sorted().joined(separator: ";")
    let isResuming = update.record.pending != nil
    if isResuming { try await send(.begin, names, context) }
    try await context.guardAgent(agent, before: "change its attributes")
    var state: AgentStateReport?
    do throws(ForgeError) {
      state = try await registeredState(context)
    } catch {
      // Continue with an unregistered agent only if an unfinished attribute change explains why it
      // is not registered. Otherwise, Mesos may have marked the agent as gone.
      guard error.category == .timeout, update.isPartlyApplied,
        update.target(nil) != update.configured
      else { throw error }
      try await context.guardAgent(agent, before: "change its attributes")
    }
    if !isResuming { try await send(.begin, names, context) }

    let target = update.target(state)
    let restart = update.restart(state)
    // Only a maintenance window, which outlasts the agent's ID, is left for a later run to remove.
    let drain = AgentDrain(agent: agent, recordsDrain: false)
    let maintenance = AgentMaintenance(agent: agent)
    var warnings: [String] = []
    if state != nil, restart == .replace {
      warnings = try await drain.run(context).warnings
    } else if state != nil, isResuming {
      try await maintenance.reopen(context)
    }
    if let restart { try await send(restart, target.text, zone: update.zone, context) }
    let running = try await registeredState(context).attributes
    guard running == target else {
      throw ForgeError(
        .step, "the Mesos agent has started with other attributes", on: agent.name.description,
        observed: running.text.shortened(to: 300),
        next: [.external(.fixNode, "remove what overrides MESOS_ATTRIBUTES in its unit")],
        note: Self.advice, disposition: .final)
    }
    if restart == .replace { try await maintenance.reopen(context) }
    _ = try await JoinStep(agent: agent).run(context.limited(to: context.limits.join))
    guard let restart else { return .changed("recorded") }
    return .changed(
      "\(update.changes(state).brief); \(restart == .replace ? "new" : "same") agent ID",
      warnings: warnings + (try await drain.finish(context)))
  }

  private func registeredState(_ context: StepContext) async throws(ForgeError) -> AgentStateReport
  {
    try await JoinStep(agent: agent)
      .registeredState(context.limited(to: context.limits.join), advice: Self.advice)
  }

  private func send(
    _ part: AttributeRequest.Part, _ text: String, zone: String? = nil, _ context: StepContext
  ) async throws(ForgeError) {
    var request = AttributeRequest(part, text, role: agent.role)
    request.zone = zone ?? ""
    _ = try await context.run(request, on: agent, timeout: context.limits.install)
  }
}
