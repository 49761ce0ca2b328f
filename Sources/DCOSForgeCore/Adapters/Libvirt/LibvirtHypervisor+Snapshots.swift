import ForgeLibvirtXML
package import ForgeModel

extension LibvirtHypervisor {
  /// Asks the guest to power itself off.
  package func shutDownDomain(uuid: String, at time: Int64) async throws(ForgeError) {
    try await onDomain(uuid, "shut down the domain") { domain in
      guard try ![.shutoff, .crashed].contains(domain.state()) else { return }
      do throws(LibvirtFault) {
        do throws(LibvirtFault) {
          try domain.setLiveMetadata(
            DomainXML.shutdown(at: time), prefix: "dcosforge-shutdown",
            namespace: DomainXML.shutdownNamespace)
        } catch {
          // The note only makes a later run wait.
          guard error.isDiskFull else { throw error }
        }
        try domain.shutDown()
      } catch {
        // It may have powered off meanwhile.
        guard try !domain.state().reported.isOn else { throw error }
      }
    }
  }

  /// Lists the snapshots of all domains, by domain and name.
  package func snapshots() async throws(ForgeError) -> [SnapshotRecord] {
    try await perform("list the snapshots", on: uri) { connection in
      try connection.domains { (domain) throws(LibvirtFault) in
        let uuid = try domain.uuid()
        return try domain.snapshots().map { name, xml in
          SnapshotRecord(
            domain: uuid, name: name, made: SnapshotXML.made(in: xml),
            disks: SnapshotXML.disks(in: xml))
        }
      }.flatMap(\.self).sorted { ($0.domain, $0.name) < ($1.domain, $1.name) }
    }
  }

  /// Keeps disks, definition and mark of a domain that is off, inside its disks.
  package func createSnapshot(_ name: String, uuid: String) async throws(ForgeError) {
    try await onDomain(uuid, "create a snapshot") { domain in
      try Self.expectOff(domain)
      try domain.createSnapshot(SnapshotXML.render(name))
    }
  }

  /// Gives a domain that is off what a snapshot of it holds.
  package func revertDomain(uuid: String, to snapshot: String) async throws(ForgeError) {
    try await onDomain(uuid, "restore snapshot \(snapshot)") { domain in
      try Self.expectOff(domain)
      try domain.revert(to: snapshot)
    }
  }

  /// Deletes a snapshot, unless it is gone.
  package func deleteSnapshot(_ name: String, uuid: String) async throws(ForgeError) {
    try await perform("delete snapshot \(name)", on: "domain \(uuid)") { connection in
      try connection.domain(uuid: uuid)?.deleteSnapshot(name)
    }
  }

  /// libvirt would take a running domain's memory too, which is another thing.
  private static func expectOff(_ domain: borrowing DomainHandle) throws {
    guard try ![.shutoff, .crashed].contains(domain.state()) else { return }
    throw ForgeError(
      .hypervisor, "the domain is not shut off", on: "domain \(domain.name)", disposition: .final)
  }

  /// Runs a call on a domain that must be there, on a connection of its own: disks are written.
  private func onDomain(
    _ uuid: String, _ action: String,
    _ body: @escaping @Sendable (borrowing DomainHandle) throws -> Void
  ) async throws(ForgeError) {
    let subject = "domain \(uuid)"
    try await performAlone(action, on: subject) { connection in
      guard let domain = try connection.domain(uuid: uuid) else {
        throw ForgeError(.hypervisor, "domain not found", on: subject, disposition: .final)
      }
      try body(domain)
    }
  }
}
