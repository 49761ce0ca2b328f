@testable import ForgeModel
@testable import ForgeWorld

/// Unique data on the nodes, so that a blank node cannot be mistaken for a recovered one.
enum PlantedContent {
  static let zooKeeper = "the apps"

  static func plant(on cluster: SimulatedCluster) {
    cluster.change { world in
      for var node in world.nodes {
        if node.installedRole == .master { node.data.content = zooKeeper }
        if node.installedRole?.isAgent == true {
          let disks = node.mounted.map(\.mount).filter { $0.hasPrefix("/dcos/volume") }
          for volume in disks + ["/var/lib/mesos/slave/volumes/roles/db/1"] {
            node.files[volume + "/planted"] = .bytes(Array("\(node.name):\(volume)".utf8))
          }
          node.files[SimulatedNode.reservationsPath] = .bytes(
            Array(disks.joined(separator: "\n").utf8))
        }
        world.machines[node.disk] = node
      }
      world.registerMarathon()
    }
  }

  /// Returns the nodes that hold the content, whose name begins with that of its agent.
  static func owners(of content: String, _ spec: ClusterSpec) -> [NodeName] {
    content == zooKeeper
      ? spec.nodes(.master).map(\.name)
      : [NodeName(String(content.prefix { $0 != ":" }))]
        .compactMap(\.self)
  }

  /// Returns the ID of the persistent volume in which an app wrote the content, if one did.
  static func volume(of content: String, in world: SimulatedWorld) -> String? {
    let app = content.drop { $0 != ":" }.dropFirst()
    return world.machines.values.flatMap(\.residentVolumes).filter { $0.hasPrefix(app + "#") }
      .min { ($0.count, $0) < ($1.count, $1) }
  }

  static func inUse(in world: SimulatedWorld) -> Set<String> {
    Set(world.nodes.flatMap { on($0) })
  }

  static func on(_ disk: SimulatedFileSystem) -> Set<String> {
    var found: Set = disk.zooKeeper.content.hasPrefix(zooKeeper) ? [zooKeeper] : []
    for case (let path, .bytes(let bytes)) in disk.files
    where path.hasSuffix("/planted") || path.hasPrefix(SimulatedNode.volumesPath) && !bytes.isEmpty
    {
      found.insert(String(decoding: bytes, as: UTF8.self))
    }
    return found
  }

  /// Returns the planted content on the node's system disk and mounted data disks. A mount that has
  /// failed counts as empty, although the simulated node remembers its files.
  static func on(_ node: SimulatedNode?) -> Set<String> {
    guard let node else { return [] }
    let mounts = node.mounted.map(\.mount).filter { !node.failedMounts.contains($0) }
    return Set(([nil] + mounts).flatMap { on(node[mount: $0]) })
  }

  /// Returns the planted content on every disk, including kept disks.
  static func anywhere(in world: SimulatedWorld) -> Set<String> {
    var world = world
    for node in world.nodes where node.isUp { world.flushDataDisks(of: node) }
    let data = world.pools.values.flatMap(\.volumes.values).compactMap(\.fileSystem)
    return Set((data + world.machines.values.map { $0[mount: nil] }).flatMap(on))
  }
}
