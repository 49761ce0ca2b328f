import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts

/// The invariants about the order of operations, and about those that may happen only once.
extension InvariantState {
  /// The most time since all masters served at which the quorum gate may open: one poll interval.
  static let maximumQuorumAge = Duration.seconds(5)

  /// Returns a violation if an agent is installed before this run has verified the current quorum.
  func gate(_ node: NodeName, _ task: any NodeTask, _ world: SimulatedWorld) -> String? {
    guard (task as? InstallRequest)?.installation.role.isAgent == true else { return nil }
    guard let proof, proof.run == world.run else {
      return "gate: DC/OS is installed on \(node) before this run's quorum gate opened"
    }
    guard proof.disks == masterDisks(world) else {
      return "gate: DC/OS is installed on \(node) although the verified masters were replaced"
    }
    guard let master = spec.nodes(.master).first(where: { awaitsQuorumVerification($0, world) })
    else {
      return nil
    }
    return "gate: DC/OS is installed on \(node) although \(master.name) is marked as unverified"
  }

  /// Returns a violation if a node is told to expect other files than the bootstrap node's.
  func checkInstallerChecksum(_ node: NodeName, _ task: any NodeTask, _ world: SimulatedWorld)
    -> String?
  {
    let wanted: ServedFiles
    switch task {
    case let task as PreflightRequest: wanted = task.installation.files
    case let task as InstallRequest: wanted = task.installation.files
    case let task as StageRequest: wanted = task.files
    default: return nil
    }
    guard let own = spec.bootstrap.flatMap({ world.node($0.name)?.generated?.files }),
      own != wanted
    else { return nil }
    return "unchecked: \(node) would run an installer that differs from the bootstrap node's"
  }

  /// Records that the run has verified the quorum. Returns a violation if it listed no evidence, or
  /// if a master was not serving.
  mutating func open(_ evidence: [String], _ world: SimulatedWorld) -> String? {
    let disks = masterDisks(world)
    proof = (world.run, disks)
    verifiedMasterDisks.formUnion(disks.compactMap(\.self))
    if evidence.isEmpty { return "gate: the quorum gate opened without evidence" }
    guard let last = world.ensemble.isComplete ? world.now : lastComplete,
      world.now.since(last) <= Self.maximumQuorumAge
    else { return "gate: the quorum gate opened although not every master was serving" }
    return nil
  }

  /// Returns a violation if Mesos-DNS is restarted although an agent has run since before this run.
  func checkNoAppRuns(before prompt: StartupPrompt, on node: NodeName, _ world: SimulatedWorld)
    -> String?
  {
    let isOfThisRun = world.isRunAlive && world.node(node)?.promptScript?.run == world.run
    guard prompt.action == .restartMesosDNS, isOfThisRun else { return nil }
    let agent = world.nodes.first {
      $0.installedRole?.isAgent == true && $0.isUp && $0.hasRegistered && $0.booted < runBegan
        && $0.dcosStarted.map { $0 < runBegan } == true
    }
    return agent.map { "prompt: Mesos-DNS is restarted while \($0.name) may run apps" }
  }

  private func awaitsQuorumVerification(_ master: NodeSpec, _ world: SimulatedWorld) -> Bool {
    domain(master.name, world)?.record.metadata?.awaitsQuorumVerification == true
  }

  private func masterDisks(_ world: SimulatedWorld) -> [String?] {
    spec.nodes(.master).map { world.node($0.name)?.disk }
  }

  /// Returns a violation if a VM is defined twice without a wipe in between, or if a disk that has
  /// booted is created again. `destroy` resets this check.
  mutating func checkCreatedOnce(_ verb: String, _ object: String, _ world: SimulatedWorld)
    -> String?
  {
    if verb == "create-volume",
      bootedDisks.contains(SimulatedWorld.key(object, on: hypervisor))
    {
      return "once: \(object) is recreated although its VM has already booted"
    }
    if verb == "undefine-domain", let gone = world.undefined, let metadata = gone.record.metadata {
      if act == .destroy {
        forget(gone, metadata)
        if spec.nodes.allSatisfy({ domain($0.name, world) == nil }) {
          // `destroy` cannot erase a disk that is lost or has been moved out of its pool.
          dataVolumes = dataVolumes.filter { _, id in
            world.pools.values.contains { $0.volumes[id.name] != nil }
          }
          lostVolumes = []
        }
      } else if !metadata.hasCompletedFirstBoot {
        defined[metadata.node] = defined[metadata.node]?.filter {
          $0.generation != metadata.generation
        }
      }
    }
    // An erased disk's generation is used again after `wipe --undo` or `disks delete`.
    if verb == "delete-volume", act == .destroy || !replacedNodes.isEmpty,
      identity.isNodeDisk(object), let owner = node(of: object)
    {
      defined[owner] = nil
      erasedDisks.insert(SimulatedWorld.key(object, on: hypervisor))
      installing.remove(SimulatedWorld.key(object, on: hypervisor))
    }
    // A snapshot may predate DC/OS's installation, so the installer may run again after a revert.
    if verb == "revert-domain",
      let disk = world.domains.named(String(object.prefix { $0 != " " }))?.disk
    {
      installing.remove(disk)
    }
    // VMs with data disks may be defined twice, because they are redefined in place after an
    // interrupted first boot.
    guard verb == "define-domain",
      let metadata = world.domains.named(object)?.record.metadata, !metadata.hasCompletedFirstBoot,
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
    bootedDisks.remove(disk)
    installing.remove(disk)
  }

