import Testing

@testable import ForgeConfiguration
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestSamples
@testable import ForgeWorld

extension InterruptedRun {
  static func metadata(in xml: String) throws -> VMMetadata {
    try #require(DomainXML.metadata(in: xml))
  }

  /// Returns a simulated cluster with the recorded hypervisors, disks and generations. No command
  /// has run on it: the VMs that were on have only been booted, and left alone for 15 minutes.
  func bench() throws -> Bench {
    let reading = ClusterFileReader(environment: [:])
      .read(clusterFile.bytes, file: "", baseDirectory: "/")
    var bench = Bench(seed: 33, spec: try #require(reading.cluster))
    bench.isFromFile = true
    for (node, generation) in generations {
      for earlier in 1..<generation { bench.ring.renew([Samples.name(node): earlier]) }
    }
    let wanted = bench.wanted
    try bench.cluster.change { world in
      if let network {
        var definition = try #require(Blueprint(wanted).network)
        definition.uuid = network
        try world.ensureNetwork(definition)
      }
      addStorage(to: &world)
      for (disk, guest) in guests.sorted(by: { $0.key < $1.key }) {
        world.machines[disk] = try guest.node(on: disk, of: wanted.spec, in: world)
      }
      addMesos(to: &world, of: wanted.spec)
      for (name, domain) in domains.sorted(by: { $0.key < $1.key }) {
        if let snapshot = snapshots[name] {
          try define(snapshot.domain, of: wanted.spec, in: &world)
          try world.createSnapshot(snapshot.name, uuid: domain.uuid)
          world.snapshots[domain.uuid]?[0].record.made = snapshot.made
        }
        try define(domain, of: wanted.spec, in: &world)
        if domain.isOn { try world.startDomain(uuid: domain.uuid) }
      }
    }
    try bench.idle(seconds: 900)
    return bench
  }

  private func addStorage(to world: inout SimulatedWorld) {
    for pool in pools {
      var added = SimulatedWorld.Pool(
        definition: PoolDefinition(name: pool.name, uuid: pool.uuid, path: pool.path),
        hypervisor: pool.hypervisor, isActive: true)
      for (key, volume) in volumes
      where key == SimulatedWorld.volume(key.fileName, in: pool.name, on: pool.hypervisor) {
        added.volumes[key.fileName] = volume.simulated(named: key.fileName)
      }
      world.pools[SimulatedWorld.key(pool.uuid, on: pool.hypervisor)] = added
    }
  }

  private func addMesos(to world: inout SimulatedWorld, of spec: ClusterSpec) {
    world.ensemble.members = spec.nodes(.master).map(\.address).sorted()
    if world.machines.values.contains(where: \.hasMesosLog) {
      world.ensemble.firstComplete = world.now
    }
    world.ensemble.admitted = mesos.admitted.mapValues { ($0.disk, $0.number) }
    world.ensemble.drained = Set(mesos.drained.map(Samples.address))
    for (address, number) in mesos.agentNumbers {
      world.ensemble.agentNumbers[Samples.address(address)] = number
    }
    for app in mesos.apps {
      world.marathon.volumeCount += 1
      world.marathon.residents[app.name] = ResidentApp(
        name: app.name, agentID: app.agentID, agent: Samples.name(app.agent),
        host: Samples.address(app.host), volume: app.volume,
        state: ["waiting": .waiting, "released": .released][app.state] ?? .running)
    }
  }

  private func define(_ domain: Domain, of spec: ClusterSpec, in world: inout SimulatedWorld) throws
  {
    let metadata = try Self.metadata(in: domain.mark.text)
    var size = spec.nodes[0].size
    size.memory = ByteCount(bytes: domain.memory)
    size.vcpus = domain.vcpus
    var definition = DomainDefinition(
      name: domain.name, uuid: domain.uuid, metadata: metadata, size: size, usesKVM: true,
      pool: domain.pool, diskVolume: domain.disk, seedVolume: domain.seed,
      attachment: network == nil ? .bridge(spec.network.name) : .network(spec.network.name),
      mac: try #require(MACAddress(domain.mac)), consoleVolume: domain.console)
    definition.dataVolumes = try domain.data.map { data in
      let disk = try #require(metadata.dataDisks.first { $0.serial == data.serial })
      return DomainDefinition.DataVolume(disk, named: data.name, defaultPool: data.pool)
    }
    try world.defineDomain(definition, on: domain.hypervisor)
    let disk = SimulatedWorld.volume(domain.disk, in: domain.pool, on: domain.hypervisor)
    guard var node = world.machines[disk] else { return }
    node.exists = true
    world.add(node)
  }
}

extension InterruptedRun.Volume {
  fileprivate func simulated(named name: String) -> SimulatedWorld.Pool.Volume {
    var fileSystem = files.map { SimulatedFileSystem(files: $0.mapValues { .bytes($0.bytes) }) }
    if let agent { fileSystem?.checkpoint = (true, agent.number, agent.isGone) }
    return SimulatedWorld.Pool.Volume(
      definition: VolumeDefinition(
        name: name, capacity: ByteCount(bytes: capacity),
        format: name.hasSuffix(".qcow2") ? .qcow2 : .raw, backing: backing),
      content: content?.bytes ?? [], isOutdated: isOutdated ?? false, modified: modified,
      fileSystem: fileSystem)
  }
}

extension InterruptedRun.Guest {
  /// Returns the guest as it is while it has no VM.
  fileprivate func node(on disk: String, of spec: ClusterSpec, in world: SimulatedWorld) throws
    -> SimulatedNode
  {
    var seed = SimulatedNode.Seed([])
    seed.hostname = hostname
    seed.hostKey = try #require(HostKey.publicKey(inLine: hostKey))
    seed.authorizedKeys = authorizedKeys
    seed.resolvers = [spec.network.gateway]
    var guest = SimulatedNode(
      name: Samples.name(node), disk: disk, setUpBy: seed, group: world.machines.count + 1,
      seed: world.seed)
    guest.exists = false
    guest.boots = 1
    guest.address = Samples.address(address)
    guest.cloudInit = facts.contains(.cloudInitDone) ? .done : .running
    guest.hasInterruptedFirstBoot = facts.contains(.firstBootInterrupted)
    guest.isSealed = facts.contains(.sealed)
    guest.time = time.map { TimeSettings(servers: $0.servers) }
    guest.satisfied = Set(prerequisites.split(separator: " ").map(String.init))
    guest.files = files.mapValues { .bytes($0.bytes) }
    guest.modes = files.mapValues { _ in 0o600 }
    guest.mounted = DataDisk.list(in: mounts ?? "")
    guest.stage = stage
    addDCOS(to: &guest, masters: spec.nodes(.master).map(\.address))
    return guest
  }

  private func addDCOS(to guest: inout SimulatedNode, masters: [IPv4Address]) {
    guest.dcos =
      NodeRole(rawValue: dcos).map(DCOSState.installed)
      ?? (dcos == "absent" ? .absent : .broken("left over: /opt/mesosphere"))
    if let installed {
      guest.installedFrom = installed.text
      guest.masters = masters
      guest.genconf = genconf.mapValues(\.bytes)
    }
    if let inputs = generated?.text {
      // 0.5.0 recorded the checksum of no served file but the installer.
      let files = ServedFiles(installer: SimulatedCluster.installer(of: inputs), others: [:])
      guest.generated = SimulatedNode.Generated(
        inputs: inputs, releases: [], files: files, masters: masters,
        genconf: genconf.mapValues(\.bytes))
    }
    guest.serving = serving.map {
      NginxSettings(
        directory: $0.directory, image: $0.image, archive: nil, address: Samples.address(address),
        port: $0.port)
    }
    if let zooKeeper {
      guest.data.content = zooKeeper.content
      guest.data.epoch = zooKeeper.epoch
    }
    guest.hasMesosLog = facts.contains(.mesosLog)
    guest.replacedEtcdMembers = replacedEtcdMembers ?? []
    guest.hasRegistered = facts.contains(.registered)
    guest.agentNumber = agentNumber
    guest.isGone = facts.contains(.gone)
    guest.isFenced = facts.contains(.fenced)
    guest.keepsDataDisks = facts.contains(.reimaged)
    guest.withholdsDisks = facts.contains(.withholdsDisks)
  }
}

extension [String] {
  fileprivate var text: String { joined(separator: "\n") }
  fileprivate var bytes: [UInt8] { [UInt8](text.utf8) }
}
