import ForgeLibvirtXML
import ForgeModel
import ForgeNodeProtocol
import FoundationXML

/// The operations of libvirt, each as one atomic change of the simulated world.
extension SimulatedWorld {
  static func fault(
    _ summary: String, on object: String, disposition: ForgeError.Disposition = .final
  ) -> ForgeError {
    ForgeError(.hypervisor, summary, on: object, disposition: disposition)
  }

  // MARK: networks

  mutating func ensureNetwork(_ wanted: NetworkDefinition) throws(ForgeError) {
    if let other = networks.values.first(where: {
      $0.definition.name == wanted.name && $0.definition.uuid != wanted.uuid
    }) {
      throw Self.fault(
        "network already exists with UUID \(other.definition.uuid)", on: wanted.name)
    }
    let old = networks[wanted.uuid]
    if let old, old.definition.name != wanted.name {
      throw Self.fault("UUID belongs to network \(old.definition.name)", on: wanted.name)
    }
    if let old, old.isActive,
      (old.definition.cidr, old.definition.gateway) != (wanted.cidr, wanted.gateway)
        || old.definition.mode != wanted.mode
    {
      throw Self.fault(
        "the active network has a different subnet, gateway or mode", on: wanted.name)
    }
    faults.removeAll { $0 == .dnsmasqDies }
    guard old?.definition != wanted || old?.isActive != true else { return }
    networks[wanted.uuid] = Network(definition: wanted, isActive: true)
    change(.hypervisor(verb: "ensure-network", object: wanted.name))
  }

  mutating func reattach(uuid: String) throws(ForgeError) {
    let domain = try domain(uuid)
    if case .network(let name)? = domain.definition?.attachment,
      !networks.values.contains(where: { $0.definition.name == name && $0.isActive })
    {
      throw Self.fault("the network is not active", on: domain.record.name)
    }
    domains[uuid]?.record.isDetached = false
    change(.hypervisor(verb: "reattach", object: domain.record.name))
    membershipChanged()
  }

  mutating func removeNetwork(uuid: String) {
    guard let network = networks.removeValue(forKey: uuid) else { return }
    change(.hypervisor(verb: "remove-network", object: network.definition.name))
  }

  // MARK: storage

  /// Returns a key that distinguishes an object from its namesakes on other hypervisors.
  static func key(_ object: String, on hypervisor: String) -> String {
    hypervisor.isEmpty ? object : "\(hypervisor):\(object)"
  }

  /// Returns the key of a volume, which for a system disk is also the node's key in `machines`.
  static func volume(_ name: String, in pool: String, on hypervisor: String) -> String {
    key("\(pool)/\(name)", on: hypervisor)
  }

  private func pools(on hypervisor: String) -> [Pool] {
    pools.values.filter { $0.hypervisor == hypervisor }
  }

  private func refuseConflict(
    _ wanted: PoolDefinition, on hypervisor: String
  ) throws(ForgeError) {
    if let other = pools(on: hypervisor).first(where: {
      $0.definition.name == wanted.name && $0.definition.uuid != wanted.uuid
    }) {
      throw Self.fault("pool already exists with UUID \(other.definition.uuid)", on: wanted.name)
    }
    if let other = pools(on: hypervisor).first(where: {
      $0.definition.path == wanted.path && $0.definition.uuid != wanted.uuid
    }) {
      throw Self.fault(
        "Storage source conflict with pool: '\(other.definition.name)'", on: wanted.name)
    }
  }

  func scanDirectory(
    of wanted: PoolDefinition, on hypervisor: String, downloading select: ([String]) -> [String]
  ) throws(ForgeError) -> PoolDirectory? {
    guard pools[Self.key(wanted.uuid, on: hypervisor)] == nil else { return nil }
    try refuseConflict(wanted, on: hypervisor)
    guard let pool = undefinedPools[Self.key(wanted.path, on: hypervisor)] else { return nil }
    let names = pool.volumes.keys.sorted()
    var directory = PoolDirectory(
      PoolContents(path: wanted.path, available: .gibibytes(500), volumes: names))
    for (name, volume) in pool.volumes {
      directory.records[name] = volume.record
      directory.records[name]?.backing = volume.definition.backing.map { "\(wanted.path)/\($0)" }
    }
    for name in select(names) { directory.downloads[name] = pool.volumes[name]?.content }
    return directory
  }

