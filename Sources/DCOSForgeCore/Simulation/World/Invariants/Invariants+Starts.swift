import ForgeModel
import ForgePlanning

/// The invariants that no VM starts beside its duplicate or from an outdated disk, and that none is
/// redefined while a saved state would restore its old size.
extension InvariantState {
  func start(_ verb: String, _ object: String, _ world: SimulatedWorld) -> String? {
    guard let vm = world.domains.named(object)?.record else { return nil }
    if verb == "define-domain", vm.state == .saved {
      return "truth: \(object) is redefined, but will resume with its saved size"
    }
    guard verb == "start-domain" else { return nil }
    if !running.isEmpty, !running.keys.contains(where: { $0.kind.has(.bootsVM) }) {
      return "truth: \(object) is started by a step whose row declares no boot"
    }
    if let copy = world.migrationLeftovers.first(where: \.state.isOn) {
      return "twin: \(copy.location), which a migration left behind, is started"
    }
    let twin = world.domains.withInterfaces(of: vm).first { $0.state.isOn && $0.uuid != vm.uuid }
    if let twin { return "twin: \(object) starts beside \(twin.location)" }
    let volumes = world.pools.values.filter { $0.hypervisor == vm.hypervisor }.map(\.volumes)
    let outdated = vm.disks.map(\.path.fileName).first { name in
      volumes.contains {
        $0[name]?.isOutdated == true || $0.values.contains { $0.definition.backing == name }
      }
    }
    return outdated.map { "rollback: \(object) boots from \($0), which lacks its latest data" }
  }
}
