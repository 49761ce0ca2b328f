package import ForgeModel
package import ForgeNodeProtocol

/// The names, identities and libvirt definitions that follow from a wanted cluster.
///
/// Pure: the same wanted cluster always gives the same names and UUIDs, so that a run that was
/// killed finds its own objects again.
package final class Blueprint: Sendable {
  /// What is wanted.
  package let wanted: WantedCluster
  package let request: Request
  /// The run of `dcos_generate_config.sh`.
  package let generation: GenerateRequest
  /// The names and UUIDs that follow from the cluster's name alone.
  package let identity: ClusterIdentity
  /// The parts that all machines have alike.
  let commonParts: [MachinePart: String]
  /// `ssh.authorized_keys`.
  let listedKeys: [AuthorizedKey]
  let keyLabels: [String]
  let unseededKeys: [AuthorizedKey]

  package init(_ wanted: WantedCluster, _ request: Request = Request()) {
    self.request = request
    self.wanted = wanted
    identity = ClusterIdentity(wanted.spec)
    commonParts = Self.commonParts(of: wanted)
    listedKeys = wanted.spec.ssh.authorizedKeys.compactMap(AuthorizedKey.init)
    keyLabels = listedKeys.map(\.label)
    unseededKeys = listedKeys.filter { $0.seedLine == nil }
    var generation = GenerateRequest(
      directory: Self.bootstrapDirectory, installer: wanted.installer.sum,
      inputs: GenerationInputs(wanted).text)
    // The node may have the last copy of the vendor's file.
    if wanted.installer.isRecovered { generation.fileName = "dcos_generate_config.recovered.sh" }
    self.generation = generation
  }

  var spec: ClusterSpec { wanted.spec }

  /// The folder on the bootstrap node that holds the installer and `genconf/`.
  package static let bootstrapDirectory = "/root/dcos"

  // MARK: libvirt

  /// The network to have, or nil when the cluster uses a bridge of the host.
  package var network: NetworkDefinition? {
    guard spec.network.mode != .bridge else { return nil }
    var network = NetworkDefinition(
      name: spec.network.name, uuid: identity.networkUUID, mode: spec.network.mode,
      cidr: spec.network.cidr, gateway: spec.network.gateway, domain: spec.domain,
      hosts: spec.nodes.map { .init(name: $0.name, mac: $0.mac, address: $0.address) })
    network.isOwnDomain = spec.domain == spec.ownDomain
    return network
  }

  /// The base image's volume: named by its checksum, so that another image is another volume.
  package var baseVolume: VolumeDefinition {
    VolumeDefinition(
      name: Self.baseName(wanted.image.sum),
      capacity: ByteCount(bytes: wanted.image.content.count),
      format: .qcow2)
  }

  private static let basePrefix = "base-"

  static func baseName(_ sum: SHA256Sum) -> String { "\(basePrefix)\(sum).qcow2" }

  /// Whether a volume of our pool is a base image, this cluster file's or an earlier one's.
  package static func isBase(_ volume: String) -> Bool { baseSum(volume) != nil }

  static func baseSum(_ volume: String) -> SHA256Sum? {
    guard volume.hasPrefix(basePrefix) else { return nil }
    let sum = SHA256Sum(volume.dropFirst(basePrefix.count).prefix { $0 != "." })
    return sum.map(baseName) == volume ? sum : nil
  }

  /// The copy-on-write system disk of a node.
  package func diskVolume(_ node: NodeSpec) -> VolumeDefinition {
    VolumeDefinition(
      name: volumes(node).disk, capacity: node.size.disk, format: .qcow2,
      backing: baseVolume.name)
  }

  /// The names of the volumes of a node's machine.
  package func volumes(
    _ node: NodeSpec, format: MachineVolumes.Format = .digest
  ) -> MachineVolumes {
    identity.volumes(of: node.name, generation: generation(node), format: format)
  }

  /// The machine of a node on a hypervisor.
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

  /// The mark on the domain of a node's new machine.
  package func metadata(_ node: NodeSpec) -> VMMetadata {
    var metadata = VMMetadata(
      cluster: spec.name, node: node.name, role: node.role, address: node.address,
      generation: generation(node), parts: parts(node))
    metadata.awaitsProof = node.role == .master
    metadata.keyLabels = keyLabels
    metadata.revokedKeys = wanted.revocations.revoked
    metadata.isFromFile = wanted.isFromFile
    metadata.clusterID = spec.id
    metadata.pending = node.size.dataDisks.isEmpty ? [.installation] : [.installation, .disks]
    return metadata
  }

  /// How often the node was made.
  package func generation(_ node: NodeSpec) -> Int { wanted.keys.hosts[node.name]?.generation ?? 1 }

  /// Everything that cannot change unnoticed while the machine exists.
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
      .userKey: Self.userKeyPart(wanted.keys.userPublicLine),
    ]
    parts[.domain] = spec.domain == spec.ownDomain ? nil : spec.domain
    parts[.region] = spec.dcos.region
    parts.reserveCapacity(MachinePart.allCases.count)
    return parts
  }

  package static func loginPart(_ ssh: SSHSpec, keys: [String]) -> String {
    "\(ssh.user):\(ssh.port) \(short(digest([ssh.user, String(ssh.port)] + keys)))"
  }

  /// What a mark says of the cluster's user key.
  package static func userKeyPart(_ publicLine: String) -> String { short(digest([publicLine])) }

  // MARK: the bootstrap node

  /// Where the nginx image's archive lies on the bootstrap node.
  package static let nginxArchivePath = bootstrapDirectory + "/nginx-image.tar"

  /// The container that serves the installation on the bootstrap node.
  package func serving(_ node: NodeSpec) -> Serving {
    Serving(
      directory: Self.bootstrapDirectory, image: spec.dcos.nginxImage,
      archive: wanted.nginxArchive.map { _ in Self.nginxArchivePath }, address: node.address,
      port: spec.dcos.port)
  }

  // MARK: nodes

  /// What a node gets before DC/OS.
  package func preparation(_ node: NodeSpec) -> Preparation {
    var preparation = Preparation(
      role: node.role, version: spec.dcos.version, packages: spec.packages)
    preparation.proxy = spec.nodeProxy
    preparation.certificates =
      spec.site.certificates.compactMap { wanted.siteFiles[$0] }.joined(separator: "\n")
    return preparation
  }

  /// The operator's scripts that a node runs in a phase, in their order.
  package func scripts(_ phase: ScriptSpec.Phase, on node: NodeSpec) -> [OperatorScript] {
    spec.site.scripts.filter { $0.runs(phase, on: node.role) }.map {
      OperatorScript(
        $0, content: wanted.siteFiles[$0.file] ?? "", on: node, of: spec,
        preparation: preparation(node))
    }
  }

  /// The installation of DC/OS on a node by the installer with that checksum.
  package func installation(_ node: NodeSpec, installer: SHA256Sum) -> Installation {
    var installation = Installation(
      role: node.role, version: spec.dcos.version, bootstrapURL: wanted.bootstrapURL,
      installer: installer, inputs: generation.inputs, attributes: node.attributes)
    installation.usesStage = spec.dcos.stagesPackages
    return installation
  }

  /// What a node is asked for its facts.
  package func factsRequest(_ node: NodeSpec) -> FactsRequest {
    FactsRequest(
      role: node.role, preparation: preparation(node), time: timeSettings(node),
      serving: node.role == .bootstrap ? serving(node) : nil, isExisting: node.existing != nil,
      account: node.existing == nil ? spec.ssh.user : nil)
  }

  /// Where a node gets its time from.
  package func timeSettings(_ node: NodeSpec) -> TimeSettings {
    let servers = spec.time.servers.compactMap { server in
      switch server {
      case .host(let name): name
      case .bootstrap: node.role == .bootstrap ? nil : spec.bootstrap?.address.description
      }
    }
    let serves = node.role == .bootstrap && spec.time.servers.contains(.bootstrap)
    return TimeSettings(servers: servers, servesTo: serves ? timeClients : nil)
  }

  /// The nodes of an imported cluster may be in any networks: the smallest that has them all.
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

