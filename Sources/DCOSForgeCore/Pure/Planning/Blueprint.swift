package import ForgeModel
package import ForgeNodeProtocol

/// The names, UUIDs, libvirt definitions and node task requests of a wanted cluster. They are
/// deterministic, so a later run finds the objects that a killed run created.
package final class Blueprint: Sendable {
  package let wanted: WantedCluster
  package let request: Request
  package let replacement: Replacement
  package let generation: GenerateRequest
  package let identity: ClusterIdentity
  package let access: Access
  /// The packet filter once no VM is left that the cluster file lacks.
  let packetFilter: PacketFilter
  /// The settings in VM metadata that all VMs share, such as the image and the network.
  let commonParts: [MachinePart: String]
  let listedKeys: [AuthorizedKey]
  let keyLabels: [String]

  package init(
    _ wanted: WantedCluster, _ request: Request = Request(), _ replacement: Replacement? = nil
  ) {
    self.request = request
    self.replacement = replacement ?? Replacement(for: request)
    self.wanted = wanted
    identity = ClusterIdentity(wanted.spec)
    access = wanted.access ?? Access(wanted.spec)
    packetFilter = PacketFilter(wanted.spec)
    commonParts = Self.commonParts(of: wanted)
    listedKeys = wanted.spec.ssh.authorizedKeys.compactMap(AuthorizedKey.init)
    keyLabels = listedKeys.map(\.label)
    var generation = GenerateRequest(
      directory: Self.bootstrapDirectory, installer: wanted.installer.sum,
      inputs: GenerationInputs(wanted).text)
    // An installer that was rebuilt from a node's packages gets its own file name, because the
    // bootstrap node may have the last copy of the vendor's installer.
    if wanted.installer.isRecovered { generation.fileName = "dcos_generate_config.recovered.sh" }
    self.generation = generation
  }

  var spec: ClusterSpec { wanted.spec }

  /// The directory on the bootstrap node that contains the installer and `genconf/`.
  package static let bootstrapDirectory = "/root/dcos"

  // MARK: libvirt

  /// The libvirt network, or nil if the cluster uses an existing bridge of the host.
  package var network: NetworkDefinition? {
    guard spec.network.mode != .bridge else { return nil }
    var network = NetworkDefinition(
      name: spec.network.name, uuid: identity.networkUUID, mode: spec.network.mode,
      cidr: spec.network.cidr, gateway: spec.network.gateway, domain: spec.domain,
      hosts: spec.nodes.map { .init(name: $0.name, mac: $0.mac, address: $0.address) })
    network.usesDefaultDomain = spec.domain == spec.defaultDomain
    return network
  }

  /// The base image's volume, named after its checksum so that another image gets another volume.
  package var baseVolume: VolumeDefinition {
    VolumeDefinition(
      name: Self.baseName(wanted.image.sum),
      capacity: ByteCount(bytes: wanted.image.content.count),
      format: .qcow2)
  }

  private static let basePrefix = "base-"

  static func baseName(_ sum: SHA256Sum) -> String { "\(basePrefix)\(sum).qcow2" }

  /// Returns whether a volume is a base image of the current cluster file or an earlier one.
  package static func isBaseImage(_ volume: String) -> Bool { baseImageChecksum(volume) != nil }

  static func baseImageChecksum(_ volume: String) -> SHA256Sum? {
    guard volume.hasPrefix(basePrefix) else { return nil }
    let sum = SHA256Sum(volume.dropFirst(basePrefix.count).prefix { $0 != "." })
    return sum.map(baseName) == volume ? sum : nil
  }

  package func diskVolume(_ node: NodeSpec) -> VolumeDefinition {
    VolumeDefinition(
      name: volumes(node).disk, capacity: node.size.disk, format: .qcow2,
      backing: baseVolume.name)
  }

  package func volumes(
    _ node: NodeSpec, format: MachineVolumes.Format = .digest
  ) -> MachineVolumes {
    identity.volumes(of: node.name, generation: generation(node), format: format)
  }

  package func domain(
    _ node: NodeSpec, on hypervisor: HypervisorSpec, usesKVM: Bool
  ) -> DomainDefinition {
    let volumes = volumes(node)
    var domain = DomainDefinition(
      name: identity.domainName(node.name),
      uuid: identity.domainUUID(node.name, generation: generation(node)),
      metadata: metadata(node), size: node.size, usesKVM: usesKVM, pool: identity.poolName,
      diskVolume: volumes.disk, seedVolume: volumes.seed,
      attachment: spec.network.mode == .bridge
        ? .bridge(hypervisor.bridge ?? spec.network.name) : .network(spec.network.name),
      mac: node.mac,
      directBoot: spec.image.kernel.map {
        .init(
          kernel: $0, initrd: spec.image.initrd, arguments: spec.image.kernelArguments ?? "")
      },
      consoleVolume: volumes.console)
    domain.dataVolumes = node.size.dataDisks.map {
      .init($0, named: volumes.name(of: $0), defaultPool: identity.poolName)
    }
    return domain
  }

  package func metadata(_ node: NodeSpec) -> VMMetadata {
    var metadata = VMMetadata(
      cluster: spec.name, node: node.name, role: node.role, address: node.address,
      generation: generation(node), parts: parts(node))
    metadata.keyLabels = keyLabels
    metadata.access = access.record
    metadata.revokedKeys = access.revoked
    metadata.userKeys = recordedUserKeys
    metadata.isFromFile = wanted.isFromFile
    metadata.clusterID = spec.id
    metadata.replacedDisk = replacement.disks[node.name]
    metadata.lifecycle = VMLifecycle(creating: node, replacesVM: metadata.replacedDisk != nil)
    return metadata
  }

  /// Returns the metadata to compare `found` with. Other SSH keys are no difference as long as the
  /// state directory can log in, because a step inside the node replaces them.
  package func metadata(_ node: NodeSpec, comparedTo found: VMMetadata) -> VMMetadata {
    var metadata = metadata(node)
    if metadata.parts[.userKey] != found.parts[.userKey], wanted.keys.hasUserKey(of: found) {
      metadata.parts[.userKey] = found.parts[.userKey]
    }
    if metadata.parts[.hostKey] != found.parts[.hostKey], wanted.keys.hasHostKey(of: found) {
      metadata.parts[.hostKey] = found.parts[.hostKey]
    }
    return metadata
  }

  package func generation(_ node: NodeSpec) -> Int { generation(of: node.name) }
  func generation(of node: NodeName) -> Int { wanted.keys.hosts[node]?.generation ?? 1 }

  private func parts(_ node: NodeSpec) -> [MachinePart: String] {
    var parts = commonParts
    parts[.role] = node.role.rawValue
    parts[.memory] = node.size.memory.description
    parts[.vcpus] = String(node.size.vcpus)
    parts[.disk] = node.size.disk.description
    parts[.dataDisks] = DataDisk.text(node.size.dataDisks)
    parts[.address] = node.address.description
    parts[.mac] = node.mac.description
    parts[.hostKey] =
      wanted.keys.hosts[node.name].map { HostKey.line(of: $0.key.publicBytes) } ?? ""
    parts[.attributes] =
      node.attributes.isEmpty ? nil : node.attributes.sorted().joined(separator: ";")
    return parts
  }

  private static func commonParts(of wanted: WantedCluster) -> [MachinePart: String] {
    let spec = wanted.spec
    let boot = [spec.image.kernel, spec.image.initrd, spec.image.kernelArguments]
    var parts: [MachinePart: String] = [
      .image: Self.short(wanted.image.sum.description),
      .boot: boot.allSatisfy { $0 == nil }
        ? "disk" : Self.short(Self.digest(boot.map { $0 ?? "" })),
      .network: "\(spec.network.name) (\(spec.network.mode.rawValue))",
      .range: "\(spec.network.cidr) by \(spec.network.gateway)",
      .resolvers: spec.network.resolvers.map(\.description).joined(separator: ", "),
      .login: loginPart(spec.ssh, keys: spec.ssh.authorizedKeys),
      .userKey: Self.userKeyPart(wanted.userKeys),
    ]
    parts[.domain] = spec.domain == spec.defaultDomain ? nil : spec.domain
    parts[.region] = spec.dcos.region
    parts.reserveCapacity(MachinePart.allCases.count)
    return parts
  }

  package static func loginPart(_ ssh: SSHSpec, keys: [String]) -> String {
    "\(ssh.user):\(ssh.port) \(short(digest([ssh.user, String(ssh.port)] + keys)))"
  }

  package static func userKeyPart(_ lines: [String]) -> String { short(digest(lines.sorted())) }

  // MARK: the bootstrap node

  package static let nginxArchivePath = bootstrapDirectory + "/nginx-image.tar"

  package func serving(_ node: NodeSpec) -> NginxSettings {
    NginxSettings(
      directory: Self.bootstrapDirectory, image: spec.dcos.nginxImage,
      archive: wanted.nginxArchive.map { _ in Self.nginxArchivePath }, address: node.address,
      port: spec.dcos.port)
  }

  // MARK: nodes

  package func preparation(_ node: NodeSpec) -> Preparation {
    var preparation = Preparation(
      role: node.role, version: spec.dcos.version, packages: spec.packages)
    preparation.proxy = spec.nodeProxy
    if let proxy = spec.site.proxy, proxy.url != proxy.publicURL {
      // The operator may have given DC/OS no proxy, or another one.
      let parameters = wanted.genconf.parameters
      preparation.givesProxyToDCOS =
        parameters.isEmpty
        || parameters.contains { $0.name == "https_proxy" && $0.value == proxy.publicURL }
    }
    preparation.certificates =
      spec.site.certificates.compactMap { wanted.siteFiles[$0] }.joined(separator: "\n")
    return preparation
  }

  package func scripts(_ phase: ScriptSpec.Phase, on node: NodeSpec) -> [OperatorScript] {
    spec.site.scripts.filter { $0.runs(phase, on: node.role) }.map {
      OperatorScript(
        $0, content: wanted.siteFiles[$0.file] ?? "", on: node, of: spec,
        preparation: preparation(node))
    }
  }

  package func installation(_ node: NodeSpec, files: ServedFiles) -> Installation {
    var installation = Installation(
      role: node.role, version: spec.dcos.version, bootstrapURL: wanted.bootstrapURL,
      files: files, inputs: generation.inputs, attributes: node.attributes)
    installation.usesStagedPackages = spec.dcos.stagesPackages
    return installation
  }

  package func factsRequest(_ node: NodeSpec) -> FactsRequest {
    var request = FactsRequest(
      role: node.role, preparation: preparation(node), time: timeSettings(node),
      serving: node.role == .bootstrap ? serving(node) : nil, isExisting: node.existing != nil,
      account: node.existing?.login == nil ? spec.ssh.login(of: node).user : nil)
    request.filterDigest = packetFilter.digest
    return request
  }

  package func timeSettings(_ node: NodeSpec) -> TimeSettings {
    let servers = spec.time.servers.compactMap { server in
      switch server {
      case .host(let name): name
      case .bootstrap: node.role == .bootstrap ? nil : spec.bootstrap?.address.description
      }
    }
    let serves = node.role == .bootstrap && spec.time.servers.contains(.bootstrap)
    return TimeSettings(servers: servers, clientNetwork: serves ? timeClients : nil)
  }

  /// The network to which the bootstrap node serves time. If nodes of an imported cluster are
  /// outside the configured range, it is the smallest network that contains them all.
  private var timeClients: IPv4Network? {
    let cidr = spec.network.cidr
    let addresses = spec.nodes.map(\.address)
    guard spec.imported != nil, !addresses.allSatisfy(cidr.contains) else { return cidr }
    let first = addresses[0].rawValue
    let length = addresses.map { ($0.rawValue ^ first).leadingZeroBitCount }.min() ?? 0
    let address = IPv4Address(rawValue: first & ~(UInt32.max >> length))
    return IPv4Network(address: address, prefixLength: length)
  }

  // MARK: digests

  static func short(_ digest: String) -> String { String(digest.prefix(16)) }

  package static func digest(_ parts: [String]) -> String {
    SHA256Sum(hashing: Array(parts.joined(separator: "\0").utf8)).description
  }
}

