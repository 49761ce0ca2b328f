package import ForgeModel
import ForgeNodeProtocol

/// A disk image with DC/OS's prerequisites, which backs new system disks instead of the base image.
///
/// It may also contain DC/OS's unpacked packages. It consists of two volumes in the cluster's pool:
/// the disk, and an empty marker (the seal). The marker is created after the builder VM's identity
/// has been erased from the disk and that VM has been removed. A disk without the marker is left
/// over from an interrupted run, and is never used as a backing file.
package struct PreparedLayer: Hashable, Sendable {
  /// The layer's disk, which is itself backed by the base image.
  package var disk: VolumeDefinition
  package var seal: VolumeDefinition

  private static let prefix = "prepared-"
  private static let suffixes = [".qcow2", ".sealed"]

  init(key: String, capacity: ByteCount, over base: VolumeDefinition) {
    let names = Self.suffixes.map { Self.prefix + key + $0 }
    disk = VolumeDefinition(
      name: names[0], capacity: capacity, format: .qcow2, backing: base.name)
    seal = VolumeDefinition(name: names[1], capacity: ByteCount(bytes: 0), format: .raw)
  }

  package func isSealed(among volumes: some Collection<String>) -> Bool {
    volumes.contains(disk.name) && volumes.contains(seal.name)
  }

  package func builder(inPlaceOf domain: DomainDefinition, of node: NodeSpec) -> DomainDefinition {
    var domain = domain
    domain.diskVolume = disk.name
    domain.metadata.lifecycle = VMLifecycle(
      creating: node, replacesVM: domain.metadata.has(.blank), buildsLayer: true)
    return domain
  }

  /// Returns the names of a layer's disk and seal, given either of them.
  package static func volumes(of volume: String) -> [String] {
    suffixes.map { String(volume.prefix { $0 != "." }) + $0 }
  }

  package static func isSealed(_ volume: String, among volumes: some Collection<String>) -> Bool {
    owns(volume) && Self.volumes(of: volume).allSatisfy(volumes.contains)
  }

  /// Returns whether the name is that of a layer's disk or seal, even from an earlier cluster file.
  package static func owns(_ volume: String) -> Bool {
    suffixes.contains { ending in
      guard volume.hasPrefix(prefix), volume.hasSuffix(ending) else { return false }
      let key = volume.dropFirst(prefix.count).dropLast(ending.count)
      return key.utf8.count == 16 && key.allSatisfy(\.isHexDigit)
    }
  }
}

extension Blueprint {
  /// Whether VMs may start from prepared layers. A script that runs before the prerequisites rules
  /// them out, because it may make changes that suit only one node.
  var usesLayers: Bool {
    request.usesPreparedLayer
      && !wanted.spec.site.scripts.contains { $0.phase == .beforePrerequisites }
  }

  /// Returns the layer for a node's system disk, with DC/OS's unpacked packages if `staged`.
  ///
  /// Its name contains a digest of all its inputs, so any change to them selects a new layer. All
  /// nodes except the bootstrap node have the same prerequisites, and share a layer.
  ///
  /// The disk size is an input because cloud-init grows the file system to it. The SSH keys,
  /// resolvers and domain are inputs because they remain on the disk. DC/OS's configuration is not
  /// an input, because the unpacked packages contain none of it.
  package func layer(_ node: NodeSpec, staged: Bool = false) -> PreparedLayer {
    let made = metadata(node).parts
    let parts = [.image, .boot, .disk, .range, .resolvers, .domain, .login].map { made[$0] ?? "" }
    var preparation = preparation(node)
    if preparation.role != .bootstrap { preparation.role = .agent }
    let scripts = [preparation.script, SealRequest().script] + (staged ? ["staged"] : [])
    let key = Self.digest(parts + wanted.userKeys + [baseVolume.name] + scripts)
    return PreparedLayer(key: Self.short(key), capacity: node.size.disk, over: baseVolume)
  }

  /// Returns the layers that can back a node's system disk, best first. The bootstrap node can also
  /// use an agent's layer, because an agent's prerequisites include its own.
  func layers(_ node: NodeSpec) -> [PreparedLayer] {
    var agent = node
    agent.role = .agent
    return (node.role == .bootstrap ? [layer(node)] : [])
      + (spec.dcos.stagesPackages ? [layer(agent, staged: true)] : []) + [layer(agent)]
  }

  /// Returns the node's system disk, backed by a suitable sealed layer or else the base image.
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
  /// Whether a layer may back the system disk. With data disks it may not, because Docker would
  /// start before they are mounted.
  var canUsePreparedLayer: Bool { size.dataDisks.isEmpty }
}

/// A sealed layer that backs no disk in its pool. Only `disks delete` and `destroy` erase it.
package struct UnusedLayer: Hashable, Sendable {
  package let id: VolumeID
  package let volume: VolumeRecord
}

extension ClusterIdentity {
  /// Returns the hypervisor's unused layers. `found` must include the volumes' backing files, which
  /// are read when the hypervisor is inspected for a removal.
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
