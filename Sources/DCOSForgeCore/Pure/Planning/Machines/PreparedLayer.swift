package import ForgeModel
import ForgeNodeProtocol

/// A prepared layer is a disk image with DC/OS's prerequisites installed, which replaces the base
/// image as the backing file of new system disks.
///
/// It may also contain DC/OS's unpacked packages. It consists of two volumes in the cluster's pool:
/// the disk, and an empty marker (the seal). The marker is created after the builder VM's identity
/// has been erased from the disk and that VM has been removed. A disk without the marker is left
/// over from an interrupted run, and is never used as a backing file.
package struct PreparedLayer: Hashable, Sendable {
  /// This is the prepared disk image, which is itself backed by the base image.
  package var disk: VolumeDefinition
  /// The existence of this empty volume records that the prepared disk image is complete and may be
  /// used as a backing file.
  package var seal: VolumeDefinition

  private static let prefix = "prepared-"
  private static let suffixes = [".qcow2", ".sealed"]

  init(key: String, capacity: ByteCount, over base: VolumeDefinition) {
    let names = Self.suffixes.map { Self.prefix + key + $0 }
    disk = VolumeDefinition(
      name: names[0], capacity: capacity, format: .qcow2, backing: base.name)
    seal = VolumeDefinition(name: names[1], capacity: ByteCount(bytes: 0), format: .raw)
  }

  /// Returns true if the pool's `volumes` contain both this prepared disk image and the empty
  /// volume that marks it as complete.
  package func isSealed(among volumes: some Collection<String>) -> Bool {
    volumes.contains(disk.name) && volumes.contains(seal.name)
  }

  /// Returns the definition of the VM that builds this prepared disk image. It differs from the
  /// node's `domain` only in its system disk and metadata.
  package func builder(inPlaceOf domain: DomainDefinition) -> DomainDefinition {
    var domain = domain
    domain.diskVolume = disk.name
    domain.metadata.isLayerBuilder = true
    return domain
  }

  /// Given either volume of a prepared disk image, returns the names of both: the disk, and the
  /// empty volume that marks the disk as complete.
  package static func volumes(of volume: String) -> [String] {
    suffixes.map { String(volume.prefix { $0 != "." }) + $0 }
  }

  /// Returns true if `volume` is part of a prepared disk image whose disk and completion marker are
  /// both among the pool's `volumes`.
  package static func isSealed(_ volume: String, among volumes: some Collection<String>) -> Bool {
    owns(volume) && Self.volumes(of: volume).allSatisfy(volumes.contains)
  }

  /// Returns true if the volume has the name of a prepared disk image or of its completion marker,
  /// even of one that was built for an earlier cluster file.
  package static func owns(_ volume: String) -> Bool {
    suffixes.contains { ending in
      guard volume.hasPrefix(prefix), volume.hasSuffix(ending) else { return false }
      let key = volume.dropFirst(prefix.count).dropLast(ending.count)
      return key.utf8.count == 16 && key.allSatisfy(\.isHexDigit)
    }
  }
}

extension Blueprint {
  /// This is true if VMs may start from prepared layers (disk images with the prerequisites
  /// installed). It is false if the request disables them, or if one of the operator's scripts runs
  /// before the prerequisites, because such a script may make changes that suit only one node.
  var usesLayers: Bool {
    request.usesPreparedLayer
      && !wanted.spec.site.scripts.contains { $0.phase == .beforePrerequisites }
  }

  /// Returns the disk image, with the prerequisites preinstalled, that can back this node's system
  /// disk.
  ///
  /// The image's name contains a digest of all its inputs, so any change to them selects a new
  /// image. All nodes except the bootstrap node have the same prerequisites, and share an image. If
  /// `staged` is true, the image also contains DC/OS's unpacked packages.
  ///
  /// The disk size is an input because cloud-init grows the file system to it. The login, resolvers
  /// and domain are inputs because they remain on the disk. DC/OS's configuration is not an input,
  /// because the unpacked packages contain none of it.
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

  /// Returns the prepared disk images that can back a node's system disk, in order of preference.
  /// The bootstrap node can also use an agent's image, because an agent's prerequisites include
  /// those of the bootstrap node.
  func layers(_ node: NodeSpec) -> [PreparedLayer] {
    var agent = node
    agent.role = .agent
    return (node.role == .bootstrap ? [layer(node)] : [])
      + (spec.dcos.stagesPackages ? [layer(agent, staged: true)] : []) + [layer(agent)]
  }

  /// Returns the node's system disk, backed by a complete prepared disk image if the pool's
  /// `volumes` contain a suitable one, and otherwise by the base image.
  package func diskVolume(_ node: NodeSpec, among volumes: some Collection<String>)
    -> VolumeDefinition
  {
    var disk = diskVolume(node)
    guard usesLayers, node.canUsePreparedLayer, volumes.contains(where: PreparedLayer.owns) else {
      return disk
    }
    if let layer = layers(node).first(where: { $0.isSealed(among: volumes) }) {
      disk.backing = layer.disk.name
    }
    return disk
  }
}

extension NodeSpec {
  /// This is true if the node's system disk may be based on a disk image with the prerequisites
  /// preinstalled. It is false for a node with data disks, because Docker would start before those
  /// disks are mounted.
  var canUsePreparedLayer: Bool { size.dataDisks.isEmpty }
}

/// Describes a complete prepared disk image that no disk in its pool uses as a backing file. Only
/// `disks delete` and `destroy` erase it.
package struct UnusedLayer: Hashable, Sendable {
  package let id: VolumeID
  package let volume: VolumeRecord
}

extension ClusterIdentity {
  /// Returns the complete prepared disk images on the hypervisor that no disk uses as a backing
  /// file. `found` must include the volumes' backing files, which are read when the hypervisor is
  /// inspected for a removal.
  package func unusedLayers(on hypervisor: String, _ found: ObservedHypervisor) -> [UnusedLayer] {
    guard let pool = found.poolContents else { return [] }
    let usage = DiskUsage(
      self, on: hypervisor, domains: found.domains, pools: found.pools, files: found.files)
    return pool.volumes.sorted().compactMap { name in
      let path = "\(pool.path)/\(name)"
      guard name.hasSuffix(".qcow2"), PreparedLayer.isSealed(name, among: pool.volumes),
        usage.overlays(of: path).isEmpty, let volume = found.files[path]
      else { return nil }
      return UnusedLayer(id: VolumeID(name, in: poolName, on: hypervisor), volume: volume)
    }
  }
}
