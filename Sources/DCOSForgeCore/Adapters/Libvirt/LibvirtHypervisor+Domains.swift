import CLibvirt
import ForgeLibvirtXML
package import ForgeModel
import ForgePorts

extension LibvirtHypervisor {
  package func domains(withDefinitions: Bool) async throws(ForgeError) -> [DomainRecord] {
    try await perform("list the domains", on: uri) { connection in
      // Filtered listings give the state of most domains in one call. libvirt has no such bulk call
      // for metadata.
      let running = Set(try connection.domains(only: VIR_CONNECT_LIST_DOMAINS_RUNNING) { $0.name })
      let autostarting = Set(
        try connection.domains(only: VIR_CONNECT_LIST_DOMAINS_AUTOSTART) { $0.name })
      let saved = Set(
        try connection.domains(only: VIR_CONNECT_LIST_DOMAINS_MANAGEDSAVE) { $0.name })
      let records = try connection.domains { (domain) throws(LibvirtError) -> DomainRecord? in
        guard try !Self.isLease(domain) else { return nil }
        var record = DomainRecord(
          name: domain.name, uuid: try domain.uuid(),
          state: running.contains(domain.name) ? .running : try domain.state().reported,
          metadata: try domain.metadata(DomainXML.namespace).flatMap(DomainXML.metadata(in:)))
        if record.metadata == nil, record.state == .running {
          record.unmanagedDomainMemory = domain.memory
        }
        record.autostarts = autostarting.contains(domain.name)
        if !record.state.isOn, saved.contains(domain.name) { record.state = .saved }
        DomainXML.read(try domain.xml(live: true), into: &record)
        let isManagedWithExtras = record.metadata != nil && !record.extraDevices.isEmpty
        if record.state.isOn, withDefinitions || isManagedWithExtras {
          var defined = record
          DomainXML.read(try domain.xml(), into: &defined)
          record.transientDevices = record.extraDevices.filter {
            !defined.extraDevices.contains($0)
          }
          let live = Set(record.disks.map(\.path))
          record.disks += defined.disks.filter { !live.contains($0.path) }
        }
        return record
      }
      var resolved: [DomainRecord] = []
      for case let record? in records {
        resolved.append(try Self.resolvingVolumes(of: record, connection))
      }
      try self.markDetached(among: &resolved, connection)
      return resolved.sorted { $0.name < $1.name }
    }
  }

  /// Resolves each disk of the form `POOL/NAME` to its path.
  private static func resolvingVolumes(
    of record: DomainRecord, _ connection: borrowing ConnectHandle
  ) throws -> DomainRecord {
    var record = record
    for (index, disk) in record.disks.enumerated() where !disk.path.hasPrefix("/") {
      do {
        let pool = try directory(of: String(disk.path.prefix { $0 != "/" }), connection)
        record.disks[index].path = "\(pool)/\(disk.path.fileName)"
      } catch {
        if (error as? LibvirtError)?.isLostConnection == true { throw error }
      }
    }
    return record
  }

  package func defineDomain(_ definition: DomainDefinition) async throws(ForgeError) {
    try await perform("define the domain", on: "domain \(definition.name)") { connection in
      let directory = try Self.directory(of: definition.pool, connection)
      let paths = DomainXML.Paths(
        disk: "\(directory)/\(definition.diskVolume)",
        seed: "\(directory)/\(definition.seedVolume)",
        console: definition.consoleVolume.map { "\(directory)/\($0)" },
        data: try Self.dataPaths(of: definition, connection))
      _ = try connection.defineDomain(DomainXML.render(definition, paths: paths))
    }
  }

  package func resizeDomain(
    to definition: DomainDefinition, parts: Set<MachinePart>
  ) async throws(ForgeError) {
    let subject = "domain \(definition.name)"
    try await perform("resize the domain", on: subject) { connection in
      guard let old = try connection.domain(uuid: definition.uuid)?.xmlWithSecrets() else {
        throw Self.absent(subject)
      }
      let data = try Self.dataPaths(of: definition, connection)
      guard let new = DomainXML.resized(old, to: definition, parts: parts, data: data) else {
        throw ForgeError(
          .hypervisor, "cannot edit the domain's definition", on: subject,
          note: "it must have its metadata, a free disk target and no NUMA cells",
          disposition: .final)
      }
      _ = try connection.defineDomain(new)
    }
  }

  /// Replaces the ownership metadata in both the running domain and its persistent definition.
  package func setMetadata(_ metadata: VMMetadata, uuid: String) async throws(ForgeError) {
    let subject = "domain \(uuid)"
    try await perform("set the domain's ownership metadata", on: subject) { connection in
      guard
        try connection.domain(uuid: uuid)?.setMetadata(
          DomainXML.metadataXML(metadata), prefix: DomainXML.prefix, namespace: DomainXML.namespace)
          == true
      else {
        throw ForgeError(
          .hypervisor, "domain not found", on: subject, next: [.retry()])
      }
    }
  }

