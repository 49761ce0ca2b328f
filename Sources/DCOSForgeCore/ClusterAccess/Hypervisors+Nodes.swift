package import ForgePlanning
import ForgePorts
package import ForgeModel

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

extension Hypervisor {
  /// The cluster's data disks in pools other than its own.
  package func dataVolumes(
    of identity: ClusterIdentity, domains: [DomainRecord]
  ) async throws(ForgeError) -> [(pool: String, name: String)] {
    let names = identity.dataPools(among: domains)
    guard !names.isEmpty else { return [] }
    var volumes: [(pool: String, name: String)] = []
    for pool in try await pools() where names.contains(pool.name) {
      guard let contents = try await poolContents(uuid: pool.uuid) else {
        throw ForgeError(
          .refused, "may hold data disks of this cluster, but is inactive or transient",
          on: "pool \(pool.name)",
          advice: "start it: virsh pool-start \(pool.name)", disposition: .final)
      }
      volumes += contents.all.filter { identity.owner(of: $0) != nil }.map { (pool.name, $0) }
    }
    return volumes
  }
}