/// The action that brings a node's VM from its observed state to its wanted state.
package enum MachineTransition: Hashable, Sendable {
  case keep
  /// The creation of a VM, or the redefinition of one that was rebuilt over a lost VM's disks from
  /// a cluster file that has been corrected since.
  case create
  /// The recreation of the cluster's own VM, for the given reason. Either its system disk has
  /// nothing of value, because its first boot was interrupted or it only built a prepared layer, or
  /// it is an agent that gets a new system disk and keeps its data disks.
  case remake(DomainRecord, String)
  /// The start of a VM that is off, paused or disconnected. The changes apply if it is off.
  case start(DomainRecord.State, [MachineChange])
  /// The restart of a running VM to apply these changes.
  case restart([MachineChange])
  /// The replacement of a VM by an unfinished wipe, which the VM's metadata records as confirmed.
  case replace(DomainRecord)
  /// Differences from the cluster file that a restart cannot apply.
  case changed([MachineChange])
  /// A domain that has the VM's name but does not belong to the cluster.
  case foreign(DomainRecord)

  init(wanted: VMMetadata, found: ClusterIdentity.Place) {
    switch found {
    case .empty: self = .create
    case .foreign(let record): self = .foreign(record)
    case .ours(let record, let metadata)
    where metadata.generation < wanted.generation && metadata.isPendingReplacement:
      self = .replace(record)
    case .ours(let record, let metadata)
    where metadata.awaitsNewSystemDisk
      || metadata.isWipingSystemDisk && record.disposableDiskReason != nil:
      let needsKeys = record.disposableDiskReason == nil || metadata.generation != wanted.generation
      let changes = metadata.changes(preventingSystemDiskWipeTo: wanted).filter {
        needsKeys || $0.need != .keys
      }
      self = changes.isEmpty ? .remake(record, "reimage was interrupted") : .changed(changes)
    case .ours(let record, let metadata):
      if let why = record.disposableDiskReason {
        self = .remake(record, why)
        return
      }
      let isAssumed =
        metadata.has(.verification) && metadata.generation == wanted.generation
      let changes = MachineChange.changes(from: metadata, to: wanted).filter {
        $0.need != .live && (!isAssumed || $0.part != .hostKey)
      }
      switch (record.state, changes.map(\.need).max()) {
      case (.running, nil) where !record.isDisconnected: self = .keep
      case (.running, .restart) where !record.isDisconnected: self = .restart(changes)
      case (let state, .restart), (let state, nil):
        self = .start(state, state.hasLiveMemoryState ? [] : changes)
      default: self = isAssumed ? .create : .changed(changes)
      }
    }
  }

  package var createsVM: Bool {
    switch self {
    case .create, .remake, .replace: true
    case .keep, .start, .restart, .changed, .foreign: false
    }
  }

  /// Whether the domain must stay defined while its VM is recreated. Otherwise, a killed run could
  /// leave data disks without a domain, which are assumed to contain data.
  package var keepsDomainDefined: Bool {
    guard case .remake(let record, _) = self, let metadata = record.metadata else { return false }
    return metadata.isWipingSystemDisk || !metadata.dataDisks.isEmpty
  }

  package var appliedChanges: [MachineChange] {
    switch self {
    case .start(_, let changes), .restart(let changes): changes
    case .keep, .create, .remake, .replace, .changed, .foreign: []
    }
  }

  /// Whether the base image must be available, because a VM will be created or started.
  var needsImage: Bool { if case .start = self { true } else { createsVM } }
}

