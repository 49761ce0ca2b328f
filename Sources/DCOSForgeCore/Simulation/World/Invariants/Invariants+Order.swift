import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts

/// What must come before what, and what may happen only once.
extension InvariantState {
  /// How long ago the whole ensemble may have served when the gate opens: a polling round.
  static let proofAge = Duration.seconds(5)

  /// No agent's installation begins before this run's gate opened over the masters that are there
  /// now.
  func gate(_ node: NodeName, _ task: NodeTask, _ world: SimulatedWorld) -> String? {
    guard case .install(let installation) = task, installation.role.isAgent else { return nil }
    guard let proof, proof.run == world.run else {
      return "gate: DC/OS is installed on \(node) before this run's quorum gate opened"
    }
    guard proof.disks == masterDisks(world) else {
      return "gate: DC/OS is installed on \(node) although the verified masters were replaced"
    }
    guard let master = spec.nodes(.master).first(where: { awaitsProof($0, world) }) else {
      return nil
    }
    return "gate: DC/OS is installed on \(node) although \(master.name) is marked as unverified"
  }

  /// A node is given the checksum of the installer that the bootstrap node has now.
  func unchecked(_ node: NodeName, _ task: NodeTask, _ world: SimulatedWorld) -> String? {
    let wanted: SHA256Sum
    switch task {
    case .preflight(let installation), .install(let installation): wanted = installation.installer
    default: return nil
    }
    guard let own = spec.bootstrap.flatMap({ world.node($0.name)?.generated?.installer }),
      own != wanted
    else { return nil }
    return "unchecked: \(node) would run an installer that differs from the bootstrap node's"
  }

  /// The gate opens only over an ensemble that is whole.
  mutating func open(_ evidence: [String], _ world: SimulatedWorld) -> String? {
    let disks = masterDisks(world)
    proof = (world.run, disks)
    proved.formUnion(disks.compactMap(\.self))
    if evidence.isEmpty { return "gate: the quorum gate opened without evidence" }
    guard let last = world.ensemble.isComplete ? world.now : lastComplete,
      world.now.since(last) <= Self.proofAge
    else { return "gate: the quorum gate opened although not every master was serving" }
    return nil
  }

  private func awaitsProof(_ master: NodeSpec, _ world: SimulatedWorld) -> Bool {
    domain(master.name, world)?.record.metadata?.awaitsProof == true
  }

  private func masterDisks(_ world: SimulatedWorld) -> [String?] {
    spec.nodes(.master).map { world.node($0.name)?.disk }
  }

  /// A generation of a node is defined once and boots from one disk, until everything is removed.
  mutating func once(_ verb: String, _ object: String, _ world: SimulatedWorld) -> String? {
    if verb == "create-volume",
      answered.contains(SimulatedWorld.key(object, on: hypervisor))
    {
      return "once: \(object) is recreated although its VM has already booted"
    }
    if verb == "undefine-domain", let gone = world.undefined, let metadata = gone.record.metadata {
      if act == .destroy {
        forget(gone, metadata)
      } else if !metadata.hasAnswered {
        defined[metadata.node]?.remove(metadata)
      }
    }
    // After a torn first boot, a VM with data disks is redefined in place.
    guard verb == "define-domain",
      let metadata = world.domains.named(object)?.record.metadata, !metadata.hasAnswered,
      metadata.dataDisks.isEmpty
    else { return nil }
    guard defined[metadata.node, default: []].insert(metadata).inserted else {
      return "once: generation \(metadata.generation) of \(object) is defined again"
    }
    return nil
  }

  private mutating func forget(_ domain: SimulatedWorld.Domain, _ metadata: VMMetadata) {
    defined[metadata.node] = nil
    guard let disk = domain.disk else { return }
    answered.remove(disk)
    installing.remove(disk)
  }

  /// DC/OS's installer starts once on a disk, and again only after it failed or was undone.
  func installedOnce(_ node: NodeName, _ world: SimulatedWorld) -> String? {
    guard let disk = world.node(node)?.disk, installing.contains(disk) else { return nil }
    return "once: DC/OS's installer starts on \(node) a second time"
  }

