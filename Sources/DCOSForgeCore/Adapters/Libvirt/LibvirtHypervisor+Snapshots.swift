import ForgeLibvirtXML
package import ForgeModel

extension LibvirtHypervisor {
  package func shutDownDomain(uuid: String, at time: Int64) async throws(ForgeError) {
    try await onDomain(uuid, "shut down the domain") { domain in
      guard try ![.shutoff, .crashed].contains(domain.state()) else { return }
      do throws(LibvirtError) {
        do throws(LibvirtError) {
          try domain.setLiveMetadata(
            DomainXML.shutdown(at: time), prefix: "dcosforge-shutdown",
            namespace: DomainXML.shutdownNamespace)
        } catch {
          // A full disk must not prevent the shutdown. The time of the shutdown request, which
          // could not be saved, only tells a later run to wait for the VM to power off.
          guard error.isDiskFull else { throw error }
        }
        try domain.shutDown()
      } catch {
        // The guest may have powered off in the meantime.
        guard try !domain.state().reported.isOn else { throw error }
      }
    }
  }

  package func snapshots() async throws(ForgeError) -> [SnapshotRecord] {
    try await perform("list the snapshots", on: uri) { connection in
      try connection.domains { (domain) throws(LibvirtError) in
        let uuid = try domain.uuid()
        return try domain.snapshots().map { name, xml in
          SnapshotRecord(
            domain: uuid, name: name, made: SnapshotXML.made(in: xml),
            disks: SnapshotXML.disks(in: xml), metadata: SnapshotXML.metadata(in: xml))
        }
      }.flatMap(\.self).sorted { ($0.domain, $0.name) < ($1.domain, $1.name) }
    }
  }

  package func createSnapshot(_ name: String, uuid: String) async throws(ForgeError) {
    try await onDomain(uuid, "create a snapshot") { domain in
      try Self.requireShutOff(domain)
      try domain.createSnapshot(SnapshotXML.render(name))
    }
  }

  package func revertDomain(uuid: String, to snapshot: String) async throws(ForgeError) {
    try await onDomain(uuid, "restore snapshot \(snapshot)") { domain in
      try Self.requireShutOff(domain)
      try domain.revert(to: snapshot)
    }
  }

  package func deleteSnapshot(_ name: String, uuid: String) async throws(ForgeError) {
    try await perform("delete snapshot \(name)", on: "domain \(uuid)") { connection in
      try connection.domain(uuid: uuid)?.deleteSnapshot(name)
    }
  }

  /// Throws unless the domain is shut off, because a snapshot would include its memory.
  private static func requireShutOff(_ domain: borrowing DomainHandle) throws {
    guard try ![.shutoff, .crashed].contains(domain.state()) else { return }
    throw ForgeError(
      .hypervisor, "the domain is not shut off", on: "domain \(domain.name)", disposition: .final)
  }

  /// Runs `body` on a dedicated connection, because it may write disks and take a long time.
  private func onDomain(
    _ uuid: String, _ action: String,
    _ body: @escaping @Sendable (borrowing DomainHandle) throws -> Void
  ) async throws(ForgeError) {
    let subject = "domain \(uuid)"
    try await performOnDedicatedConnection(action, on: subject) { connection in
      guard let domain = try connection.domain(uuid: uuid) else {
        throw ForgeError(.hypervisor, "domain not found", on: subject, disposition: .final)
      }
      try body(domain)
    }
  }
}
