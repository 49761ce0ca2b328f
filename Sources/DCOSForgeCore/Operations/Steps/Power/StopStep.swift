import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A step that shuts a VM down and waits until it is off, even after the first Ctrl-C.
struct StopStep: Step {
  let node: NodeSpec
  let mode: StopMode
  /// Whether even a VM in its first boot is shut down cleanly, because that boot must continue and
  /// a power cut would corrupt it.
  var isRestart = false

  /// The interval between shutdown requests, because a booting guest misses the ACPI power button.
  private static let repeatInterval = Duration.seconds(30)

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    let (vm, metadata) = try await machines.vm(of: node)
    guard vm.state.hasLiveMemoryState else { return .unchanged("already off") }
    if mode == .guarded { try await context.guardQuorum(without: node, before: "power off") }
    defer { machines.inventory.invalidate(node.name) }
    await context.connections.close(node.name)
    // The VM's metadata, not an SSH probe, decides whether the power may be cut, because a guest
    // that is merely unreachable may be writing data.
    if mode == .forced, !isRestart, !metadata.hasCompletedFirstBoot {
      try await context.gate.powerOff(vm)
      return .changed("powered off: it never completed its first boot")
    }
    // A saved state that cannot be restored must not block `--force`.
    if mode == .forced, vm.state == .saved {
      do throws(ForgeError) {
        try await context.gate.start(vm)
      } catch {
        guard error.category == .hypervisor, error.disposition != .retry else { throw error }
        try await context.gate.powerOff(vm)
        return .changed("powered off: its saved state could not be resumed")
      }
    }
    if mode != .immediate {
      context.progress("shutting down")
      if try await shutDown(vm, context) { return .changed("shut down") }
      guard mode != .graceful else { throw timeout }
    }
    try await context.gate.powerOff(vm)
    return .changed(
      "powered off" + (mode == .immediate ? "" : " after \(LimitSpec.powerOff.brief)"))
  }

  /// Requests a shutdown, and returns whether the VM is off in time.
  private func shutDown(_ vm: DomainRecord, _ context: StepContext) async throws(ForgeError) -> Bool
  {
    try await context.gate.shutDown(vm)
    // The cached listing still shows the VM as saved, which would be mistaken for a finished
    // shutdown.
    if vm.state == .saved { context.machines.inventory.invalidate(node.name) }
    let started = context.now
    var lastRequest = started
    while true {
      do { try await context.forge.clock.sleep(for: .seconds(1)) } catch { throw .stopped }
      let vm = try await context.machines.vm(of: node).record
      guard vm.state.isOn else { return true }
      guard context.now.since(started) < LimitSpec.powerOff else { return false }
      if context.now.since(lastRequest) >= Self.repeatInterval {
        try await context.gate.shutDown(vm)
        lastRequest = context.now
        context.progress(
          "still running after \(lastRequest.since(started).brief); "
            + "\(mode == .graceful ? "giving up" : "powering off") at \(LimitSpec.powerOff.brief)")
      }
    }
  }

  private var timeout: ForgeError {
    ForgeError(
      .timeout, "did not power off within \(LimitSpec.powerOff.brief)", on: node.name.description,
      next: [.run(["stop", node.name, "--force"], to: "power it off")],
      note: "\(dcosforge: ["console", node.name]) shows what blocks the shutdown",
      disposition: .final
    )
  }
}