  mutating func ensurePool(
    _ wanted: PoolDefinition, on hypervisor: String, adoptingFiles: Bool
  ) throws(ForgeError) {
    try refuseConflict(wanted, on: hypervisor)
    let key = Self.key(wanted.uuid, on: hypervisor)
    let path = Self.key(wanted.path, on: hypervisor)
    let old = pools[key]
    let files = undefinedPools[path]?.volumes ?? [:]
    if let old, old.definition.path != wanted.path {
      var error = Self.fault("the storage pool uses a different directory", on: wanted.name)
      error.next = [.revert()]
      throw error
    }
    if old == nil, !adoptingFiles, let refusal = wanted.refusal(over: Array(files.keys)) {
      throw refusal
    }
    if let old, old.definition.name != wanted.name {
      throw Self.fault("UUID belongs to pool \(old.definition.name)", on: wanted.name)
    }
    guard old?.definition != wanted || old?.isActive != true else { return }
    pools[key] = Pool(
      definition: wanted, hypervisor: hypervisor, isActive: true, volumes: old?.volumes ?? files)
    undefinedPools[path] = nil
    change(.hypervisor(verb: "ensure-pool", object: Self.key(wanted.name, on: hypervisor)))
  }

  mutating func startPool(uuid: String, on hypervisor: String) {
    let key = Self.key(uuid, on: hypervisor)
    guard let pool = pools[key], !pool.isActive else { return }
    pools[key]?.isActive = true
    change(.hypervisor(verb: "start-pool", object: Self.key(pool.definition.name, on: hypervisor)))
  }

  mutating func removePool(
    uuid: String, on hypervisor: String, where isOurs: (String) -> Bool
  ) throws(ForgeError) {
    let key = Self.key(uuid, on: hypervisor)
    guard let pool = pools[key] else { return }
    for name in pool.volumes.keys.sorted() where isOurs(name) {
      pools[key]?.volumes[name] = nil
      forgetDisk(Self.volume(name, in: pool.definition.name, on: hypervisor))
    }
    guard pools[key]?.volumes.isEmpty == true else {
      throw Self.fault("contains volumes not managed by this cluster", on: pool.definition.name)
    }
    pools[key] = nil
    change(.hypervisor(verb: "remove-pool", object: Self.key(pool.definition.name, on: hypervisor)))
  }

  /// Returns the pool's key in `pools`, or throws if the pool is missing or inactive.
  func activePool(_ name: String, on hypervisor: String) throws(ForgeError) -> String {
    guard let pool = pools(on: hypervisor).first(where: { $0.definition.name == name }) else {
      throw Self.fault("no storage pool of that name", on: name)
    }
    guard pool.isActive else { throw Self.fault("storage pool is not active", on: name) }
    return Self.key(pool.definition.uuid, on: hypervisor)
  }

  func checkVolume(
    _ volume: VolumeDefinition, in pool: String, on hypervisor: String
  ) throws(ForgeError) {
    let volumes = pools[try activePool(pool, on: hypervisor)]?.volumes ?? [:]
    guard volumes[volume.name] == nil else {
      throw Self.fault("the volume already exists", on: "\(pool)/\(volume.name)")
    }
    guard let name = volume.backing else { return }
    guard let backing = volumes[name] else {
      throw Self.fault("no backing volume \(name)", on: "\(pool)/\(volume.name)")
    }
    guard volume.capacity >= backing.definition.capacity else {
      throw Self.fault(
        "smaller than its backing volume \(name)", on: "\(pool)/\(volume.name)")
    }
  }

  mutating func createVolume(
    _ volume: VolumeDefinition, in pool: String, on hypervisor: String, content: [UInt8] = []
  ) throws(ForgeError) {
    try checkVolume(volume, in: pool, on: hypervisor)
    let key = try activePool(pool, on: hypervisor)
    if sharing(key).contains(where: { $0.volumes[volume.name] != nil }) {
      throw Self.fault("File exists", on: "\(pool)/\(volume.name)")
    }
    volumesMade += 1
    let number = volumesMade
    if pools[key]?.isFull == true
      || triggerFault(where: { $0 == .diskFull(atVolume: number) }) != nil
    {
      throw ForgeError(
        .hypervisor, "cannot create a volume", on: "\(pool)/\(volume.name)",
        observed: "No space left on device", next: [.freeHostSpace])
    }
    pools[key]?.volumes[volume.name] = Pool.Volume(definition: volume, content: content)
    let object = Self.volume(volume.name, in: pool, on: hypervisor)
    change(.hypervisor(verb: "create-volume", object: object))
  }

