import ForgeLibvirtXML
package import ForgeModel

extension LibvirtHypervisor {
  package func lease(of cluster: String) async throws(ForgeError) -> Lease? {
    let name = Lease.domainName(of: cluster)
    return try await perform("read the lease", on: "domain \(name)") { connection in
      try connection.domains { (domain) throws(LibvirtError) -> Lease? in
        guard domain.name == name else { return nil }
        let uuid = try domain.uuid()
        return try domain.metadata(LeaseXML.namespace).flatMap {
          LeaseXML.lease(in: $0, uuid: uuid)
        }
      }.lazy.compactMap(\.self).first
    }
  }

  /// Defines a placeholder domain as the lease. It is exclusive, because libvirt refuses a second
  /// domain with the same name and another UUID.
  package func createLease(_ lease: Lease) async throws(ForgeError) {
    let subject = "domain \(lease.domainName)"
    try await perform("create the lease", on: subject) { connection in
      guard let machine = LeaseXML.Machine(try connection.capabilities()) else {
        throw ForgeError(
          .hypervisor, "the hypervisor supports no guest types", on: subject,
          note: "QEMU may not be installed on the hypervisor host")
      }
      _ = try connection.defineDomain(LeaseXML.render(lease, on: machine))
    }
  }

  package func renewLease(_ lease: Lease) async throws(ForgeError) -> Bool {
    try await perform("renew the lease", on: "domain \(lease.domainName)") { connection in
      guard let domain = try connection.domain(uuid: lease.uuid) else { return false }
      return try domain.setMetadata(
        LeaseXML.metadata(lease), prefix: LeaseXML.prefix, namespace: LeaseXML.namespace)
    }
  }

  /// Undefines the lease's domain, even if someone has started it.
  package func removeLease(uuid: String) async throws(ForgeError) {
    try await perform(
      "remove the lease", on: "domain \(uuid)", evenWhenCancelled: true
    ) { connection in
      guard let domain = try connection.domain(uuid: uuid), try Self.isLease(domain) else { return }
      try domain.destroy()
      try domain.undefine()
    }
  }

  static func isLease(_ domain: borrowing DomainHandle) throws(LibvirtError) -> Bool {
    guard domain.name.hasPrefix(Lease.domainPrefix) else { return false }
    return try domain.metadata(LeaseXML.namespace) != nil
  }
}
