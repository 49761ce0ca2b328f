package import ForgeModel
import ForgePlanning

/// The invariants that a run changes only what it owns and must change, and only with the lease.
extension InvariantState {
  /// Returns a violation if the changed object lacks the cluster's UUID or ownership metadata.
  func ownership(of object: String, _ verb: String, _ world: SimulatedWorld) -> String? {
    let isOurs: Bool
    switch verb {
    case "ensure-network", "remove-network":
      let there = world.networks.values.first { $0.definition.name == object }
      isOurs =
        object == spec.network.name && (there.map { $0.definition.uuid == networkUUID } ?? true)
    case "ensure-pool", "start-pool", "remove-pool":
      let there = world.pools.values.first { $0.definition.name == object }
      isOurs = object == poolName && (there.map { $0.definition.uuid == poolUUID } ?? true)
    case "create-lease", "remove-lease": isOurs = object == Lease.domainName(of: spec.name)
    case "create-volume", "delete-volume", "resize-volume":
      isOurs =
        object.hasPrefix(poolName + "/") || object.contains(".data-") && node(of: object) != nil
    default:
      // For a snapshot operation, the object is the domain's name, a space, and the snapshot's
      // name.
      let object = String(object.prefix { $0 != " " })
      let there = world.domains.named(object)
      guard let record = (there ?? world.undefined)?.record, record.name == object else {
        return "\(verb) of unknown \(object)"
      }
      isOurs = !identity.owned(among: [record]).isEmpty
    }
    return isOurs ? nil : "mark: \(verb) of \(object), which is not managed by this cluster"
  }

  func checkLeaseHeld(_ event: WorldEvent, _ world: SimulatedWorld) -> String? {
    guard !leases.isEmpty else { return nil }
    let silent = spec.hypervisors.count {
      world.faults.contains(.hypervisorSilent($0.name))
        || world.faults.contains(.noSpaceForLease($0.name))
    }
    guard held(in: world).symmetricDifference(leases).count > silent else { return nil }
    return "lock: \(event.kind.line), and the run does not hold the cluster's lease"
  }

  /// Returns a violation if a lease remains after a run has finished. A killed run's lease may
  /// remain while a hypervisor is unreachable.
  mutating func checkLeaseReleased(in world: SimulatedWorld) -> String? {
    checks += 1
    let isPartial = spec.hypervisors.contains { world.faults.contains(.hypervisorSilent($0.name)) }
    let left = isPartial ? held(in: world).intersection(leases) : held(in: world)
    return leases.isEmpty || left.isEmpty
      ? nil : "lock: the run finished without releasing its lease"
  }

  private func held(in world: SimulatedWorld) -> Set<String> {
    Set(world.leases.values.lazy.map(\.lease).filter { $0.cluster == spec.name }.map(\.uuid))
  }

  /// Returns a violation if a new master puts most masters on one hypervisor, although three or
  /// more hypervisors accept new VMs.
  func checkMasterSpread(_ verb: String, _ object: String, _ world: SimulatedWorld) -> String? {
    guard verb == "define-domain", spec.hypervisors.count(where: { !$0.isClosed }) > 2,
      let made = world.domains.named(object)?.record, made.metadata?.role == .master
    else { return nil }
    let masters = spec.nodes(.master).count
    let there = world.domains.values.count {
      $0.record.metadata?.role == .master && $0.record.hypervisor == made.hypervisor
    }
    return masters > 1 && there * 2 > masters
      ? "spread: \(there) of \(masters) masters are on \(made.hypervisor)" : nil
  }

  func ownership(of node: NodeName, _ world: SimulatedWorld) -> String? {
    if spec.node(node)?.existing != nil {
      return world.node(node)?.claim == spec.claim(of: node)
        ? nil : "mark: \(node) is modified, but is not claimed by this cluster"
    }
    guard let domain = domain(node, world), !identity.owned(among: [domain.record]).isEmpty,
      let disk = world.node(node)?.disk, disk == domain.disk
    else { return "mark: \(node) is modified, but is not a VM of this cluster" }
    return nil
  }

  /// The nodes that the run may change, or nil for all nodes and the objects that they share.
  private var changing: Set<NodeName>? {
    switch act {
    case .up(let nodes): nodes
    case .wipe(let nodes), .undo(let nodes):
      nodes.count == spec.nodes.count || hasAccidents ? nil : nodes
    case .power(_, let nodes): hasAccidents ? nil : nodes
    case .destroy, .systemDiskWipe, .partialUp: nil
    }
  }

