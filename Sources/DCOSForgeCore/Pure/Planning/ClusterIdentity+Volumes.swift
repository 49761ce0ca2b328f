package import ForgeModel

/// The names of the volumes of one machine.
package struct MachineVolumes: Hashable, Sendable {
  /// How volumes are named; `docs/formats.md` lists the formats.
  package enum Format: CaseIterable, Sendable {
    /// Format 2, which new machines get: `NODE-N-DIGEST.qcow2`.
    ///
    /// A volume has no metadata that could hold a mark. The digest is one: nobody else's file has
    /// it by chance.
    case digest
    /// Format 1: `NODE-N.qcow2`, which is also how `debian-12.qcow2` is named.
    case plain
  }

  package private(set) var disk: String
  package let seed: String
  package let console: String
  private let stem: String
  private let format: Format

  fileprivate init(stem: String, _ format: Format) {
    self.format = format
    self.stem = stem
    disk = stem + ".qcow2"
    seed = stem + "-seed.iso"
    console = stem + "-console.log"
  }

  package var all: [String] { [disk, seed, console] }

  /// A copy of the VM's metadata, which outlives its domain.
  package var metadataVolume: String { stem + ".xml" }

  /// The agent's checkpoint, while its system disk is replaced.
  package var checkpoint: String { stem + ".checkpoint" }

  package func name(of disk: DataDisk) -> String { "\(stem).\(disk.serial).qcow2" }

  /// The same volumes with a system disk whose name no missing one can have had.
  ///
  /// `time` is in seconds since 1970.
  package func withSystemDisk(createdAt time: Int64) -> MachineVolumes {
    var volumes = self
    volumes.disk = "\(stem).system-\(time).qcow2"
    return volumes
  }

  /// The same volumes with the latest of their system disks among these; nil if there is none.
  package func withLatestSystemDisk(among names: some Sequence<String>) -> MachineVolumes? {
    let disks = names.compactMap { name in creationTime(ofSystemDisk: name).map { ($0, name) } }
    guard let latest = disks.max(by: <) else { return nil }
    var volumes = self
    volumes.disk = latest.1
    return volumes
  }

  /// Zero for the generation's first system disk; nil for any other volume.
  func creationTime(ofSystemDisk name: String) -> Int64? {
    guard name.hasPrefix(stem), name.hasSuffix(".qcow2") else { return nil }
    let infix = name.dropFirst(stem.count).dropLast(".qcow2".count)
    if infix.isEmpty { return 0 }
    guard format == .digest, infix.hasPrefix(".system-") else { return nil }
    return Int64(infix.dropFirst(".system-".count))
  }

  fileprivate func isDataDisk(_ name: String) -> Bool {
    name.hasPrefix(stem + ".data-") && name.hasSuffix(".qcow2")
      && name.utf8.count == stem.utf8.count + ".data-01234567.qcow2".utf8.count
  }

  /// Whether it is one of them; virtlogd rotates the console log to `NAME.0` and so on.
  package func contains(_ name: String) -> Bool {
    all.contains(name) || format == .digest && (name == metadataVolume || name == checkpoint)
      || creationTime(ofSystemDisk: name) != nil
      || name.hasPrefix(console + ".") && UInt(name.dropFirst(console.count + 1)) != nil
  }
}

extension DomainDefinition {
  /// The definition over other volumes.
  package func using(_ volumes: MachineVolumes) -> DomainDefinition {
    var domain = self
    domain.diskVolume = volumes.disk
    domain.seedVolume = volumes.seed
    domain.consoleVolume = volumes.console
    return domain
  }
}

extension ClusterIdentity {
  /// The names of a node's volumes of one generation.
  package func volumes(
    of node: NodeName, generation: Int, format: MachineVolumes.Format = .digest
  ) -> MachineVolumes {
    let name = "\(node)-\(generation)"
    guard format == .digest else { return MachineVolumes(stem: name, format) }
    return MachineVolumes(
      stem: "\(name)-\(Blueprint.digest(["volume", spec.name, name]).prefix(8))", format)
  }

  /// The names of a VM's volumes, in the format that it was made in.
  package func volumes(of vm: (record: DomainRecord, metadata: VMMetadata)) -> MachineVolumes {
    let plain = volumes(of: vm.metadata.node, generation: vm.metadata.generation, format: .plain)
    let chain = vm.record.systemDisk?.chain.map(\.fileName) ?? []
    if chain.contains(plain.disk) { return plain }
    let current = volumes(of: vm.metadata.node, generation: vm.metadata.generation)
    return current.withLatestSystemDisk(among: chain) ?? current
  }

