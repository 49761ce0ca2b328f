package import ForgeModel
import ForgeSupport

/// An accident is an everyday operator or host mistake between two runs, which must not cause
/// dcosforge to lose data.
package enum Accident: Hashable, Sendable {
  /// An agent was left out of the cluster file by mistake.
  case missingLine(NodeName)
  /// The file system of the storage pools is not mounted after a power cut.
  case unmountedPool
  /// The node's domain was removed with `virsh undefine`, and logrotate has renamed its console
  /// log.
  case undefined(NodeName)
  /// A disk was attached to the VM by hand, and the cluster file changes the node's memory.
  case attachedDisk(NodeName)
  /// The VM is off, and its first data disk is missing from the pool.
  case missingVolume(NodeName)
  /// Another domain also uses the node's system disk.
  case sharedDisk(NodeName)
  /// The state directory records a wipe of a node with the same name in another cluster.
  case foreignWipe(NodeName)
  case virsh(VirshAction, NodeName)

  /// Returns the random accident for a seed, or nil for two thirds of the seeds and for a cluster
  /// without agents.
  ///
  /// It uses a separate random stream, so it does not affect the scenario's other draws.
  static func drawn(seed: UInt64, among nodes: [NodeSpec]) -> Accident? {
    var draw = SeededGenerator(seed: seed, stream: "accident")
    let agents = nodes.filter(\.role.isAgent).map(\.name)
    guard draw.chance(percent: 33), !agents.isEmpty else { return nil }
    let agent = agents[draw.index(below: agents.count)]
    let node = nodes[draw.index(below: nodes.count)].name
    // Only agents are migrated, because migrating a master could give one host a majority of the
    // masters, which the invariants forbid.
    let all: [Accident] =
      [
        .missingLine(agent), .unmountedPool, .undefined(node), .attachedDisk(node),
        .missingVolume(agent), .sharedDisk(agent), .foreignWipe(node),
      ] + VirshAction.allCases.map { .virsh($0, $0 == .move ? agent : node) }
    return all[draw.index(below: all.count)]
  }

  /// This is the affected node, or nil if the accident affects the whole pool.
  package var node: NodeName? {
    switch self {
    case .unmountedPool: nil
    case .missingLine(let node), .undefined(let node), .attachedDisk(let node),
      .missingVolume(let node), .sharedDisk(let node), .foreignWipe(let node), .virsh(_, let node):
      node
    }
  }

  /// This is true if the accident comes with an intended change of the node's memory in the cluster
  /// file.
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
  private static let foreignDomainUUID = "f0f0f0f0-0000-4000-8000-0000000000b0"

  /// Applies the accident's effect on the hypervisor, and returns a closure that repairs it.
  package func applyAccident(_ accident: Accident) -> @Sendable () -> Void {
    let before = state
    let domain = accident.node.flatMap(before.node).flatMap { before.domains.on(disk: $0.disk) }
    change { $0.applyAccident(accident, domain, foreignDomainUUID: Self.foreignDomainUUID) }
    let after = state
    return { [self] in
      change { world in
        world.domains[Self.foreignDomainUUID] = nil
        world.cleanUpAfterVirsh()
        for (key, pool) in before.pools {
          let hidden = pool.volumes.filter { after.pools[key]?.volumes[$0.key] == nil }
          // Mounting the file system hides the files that were written under the mount point in the
          // meantime.
          if accident == .unmountedPool, !hidden.isEmpty { world.pools[key]?.volumes = [:] }
          world.pools[key]?.volumes.merge(hidden) { now, _ in now }
        }
      }
    }
  }
}

extension SimulatedWorld {
  fileprivate mutating func applyAccident(
    _ accident: Accident, _ domain: Domain?, foreignDomainUUID: String
  ) {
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
    case .virsh(let action, _): perform(action, on: domain, clone: foreignDomainUUID)
    case .undefined:
      powerOff(disk)
      markNonexistent(disk)
      domains[domain.record.uuid] = nil
      if let log = definition.consoleVolume { pools[pool]?.volumes[log] = nil }
    case .attachedDisk: domains[domain.record.uuid]?.record.extraDevices = ["/srv/by-hand.qcow2"]
    case .missingVolume:
      powerOff(disk)
      if let data = definition.dataVolumes.first { pools[pool]?.volumes[data.volume.name] = nil }
    case .sharedDisk:
      var record = DomainRecord(
        name: "rescue", uuid: foreignDomainUUID, state: .shutoff, metadata: nil)
      record.hypervisor = domain.record.hypervisor
      record.extraDevices = [domain.record.diskPath].compactMap(\.self)
      domains[foreignDomainUUID] = Domain(record: record)
    }
  }
}
