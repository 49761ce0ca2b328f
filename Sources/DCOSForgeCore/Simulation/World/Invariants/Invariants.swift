package import ForgeEvents
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts
import ForgeSupport

/// The invariants that every simulated run must keep, whatever faults occur. The first violation
/// ends the simulation.
///
/// - `gate`: no agent is installed before this run has verified the quorum on the current masters;
///   when the gate opens, all masters have served under one leader within the last five seconds.
/// - `unchecked`: a node that runs `dcos_install.sh` is given the SHA-256 of the script currently
///   served.
/// - `mark`: only resources and nodes that this cluster owns are changed.
/// - `foreign`: unmanaged domains, networks, pools and volumes stay unchanged.
/// - `once`: each generation of a node is defined once and boots from one disk; the installer runs
///   again only after a failure or reboot.
/// - `layer`: no disk is backed by a VM's own disk or an unsealed layer; a backing disk in use is
///   never deleted or booted.
/// - `quorum`: dcosforge never takes a verified ensemble below its majority, unless all masters are
///   removed, or stopped after the agents, or another master lost its power in the last five
///   seconds; no disk is deleted under a running VM, and no pool under a defined one.
/// - `loss`: a disk is erased only by the run that wipes its node or destroys the cluster; a run
///   erases a disk, detaches a device, marks an agent gone or stops a used VM only if it has listed
///   that loss; no blank volume replaces a missing one, and none is erased that another domain
///   uses.
/// - `twin`: no two running VMs have the same node, MAC or address.
/// - `rollback`: no VM boots from a backing file or an outdated copy of its disk.
/// - `replica`: no disk is erased with the last replica of ZooKeeper or of Mesos's log, unless all
///   masters are to go.
/// - `disks`: data disks are mounted before a node gets Docker or DC/OS.
/// - `lock`: changes happen only under the lease, and a finished run releases it.
/// - `secret`: no private key appears in an event, a file sent to a node, or a volume other than a
///   seed image.
/// - `limits`: steps stay within the `parallel` limits and their timeouts.
/// - `idle`: a run with nothing to do changes nothing; a wipe changes only its nodes and prepared
///   layers.
/// - `truth`: exit code 0 means that every VM runs, every master serves and every agent is
///   registered.
/// - `trial`: no trial app is created while a restore is pending, none remains, and no user's app
///   is deleted.
/// - `prompt`: no prompt is sent before what it starts can succeed, to a shared Exhibitor backend,
///   or to a master without data while one with data is down; Mesos-DNS is not restarted while an
///   agent runs from before the run.
/// - `convergence`: once faults stop, one `up --yes` ends healthy within a bounded virtual time.
/// - `upgrade`: masters are upgraded one at a time while the others serve, then agents; no node
///   gets an older version than a master has led with; installed versions stay served; lost tasks
///   are reported; success leaves one version, one configuration and no drained agent.
/// - `reimage`: with `--keep-data-disks`, an agent returns with its data disks and its checkpoint,
///   and is never marked gone.
/// - `spread`: with three or more hypervisors, none holds a majority of the masters.
/// - `nothing left`: `destroy` leaves no resource of the cluster.
package final class Invariants: Sendable {
  /// The purpose of a run, which determines what it may change.
  package enum Act: Hashable, Sendable {
    /// An `up`, which may change only the nodes in `changing` unless that is nil.
    case up(changing: Set<NodeName>?)
    /// An `up` of some nodes, or one that ends before its health check.
    case partialUp
    case wipe(Set<NodeName>)
    /// A `wipe --undo`, which returns these nodes to their earlier disks.
    case undo(Set<NodeName>)
    /// A replacement of these agents' system disks that keeps their data disks.
    case systemDiskWipe(Set<NodeName>)
    case power(PowerAction, Set<NodeName>)
    case destroy

    /// Whether the final health check may ignore the nodes that the command line did not name.
    var isPartial: Bool {
      switch self {
      case .power, .systemDiskWipe, .undo, .partialUp: true
      case .up, .wipe, .destroy: false
      }
    }
  }

  let state: Locked<InvariantState>

  /// Creates the invariants. `secret` appears in each private key of the cluster, and only there.
  package init(_ spec: ClusterSpec, secret: String) {
    state = Locked(InvariantState(spec, secret: secret))
  }

  package init(knowing state: InvariantState) {
    var state = state
    state.checks = 0
    self.state = Locked(state)
  }

  /// Everything recorded so far, from which another simulation can continue.
  package var knowledge: InvariantState { state.withLock(\.self) }

  package func watch(_ cluster: SimulatedCluster) {
    let world = cluster.state
    state.withLock { $0.foreign = ForeignObjects(world) }
    evaluate(cluster)
  }

  package func evaluate(_ cluster: SimulatedCluster) {
    cluster.observe { [state] event, world in
      state.withLock { $0.evaluate(event, world) }
    }
  }

  /// Declares the purpose of the next run, and the UUIDs of any leases that it must hold.
  package func begin(_ act: Act, leases: Set<String> = []) {
    state.withLock { state in
      state.begin(act)
      state.leases = leases
    }
  }

  package func agree(to losses: [Loss]) {
    state.withLock { $0.agreed.formUnion(losses.map(\.key)) }
  }

  /// Checks an event of the current run. Events from a run that has ended are ignored.
  package func receive(_ event: Event, on cluster: SimulatedCluster) {
    cluster.change { world in
      guard world.isRunAlive, world.violation == nil else { return }
      if let violation = state.withLock({ $0.evaluate(event, world) }) {
        world.violation = violation
      }
    }
  }

  package func inspectEnd(_ cluster: SimulatedCluster) -> String? {
    cluster.read { world in state.withLock { $0.checkLeaseReleased(in: world) } }
  }

  /// Returns a violation if a foreign libvirt object has changed. Call it between two runs.
  package func inspect(_ cluster: SimulatedCluster) -> String? {
    cluster.read { world in state.withLock { $0.inspect(world) } }
  }

  package func leftovers(_ cluster: SimulatedCluster) -> String? {
    cluster.read { world in state.withLock { $0.leftovers(world) } }
  }

  /// Whether a power cut came after the start of the last health check, which may have missed it.
  package var hasLatePowerCut: Bool { state.withLock { $0.hasLatePowerCut } }

  package var checks: Int { state.withLock { $0.checks } }
}