  mutating func growVolume(
    _ volume: VolumeDefinition, in pool: String, on hypervisor: String
  ) throws(ForgeError) -> Bool {
    let key = try activePool(pool, on: hypervisor)
    guard let old = pools[key]?.volumes[volume.name] else { return false }
    guard old.definition.capacity < volume.capacity else { return true }
    let object = Self.volume(volume.name, in: pool, on: hypervisor)
    for domain in domains.values where domain.record.state.isOn {
      let isData =
        domain.definition?.dataVolumes.contains { $0.volume.name == volume.name } ?? false
      if isData || domain.disk == object {
        throw Self.fault("Failed to get \"write\" lock", on: object)
      }
    }
    pools[key]?.volumes[volume.name]?.definition.capacity = volume.capacity
    change(.hypervisor(verb: "resize-volume", object: object))
    return true
  }

  mutating func deleteVolume(
    _ name: String, in pool: String, on hypervisor: String
  ) throws(ForgeError) {
    guard pools(on: hypervisor).contains(where: { $0.definition.name == pool }) else { return }
    let key = try activePool(pool, on: hypervisor)
    guard pools[key]?.volumes.removeValue(forKey: name) != nil else { return }
    let object = Self.volume(name, in: pool, on: hypervisor)
    forgetDisk(object)
    change(.hypervisor(verb: "delete-volume", object: object))
    for other in sharing(key) { try deleteVolume(name, in: pool, on: other.hypervisor) }
  }

  private func sharing(_ key: String) -> [Pool] {
    guard let pool = pools[key], pool.isShared else { return [] }
    return pools.values.filter { $0.definition.name == pool.definition.name }
  }

  mutating func forgetDisk(_ disk: String) {
    guard machines[disk] != nil else { return }
    powerOff(disk)
    markNonexistent(disk)
    machines[disk] = nil
    // A later disk may have the same name, and count its boots from the start.
    for (name, app) in marathon.replicated {
      for index in app.replicas.indices where app.replicas[index].host.disk == disk {
        marathon.replicated[name]?.replicas[index].host.boot = -1
      }
    }
  }

  // MARK: domains

  mutating func defineDomain(
    _ wanted: DomainDefinition, on hypervisor: String, keeping devices: DomainRecord? = nil
  ) throws(ForgeError) {
    if let other = domains.named(wanted.name), other.record.uuid != wanted.uuid {
      throw Self.fault("domain already exists with UUID \(other.record.uuid)", on: wanted.name)
    }
    let old = domains[wanted.uuid]
    // libvirt keeps snapshots with the domain, so those of a lost one do not pass to its successor.
    if old == nil { snapshots[wanted.uuid] = nil }
    if let old, old.record.name != wanted.name {
      throw Self.fault("UUID belongs to domain \(old.record.name)", on: wanted.name)
    }
    if let lease = leases.values.first(where: { $0.lease.domainName == wanted.name }) {
      throw Self.fault("domain already exists with UUID \(lease.lease.uuid)", on: wanted.name)
    }
    var record = DomainRecord(
      name: wanted.name, uuid: wanted.uuid, state: old?.record.state ?? .shutoff,
      metadata: wanted.metadata)
    record.hypervisor = hypervisor
    record.extraDevices = devices?.extraDevices ?? []
    record.autostarts = old?.record.autostarts ?? false
    func path(_ volume: String, in pool: String) -> String {
      (pools(on: hypervisor).first { $0.definition.name == pool }?.definition.path ?? pool)
        + "/\(volume)"
    }
    record.disks =
      devices?.disks ?? [.init(path(wanted.diskVolume, in: wanted.pool), target: "vda")]
    for (data, letter) in zip(wanted.dataVolumes, "cdefghijklmnopqr")
    where record.dataDisk(data.serial) == nil {
      record.disks.append(
        .init(path(data.volume.name, in: data.pool), target: "vd\(letter)", serial: data.serial))
    }
    switch wanted.attachment {
    case .network(let source), .bridge(let source):
      record.interfaces = [.init(mac: "\(wanted.mac)", sources: [source])]
    }
    domains[wanted.uuid] = Domain(record: record, definition: wanted)
    change(.hypervisor(verb: "define-domain", object: wanted.name))
  }