/// What has to happen to a node's machine: the total table of wanted against observed.
package enum MachineTransition: Hashable, Sendable {
  /// It runs as wanted.
  case keep
  /// There is none, or one over kept disks whose assumed values the cluster file has corrected.
  case create
  /// It is ours, was cut off before it ever answered or only makes a prepared layer, and is made
  /// again: nothing on it is of worth; why. Or it is an agent that keeps its data disks.
  case remake(DomainRecord, String)
  /// It is ours and is off, paused or disconnected; if it is off, it starts with these changes.
  case start(DomainRecord.State, [MachineChange])
  /// It runs, and a restart applies these changes.
  case restart([MachineChange])
  /// It is of an earlier generation, and records that the operator has agreed to lose it.
  case replace(DomainRecord)
  /// It is ours, but made from other values than the file now has.
  case changed([MachineChange])
  /// The name is taken by something that does not carry our mark.
  case foreign(DomainRecord)

  /// Compares the mark that a node's domain should carry with what stands in its place.
  init(wanted: VMMetadata, found: ClusterIdentity.Place) {
    switch found {
    case .empty: self = .create
    case .foreign(let record): self = .foreign(record)
    case .ours(let record, let metadata)
    where metadata.generation < wanted.generation && metadata.isCondemned:
      self = .replace(record)
    case .ours(let record, let metadata)
    where metadata.pending.contains(.reimage) || metadata.isReimaging && record.whyUnusable != nil:
      let needsKeys = record.whyUnusable == nil || metadata.generation != wanted.generation
      let changes = metadata.changes(preventingReimageTo: wanted).filter {
        needsKeys || $0.need != .keys
      }
      self = changes.isEmpty ? .remake(record, "reimage was interrupted") : .changed(changes)
    case .ours(let record, let metadata):
      if let why = record.whyUnusable {
        self = .remake(record, why)
        return
      }
      let isAssumed =
        metadata.pending.contains(.verification) && metadata.generation == wanted.generation
      let changes = MachineChange.changes(from: metadata, to: wanted).filter {
        $0.need != .live && (!isAssumed || $0.part != .hostKey)
      }
      switch (record.state, changes.map(\.need).max()) {
      case (.running, nil) where !record.isDisconnected: self = .keep
      case (.running, .restart) where !record.isDisconnected: self = .restart(changes)
      case (let state, .restart), (let state, nil):
        self = .start(state, state.hasMemory ? [] : changes)
      default: self = isAssumed ? .create : .changed(changes)
      }
    }
  }

  /// Whether the machine will be made again.
  package var makes: Bool {
    switch self {
    case .create, .remake, .replace: true
    case .keep, .start, .restart, .changed, .foreign: false
    }
  }

  /// Whether a VM that is made again stays defined: data disks without a domain count as used.
  package var redefines: Bool {
    guard case .remake(let record, _) = self, let metadata = record.metadata else { return false }
    return metadata.isReimaging || !metadata.dataDisks.isEmpty
  }

  /// What a start or restart changes.
  package var appliedChanges: [MachineChange] {
    switch self {
    case .start(_, let changes), .restart(let changes): changes
    case .keep, .create, .remake, .replace, .changed, .foreign: []
    }
  }

  /// Whether a disk on the base image will be opened.
  var needsImage: Bool { if case .start = self { true } else { makes } }
}