  package func startDomain(uuid: String) async throws(ForgeError) {
    let subject = "domain \(uuid)"
    try await perform("start the domain", on: subject) { connection in
      guard let domain = try connection.domain(uuid: uuid) else {
        throw ForgeError(
          .hypervisor, "domain not found", on: subject, note: "define it first")
      }
      switch try domain.state() {
      case .running: return
      case .paused: try domain.resume()
      case .asleep: try domain.wake()
      case .shutoff, .crashed:
        // Ignore a failure to redefine the domain: a hypervisor whose disk is full cannot store a
        // definition, but may still start the VM.
        if let xml = DomainXML.migratable(try domain.xmlWithSecrets()) {
          _ = try? connection.defineDomain(xml)
        }
        try domain.start()
        // A guest that was saved while paused is restored as paused.
        if try domain.state() == .paused { try domain.resume() }
      }
    }
  }

  package func setAutostart(_ isOn: Bool, uuid: String) async throws(ForgeError) {
    let subject = "domain \(uuid)"
    try await perform("set autostart", on: subject) { connection in
      guard let domain = try connection.domain(uuid: uuid) else { throw Self.absent(subject) }
      try domain.setAutostart(isOn)
    }
  }

  package func setLinkUp(uuid: String) async throws(ForgeError) {
    let subject = "domain \(uuid)"
    try await perform("bring the network link up", on: subject) { connection in
      guard let domain = try connection.domain(uuid: uuid) else { throw Self.absent(subject) }
      for live in [false, true] {
        if let interface = DomainXML.reconnectedInterface(in: try domain.xml(live: live)) {
          try domain.updateDevice(interface, live: live)
        }
      }
    }
  }

  package func destroyDomain(uuid: String) async throws(ForgeError) {
    try await perform("stop the domain", on: "domain \(uuid)") { connection in
      guard let domain = try connection.domain(uuid: uuid) else { return }
      try domain.destroy()
      try domain.discardSave()
    }
  }

  /// Undefines a stopped domain. Its console volume is deleted first, so that after a kill the next
  /// run still finds the domain and can finish the removal.
  package func undefineDomain(uuid: String) async throws(ForgeError) {
    let subject = "domain \(uuid)"
    try await perform("undefine the domain", on: subject) { connection in
      guard let domain = try connection.domain(uuid: uuid) else { return }
      guard try [.shutoff, .crashed].contains(domain.state()) else {
        throw ForgeError(
          .hypervisor, "cannot undefine a running domain", on: subject,
          note: "stop it first")
      }
      try Self.consoleVolume(of: domain, connection)?.delete()
      // A run that was killed while reattaching the domain may have left its transient network
      // behind.
      try? connection.network(uuid: uuid)?.stop()
      try domain.undefine()
    }
  }

  package func addresses(uuid: String) async throws(ForgeError) -> [IPv4Address] {
    try await perform("read the addresses", on: "domain \(uuid)") { connection in
      guard let domain = try connection.domain(uuid: uuid) else { return [] }
      let seen = try domain.addresses(VIR_DOMAIN_INTERFACE_ADDRESSES_SRC_ARP)
      let leased = try domain.addresses(VIR_DOMAIN_INTERFACE_ADDRESSES_SRC_LEASE)
      return Set((seen.isEmpty ? leased : seen).compactMap { IPv4Address($0) }).sorted()
    }
  }

  package func domainXML(uuid: String) async throws(ForgeError) -> String {
    let subject = "domain \(uuid)"
    return try await perform("read the domain", on: subject) { connection in
      guard let domain = try connection.domain(uuid: uuid) else {
        throw ForgeError(.hypervisor, "domain not found", on: subject, disposition: .final)
      }
      return try domain.xml()
    }
  }

  package func consoleTail(uuid: String, lines: Int) async -> String {
    let bytes = try? await perform("read the console", on: "domain \(uuid)") { connection in
      guard let domain = try connection.domain(uuid: uuid),
        let volume = try Self.consoleVolume(of: domain, connection, trustsListing: true)
      else { return [UInt8]() }
      // The guest may keep writing during the read, so the read is bounded.
      let offset = max(0, try volume.capacity().bytes - Self.consoleWindow)
      return try Self.read(volume, from: offset, count: 2 * Int(Self.consoleWindow), connection)
    }
    return ConsoleLog.tail(of: bytes ?? [], lines: lines)
  }

  private static var consoleWindow: Int64 { 65536 }

  // Returns the pool volume that contains the domain's console log, or nil if there is none. With
  // `trustsListing`, an already listed volume is returned without a pool scan: a scan costs
  // O(volumes), and libvirt reads a listed volume's current size without one.
  private static func consoleVolume(
    of domain: borrowing DomainHandle, _ connection: borrowing ConnectHandle,
    trustsListing: Bool = false
  ) throws(LibvirtError) -> VolumeHandle? {
    guard let file = DomainXML.consoleFile(in: try domain.xml()),
      let slash = file.lastIndex(of: "/"), slash != file.startIndex
    else { return nil }
    guard let pool = try connection.pool(path: String(file[..<slash])) else { return nil }
    let name = String(file[file.index(after: slash)...])
    if trustsListing, let volume = try? pool.volume(name) { return volume }
    guard try scan(pool) else { return nil }
    return try pool.volume(name)
  }

  private static func directory(of pool: String, _ connection: borrowing ConnectHandle) throws
    -> String
  {
    guard let path = PoolXML.path(in: try Self.pool(pool, connection).xml()) else {
      throw absent("the directory of storage pool \(pool)")
    }
    return path
  }

  private static func dataPaths(
    of definition: DomainDefinition, _ connection: borrowing ConnectHandle
  ) throws -> [String] {
    try definition.dataVolumes.map { "\(try directory(of: $0.pool, connection))/\($0.volume.name)" }
  }
}