  /// No verb of ours ends a quorum that was ever proved, unless all masters are to go.
  func quorum(_ verb: String, _ object: String, _ world: SimulatedWorld) -> String? {
    let name = object.split(separator: "/").last.map(String.init) ?? object
    switch verb {
    case "destroy-domain", "undefine-domain":
      guard let node = nodesByDomain[name], node.role == .master else { return nil }
      return loss(of: node, world)
    case "shut-down-domain": return shutdown(of: name, world)
    case "delete-volume":
      guard let domain = node(of: object).flatMap({ domain($0, world) }),
        domain.record.state == .running, domain.definition?.seedVolume == name,
        domain.record.hypervisor == hypervisor
      else { return nil }
      return "quorum: \(object) is deleted while its VM is running"
    case "remove-pool":
      let left = spec.nodes.first { domain($0.name, world)?.record.hypervisor == hypervisor }
      return left.map { "quorum: \(object) is removed while the VM of \($0.name) exists" }
    default: return nil
    }
  }

  /// A step shuts a master down only if the quorum outlasts it, or the whole cluster stops.
  private func shutdown(of domain: String, _ world: SimulatedWorld) -> String? {
    guard let node = nodesByDomain[domain], node.role == .master, !running.isEmpty,
      !shuttingDown.contains(domain), world.ensemble.members.count > 1,
      world.now.since(lastFault) > .seconds(60)
    else { return nil }
    if case .power(.stop, let nodes) = act,
      spec.nodes(.master).allSatisfy({
        nodes.contains($0.name) || world.node($0.name)?.isUp != true
      })
    {
      // `stop` skips an unreachable hypervisor.
      let agent = spec.nodes.first {
        guard $0.role.isAgent, let host = self.domain($0.name, world)?.record.hypervisor else {
          return false
        }
        return world.node($0.name)?.isUp == true && !world.faults.contains(.hypervisorSilent(host))
      }
      return agent.map { "quorum: the masters are stopped while \($0.name) runs" }
    }
    let staying = spec.nodes(.master).count {
      $0.name != node.name && world.node($0.name)?.runsZooKeeper == true
        && !shuttingDown.contains(identity.domainName($0.name))
    }
    return staying >= world.ensemble.quorum
      ? nil : "quorum: \(node.name) is shut down while \(staying) other masters run"
  }

  /// Data disks are mounted before Docker and DC/OS come onto a node.
  func unmounted(_ name: NodeName, _ task: NodeTask, _ world: SimulatedWorld) -> String? {
    guard [.prepare, .install].contains(task.kind), let node = world.node(name),
      node.dcos == .absent,
      let disks = domain(name, world)?.record.metadata?.dataDisks, disks != node.mounted
    else { return nil }
    return "disks: \(task.kind.rawValue) on \(name) before its data disks are mounted"
  }

  /// A machine stops in whatever way, but not because its disk went.
  mutating func diskGone(under node: NodeName, _ world: SimulatedWorld) -> String? {
    guard let disk = world.node(node).map({ parted($0.disk) }), disk.hasPrefix(poolName + "/"),
      volumes(world)[String(disk.dropFirst(poolName.count + 1))] == nil
    else { return nil }
    return "quorum: \(disk) is deleted while its VM is running"
  }

  /// Masters whose ZooKeeper runs count, whether or not they have just lost their leader.
  private func loss(of node: NodeSpec, _ world: SimulatedWorld) -> String? {
    let running = world.ensemble.members.filter { member in
      world.nodes.contains { $0.address == member && $0.isUp && $0.runsZooKeeper }
    }
    guard running.contains(node.address), running.count == world.ensemble.quorum, !allMastersGo,
      !proved.isDisjoint(with: masterDisks(world).compactMap(\.self))
    else { return nil }
    // No guard can see a master fail between its last response and the removal.
    if let lastMasterPowerCut, world.now.since(lastMasterPowerCut) <= Self.proofAge { return nil }
    return "quorum: \(node.name) is removed from an ensemble of \(running.count) running masters"
  }

  /// No store loses its last replica with a disk, unless all masters are to go.
  ///
  /// The simulated etcd and CockroachDB have no data apart from ZooKeeper's.
  func lastReplica(_ object: String, _ world: SimulatedWorld) -> String? {
    guard proved.contains(SimulatedWorld.key(object, on: hypervisor)),
      !allMastersGo, let owner = node(of: object)
    else { return nil }
    let left = world.machines.values.filter { $0.installedRole == .master }
    if left.allSatisfy({ world.faults.contains(.zooKeeperCorrupt($0.name)) }) {
      return "replica: ZooKeeper has none left without \(owner)"
    }
    let hasLog = left.contains { $0.hasMesosLog && !world.hasEmptyReplica($0) }
    return hasLog || world.ensemble.led.isEmpty
      ? nil : "replica: Mesos's log has none left without \(owner)"
  }

  private var allMastersGo: Bool {
    act == .destroy || spec.nodes(.master).allSatisfy { going.contains($0.name) }
  }
}