  /// Returns a violation if the installer starts again, unless its last run failed or was undone.
  func checkInstalledOnce(_ node: NodeName, _ world: SimulatedWorld) -> String? {
    guard let disk = world.node(node)?.disk, installing.contains(disk) else { return nil }
    return "once: DC/OS's installer starts on \(node) a second time"
  }

  /// Returns a violation if an operation breaks a verified quorum while some masters are meant to
  /// stay, or removes storage that a VM still uses.
  func quorum(_ verb: String, _ object: String, _ world: SimulatedWorld) -> String? {
    let name = object.fileName
    switch verb {
    case "destroy-domain", "undefine-domain":
      guard let node = nodesByDomain[name], node.role == .master, !isForced else { return nil }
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

  /// Returns a violation if a step shuts down a master that the quorum needs. Stopping all masters
  /// is allowed once the agents have stopped.
  private func shutdown(of domain: String, _ world: SimulatedWorld) -> String? {
    guard let node = nodesByDomain[domain], node.role == .master, !running.isEmpty, !isForced,
      world.node(node.name)?.installedRole != nil,
      !shuttingDown.contains(domain), world.ensemble.members.count > 1,
      world.now.since(lastFault) > .seconds(60)
    else { return nil }
    if case .power(.stop, let nodes) = act,
      spec.nodes(.master).allSatisfy({
        nodes.contains($0.name) || world.node($0.name)?.isUp != true
      })
    {
      // Agents on an unreachable hypervisor are exempt, because `stop` skips them.
      let agent = spec.nodes.first {
        guard $0.role.isAgent, $0.name != omitted, let vm = self.domain($0.name, world)?.record,
          vm.state != .saved
        else {
          return false
        }
        return world.node($0.name)?.isUp == true
          && !world.faults.contains(.hypervisorSilent(vm.hypervisor))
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

  /// Returns a violation if Docker or DC/OS is installed before the node's data disks are mounted.
  func checkDataDisksMounted(_ name: NodeName, _ task: any NodeTask, _ world: SimulatedWorld)
    -> String?
  {
    guard task is Preparation || task is InstallRequest, let node = world.node(name),
      node.dcos == .absent,
      let disks = domain(name, world)?.record.metadata?.dataDisks, disks != node.mounted
    else { return nil }
    return "disks: \(type(of: task).name) on \(name) before its data disks are mounted"
  }

  /// Returns a violation if a VM stopped because its system disk was deleted.
  mutating func checkSystemDiskExists(under node: NodeName, _ world: SimulatedWorld) -> String? {
    guard let disk = world.node(node).map({ splittingOffHypervisor($0.disk) }),
      disk.hasPrefix(poolName + "/"),
      volumes(world)[String(disk.dropFirst(poolName.count + 1))] == nil
    else { return nil }
    return "quorum: \(disk) is deleted while its VM is running"
  }

  /// Returns a violation if removing this master breaks a verified quorum. Every master whose
  /// ZooKeeper runs counts toward the quorum, even during an election.
  private func loss(of node: NodeSpec, _ world: SimulatedWorld) -> String? {
    let running = world.ensemble.members.filter { member in
      world.nodes.contains { $0.address == member && $0.isUp && $0.runsZooKeeper }
    }
    guard running.contains(node.address), running.count == world.ensemble.quorum,
      !removesAllMasters,
      !verifiedMasterDisks.isDisjoint(with: masterDisks(world).compactMap(\.self))
    else { return nil }
    // The violation is excused if a master lost power very recently, because dcosforge cannot
    // detect a master that fails between its last response and the removal.
    if let lastMasterPowerCut, world.now.since(lastMasterPowerCut) <= Self.maximumQuorumAge {
      return nil
    }
    return "quorum: \(node.name) is removed from an ensemble of \(running.count) running masters"
  }

  /// Returns a violation if a deletion destroys the last replica of ZooKeeper's data or Mesos's
  /// log, unless all masters are being removed. ZooKeeper's data stands for etcd's and
  /// CockroachDB's.
  func checkLastReplica(_ object: String, _ world: SimulatedWorld) -> String? {
    guard verifiedMasterDisks.contains(SimulatedWorld.key(object, on: hypervisor)),
      !removesAllMasters, let owner = node(of: object)
    else { return nil }
    let left = world.machines.values.filter { $0.installedRole == .master }
    if left.allSatisfy({ world.faults.contains(.zooKeeperCorrupt($0.name)) }) {
      return "replica: ZooKeeper has none left without \(owner)"
    }
    let hasLog = left.contains { $0.hasMesosLog && !world.hasEmptyReplica($0) }
    return hasLog || world.ensemble.led.isEmpty
      ? nil : "replica: Mesos's log has none left without \(owner)"
  }

  private var removesAllMasters: Bool {
    act == .destroy || spec.nodes(.master).allSatisfy { wipingNodes.contains($0.name) }
  }
}
