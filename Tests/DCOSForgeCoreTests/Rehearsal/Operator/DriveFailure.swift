@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeWorld

/// A temporary or permanent loss of domains, disks or metadata while the nodes' VMs are off.
struct DriveFailure: Sendable, CustomStringConvertible {
  enum Fate: CaseIterable { case present, away, gone }

  let nodes: [NodeName]
  var domain = Fate.present
  var system = Fate.present
  var data = Fate.present
  /// The fate of the stored copy of the VM's metadata and of the pool's other small files.
  var metadata = Fate.present

  var description: String {
    "\(nodes): domain \(domain), system \(system), data \(data), metadata \(metadata)"
  }

  var hasTemporaryLoss: Bool { [domain, system, data, metadata].contains(.away) }

  static func all(of nodes: [NodeName]) -> [DriveFailure] {
    let parts: [WritableKeyPath<DriveFailure, Fate>] = [\.domain, \.system, \.data, \.metadata]
    return parts.reduce([DriveFailure(nodes: nodes)]) { failures, part in
      failures.flatMap { failure in
        Fate.allCases.map { fate in
          var failure = failure
          failure[keyPath: part] = fate
          return failure
        }
      }
    }
  }

  private func fate(of volume: String, _ spec: ClusterSpec) -> Fate {
    let owner = ClusterIdentity(spec).owner(of: volume)
    guard owner.map(nodes.contains) ?? (nodes.count == spec.nodes.count) else { return .present }
    if volume.contains(".data-") { return data }
    return volume.hasSuffix(".qcow2") || volume.hasSuffix(".iso") ? system : metadata
  }

  /// Injects the failure, and returns the world between the power-off and the loss.
  func inject(_ cluster: SimulatedCluster, _ spec: ClusterSpec) -> SimulatedWorld {
    nodes.forEach(cluster.powerOff)
    let before = cluster.state
    cluster.change { world in
      var lost: [String] = []
      for (key, pool) in before.pools where pool.definition.name != "foreign-pool" {
        for name in pool.volumes.keys where fate(of: name, spec) != .present {
          world.pools[key]?.volumes[name] = nil
          lost.append(SimulatedWorld.volume(name, in: pool.definition.name, on: pool.hypervisor))
        }
      }
      for node in nodes.compactMap(before.node) {
        if system != .present { world.forgetDisk(node.disk) }
        if domain != .present, let uuid = before.domains.on(disk: node.disk)?.record.uuid {
          world.markNonexistent(node.disk)
          world.domains[uuid] = nil
        }
      }
      for node in nodes { world.emit(.volumesLost(node, lost.sorted())) }
    }
    return before
  }

  /// Restores what was temporarily missing. A file whose name is taken gets a `~` suffix.
  func end(_ cluster: SimulatedCluster, _ spec: ClusterSpec, from before: SimulatedWorld) {
    cluster.change { world in
      for (key, pool) in before.pools where pool.definition.name != "foreign-pool" {
        for (name, volume) in pool.volumes where fate(of: name, spec) == .away {
          let suffix = world.pools[key]?.volumes[name] == nil ? "" : "~"
          var volume = volume
          volume.definition.name += suffix
          world.pools[key]?.volumes[name + suffix] = volume
          let disk = SimulatedWorld.volume(name, in: pool.definition.name, on: pool.hypervisor)
          world.machines[disk + suffix] = before.machines[disk]
          world.machines[disk + suffix]?.exists = false
        }
      }
      for node in nodes.compactMap(before.node) where domain == .away {
        guard let old = before.domains.on(disk: node.disk),
          world.domains.named(old.record.name) == nil
        else { continue }
        world.domains[old.record.uuid] = old
      }
    }
  }
}