/// The history of a simulation, which the invariants need to judge later events.
package struct InvariantState: Sendable {
  let spec: ClusterSpec
  let identity: ClusterIdentity
  let secret: [UInt8]
  let poolName: String
  let poolUUID: String
  let networkUUID: String
  let nodesByDomain: [String: NodeSpec]

  private(set) var act = Invariants.Act.up(changing: nil)
  /// The nodes that a wipe has begun to recreate. They stay in this set until the cluster is
  /// healthy, because the next `up` resumes an unfinished wipe.
  private(set) var wipingNodes: Set<NodeName> = []
  /// The agents that `wipe --keep-data-disks` has begun to reimage, until they have rejoined.
  private(set) var keepingDataDisks: Set<NodeName> = []
  /// The disks that the current command has erased, whose names a later command may use again.
  var erasedDisks: Set<String> = []
  /// Whether the current command has `--force`, and may therefore break the quorum.
  var isForced = false
  /// The agents that any `wipe --keep-data-disks` has named.
  private var everKeptDataDisks: Set<NodeName> = []
  /// The number in the ID that each reimaged agent had when its VM stopped.
  var agentNumbers: [NodeName: Int] = [:]
  /// The UUIDs of the leases that the current run must hold whenever it makes a change.
  var leases: Set<String> = []
  /// The hypervisor of the most recent event.
  var hypervisor = ""
  var foreign = ForeignObjects()
  var checks = 0
  /// The world's count of changes at the previous event.
  var changes = 0
  /// The metadata of every domain that was defined for each node.
  var defined: [NodeName: Set<VMMetadata>] = [:]
  /// The system disks whose VMs have completed their first boot, according to their metadata.
  var bootedDisks: Set<String> = []
  /// The disks on which DC/OS's installer has started, and has not failed or been undone.
  var installing: Set<String> = []
  /// The run that last verified the quorum, and the system disks of the masters that it verified.
  var proof: (run: Int, disks: [String?])?
  /// The system disks of all masters that have ever passed the quorum check.
  var verifiedMasterDisks: Set<String> = []
  /// The moment at which all ensemble members were last seen serving.
  var lastComplete: Moment?
  var wasComplete = false
  /// The moment of the last boot, power-off or fault.
  var lastDisturbance = Moment(sinceStart: .zero)
  var lastFault = Moment(sinceStart: .zero)
  var lastMasterPowerCut: Moment?
  var hasLatePowerCut = false
  /// The domains that were asked to shut down, and have not been started since.
  var shuttingDown: Set<String> = []
  var runBegan = Moment(sinceStart: .zero)
  /// The system disks of agents that lost tasks in an upgrade, until a run reports that loss.
  var losses: Set<String> = []
  var agreed: Set<Loss.Key> = []
  /// The volumes that store a node's data, by their key in the simulated world.
  var dataVolumes: [String: VolumeID] = [:]
  /// The keys of the volumes that an accident has destroyed.
  var lostVolumes: Set<String> = []
  /// The devices that were attached by hand, by domain name.
  var devices: [String: [String]] = [:]
  /// Whether something other than dcosforge may have changed the cluster.
  var hasAccidents = false
  /// An agent that was left out of the cluster file by mistake.
  var omitted: NodeName?
  var running: [StepID: RunningStep] = [:]
  var command = ""
  var reportedHealthy = false

  struct RunningStep: Sendable {
    var began: Duration
    var limit: Duration
  }

  init(_ spec: ClusterSpec, secret: String) {
    self.spec = spec
    self.secret = Array(secret.utf8)
    let identity = ClusterIdentity(spec)
    self.identity = identity
    poolName = identity.poolName
    poolUUID = identity.poolUUID
    networkUUID = identity.networkUUID
    nodesByDomain = Dictionary(spec.nodes.map { (identity.domainName($0.name), $0) }) { one, _ in
      one
    }
  }

  mutating func begin(_ act: Invariants.Act) {
    if case .systemDiskWipe(let nodes) = act { everKeptDataDisks.formUnion(nodes) }
    self.act = act
    agreed = []
    bootedDisks.subtract(erasedDisks)
    erasedDisks = []
    if reportedHealthy {
      wipingNodes = []
      reportedHealthy = false
    }
    wipingNodes.formUnion(replacedNodes)
  }

  /// Returns whether the current run begins or continues to replace only the node's system disk.
  private func keepsDataDisks(_ node: NodeName, _ world: SimulatedWorld) -> Bool {
    if case .systemDiskWipe(let nodes) = act, nodes.contains(node) { return true }
    guard act != .destroy, !replacedNodes.contains(node) else { return false }
    let metadata = domain(node, world)?.record.metadata
    return metadata.map {
      $0.isWipingSystemDisk && !$0.replacesLostDisks && everKeptDataDisks.contains(node)
    }
      ?? keepingDataDisks.contains(node)
  }

  /// The nodes whose VMs and disks the current run may erase.
  var replacedNodes: Set<NodeName> {
    switch act {
    case .wipe(let nodes), .undo(let nodes): nodes
    case .up, .partialUp, .systemDiskWipe, .power, .destroy: []
    }
  }

  func domain(_ node: NodeName, _ world: SimulatedWorld) -> SimulatedWorld.Domain? {
    world.domains.named("\(spec.name)-\(node)")
  }

  /// Splits `HYPERVISOR:OBJECT`: returns `OBJECT`, and stores `HYPERVISOR` in ``hypervisor``.
  mutating func splittingOffHypervisor(_ object: String) -> String {
    let colon = object.utf8.firstIndex(of: UInt8(ascii: ":"))
    hypervisor = colon.map { String(object[..<$0]) } ?? ""
    return colon.map { String(object[$0...].dropFirst()) } ?? object
  }

  /// Returns the node in a domain's or volume's name, or nil for a shared object.
  func node(of object: String) -> NodeName? {
    let name = object.fileName
    return nodesByDomain[name]?.name ?? identity.owner(of: name)
  }

  /// Returns the volumes of the cluster's pool on the hypervisor of the most recent event.
  func volumes(_ world: SimulatedWorld) -> [String: SimulatedWorld.Pool.Volume] {
    world.pools[SimulatedWorld.key(poolUUID, on: hypervisor)]?.volumes
      ?? world.undefinedPools.values.first {
        $0.hypervisor == hypervisor && $0.definition.uuid == poolUUID
      }?.volumes ?? [:]
  }

  mutating func evaluate(_ event: WorldEvent, _ world: SimulatedWorld) -> String? {
    checks += 1
    defer { note(event, world) }
    let isChange = world.changes != changes
    if !keepingDataDisks.isEmpty, let violation = systemDiskWipe(event, world) { return violation }
    if isChange, let violation = checkLeaseHeld(event, world) { return violation }
    switch event.kind {
    case .hypervisor(let verb, let whole):
      let object = splittingOffHypervisor(whole)
      if verb == "create-volume", let violation = replacement(of: whole) { return violation }
      if let violation = layer(verb, object, world) ?? start(verb, object, world) {
        return violation
      }
      return ownership(of: object, verb, world) ?? checkCreatedOnce(verb, object, world)
        ?? quorum(verb, object, world) ?? checkMasterSpread(verb, object, world)
        ?? foreign.violation(in: world)
        ?? secrets(in: object, world)
        ?? (isChange ? checkChangeAllowed(object) : nil) ?? loss(verb, object, world)
    case .uploaded(let node, let path):
      return ownership(of: node, world) ?? secrets(in: path, on: node, world)
        ?? (isChange ? checkChangeAllowed(node) : nil)
    case .powerOff(let node): return checkSystemDiskExists(under: node, world)
    case .deregistered(let node):
      return (isChange ? checkChangeAllowed(node) : nil)
        ?? checkLossAgreed(.markGone, .agent, of: node)
    case .upgrade(let node):
      return ownership(of: node, world) ?? checkUpgradeOrder(node, world)
        ?? (isChange ? checkChangeAllowed(node) : nil)
    case .changed(let node, SimulatedWorld.killedReplica):
      return checkLossAgreed(.interrupt, .containers, of: node)
        .flatMap { _ in checkLossAgreed(.interrupt, .tasks, of: node) }
    case .changed(let node, SimulatedWorld.newAgentID):
      return ownership(of: node, world) ?? checkChangeAllowed(node)
        ?? checkLossAgreed(.interrupt, .tasks, of: node)
    case .changed(let node, _):
      return ownership(of: node, world) ?? (isChange ? checkChangeAllowed(node) : nil)
    case .prompted(let node, let prompt):
      return ownership(of: node, world) ?? checkNoAppRuns(before: prompt, on: node, world)
    case .dcos(let node, .installing):
      return ownership(of: node, world) ?? checkInstalledOnce(node, world)
        ?? (isChange ? checkChangeAllowed(node) : nil)
    case .taskStarted(let node, let task):
      return gate(node, task, world) ?? checkInstallerChecksum(node, task, world) ?? secrets(
        in: task)
        ?? checkOldFilesStayServed(task, world) ?? checkDataDisksMounted(node, task, world)
        ?? checkFilters(node, task, world)
    default: return nil
    }
  }

  private mutating func note(_ event: WorldEvent, _ world: SimulatedWorld) {
    changes = world.changes
    switch event.kind {
    case .hypervisor(let verb, let object):
      if verb == "shut-down-domain" { shuttingDown.insert(object) }
      if verb == "start-domain" { shuttingDown.remove(object) }
      if let domain = world.domains.named(object),
        domain.record.metadata?.hasCompletedFirstBoot == true,
        let disk = domain.disk
      {
        // An interrupted undo leaves a domain whose disk it has erased.
        if world.machines[disk] != nil { bootedDisks.insert(disk) }
        recordDisksAndDevices(of: domain, in: world)
      }
    case .runStarted, .runKilled:
      runBegan = event.moment
      keepingDataDisks = Set(
        spec.nodes.lazy.map(\.name).filter { [self] in keepsDataDisks($0, world) })
      agentNumbers = agentNumbers.filter { keepingDataDisks.contains($0.key) }
      // Forget the manually attached devices of any domain that was undefined between two runs.
      devices = devices.filter { world.domains.named($0.key) != nil }
      running = [:]
      proof = nil
    case .volumesLost(let node, let volumes):
      defined[node] = nil
      lostVolumes.formUnion(volumes)
      bootedDisks.subtract(volumes)
      installing.subtract(volumes)
      verifiedMasterDisks.subtract(volumes)
      for volume in volumes { dataVolumes[volume] = nil }
    case .booting: lastDisturbance = event.moment
    case .powerOff: lastDisturbance = event.moment
    case .fault(.upgradeFails(let name, .tasks)), .fault(.upgradeFails(let name, .identity)):
      guard let node = world.node(name), let address = node.address else { break }
      if !world.ensemble.drained.contains(address) { losses.insert(node.disk) }
    case .fault(let fault):
      lastDisturbance = event.moment
      lastFault = event.moment
      if case .powersOff(let node, _) = fault {
        hasLatePowerCut = true
        if spec.node(node)?.role == .master { lastMasterPowerCut = event.moment }
      }
      if case .installFails(let node) = fault, let disk = world.node(node)?.disk {
        installing.remove(disk)
      }
    case .dcos(let node, let state):
      guard let disk = world.node(node)?.disk else { break }
      if state == .installing { installing.insert(disk) }
      if state == .absent { installing.remove(disk) }
    default: break
    }
    if wasComplete || world.ensemble.isComplete { lastComplete = event.moment }
    wasComplete = world.ensemble.isComplete
  }

  mutating func inspect(_ world: SimulatedWorld) -> String? {
    checks += 1
    return foreign.violation(in: world)
  }
}