  /// Returns a violation if a run limited to some nodes changes an object that is not theirs.
  func checkChangeAllowed(_ object: String) -> String? {
    guard let changing else { return nil }
    let name = object.fileName
    // A run that may change a node may also build a prepared layer for that node's VM.
    if !changing.isEmpty, PreparedLayer.owns(name) { return nil }
    if !changing.isEmpty, name == identity.probeVolume { return nil }
    let isAllowed = node(of: object).map(changing.contains) ?? false
    return isAllowed ? nil : "idle: \(object) is changed unnecessarily"
  }

  func checkChangeAllowed(_ node: NodeName) -> String? {
    guard let changing, !changing.contains(node) else { return nil }
    return "idle: \(node) is changed unnecessarily"
  }

  /// Returns a violation if an object of the cluster remains, or a foreign one has changed.
  mutating func leftovers(_ world: SimulatedWorld) -> String? {
    checks += 1
    let domains = world.domains.values.filter {
      $0.record.metadata?.cluster == spec.name || nodesByDomain[$0.record.name] != nil
    }.map { "domain \($0.record.name)" }
    let pools = world.pools.values.filter {
      $0.definition.uuid == poolUUID || $0.definition.name == poolName
    }.map { "pool \($0.definition.name) with \($0.volumes.count) volumes" }
    let networks = world.networks.values.filter { $0.definition.uuid == networkUUID }
      .map { "network \($0.definition.name)" }
    let left = (domains + pools + networks).sorted()
    if left.isEmpty { return foreign.violation(in: world) }
    return "nothing left: \(left.joined(separator: ", "))"
  }
}

/// The libvirt objects that do not belong to the cluster, which dcosforge must never change.
package struct ForeignObjects: Sendable {
  private var domains: [SimulatedWorld.Domain] = []
  private var networks: [SimulatedWorld.Network] = []
  private var pools: [SimulatedWorld.Pool] = []

  init() {}

  init(_ world: SimulatedWorld) {
    domains = world.domains.values.sorted { $0.record.uuid < $1.record.uuid }
    networks = world.networks.values.sorted { $0.definition.uuid < $1.definition.uuid }
    pools = world.pools.values.sorted { $0.definition.uuid < $1.definition.uuid }
  }

  func violation(in world: SimulatedWorld) -> String? {
    for domain in domains where world.domains[domain.record.uuid]?.record != domain.record {
      return "foreign: domain \(domain.record.name) was changed"
    }
    for network in networks {
      let now = world.networks[network.definition.uuid]
      guard now?.definition != network.definition || now?.isActive != network.isActive
      else { continue }
      return "foreign: network \(network.definition.name) was changed"
    }
    for pool in pools {
      let now = world.pools[SimulatedWorld.key(pool.definition.uuid, on: pool.hypervisor)]
      guard
        now?.definition != pool.definition || now?.isActive != pool.isActive
          || now?.volumes.mapValues(\.definition) != pool.volumes.mapValues(\.definition)
      else { continue }
      return "foreign: pool \(pool.definition.name) was changed"
    }
    return nil
  }

  /// Creates foreign objects on the first hypervisor, some with names like the cluster's own.
  package static func plant(beside spec: ClusterSpec, on cluster: SimulatedCluster) {
    let hypervisor = spec.hypervisors.first?.name ?? ""
    func plant(_ record: DomainRecord) {
      var record = record
      record.hypervisor = hypervisor
      cluster.plantForeign(domain: record)
    }
    func uuid(_ number: Int) -> String { "f0f0f0f0-0000-4000-8000-00000000000\(number)" }
    let node = spec.nodes.first
    plant(
      DomainRecord(name: "\(spec.name)-web", uuid: uuid(1), state: .running, metadata: nil))
    plant(
      DomainRecord(
        name: "other-cluster", uuid: uuid(2), state: .running,
        metadata: node.map {
          VMMetadata(
            cluster: spec.name + "2", node: $0.name, role: $0.role, address: $0.address,
            generation: 1, parts: [:])
        }))
    plant(
      DomainRecord(name: "vm", uuid: uuid(3), state: .shutoff, metadata: nil))
    cluster.plantForeign(
      network: NetworkDefinition(
        name: "foreign-\(spec.network.name)", uuid: uuid(4), mode: .isolated,
        cidr: spec.network.cidr, gateway: spec.network.gateway, domain: "foreign.internal",
        hosts: []), isActive: false)
    let volume = spec.nodes.first.map { "\($0.name)-1.qcow2" } ?? "disk.qcow2"
    cluster.plantForeign(
      pool: PoolDefinition(name: "foreign-pool", uuid: uuid(5), path: "/srv/foreign"),
      on: hypervisor,
      volumes: [
        VolumeDefinition(name: volume, capacity: .gibibytes(8), format: .qcow2),
        VolumeDefinition(name: "disk.raw", capacity: .gibibytes(1), format: .raw),
      ])
  }
}
