package import ForgeModel
import ForgeSupport

/// The names and UUIDs of a cluster's libvirt objects: they follow from the cluster's name and the
/// marks alone, so that any later run finds them again, whatever else changed in the file.
package final class ClusterIdentity: Sendable {
  package let spec: ClusterSpec
  /// The UUID of the cluster's network.
  package let networkUUID: String
  /// The UUID of the cluster's storage pool, on each hypervisor.
  package let poolUUID: String

  package init(_ spec: ClusterSpec) {
    self.spec = spec
    networkUUID = Self.uuid("network", spec.name)
    poolUUID = Self.uuid("pool", spec.name)
  }

  /// The name of the cluster's storage pool, on each hypervisor.
  package var poolName: String { "dcosforge-\(spec.name)" }

  /// The cluster's storage pool on a hypervisor that has these pools and domains.
  ///
  /// An active pool stays where it is. Otherwise the file's path comes first, then that of the
  /// inactive pool, then that of the VMs' disks.
  package func pool(
    on hypervisor: HypervisorSpec, pools: [PoolRecord] = [], domains: [DomainRecord] = []
  ) -> PoolDefinition {
    let disk = owned(among: domains).lazy.compactMap(\.record.diskPath).first
    let defined = pools.first { $0.uuid == poolUUID }
    let existing =
      defined?.path
      ?? disk.flatMap { disk in disk.lastIndex(of: "/").map { String(disk[..<$0]) } }
    // Domains and overlays name their files as the pool was spelled when they were made.
    let named = hypervisor.poolPath.flatMap { existing?.isSamePath(as: $0) == true ? nil : $0 }
    return PoolDefinition(
      name: poolName, uuid: poolUUID,
      path: defined.flatMap { $0.isActive ? $0.path : nil } ?? named ?? existing
        ?? PoolDefinition.root + spec.name)
  }

  /// The directories in which a pool whose definition is gone may have been, the likeliest first.
  package func poolDirectories(
    on hypervisor: HypervisorSpec, pools: [PoolRecord], domains: [DomainRecord]
  ) -> [String] {
    // The second is the default of releases 96dbb5d and 52b4c04.
    let defaults = [PoolDefinition.root + spec.name, "/var/lib/libvirt/images/\(poolName)"]
    let path = pool(on: hypervisor, pools: pools, domains: domains).path
    guard hypervisor.poolPath == nil, owned(among: domains).isEmpty else { return [path] }
    return defaults.contains(path) ? defaults : [path]
  }

  /// Another pool that has the name of the cluster's, or one of these directories.
  ///
  /// libvirt gives a directory to one pool only, active or not (virStoragePoolObjListAdd).
  package func conflictingPool(among pools: [PoolRecord], at paths: [String]) -> PoolRecord? {
    pools.first { pool in
      pool.uuid != poolUUID
        && (pool.name == poolName || paths.contains { pool.path?.isSamePath(as: $0) == true })
    }
  }

  /// The directory of the cluster's pool on a hypervisor.
  package func poolPath(on hypervisor: HypervisorSpec, _ found: ObservedHypervisor) -> String {
    pool(on: hypervisor, pools: found.pools, domains: found.domains).path.normalizedPath
  }

  /// libvirt's name of a node's domain.
  package func domainName(_ node: NodeName) -> String { "\(spec.name)-\(node)" }

  /// The UUID of a node's domain: another one for each generation, because systemd takes the
  /// guest's machine id from it (`machine-id-setup`, 219 and later).
  package func domainUUID(_ node: NodeName, generation: Int) -> String {
    Self.uuid("domain", spec.name, node.description, String(generation))
  }

  /// The domains that carry the cluster's mark under the UUID that follows from it.
  package func owned(among domains: [DomainRecord]) -> [(
    record: DomainRecord, metadata: VMMetadata
  )] {
    domains.compactMap { record in
      guard let metadata = record.metadata, metadata.cluster == spec.name,
        record.uuid == domainUUID(metadata.node, generation: metadata.generation)
      else { return nil }
      return (record, metadata)
    }
  }

  /// A node's own domain, of whatever generation; the node need not be in the file any more.
  ///
  /// A migration may leave a second definition behind; the one that runs is the node.
  package func domain(
    of node: NodeName, among domains: [DomainRecord]
  ) -> (record: DomainRecord, metadata: VMMetadata)? {
    let own = owned(among: domains.filter { $0.metadata?.node == node })
    return own.first(where: \.record.state.hasMemory) ?? own.first
  }

  /// The domains of nodes that left the file.
  package func departed(among domains: [DomainRecord]) -> [(
    record: DomainRecord, metadata: VMMetadata
  )] {
    owned(among: domains.filter { $0.metadata.map { spec.node($0.node) == nil } ?? false })
  }

  /// The domains by the nodes in whose place they may stand, for a look at every node: those with
  /// the node's mark, and those with the name of its domain.
  package func candidates(among domains: [DomainRecord]) -> [NodeName: [DomainRecord]] {
    let nodes = Dictionary(spec.nodes.map { (domainName($0.name), $0.name) }) { first, _ in first }
    var candidates: [NodeName: [DomainRecord]] = [:]
    for domain in domains {
      let marked = domain.metadata?.node
      let named = nodes[domain.name]
      if let marked { candidates[marked, default: []].append(domain) }
      if let named, named != marked { candidates[named, default: []].append(domain) }
    }
    return candidates
  }

  /// For the built-in cluster: why it must leave these domains alone.
  ///
  /// A VM of an earlier release does not record its source, which shows only where it differs.
  package func builtInRefusal(among domains: [DomainRecord]) -> ForgeError? {
    let other = owned(among: domains).first { _, metadata in
      guard !metadata.isFromFile, let node = spec.node(metadata.node) else { return true }
      let size = [node.size.memory.description, String(node.size.vcpus), "\(node.size.disk)"]
      return metadata.role != node.role || metadata.address != node.address
        || !metadata.dataDisks.isEmpty
        || [.memory, .vcpus, .disk].map { metadata.parts[$0] } != size
    }
    return other.map {
      ForgeError(
        .refused, "belongs to a cluster file, and there is none in this directory", on: spec.name,
        observed: "domain \($0.record.name) is not a VM of the built-in cluster",
        next: [
          .external(.changeArguments, "change to the cluster's directory, or pass its file with -c")
        ], disposition: .final)
    }
  }

  /// What stands where a node's domain belongs.
  package enum Place: Hashable, Sendable {
    /// Nothing has its name, and nothing is its.
    case empty
    /// A domain with our mark and the UUID that follows from it.
    case ours(DomainRecord, VMMetadata)
    /// Something else has its name.
    case foreign(DomainRecord)
  }

  /// Looks up a node's domain among all domains of the hypervisor.
  package func place(of node: NodeSpec, among domains: [DomainRecord]) -> Place {
    let own = domain(of: node.name, among: domains)
    let named = domains.first { $0.name == domainName(node.name) && $0.uuid != own?.record.uuid }
    if let named { return .foreign(named) }
    return own.map { .ours($0.record, $0.metadata) } ?? .empty
  }

  /// A UUID that follows from names: version 8 of RFC 9562 over their SHA-256.
  package static func uuid(_ parts: String...) -> String {
    var name = Array("dcosforge".utf8)
    name.reserveCapacity(128)
    for part in parts {
      name.append(0)
      name += part.utf8
    }
    var bytes = SHA256.digest(of: name)
    bytes.removeLast(16)
    bytes[6] = bytes[6] & 0x0F | 0x80
    bytes[8] = bytes[8] & 0x3F | 0x80
    var text = Array(SHA256Sum.hexadecimal(bytes).utf8)
    for place in [20, 16, 12, 8] { text.insert(UInt8(ascii: "-"), at: place) }
    return String(decoding: text, as: UTF8.self)
  }
}