extension DomainRecord {
  /// The reason why the system disk has nothing worth keeping, or nil if it may have.
  package var disposableDiskReason: String? {
    guard let metadata else { return nil }
    if metadata.isLayerBuilder { return "prepared layer build was not finished" }
    if metadata.lifecycle.systemDiskWipe == .erasing { return "reimage was interrupted" }
    let wasFirstBootInterrupted =
      !metadata.hasCompletedFirstBoot && (state == .shutoff || state == .crashed)
    return wasFirstBootInterrupted ? "first boot was interrupted" : nil
  }
}

extension Blueprint {
  /// Returns whether the current masters may have formed a ZooKeeper ensemble. The result comes
  /// from the hypervisor, so that an unreachable or misreporting node cannot change it. A disk
  /// without a domain has lost its metadata, and therefore counts as a possible member.
  package func mayHaveFormedEnsemble(among domains: [DomainRecord], volumes: [String]?) -> Bool {
    spec.nodes(.master).contains { master in
      if master.existing != nil { return true }
      if let own = identity.domain(of: master.name, among: domains) {
        return !own.metadata.awaitsQuorumVerification
      }
      guard let volumes else { return true }
      return !identity.volumes(of: master.name, among: volumes, domains: []).isEmpty
    }
  }

  package func transition(_ node: NodeSpec, among domains: [DomainRecord]) -> MachineTransition {
    guard node.existing == nil else { return .keep }
    let place = identity.place(of: node, among: domains)
    guard case .ours(_, let own) = place else {
      return MachineTransition(wanted: metadata(node), found: place)
    }
    var metadata = metadata(node, comparedTo: own)
    // The image is not compared here, because it matters only for new system disks. `ImageReview`
    // checks it.
    metadata.parts[.image] = own.parts[.image]
    return MachineTransition(wanted: metadata, found: place)
  }
}