extension DomainRecord {
  /// Why nothing on the system disk of a machine of ours is of worth; nil when something may be.
  package var whyUnusable: String? {
    guard let metadata else { return nil }
    if metadata.preparesLayer { return "prepared layer build was not finished" }
    if metadata.pending.isSuperset(of: [.reimage, .recovery]) { return "reimage was interrupted" }
    let isTorn = !metadata.hasAnswered && (state == .shutoff || state == .crashed)
    return isTorn ? "first boot was interrupted" : nil
  }
}

extension Blueprint {
  /// Whether a quorum gate may have opened over the masters as they are now.
  ///
  /// The hypervisor says it, so that no node's silence or lie can take it back. A disk that has
  /// lost its domain has lost its mark.
  package func mayBeEnsemble(among domains: [DomainRecord], volumes: [String]?) -> Bool {
    spec.nodes(.master).contains { master in
      if master.existing != nil { return true }
      if let own = identity.domain(of: master.name, among: domains) {
        return !own.metadata.awaitsProof
      }
      guard let volumes else { return true }
      return !identity.volumes(of: master.name, among: volumes, domains: []).isEmpty
    }
  }

  /// What has to happen to a node's machine.
  package func transition(_ node: NodeSpec, among domains: [DomainRecord]) -> MachineTransition {
    guard node.existing == nil else { return .keep }
    let place = identity.place(of: node, among: domains)
    var metadata = metadata(node)
    // An image is for new system disks; `ImageReview` compares it.
    if case .ours(_, let own) = place {
      metadata.parts[.image] = own.parts[.image]
    }
    return MachineTransition(wanted: metadata, found: place)
  }
}
