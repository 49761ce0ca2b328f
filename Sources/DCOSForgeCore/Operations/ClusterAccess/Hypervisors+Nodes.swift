package import ForgeModel
import ForgePorts

extension Hypervisors {
  package func addresses(of domain: DomainRecord) async throws(ForgeError) -> [IPv4Address] {
    try await named(domain.hypervisor).addresses(uuid: domain.uuid)
  }

  package func consoleTail(of domain: DomainRecord?, lines: Int) async -> String {
    guard let domain, let hypervisor = try? named(domain.hypervisor) else { return "" }
    return await hypervisor.consoleTail(uuid: domain.uuid, lines: lines)
  }

  /// Returns the pool's volumes on all hypervisors, or nil if it is inactive on any or exists on
  /// none.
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
