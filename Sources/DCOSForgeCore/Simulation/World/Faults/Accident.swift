package import ForgeModel
import ForgeSupport

/// An ordinary mishap between two runs, in which something goes missing that nobody meant to lose.
package enum Accident: Hashable, Sendable {
  /// The cluster file lacks an agent's line.
  case missingLine(NodeName)
  /// After a power cut, the file system of the pools is not mounted.
  case unmountedPool
  /// `virsh undefine`, and logrotate has renamed the console log.
  case undefined(NodeName)
  /// A disk was attached by hand, and the cluster file changes the node's memory.
  case attachedDisk(NodeName)
  /// The VM is off, and its first data volume is not in the pool.
  case missingVolume(NodeName)
  /// Another domain has the node's system disk too.
  case sharedDisk(NodeName)
  /// The state directory counts a wipe of another cluster's node of that name.
  case foreignWipe(NodeName)
  case virsh(VirshAction, NodeName)

  /// From a stream of its own; nil for most seeds, and for a cluster without agents.
  static func drawn(seed: UInt64, among nodes: [NodeSpec]) -> Accident? {
    var draw = SeededGenerator(seed: seed, stream: "accident")
    let agents = nodes.filter(\.role.isAgent).map(\.name)
    guard draw.chance(percent: 33), !agents.isEmpty else { return nil }
    let agent = agents[draw.index(below: agents.count)]
    let node = nodes[draw.index(below: nodes.count)].name
    // A moved master could give one host the majority, which the invariants forbid.
    let all: [Accident] =
      [
        .missingLine(agent), .unmountedPool, .undefined(node), .attachedDisk(node),
        .missingVolume(agent), .sharedDisk(agent), .foreignWipe(node),
      ] + VirshAction.allCases.map { .virsh($0, $0 == .move ? agent : node) }
    return all[draw.index(below: all.count)]
  }

  /// The node that it happens to.
  package var node: NodeName? {
    switch self {
    case .unmountedPool: nil
    case .missingLine(let node), .undefined(let node), .attachedDisk(let node),
      .missingVolume(let node), .sharedDisk(let node), .foreignWipe(let node), .virsh(_, let node):
      node
    }
  }

  /// Whether the cluster file changes the node's memory, and means it.
  package var resizes: Bool {
    switch self {
    case .attachedDisk, .virsh(.snapshot, _), .virsh(.save, _): true
    default: false
    }
  }

  package var phrase: String {
    switch self {
    case .virsh(let action, let node): "\(node) \(action.rawValue)"
    case .missingLine(let node): "\(node) is missing from the cluster file"
    case .unmountedPool: "the pool's file system is not mounted"
    case .undefined(let node): "the domain of \(node) is undefined"
    case .attachedDisk(let node): "a disk is attached to \(node) by hand, then it is resized"
    case .missingVolume(let node): "a data volume of \(node) is missing"
    case .sharedDisk(let node): "another domain uses the disk of \(node)"
    case .foreignWipe(let node): "the state directory counts another cluster's wipe of \(node)"
    }
  }
}

extension SimulatedCluster {
  private static let borrower = "f0f0f0f0-0000-4000-8000-0000000000b0"

  /// Lets the hypervisor's part of an accident happen; returns how to put that right.
  package func suffer(_ accident: Accident) -> @Sendable () -> Void {
    let before = state
    let domain = accident.node.flatMap(before.node).flatMap { before.domains.on(disk: $0.disk) }
    change { $0.suffer(accident, domain, borrower: Self.borrower) }
    let after = state
    return { [self] in
      change { world in
        world.domains[Self.borrower] = nil
        world.cleanUpAfterVirsh()
        for (key, pool) in before.pools {
          let hidden = pool.volumes.filter { after.pools[key]?.volumes[$0.key] == nil }
          // What was written under the mount point is out of sight then.
          if accident == .unmountedPool, !hidden.isEmpty { world.pools[key]?.volumes = [:] }
          world.pools[key]?.volumes.merge(hidden) { now, _ in now }
        }
      }
    }
  }
}

extension SimulatedWorld {
  fileprivate mutating func suffer(_ accident: Accident, _ domain: Domain?, borrower: String) {
    if accident == .unmountedPool {
      let own = domains.values.filter { $0.definition != nil }
      for disk in own.compactMap(\.disk).sorted() { powerOff(disk) }
      let names = Set(own.compactMap(\.definition?.pool))
      for (key, pool) in pools where names.contains(pool.definition.name) {
        pools[key]?.volumes = [:]
      }
    }
    guard let domain, let definition = domain.definition, let disk = domain.disk,
      let pool = try? activePool(definition.pool, on: domain.record.hypervisor)
    else { return }
    switch accident {
    case .missingLine, .foreignWipe, .unmountedPool: break
    case .virsh(let action, _): perform(action, on: domain, clone: borrower)
    case .undefined:
      powerOff(disk)
      takeAway(disk)
      domains[domain.record.uuid] = nil
      if let log = definition.consoleVolume { pools[pool]?.volumes[log] = nil }
    case .attachedDisk: domains[domain.record.uuid]?.record.extraDevices = ["/srv/by-hand.qcow2"]
    case .missingVolume:
      powerOff(disk)
      if let data = definition.dataVolumes.first { pools[pool]?.volumes[data.volume.name] = nil }
    case .sharedDisk:
      var record = DomainRecord(name: "rescue", uuid: borrower, state: .shutoff, metadata: nil)
      record.hypervisor = domain.record.hypervisor
      record.extraDevices = [domain.record.diskPath].compactMap(\.self)
      domains[borrower] = Domain(record: record)
    }
  }
}
