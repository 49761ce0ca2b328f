package import ForgeModel
import ForgeNodeProtocol

/// A prepared layer: the sealed disk of a machine with the prerequisites, and perhaps DC/OS's
/// staged packages, which backs the disks of later machines in place of the base image.
///
/// It is two volumes of the cluster's pool: the disk itself, and an empty one that is made last,
/// once the disk is sealed and its machine gone. A disk alone is what a run that was cut off left,
/// and nothing is made over it.
package struct PreparedLayer: Hashable, Sendable {
  /// The disk, itself over the base image.
  package var disk: VolumeDefinition
  /// The empty volume that says that the disk is sealed.
  package var seal: VolumeDefinition

  private static let prefix = "prepared-"
  private static let endings = [".qcow2", ".sealed"]

  init(key: String, capacity: ByteCount, over base: VolumeDefinition) {
    let names = Self.endings.map { Self.prefix + key + $0 }
    disk = VolumeDefinition(
      name: names[0], capacity: capacity, format: .qcow2, backing: base.name)
    seal = VolumeDefinition(name: names[1], capacity: ByteCount(bytes: 0), format: .raw)
  }

  /// Whether the layer is among the volumes of the pool, sealed.
  package func isSealed(among volumes: some Collection<String>) -> Bool {
    volumes.contains(disk.name) && volumes.contains(seal.name)
  }

  /// The machine that makes the layer: a node's own, but for its disk and its mark.
  package func builder(inPlaceOf domain: DomainDefinition) -> DomainDefinition {
    var domain = domain
    domain.diskVolume = disk.name
    domain.metadata.preparesLayer = true
    return domain
  }

  /// The names of the disk and the marker of the layer that a volume belongs to.
  package static func volumes(of volume: String) -> [String] {
    endings.map { String(volume.prefix { $0 != "." }) + $0 }
  }

  /// Whether a volume belongs to a layer that is among the volumes of the pool, sealed.
  package static func isSealed(_ volume: String, among volumes: some Collection<String>) -> Bool {
    owns(volume) && Self.volumes(of: volume).allSatisfy(volumes.contains)
  }

  /// Whether a volume of our pool belongs to a layer, this cluster file's or an earlier one's.
  package static func owns(_ volume: String) -> Bool {
    endings.contains { ending in
      guard volume.hasPrefix(prefix), volume.hasSuffix(ending) else { return false }
      let key = volume.dropFirst(prefix.count).dropLast(ending.count)
      return key.utf8.count == 16 && key.allSatisfy(\.isHexDigit)
    }
  }
}

extension Blueprint {
  /// A script before the prerequisites may do what is for one node only, and so rules layers out.
  var usesLayers: Bool {
    request.usesPreparedLayer
      && !wanted.spec.site.scripts.contains { $0.phase == .beforePrerequisites }
  }

  /// The layer that fits a node: its name holds the digest of all that such a disk is made from, so
  /// that any change makes another layer.
  ///
  /// All nodes but the bootstrap node get the same prerequisites, so they share one. The size of
  /// the disk counts because cloud-init grows the file system to it; login, resolvers and domain
  /// because they stay on the disk. DC/OS's configuration does not: a stage has none of it.
  package func layer(_ node: NodeSpec, staged: Bool = false) -> PreparedLayer {
    let made = metadata(node).parts
    let parts = [.image, .boot, .disk, .range, .resolvers, .domain, .login].map { made[$0] ?? "" }
    var preparation = preparation(node)
    if preparation.role != .bootstrap { preparation.role = .agent }
    let scripts =
      [NodeTask.prepare(preparation), .seal].map(\.script) + (staged ? ["staged"] : [])
    let key = Self.digest(parts + [wanted.keys.userPublicLine, baseVolume.name] + scripts)
    return PreparedLayer(key: Self.short(key), capacity: node.size.disk, over: baseVolume)
  }

  /// The layers that a node can start from, the best first.
  ///
  /// The other nodes' prerequisites include those of the bootstrap node.
  func layers(_ node: NodeSpec) -> [PreparedLayer] {
    var agent = node
    agent.role = .agent
    return (node.role == .bootstrap ? [layer(node)] : [])
      + (spec.dcos.stagesPackages ? [layer(agent, staged: true)] : []) + [layer(agent)]
  }

  /// The system disk of a node: over its layer where that is among the volumes of the pool, else
  /// over the base image.
  package func diskVolume(_ node: NodeSpec, among volumes: some Collection<String>)
    -> VolumeDefinition
  {
    var disk = diskVolume(node)
    guard usesLayers, node.fitsLayer, volumes.contains(where: PreparedLayer.owns) else {
      return disk
    }
    if let layer = layers(node).first(where: { $0.isSealed(among: volumes) }) {
      disk.backing = layer.disk.name
    }
    return disk
  }
}

extension NodeSpec {
  /// On a layer, Docker has started before any data disk is mounted.
  var fitsLayer: Bool { size.dataDisks.isEmpty }
}

/// A sealed layer that backs no disk in its pool; only `disks delete` and `destroy` erase it.
package struct UnusedLayer: Hashable, Sendable {
  package let id: VolumeID
  package let volume: VolumeRecord
}

extension ClusterIdentity {
  /// The hypervisor must have been read for a removal, which includes the backing files.
  package func unusedLayers(on hypervisor: String, _ found: ObservedHypervisor) -> [UnusedLayer] {
    guard let pool = found.poolContents else { return [] }
    let usage = DiskUsage(self, domains: found.domains, pools: found.pools, files: found.files)
    return pool.volumes.sorted().compactMap { name in
      let path = "\(pool.path)/\(name)"
      guard name.hasSuffix(".qcow2"), PreparedLayer.isSealed(name, among: pool.volumes),
        usage.overlays(of: path).isEmpty, let volume = found.files[path]
      else { return nil }
      return UnusedLayer(id: VolumeID(name, in: poolName, on: hypervisor), volume: volume)
    }
  }
}
