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

  /// A guest that is still booting misses the power button.
  private static let repeatInterval = Duration.seconds(30)

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    let hypervisor = try machines.hypervisor(of: node)
    var vm = try await machines.vm(of: node).record
    guard vm.state.isOn else { return .unchanged("already off") }
    defer { machines.inventory.invalidate(node.name) }
    await context.connections.close(node.name)
    context.progress("shutting down")
    if vm.state == .paused { try await hypervisor.startDomain(uuid: vm.uuid) }

    let started = context.now
    var nextRequest = started
    while vm.state.isOn {
      guard context.now.since(started) < LimitSpec.powerOff else {
        guard isForced else { throw timeout }
        try await hypervisor.destroyDomain(uuid: vm.uuid)
        return .changed("powered off after \(LimitSpec.powerOff.brief)")
      }
      if context.now >= nextRequest {
        try await hypervisor.shutDownDomain(
          uuid: vm.uuid, at: context.forge.clock.wallMilliseconds / 1000)
        nextRequest = context.now.advanced(by: Self.repeatInterval)
      }
      do { try await context.forge.clock.sleep(for: .seconds(1)) } catch { throw .stopped }
      vm = try await machines.vm(of: node).record
    }
    return .changed("shut down")
  }

  private var timeout: ForgeError {
    ForgeError(
      .timeout, "did not power off within \(LimitSpec.powerOff.brief)", on: node.name.description,
      advice: "`dcosforge console \(node.name)` shows what blocks the shutdown; "
        + "`dcosforge stop \(node.name) --force` powers it off", disposition: .final)
  }
}
