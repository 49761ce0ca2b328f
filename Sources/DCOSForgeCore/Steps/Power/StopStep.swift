import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport

/// Shuts a VM down and waits until it is off, even after the first Ctrl-C.
struct StopStep: Step {
  let node: NodeSpec
  /// Whether a guest that does not shut down in time is powered off.
  let isForced: Bool

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    let vm = try await machines.vm(of: node).record
    guard vm.state.isOn else { return .unchanged("already off") }
    defer { machines.inventory.invalidate(node.name) }
    await context.connections.close(node.name)
    context.progress("shutting down")
    let stillOn = try await context.forge.shutDown([vm]) { () async throws(ForgeError) in
      [try await machines.vm(of: node).record]
    }
    guard !stillOn.isEmpty else { return .changed("shut down") }
    guard isForced else { throw timeout }
    try await machines.hypervisor(of: node).destroyDomain(uuid: vm.uuid)
    return .changed("powered off after \(LimitSpec.powerOff.brief)")
  }

  private var timeout: ForgeError {
    ForgeError(
      .timeout, "did not power off within \(LimitSpec.powerOff.brief)", on: node.name.description,
      advice: "`dcosforge console \(node.name)` shows what blocks the shutdown; "
        + "`dcosforge stop \(node.name) --force` powers it off", disposition: .final)
  }
}