  mutating func setMetadata(_ metadata: VMMetadata, uuid: String) throws(ForgeError) {
    let name = try domain(uuid).record.name
    domains[uuid]?.record.metadata = metadata
    domains[uuid]?.definition?.metadata = metadata
    change(.hypervisor(verb: "set-mark", object: name))
  }

  func domain(_ uuid: String) throws(ForgeError) -> Domain {
    guard let domain = domains[uuid] else {
      throw Self.fault("no domain of that UUID", on: uuid)
    }
    return domain
  }

  mutating func startDomain(uuid: String, on hypervisor: String? = nil) throws(ForgeError) {
    if let index = migrationLeftovers.firstIndex(where: {
      $0.uuid == uuid && $0.hypervisor == hypervisor
    }) {
      migrationLeftovers[index].state = .running
      return change(.hypervisor(verb: "start-domain", object: migrationLeftovers[index].name))
    }
    let domain = try domain(uuid)
    guard domain.record.state != .running else { return }
    let wasPaused = domain.record.state.hasLiveMemoryState
    if !wasPaused { try prepareMachine(of: domain) }
    domains[uuid]?.record.state = .running
    domains[uuid]?.record.shutdownRequested = nil
    change(.hypervisor(verb: "start-domain", object: domain.record.name))
    if wasPaused { membershipChanged() }
    guard !wasPaused, let definition = domain.definition, let disk = domain.disk else { return }
    if let console = definition.consoleVolume,
      let pool = try? activePool(definition.pool, on: domain.record.hypervisor)
    {
      pools[pool]?.volumes[console] = Pool.Volume(
        definition: VolumeDefinition(
          name: console, capacity: ByteCount(bytes: 0), format: .raw))
    }
    boot(disk)
  }

  /// Sets up the node for a domain that is about to boot, from its disks, seed image and network.
  private mutating func prepareMachine(of domain: Domain) throws(ForgeError) {
    guard let definition = domain.definition, let disk = domain.disk else { return }
    let hypervisor = domain.record.hypervisor
    let volumes = pools[try activePool(definition.pool, on: hypervisor)]?.volumes ?? [:]
    for name in [definition.diskVolume, definition.seedVolume] where volumes[name] == nil {
      throw Self.fault("no storage volume \(name)", on: definition.name)
    }
    for data in definition.dataVolumes
    where try pools[activePool(data.pool, on: hypervisor)]?.volumes[data.volume.name] == nil {
      throw Self.fault("no storage volume \(data.volume.name)", on: definition.name)
    }
    var hosts: [NetworkDefinition.Host] = []
    if case .network(let name) = definition.attachment {
      guard let network = networks.values.first(where: { $0.definition.name == name }),
        network.isActive
      else { throw Self.fault("network \(name) is not active", on: definition.name) }
      hosts = network.definition.hosts
    }
    let seed = SimulatedNode.Seed(volumes[definition.seedVolume]?.content ?? [])
    var node =
      machines[disk]
      ?? SimulatedNode(
        name: definition.metadata.node, disk: disk,
        setUpBy: seed, group: machines.count + 1, seed: self.seed)
    // A new disk inherits the content of its prepared layer.
    if node.boots == 0, let backing = volumes[definition.diskVolume]?.definition.backing,
      let layer = machines[Self.volume(backing, in: definition.pool, on: hypervisor)]
    {
      node.satisfied = layer.satisfied
      node.site = layer.site
      node.stage = layer.stage
      node.keys.file += layer.keys.file.filter { !seed.authorizedKeys.contains($0) }
    }
    // cloud-init stores the user data at every boot, but applies it only at the first boot.
    node.keys.seed = seed.authorizedKeys
    node.exists = true
    node.address = seed.address ?? hosts.first { $0.mac == definition.mac }?.address
    add(node)
    checkMounts(on: disk)
  }

  mutating func destroyDomain(uuid: String) throws(ForgeError) {
    guard let domain = domains[uuid], domain.record.state != .shutoff else { return }
    domains[uuid]?.record.state = .shutoff
    domains[uuid]?.record.isDetached = false
    change(.hypervisor(verb: "destroy-domain", object: domain.record.name))
    if let disk = domain.disk { powerOff(disk) }
  }

