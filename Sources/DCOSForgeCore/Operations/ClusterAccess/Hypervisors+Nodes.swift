package import ForgeModel
import ForgePorts

extension Hypervisors {
  /// The addresses under which the host knows a machine.
  package func addresses(of domain: DomainRecord) async throws(ForgeError) -> [IPv4Address] {
    try await named(domain.hypervisor).addresses(uuid: domain.uuid)
  }

  /// The last lines of the serial console's log of a machine; empty when they cannot be had.
  package func consoleTail(of domain: DomainRecord?, lines: Int) async -> String {
    guard let domain, let hypervisor = try? named(domain.hypervisor) else { return "" }
    return await hypervisor.consoleTail(uuid: domain.uuid, lines: lines)
  }

  /// What is in the pools with that UUID; nil while one does not run, or where there is none.
  package func volumes(inPool uuid: String) async throws(ForgeError) -> [String]? {
    var volumes: [String]?
    for name in names {
      let hypervisor = try named(name)
      if let contents = try await hypervisor.poolContents(uuid: uuid) {
        volumes = (volumes ?? []) + contents.volumes
      } else if try await hypervisor.pools().contains(where: { $0.uuid == uuid }) {
        return nil
      }
    }
    return volumes
  }
}
