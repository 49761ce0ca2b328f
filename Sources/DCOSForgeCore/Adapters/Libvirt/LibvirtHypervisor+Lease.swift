import ForgeLibvirtXML
package import ForgeModel

extension LibvirtHypervisor {
  /// Returns the named cluster's lease, which is the lock that a running dcosforge command holds,
  /// or nil if there is none.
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

  /// Locks the cluster by defining a placeholder domain, which represents the lease. libvirt
  /// refuses this if a domain with the same name and another UUID exists, which makes the lock
  /// exclusive.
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

  /// Renews the cluster's lock (lease) by updating the metadata of the placeholder domain that
  /// represents it. Returns false if that domain has been removed.
  package func renewLease(_ lease: Lease) async throws(ForgeError) -> Bool {
    try await perform("renew the lease", on: "domain \(lease.domainName)") { connection in
      guard let domain = try connection.domain(uuid: lease.uuid) else { return false }
      return try domain.setMetadata(
        LeaseXML.metadata(lease), prefix: LeaseXML.prefix, namespace: LeaseXML.namespace)
    }
  }

  /// Undefines the placeholder domain that serves as the cluster's lock (lease). This works even in
  /// a canceled task, and even if someone has started that domain.
  package func removeLease(uuid: String) async throws(ForgeError) {
    try await perform(
      "remove the lease", on: "domain \(uuid)", evenWhenCancelled: true
    ) { connection in
      guard let domain = try connection.domain(uuid: uuid), try Self.isLease(domain) else { return }
      try domain.destroy()
      try domain.undefine()
    }
  }

  /// Returns true if the domain is a placeholder that serves as a cluster's lock (lease). Metadata
  /// is queried only if the domain's name has the prefix of such placeholders.
  static func isLease(_ domain: borrowing DomainHandle) throws(LibvirtError) -> Bool {
    guard domain.name.hasPrefix(Lease.domainPrefix) else { return false }
    return try domain.metadata(LeaseXML.namespace) != nil
  }
}