  mutating func undefineDomain(uuid: String) throws(ForgeError) {
    guard let domain = domains[uuid] else { return }
    guard !domain.record.state.isOn else {
      throw Self.fault("domain is still running", on: domain.record.name)
    }
    domains[uuid] = nil
    snapshots[uuid] = nil
    undefined = domain
    if let definition = domain.definition, let disk = domain.disk {
      markNonexistent(disk)
      if let console = definition.consoleVolume,
        let pool = try? activePool(definition.pool, on: domain.record.hypervisor)
      {
        pools[pool]?.volumes[console] = nil
      }
    }
    change(.hypervisor(verb: "undefine-domain", object: domain.record.name))
  }

  func domainXML(uuid: String) throws(ForgeError) -> String {
    let domain = try domain(uuid)
    guard let definition = domain.definition else {
      return XMLElement(
        "domain", [:],
        [
          XMLElement("name", text: domain.record.name),
          XMLElement("uuid", text: domain.record.uuid),
        ]
      ).rendered
    }
    let directory =
      pools.values.first { $0.definition.name == definition.pool }?.definition.path ?? ""
    return DomainXML.render(
      definition,
      paths: DomainXML.Paths(
        disk: "\(directory)/\(definition.diskVolume)",
        seed: "\(directory)/\(definition.seedVolume)",
        console: definition.consoleVolume.map { "\(directory)/\($0)" },
        data: definition.dataVolumes.map { "\(directory)/\($0.volume.name)" }))
  }

  func isCutOff(_ disk: String) -> Bool {
    guard let record = domains.on(disk: disk)?.record else { return false }
    return record.state == .paused || record.state == .saved || record.isDisconnected
  }

  // MARK: records

  var networkRecords: [NetworkRecord] {
    networks.values.map {
      NetworkRecord(
        name: $0.definition.name, uuid: $0.definition.uuid, isActive: $0.isActive,
        cidr: $0.definition.cidr, hosts: $0.definition.hosts)
    }.sorted { $0.name < $1.name }
  }

  func poolRecords(on hypervisor: String) -> [PoolRecord] {
    pools(on: hypervisor).map {
      PoolRecord(
        name: $0.definition.name, uuid: $0.definition.uuid, isActive: $0.isActive,
        path: $0.definition.path)
    }.sorted { $0.name < $1.name }
  }

  func poolContents(uuid: String, on hypervisor: String) -> PoolContents? {
    guard let pool = pools[Self.key(uuid, on: hypervisor)], pool.isActive else { return nil }
    return PoolContents(
      path: pool.definition.path, available: .gibibytes(500),
      volumes: pool.volumes.keys.sorted())
  }

  func domainRecords(on hypervisor: String) -> [DomainRecord] {
    (domains.values.map(\.record) + migrationLeftovers).filter { $0.hypervisor == hypervisor }.map {
      record in
      var record = record
      record.disks += record.extraDevices.map { .init($0, target: "vdz") }
      return record
    }.sorted { $0.name < $1.name }
  }

  func diskPaths(of domain: Domain) -> [String] {
    domain.record.disks.map(\.path) + domain.record.extraDevices
  }

  func files(at paths: Set<String>, on hypervisor: String) -> [String: VolumeRecord] {
    var files: [String: VolumeRecord] = [:]
    var open = Array(paths)
    let pools = pools(on: hypervisor).filter(\.isActive)
    while let path = open.popLast() {
      guard files[path] == nil,
        let pool = pools.first(where: { "\($0.definition.path)/\(path.fileName)" == path }),
        let volume = pool.volumes[path.fileName]
      else { continue }
      var record = volume.record
      record.backing = volume.definition.backing.map { "\(pool.definition.path)/\($0)" }
      files[path] = record
      if let backing = record.backing { open.append(backing) }
    }
    return files
  }

  func hostFacts(of hypervisor: String) -> HostFacts {
    var facts = host
    let used = domains.values
      .filter { $0.record.hypervisor == hypervisor && $0.record.state == .running }
      .compactMap(\.definition)
      .reduce(into: Int64(0)) { $0 += $1.size.memory.bytes }
    facts.freeMemory = ByteCount(bytes: host.freeMemory.bytes - used)
    return facts
  }
}
