package import ForgeModel
import ForgeSupport

/// The names and UUIDs of a cluster's libvirt objects. They depend only on the cluster's name and
/// the VMs' metadata, so a later run finds the objects whatever else changed in the cluster file.
package final class ClusterIdentity: Sendable {
  package let spec: ClusterSpec
  package let networkUUID: String
  package let poolUUID: String

  package init(_ spec: ClusterSpec) {
    self.spec = spec
    networkUUID = Self.uuid("network", spec.name)
    poolUUID = Self.uuid("pool", spec.name)
  }

  package var poolName: String { "dcosforge-\(spec.name)" }

  /// Returns the cluster's pool on a hypervisor. An active pool keeps its directory. Otherwise the
  /// path in the cluster file is preferred, then the inactive pool's, then that of the VMs' disks.
  package func pool(
    on hypervisor: HypervisorSpec, pools: [PoolRecord] = [], domains: [DomainRecord] = []
  ) -> PoolDefinition {
    let disk = owned(among: domains).lazy.compactMap(\.record.diskPath).first
    let defined = pools.first { $0.uuid == poolUUID }
    let existing =
      defined?.path
      ?? disk.flatMap { disk in disk.lastIndex(of: "/").map { String(disk[..<$0]) } }
    // If both paths are the same directory, the existing spelling is kept, because domains and
    // qcow2 overlays refer to their files by that spelling.
    let named = hypervisor.poolPath.flatMap { existing?.isSamePath(as: $0) == true ? nil : $0 }
    let activePath: String? = defined.flatMap { $0.isActive ? $0.path : nil }
    return PoolDefinition(
      name: poolName, uuid: poolUUID,
      path: activePath ?? named ?? existing ?? PoolDefinition.root + spec.name)
  }

  /// Returns the directories that a pool whose definition is lost may have used, likeliest first.
  package func poolDirectories(
    on hypervisor: HypervisorSpec, pools: [PoolRecord], domains: [DomainRecord]
  ) -> [String] {
    // Clusters from early dcosforge builds (commits 96dbb5d and 52b4c04) have their pool at the
    // second path by default.
    let defaults = [PoolDefinition.root + spec.name, "/var/lib/libvirt/images/\(poolName)"]
    let path = pool(on: hypervisor, pools: pools, domains: domains).path
    guard hypervisor.poolPath == nil, owned(among: domains).isEmpty else { return [path] }
    return defaults.contains(path) ? defaults : [path]
  }

  /// Returns another pool with the name of the cluster's pool, or in one of these directories.
  /// libvirt allows only one pool per directory, even an inactive one (virStoragePoolObjListAdd).
  package func conflictingPool(among pools: [PoolRecord], at paths: [String]) -> PoolRecord? {
    pools.first { pool in
      pool.uuid != poolUUID
        && (pool.name == poolName || paths.contains { pool.path?.isSamePath(as: $0) == true })
    }
  }

  package func poolPath(on hypervisor: HypervisorSpec, _ found: ObservedHypervisor) -> String {
    pool(on: hypervisor, pools: found.pools, domains: found.domains).path.normalizedPath
  }

  package func domainName(_ node: NodeName) -> String { "\(spec.name)-\(node)" }

  /// Returns the UUID of a node's domain. It changes with the generation, because systemd 219 and
  /// later derive the guest's machine ID from it (`machine-id-setup`).
  package func domainUUID(_ node: NodeName, generation: Int) -> String {
    Self.uuid("domain", spec.name, node.description, String(generation))
  }

  /// Returns the domains that have the cluster's metadata and the UUID derived from it.
  package func owned(among domains: [DomainRecord]) -> [VM] {
    domains.compactMap { record in
      guard let metadata = record.metadata, metadata.cluster == spec.name,
        record.uuid == domainUUID(metadata.node, generation: metadata.generation)
      else { return nil }
      return (record, metadata)
    }
  }

  /// Returns a node's domain, even if the node has since been wiped or has left the cluster file.
  /// If a migration left a second definition behind, the running one is preferred.
  package func domain(of node: NodeName, among domains: [DomainRecord]) -> VM? {
    let own = owned(among: domains.filter { $0.metadata?.node == node })
    return own.first(where: \.record.state.hasLiveMemoryState) ?? own.first
  }

  /// Returns the cluster's domains whose nodes were removed from the cluster file.
  package func departed(among domains: [DomainRecord]) -> [VM] {
    owned(among: domains.filter { $0.metadata.map { spec.node($0.node) == nil } ?? false })
  }

  /// Groups the domains by the node that their metadata or name points to, for fast lookups.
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

  /// Returns a refusal if a run without a cluster file, which uses a built-in default cluster,
  /// would touch domains that a cluster file manages. VMs from earlier dcosforge releases do not
  /// record their origin, so they are recognized only if their settings differ from the defaults.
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

  package enum Place: Hashable, Sendable {
    case empty
    /// A domain with the cluster's metadata and the UUID derived from it.
    case ours(DomainRecord, VMMetadata)
    /// A domain that has taken the node's domain name but does not belong to it.
    case foreign(DomainRecord)
  }

  package func place(of node: NodeSpec, among domains: [DomainRecord]) -> Place {
    let own = domain(of: node.name, among: domains)
    let named = domains.first { $0.name == domainName(node.name) && $0.uuid != own?.record.uuid }
    if let named { return .foreign(named) }
    return own.map { .ours($0.record, $0.metadata) } ?? .empty
  }

  /// Returns a deterministic UUID (RFC 9562 version 8) from the SHA-256 of the given names.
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
    var text = Array(bytes.hexadecimal.utf8)
    for place in [20, 16, 12, 8] { text.insert(UInt8(ascii: "-"), at: place) }
    return String(decoding: text, as: UTF8.self)
  }
}
