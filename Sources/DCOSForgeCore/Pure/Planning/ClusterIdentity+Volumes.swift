package import ForgeModel

package struct MachineVolumes: Hashable, Sendable {
  /// A naming scheme for volumes, as listed in `docs/formats.md`.
  package enum Format: CaseIterable, Sendable {
    /// Format 2, `NODE-N-DIGEST.qcow2`, where N is the generation. A volume has no metadata, so the
    /// digest serves as the sign of ownership: no unrelated file contains it by chance.
    case digest
    /// Format 1, `NODE-N.qcow2`, which an unrelated file such as `debian-12.qcow2` can also match.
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

  /// The volume with a copy of the VM's metadata, which outlives the domain.
  package var metadataVolume: String { stem + ".xml" }

  /// The volume with an agent's Mesos checkpoint while its system disk is being replaced.
  package var checkpoint: String { stem + ".checkpoint" }

  /// The volume that records the persistent volumes on an agent's kept disks.
  package var keptVolumes: String { stem + ".volumes" }

  package func name(of disk: DataDisk) -> String { "\(stem).\(disk.serial).qcow2" }

  /// Returns a copy whose system disk has `time`, in seconds since 1970, in its name. A disk that
  /// replaces a missing one then cannot collide with the original if that reappears.
  package func withSystemDisk(createdAt time: Int64) -> MachineVolumes {
    var volumes = self
    volumes.disk = "\(stem).system-\(time).qcow2"
    return volumes
  }

  package func withLatestSystemDisk(among names: some Sequence<String>) -> MachineVolumes? {
    let disks = names.compactMap { name in creationTime(ofSystemDisk: name).map { ($0, name) } }
    guard let latest = disks.max(by: <) else { return nil }
    var volumes = self
    volumes.disk = latest.1
    return volumes
  }

  /// Returns the time in a system disk's name: 0 for the original, and nil for any other volume.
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

  /// Returns whether the volume is one of this VM's, other than a data disk. That includes the
  /// console logs that virtlogd rotated to `NAME.0`.
  package func contains(_ name: String) -> Bool {
    if all.contains(name) { return true }
    if format == .digest, [metadataVolume, checkpoint, keptVolumes].contains(name) { return true }
    if creationTime(ofSystemDisk: name) != nil { return true }
    return name.hasPrefix(console + ".") && UInt(name.dropFirst(console.count + 1)) != nil
  }
}

extension DomainDefinition {
  package func using(_ volumes: MachineVolumes) -> DomainDefinition {
    var domain = self
    domain.diskVolume = volumes.disk
    domain.seedVolume = volumes.seed
    domain.consoleVolume = volumes.console
    return domain
  }
}

extension ClusterIdentity {
  package func volumes(
    of node: NodeName, generation: Int, format: MachineVolumes.Format = .digest
  ) -> MachineVolumes {
    let name = "\(node)-\(generation)"
    guard format == .digest else { return MachineVolumes(stem: name, format) }
    return MachineVolumes(
      stem: "\(name)-\(Blueprint.digest(["volume", spec.name, name]).prefix(8))", format)
  }

  /// Returns the volume names of an existing VM, in the naming format that it was created with.
  package func volumes(of vm: VM) -> MachineVolumes {
    let plain = volumes(of: vm.metadata.node, generation: vm.metadata.generation, format: .plain)
    let chain = vm.record.systemDisk?.chain.map(\.fileName) ?? []
    if chain.contains(plain.disk) { return plain }
    let current = volumes(of: vm.metadata.node, generation: vm.metadata.generation)
    return current.withLatestSystemDisk(among: chain) ?? current
  }

  /// Returns the volumes in `names` that belong to any generation of a node, with the disks first.
  /// A disk with a plain name (`NODE-N.qcow2`) belongs to the node only if the node's domain uses
  /// it, or if its seed image or console log exists too. Deleting in the returned order ensures
  /// that no disk outlives the files that prove its ownership.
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

  /// Returns the cluster's volumes without a digest in their names, each node's disks first.
  package func plainVolumes(among names: [String], domains: [DomainRecord]) -> [String] {
    let unknown = names.filter { !isManagedVolumeName($0) }
    guard !unknown.isEmpty else { return [] }
    // Also consider nodes that have left the cluster file. A retired node whose disks have no
    // digest in their names leaves behind one volume that has a digest, which shows that the node
    // belonged to the cluster.
    let others = departed(among: domains).map(\.metadata.node) + names.compactMap(owner)
    let nodes = spec.nodes.map(\.name) + Set(others.filter { spec.node($0) == nil }).sorted()
    let candidates = candidates(among: domains)
    return nodes.flatMap { volumes(of: $0, among: unknown, domains: candidates[$0, default: []]) }
  }

  package func isManagedVolumeName(_ volume: String) -> Bool {
    Blueprint.isBaseImage(volume) || PreparedLayer.owns(volume) || owner(of: volume) != nil
      || referencedPool(volume) != nil
  }

  package func hasNodeVolumes(among names: [String], domains: [DomainRecord]) -> Bool {
    names.contains { owner(of: $0) != nil }
      || plainVolumes(among: names, domains: domains).contains(where: isNodeDisk)
  }

  /// Returns the volumes that describe each VM: its metadata copy, or else its seed image, and the
  /// record of its persistent volumes.
  package func metadataVolumes(among names: [String]) -> [String] {
    let all = Set(names)
    return names.filter { name in
      guard let (node, generation) = origin(of: name, isPlain: owner(of: name) == nil) else {
        return false
      }
      let own = volumes(of: node, generation: generation)
      return name == own.metadataVolume || name == own.keptVolumes
        || name.hasSuffix("-seed.iso") && !all.contains(own.metadataVolume)
    }
  }

  /// Returns whether one of the cluster's volumes is a node's disk, which cannot be recreated.
  package func isNodeDisk(_ volume: String) -> Bool {
    volume.hasSuffix(".qcow2") && !Blueprint.isBaseImage(volume) && !PreparedLayer.owns(volume)
  }

  /// Returns the name of an empty volume that records that `pool` may contain kept disks.
  package func reference(toPool pool: String) -> String {
    "pool-\(Blueprint.digest(["pool", spec.name, pool]).prefix(8))-\(pool).ref"
  }

  /// An empty volume that tests whether hypervisors share a storage pool. It is named like a
  /// reference to the cluster's own pool, so a leftover is recognized and has no effect.
  package var probeVolume: String { reference(toPool: poolName) }

  private func referencedPool(_ volume: String) -> String? {
    guard volume.hasSuffix(".ref") else { return nil }
    let pool = String(volume.dropFirst("pool-01234567-".count).dropLast(".ref".count))
    return reference(toPool: pool) == volume ? pool : nil
  }

  /// Returns the node of a volume named `NODE-N-DIGEST`, even if it has left the cluster file.
  package func owner(of volume: String) -> NodeName? { origin(of: volume, isPlain: false)?.node }

  /// Parses a volume's name: `NODE-N.qcow2` if `isPlain`, and otherwise `NODE-N-DIGEST.qcow2`.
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

  /// Returns the storage pools, other than the cluster's own, that may contain its data disks.
  package func dataPools(among domains: [DomainRecord], volumes: [String]) -> Set<String> {
    let disks =
      spec.nodes.flatMap(\.size.dataDisks) + owned(among: domains).flatMap(\.metadata.dataDisks)
    return Set(disks.compactMap(\.pool) + volumes.compactMap(referencedPool))
      .subtracting([poolName])
  }
}
