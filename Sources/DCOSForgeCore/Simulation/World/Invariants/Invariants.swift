package import ForgeEvents
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts
import ForgeSupport

/// This class checks the invariants that every run in a simulated world must keep, whatever faults
/// occur. It observes the world and the events of each run, and the first violation ends the
/// simulation. `docs/testing.md` lists each invariant and the event at which it is checked.
package final class Invariants: Sendable {
  /// An act is the purpose of a run, which determines what the run may change.
  package enum Act: Hashable, Sendable {
    /// The run brings the cluster up. If `changing` is not nil, it may change only those nodes.
    case up(changing: Set<NodeName>?)
    /// The run is an `up` of some nodes, or one that ends before its health check.
    case partialUp
    /// The run wipes and recreates these nodes.
    case wipe(Set<NodeName>)
    /// The run returns these nodes to their earlier disks.
    case undo(Set<NodeName>)
    /// The run gives these agents new system disks, and keeps their data disks.
    case reimage(Set<NodeName>)
    /// The run stops, starts or restarts these nodes.
    case power(PowerAction, Set<NodeName>)
    case destroy

    /// This is true if the run's final health check may ignore the nodes that the operator did not
    /// name on the command line.
    var isPartial: Bool {
      switch self {
      case .power, .reimage, .undo, .partialUp: true
      case .up, .wipe, .destroy: false
      }
    }
  }

  private let state: Locked<InvariantState>

  /// Creates the invariants for a cluster. `secret` is a marker that appears in each of the
  /// cluster's private keys and nowhere else.
  package init(_ spec: ClusterSpec, secret: String) {
    state = Locked(InvariantState(spec, secret: secret))
  }

  /// Creates the invariants from the state that an earlier simulation of the cluster has recorded.
  package init(knowing state: InvariantState) {
    var state = state
    state.checks = 0
    self.state = Locked(state)
  }

  /// This is everything that the invariants have recorded about the simulation so far, from which
  /// another simulation can continue.
  package var knowledge: InvariantState { state.withLock(\.self) }

  /// Records that the libvirt objects which already exist do not belong to the cluster and must not
  /// change. Then starts checking the simulated world's events against the invariants.
  package func watch(_ cluster: SimulatedCluster) {
    let world = cluster.state
    state.withLock { $0.foreign = ForeignObjects(world) }
    evaluate(cluster)
  }

  /// Starts checking every later event of the simulated world against the invariants.
  package func evaluate(_ cluster: SimulatedCluster) {
    cluster.observe { [state] event, world in
      state.withLock { $0.evaluate(event, world) }
    }
  }

  /// Declares the purpose of the next run, and the UUIDs of the leases that it must hold. `leases`
  /// is empty for a run that needs none.
  package func begin(_ act: Act, leases: Set<String> = []) {
    state.withLock { state in
      state.begin(act)
      state.leases = leases
    }
  }

  /// Records the losses that the operator was shown and has agreed to in the current run.
  package func agree(to losses: [Loss]) {
    state.withLock { $0.agreed.formUnion(losses.map(\.key)) }
  }

  /// Records a simulated operator or host mistake that has just been applied to the world. Pass nil
  /// once the mistake is corrected.
  package func note(_ accident: Accident?, isForced: Bool = false, on cluster: SimulatedCluster) {
    cluster.read { world in
      state.withLock { state in
        state.accident = accident
        state.isForced = isForced
        state.forgetOutdatedVolumes(in: world)
        for domain in world.domains.values { state.recordDisksAndDevices(of: domain, in: world) }
      }
    }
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

  /// Returns a violation if a run that was not killed has left a lease behind.
  package func inspectEnd(_ cluster: SimulatedCluster) -> String? {
    cluster.read { world in state.withLock { $0.checkLeaseReleased(in: world) } }
  }

  /// Returns a violation if a libvirt object that does not belong to the cluster has changed. Call
  /// it between two runs.
  package func inspect(_ cluster: SimulatedCluster) -> String? {
    cluster.read { world in state.withLock { $0.inspect(world) } }
  }

  /// Returns a violation if any libvirt object of the cluster remains on the hypervisors, or if an
  /// object that does not belong to the cluster has changed.
  package func leftovers(_ cluster: SimulatedCluster) -> String? {
    cluster.read { world in state.withLock { $0.leftovers(world) } }
  }

  /// This is true if an injected power cut happened after the last health check started, so that
  /// the check may have missed the outage.
  package var hasLatePowerCut: Bool { state.withLock { $0.hasLatePowerCut } }

  package var checks: Int { state.withLock { $0.checks } }
}

/// Records what has happened in a simulation so far, which the invariants need to judge later
/// events.
package struct InvariantState: Sendable {
  let spec: ClusterSpec
  let identity: ClusterIdentity
  let secret: [UInt8]
  let poolName: String
  let poolUUID: String
  let networkUUID: String
  let nodesByDomain: [String: NodeSpec]

  private(set) var act = Invariants.Act.up(changing: nil)
  /// A wipe has begun to recreate these nodes. They stay in the set until the cluster is healthy,
  /// because the next `up` resumes an unfinished wipe.
  private(set) var wipingNodes: Set<NodeName> = []
  /// `wipe --keep-data-disks` has begun to replace the system disks of these agents. They stay in
  /// the set until they have rejoined.
  private(set) var reimaging: Set<NodeName> = []
  /// The disks that the current command has erased, whose names a later command may use again.
  var erasedDisks: Set<String> = []
  /// Whether the current command has `--force`, and may therefore break the quorum.
  var isForced = false
  /// The agents that any `wipe --keep-data-disks` has named.
  private var everReimaged: Set<NodeName> = []
  /// For each agent whose system disk is being replaced, this is the number in the Mesos agent ID
  /// that it had when its VM stopped.
  var agentNumbers: [NodeName: Int] = [:]
  /// The current run must hold the leases with these UUIDs whenever it makes a change.
  var leases: Set<String> = []
  /// The most recent event concerned the hypervisor with this name.
  var hypervisor = ""
  var foreign = ForeignObjects()
  var checks = 0
  /// This is the number of changes that had been made to the simulated world when the previous
  /// event occurred.
  var changes = 0
  /// This records the metadata of every domain that was defined for each node.
  var defined: [NodeName: Set<VMMetadata>] = [:]
  /// These are the system disks whose VMs have responded after booting, according to the VMs'
  /// metadata.
  var bootedDisks: Set<String> = []
  /// DC/OS's installer has started on these disks, and has not failed or been undone.
  var installing: Set<String> = []
  /// This records the run that last verified the quorum, and the system disks of the masters that
  /// it verified.
  var proof: (run: Int, disks: [String?])?
  /// These are the system disks of all masters that have ever passed dcosforge's quorum check.
  var verifiedMasterDisks: Set<String> = []
  /// At this moment, all ensemble members were last seen serving.
  var lastComplete: Moment?
  var wasComplete = false
  /// At this moment, a VM last booted or powered off, or a fault last occurred.
  var lastDisturbance = Moment(sinceStart: .zero)
  var lastFault = Moment(sinceStart: .zero)
  var lastMasterPowerCut: Moment?
  var hasLatePowerCut = false
  /// These domains were asked to shut down, and have not been started since.
  var shuttingDown: Set<String> = []
  var runBegan = Moment(sinceStart: .zero)
  /// These are the system disks of agents that lost tasks during an upgrade, for as long as no run
  /// has reported that loss.
  var losses: Set<String> = []
  /// The operator has agreed to these data losses and service interruptions in the current run.
  var agreed: Set<Loss.Key> = []
  /// This contains each volume that stores a node's data, indexed by the string that identifies the
  /// volume in the simulated world.
  var dataVolumes: [String: VolumeID] = [:]
  /// These strings identify the simulated volumes that an injected accident has destroyed.
  var lostVolumes: Set<String> = []
  /// This maps each domain's name to the devices that were attached to it by hand.
  var devices: [String: [String]] = [:]
  /// This is the simulated operator or host mistake that has happened and has not been corrected
  /// yet.
  var accident: Accident?
  /// This agent was accidentally left out of the cluster file.
  var omitted: NodeName? { if case .missingLine(let node) = accident { node } else { nil } }
  var running: [StepID: RunningStep] = [:]
  var command = ""
  /// This is true if the run has reported the cluster as healthy.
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
    if case .reimage(let nodes) = act { everReimaged.formUnion(nodes) }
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
  private func isReimaged(_ node: NodeName, _ world: SimulatedWorld) -> Bool {
    if case .reimage(let nodes) = act, nodes.contains(node) { return true }
    guard act != .destroy, !replacedNodes.contains(node) else { return false }
    let metadata = domain(node, world)?.record.metadata
    return metadata.map {
      $0.isReimaging && !$0.pending.contains(.newDisks) && everReimaged.contains(node)
    }
      ?? reimaging.contains(node)
  }

  /// The nodes whose VMs and disks the current run may erase.
  var replacedNodes: Set<NodeName> {
    switch act {
    case .wipe(let nodes), .undo(let nodes): nodes
    case .up, .partialUp, .reimage, .power, .destroy: []
    }
  }

  /// Returns the domain that has the node's domain name, even if the cluster does not own it.
  func domain(_ node: NodeName, _ world: SimulatedWorld) -> SimulatedWorld.Domain? {
    world.domains.named("\(spec.name)-\(node)")
  }

  /// Splits a name of the form `HYPERVISOR:OBJECT`, stores the first part in ``hypervisor``, and
  /// returns the second.
  mutating func splittingOffHypervisor(_ object: String) -> String {
    let colon = object.utf8.firstIndex(of: UInt8(ascii: ":"))
    hypervisor = colon.map { String(object[..<$0]) } ?? ""
    return colon.map { String(object[$0...].dropFirst()) } ?? object
  }

  /// Returns the node that a domain or volume belongs to according to its name, or nil for a shared
  /// object.
  func node(of object: String) -> NodeName? {
    let name = object.split(separator: "/").last.map(String.init) ?? object
    return nodesByDomain[name]?.name ?? identity.owner(of: name)
  }

  /// Returns the volumes of the cluster's pool on the hypervisor of the most recent event.
  func volumes(_ world: SimulatedWorld) -> [String: SimulatedWorld.Pool.Volume] {
    world.pools[SimulatedWorld.key(poolUUID, on: hypervisor)]?.volumes
      ?? world.undefinedPools.values.first {
        $0.hypervisor == hypervisor && $0.definition.uuid == poolUUID
      }?.volumes ?? [:]
  }

  /// Returns a description of the invariant that this event of the world violates, or nil if there
  /// is none.
  mutating func evaluate(_ event: WorldEvent, _ world: SimulatedWorld) -> String? {
    checks += 1
    defer { note(event, world) }
    let isChange = world.changes != changes
    if !reimaging.isEmpty, let violation = reimage(event, world) { return violation }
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
    case .changed(let node, SimulatedWorld.newAgentID):
      return ownership(of: node, world) ?? checkChangeAllowed(node)
        ?? checkLossAgreed(.interrupt, .tasks, of: node)
    case .changed(let node, _):
      return ownership(of: node, world) ?? (isChange ? checkChangeAllowed(node) : nil)
    case .dcos(let node, .installing):
      return ownership(of: node, world) ?? checkInstalledOnce(node, world)
        ?? (isChange ? checkChangeAllowed(node) : nil)
    case .taskStarted(let node, let task):
      return gate(node, task, world) ?? checkInstallerChecksum(node, task, world) ?? secrets(
        in: task)
        ?? checkOldFilesStayServed(task, world) ?? checkDataDisksMounted(node, task, world)
    default: return nil
    }
  }

  /// Records what this event changed in the simulated world, so that the invariants can judge later
  /// events.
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
        bootedDisks.insert(disk)
        recordDisksAndDevices(of: domain, in: world)
      }
    case .runStarted, .runKilled:
      runBegan = event.moment
      reimaging = Set(spec.nodes.lazy.map(\.name).filter { [self] in isReimaged($0, world) })
      agentNumbers = agentNumbers.filter { reimaging.contains($0.key) }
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

  /// Returns a violation if a libvirt object that does not belong to the cluster has changed.
  mutating func inspect(_ world: SimulatedWorld) -> String? {
    checks += 1
    return foreign.violation(in: world)
  }
}
