@testable import ForgeModel
@testable import ForgeSupport
@testable import ForgeWorld

/// An everyday mistake between two runs, which must not cause dcosforge to lose data.
enum Accident: Hashable, Sendable {
  /// An agent that was left out of the cluster file.
  case missingLine(NodeName)
  /// A file system of the storage pools that is not mounted after a power cut.
  case unmountedPool
  /// A domain removed with `virsh undefine`, whose console log logrotate has renamed.
  case undefined(NodeName)
  /// A disk that was attached to the VM by hand.
  case attachedDisk(NodeName)
  /// A stopped VM whose first data disk is missing from the pool.
  case missingVolume(NodeName)
  /// Another domain that also uses the node's system disk.
  case sharedDisk(NodeName)
  case virsh(VirshAction, NodeName)

  var node: NodeName? {
    switch self {
    case .unmountedPool: nil
    case .missingLine(let node), .undefined(let node), .attachedDisk(let node),
      .missingVolume(let node), .sharedDisk(let node), .virsh(_, let node):
      node
    }
  }
}

extension SimulatedCluster {
  private static let foreignDomainUUID = "f0f0f0f0-0000-4000-8000-0000000000b0"

  /// Applies the accident's effect on the hypervisor, and returns a closure that repairs it.
  func applyAccident(_ accident: Accident) -> @Sendable () -> Void {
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
    case .missingLine, .unmountedPool: break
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

extension Invariants {
  /// Allows for accidents, such as an agent that is `omitted` from the cluster file.
  func expectAccidents(omitting omitted: NodeName?, isForced: Bool, on cluster: SimulatedCluster) {
    cluster.read { world in
      state.withLock { state in
        (state.hasAccidents, state.omitted, state.isForced) = (true, omitted, isForced)
        state.forgetOutdatedVolumes(in: world)
        for domain in world.domains.values { state.recordDisksAndDevices(of: domain, in: world) }
      }
    }
  }
}

extension InvariantState {
  /// Stops tracking the outdated copies that a migration left, because deleting them loses no data.
  fileprivate mutating func forgetOutdatedVolumes(in world: SimulatedWorld) {
    for pool in world.pools.values {
      for (name, volume) in pool.volumes where volume.isOutdated {
        let key = SimulatedWorld.volume(name, in: pool.definition.name, on: pool.hypervisor)
        dataVolumes[key] = nil
      }
    }
  }
}