  /// The volumes of a node in all its generations, disks first.
  ///
  /// A disk of format 1 is the node's when its marked domain uses it, or when its seed or console
  /// log is there too. Deleted in this order, no disk outlives that proof.
  package func volumes(
    of node: NodeName, among names: [String], domains: [DomainRecord]
  ) -> [String] {
    let prefix = "\(node)-"
    let domain = domain(of: node, among: domains)
    let candidates = names.filter { $0.hasPrefix(prefix) }
    let own = candidates.filter { name in
      guard let generation = Int(name.dropFirst(prefix.count).prefix(while: \.isNumber))
      else { return false }
      let current = volumes(of: node, generation: generation)
      if current.contains(name) || current.isDataDisk(name) { return true }
      let plain = volumes(of: node, generation: generation, format: .plain)
      guard plain.contains(name), generation <= domain?.metadata.generation ?? .max else {
        return false
      }
      return name != plain.disk || domain?.record.diskName == name
        || candidates.contains { $0 == plain.seed || $0 == plain.console }
    }
    return own.filter { $0.hasSuffix(".qcow2") } + own.filter { !$0.hasSuffix(".qcow2") }
  }

  /// The volumes of format 1 in the cluster's pool, each node's disks first.
  package func plainVolumes(among names: [String], domains: [DomainRecord]) -> [String] {
    let unknown = names.filter { !isOursByName($0) }
    guard !unknown.isEmpty else { return [] }
    // A retired node of format 1 leaves a volume of format 2 as the proof.
    let others = departed(among: domains).map(\.metadata.node) + names.compactMap(owner)
    let nodes = spec.nodes.map(\.name) + Set(others.filter { spec.node($0) == nil }).sorted()
    let candidates = candidates(among: domains)
    return nodes.flatMap { volumes(of: $0, among: unknown, domains: candidates[$0, default: []]) }
  }

  /// Whether the name alone proves that we made a volume of our pool.
  package func isOursByName(_ volume: String) -> Bool {
    Blueprint.isBase(volume) || PreparedLayer.owns(volume) || owner(of: volume) != nil
      || referencedPool(volume) != nil
  }

  /// Whether these files of a directory include volumes of the cluster's nodes.
  package func hasNodeVolumes(among names: [String], domains: [DomainRecord]) -> Bool {
    names.contains { owner(of: $0) != nil }
      || plainVolumes(among: names, domains: domains).contains(where: holdsData)
  }

  /// The volumes that say what kept disks were made with: their metadata, or else their seed image.
  package func metadataVolumes(among names: [String]) -> [String] {
    let all = Set(names)
    return names.filter { name in
      guard let (node, generation) = origin(of: name, isPlain: owner(of: name) == nil) else {
        return false
      }
      let metadataVolume = volumes(of: node, generation: generation).metadataVolume
      return name == metadataVolume || name.hasSuffix("-seed.iso") && !all.contains(metadataVolume)
    }
  }

  /// Whether a volume of the cluster is a node's disk, which nothing can make again.
  package func holdsData(_ volume: String) -> Bool {
    volume.hasSuffix(".qcow2") && !Blueprint.isBase(volume) && !PreparedLayer.owns(volume)
  }

  /// The name of an empty volume which records that another pool may hold kept disks.
  package func reference(toPool pool: String) -> String {
    "pool-\(Blueprint.digest(["pool", spec.name, pool]).prefix(8))-\(pool).ref"
  }

  /// The empty volume that tests whether hosts share a pool.
  ///
  /// It is named as a reference to the cluster's own pool, so a leftover is ours and has no effect.
  package var probeVolume: String { reference(toPool: poolName) }

  private func referencedPool(_ volume: String) -> String? {
    guard volume.hasSuffix(".ref") else { return nil }
    let pool = String(volume.dropFirst("pool-01234567-".count).dropLast(".ref".count))
    return reference(toPool: pool) == volume ? pool : nil
  }

  /// The node that a volume of format 2 was made for, also one that has left the cluster file.
  package func owner(of volume: String) -> NodeName? { origin(of: volume, isPlain: false)?.node }

  /// The node and generation in the name of a volume; `isPlain` if it is known to be of format 1.
  package func origin(of volume: String, isPlain: Bool) -> (node: NodeName, generation: Int)? {
    var parts = volume.prefix { $0 != "." }.split(separator: "-", omittingEmptySubsequences: false)
    if ["seed", "console"].contains(parts.last) { parts.removeLast() }
    if !isPlain { parts = parts.dropLast() }
    guard let generation = parts.last.flatMap({ Int($0) }),
      let node = NodeName(parts.dropLast().joined(separator: "-"))
    else { return nil }
    let volumes = volumes(of: node, generation: generation, format: isPlain ? .plain : .digest)
    return volumes.contains(volume) || volumes.isDataDisk(volume) ? (node, generation) : nil
  }

  /// The pools besides the cluster's own that the file, a VM or one of its `volumes` names.
  package func dataPools(among domains: [DomainRecord], volumes: [String]) -> Set<String> {
    let disks =
      spec.nodes.flatMap(\.size.dataDisks) + owned(among: domains).flatMap(\.metadata.dataDisks)
    return Set(disks.compactMap(\.pool) + volumes.compactMap(referencedPool))
      .subtracting([poolName])
  }
}
