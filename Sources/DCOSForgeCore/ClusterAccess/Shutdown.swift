package import ForgeEngine
package import ForgeModel
import ForgePorts
import ForgeSupport

extension ForgeContext {
  /// A guest that is still booting misses the power button.
  private static let shutdownRepeatInterval = Duration.seconds(30)

  /// Shuts VMs down and waits, even after the first Ctrl-C; `refresh` reads their state.
  ///
  /// Returns those that are still on after `LimitSpec.powerOff`.
  package func shutDown(
    _ vms: [DomainRecord], refresh: () async throws(ForgeError) -> [DomainRecord]
  ) async throws(ForgeError) -> [DomainRecord] {
    let awaited = Set(vms.map(\.uuid))
    var on = vms
    try await requestShutdown(of: on)
    let started = clock.now
    var lastRequest = started
    while true {
      do { try await clock.sleep(for: .seconds(1)) } catch { throw .stopped }
      on = try await refresh().filter { awaited.contains($0.uuid) && $0.state.isOn }
      guard !on.isEmpty, clock.now.since(started) < LimitSpec.powerOff else { return on }
      if clock.now.since(lastRequest) >= Self.shutdownRepeatInterval {
        try await requestShutdown(of: on)
        lastRequest = clock.now
      }
    }
  }

  private func requestShutdown(of vms: [DomainRecord]) async throws(ForgeError) {
    for vm in vms {
      let hypervisor = try hypervisors.named(vm.hypervisor)
      if vm.state == .paused { try await hypervisor.startDomain(uuid: vm.uuid) }
      try await hypervisor.shutDownDomain(uuid: vm.uuid, at: clock.wallMilliseconds / 1000)
    }
  }
}
