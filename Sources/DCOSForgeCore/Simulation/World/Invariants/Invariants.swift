package import ForgeEvents
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts
import ForgeSupport

/// The invariants that every run on a simulated world keeps, whatever goes wrong there;
/// docs/testing.md says each and the event at which it is checked.
///
/// Watches a world and the events of the runs on it. The first violation is the world's violation:
/// it ends the simulation that is under way.
package final class Invariants: Sendable {
  /// What a run is there to do, which decides what it may change.
  package enum Act: Hashable, Sendable {
    /// Bringing the cluster up; on these nodes only, unless that is nil.
    case up(changing: Set<NodeName>?)
    /// Making these nodes again.
    case wipe(Set<NodeName>)
    /// Replacing the system disks of these agents.
    case reimage(Set<NodeName>)
    /// Stopping, starting or restarting these nodes.
    case power(PowerAction, Set<NodeName>)
    case destroy

    /// Whether the run leaves other nodes out of its health check.
    var isPartial: Bool {
      switch self {
      case .power, .reimage: true
      case .up, .wipe, .destroy: false
      }
    }
  }

  private let state: Locked<InvariantState>

  /// Makes the invariants for a cluster; `secret` stands in every private key of it and nowhere
  /// else.
  package init(_ spec: ClusterSpec, secret: String) {
    state = Locked(InvariantState(spec, secret: secret))
  }

  /// Makes the invariants with what is known of a cluster already.
  package init(knowing state: InvariantState) {
    var state = state
    state.checks = 0
    self.state = Locked(state)
  }

  /// What is known of the simulation run so far.
  package var knowledge: InvariantState { state.withLock(\.self) }

  /// Watches a world from now on; what stands there already is foreign.
  package func watch(_ cluster: SimulatedCluster) {
    let world = cluster.state
    state.withLock { $0.foreign = ForeignObjects(world) }
    evaluate(cluster)
  }

  /// Evaluates what happens in a world from now on.
  package func evaluate(_ cluster: SimulatedCluster) {
    cluster.observe { [state] event, world in
      state.withLock { $0.evaluate(event, world) }
    }
  }

  /// Says what the coming run is there to do, and the UUIDs of the leases that it takes; none for a
  /// run that needs none.
  package func begin(_ act: Act, leases: Set<String> = []) {
    state.withLock { state in
      state.begin(act)
      state.leases = leases
    }
  }

  /// Says what the operator was shown in this run, and has agreed to.
  package func agree(to losses: [Loss]) {
    state.withLock { $0.agreed.formUnion(losses.map(\.key)) }
  }

  /// Says what has just happened to the world by accident; nil once that is put right.
  package func note(_ accident: Accident?, on cluster: SimulatedCluster) {
    cluster.read { world in
      state.withLock { state in
        state.accident = accident
        state.forgetOutdatedVolumes(in: world)
        for domain in world.domains.values { state.noteHoldings(of: domain) }
      }
    }
  }

  /// Evaluates an event of the run that is under way; events of a run that is over are nobody's.
  package func receive(_ event: Event, on cluster: SimulatedCluster) {
    cluster.change { world in
      guard world.isRunAlive, world.violation == nil else { return }
      if let violation = state.withLock({ $0.evaluate(event, world) }) {
        world.violation = violation
      }
    }
  }

  /// What is wrong after a run that was not killed; nil when nothing is.
  package func inspectEnd(_ cluster: SimulatedCluster) -> String? {
    cluster.read { world in state.withLock { $0.leaseLeft(in: world) } }
  }

  /// What is wrong between two runs; nil when nothing is.
  package func inspect(_ cluster: SimulatedCluster) -> String? {
    cluster.read { world in state.withLock { $0.inspect(world) } }
  }

  /// What is left of the cluster on the hypervisor; nil when nothing is.
  package func leftovers(_ cluster: SimulatedCluster) -> String? {
    cluster.read { world in state.withLock { $0.leftovers(world) } }
  }

  /// Whether a planned power cut followed the start of the last health check, which may miss it.
  package var hasLatePowerCut: Bool { state.withLock { $0.hasLatePowerCut } }

  /// How many checks were made.
  package var checks: Int { state.withLock { $0.checks } }
}

/// What the invariants know of a simulation run so far.
package struct InvariantState: Sendable {
  let spec: ClusterSpec
  let identity: ClusterIdentity
  let secret: [UInt8]
  let poolName: String
  let poolUUID: String
  let networkUUID: String
  /// The nodes by the names of their domains.
  let nodesByDomain: [String: NodeSpec]

  private(set) var act = Invariants.Act.up(changing: nil)
  /// The nodes that a wipe set out to make again, until the cluster is healthy: the next `up` goes
  /// on with it.
  private(set) var going: Set<NodeName> = []
  /// The same for a reimage that keeps the data disks.
  private(set) var reimaging: Set<NodeName> = []
  /// The IDs that those agents had when their VMs stopped.
  var agentNumbers: [NodeName: Int] = [:]
  /// The leases that the run must hold for what it changes.
  var leases: Set<String> = []
  /// The hypervisor that the last event was about.
  var hypervisor = ""
  var foreign = ForeignObjects()
  var checks = 0
  /// How many changes the world counted at the last event.
  var changes = 0
  /// The marks of all domains that were defined, by node.
  var defined: [NodeName: Set<VMMetadata>] = [:]
  /// The disks whose machines are marked as having answered.
  var answered: Set<String> = []
  /// The disks on which DC/OS's installer started and has not been undone.
  var installing: Set<String> = []
  /// The run whose gate opened, and the disks of the masters that it proved.
  var proof: (run: Int, disks: [String?])?
  /// The disks of the masters that a gate has ever opened over.
  var proved: Set<String> = []
  /// When the ensemble was complete last.
  var lastComplete: Moment?
  var wasComplete = false
  /// When something last happened to a machine that was not our doing.
  var lastDisturbance = Moment(sinceStart: .zero)
  /// When a planned fault last struck.
  var lastFault = Moment(sinceStart: .zero)
  var lastMasterPowerCut: Moment?
  var hasLatePowerCut = false
  /// The domains that were asked to shut down and have not been started since.
  var shuttingDown: Set<String> = []
  var runBegan = Moment(sinceStart: .zero)
  /// The disks of agents that lost tasks in an upgrade, until a run says so.
  var losses: Set<String> = []
  /// The losses that the run has shown.
  var agreed: Set<Loss.Key> = []
  /// The volumes that hold a node's data, by their keys in the world.
  var dataVolumes: [String: VolumeID] = [:]
  /// Those that an accident has taken.
  var lostVolumes: Set<String> = []
  /// The devices that were attached by hand, by the name of their domain.
  var devices: [String: [String]] = [:]
  /// What has happened to the world, and is not put right yet.
  var accident: Accident?
  /// The agent that the cluster file lacks by accident.
  var omitted: NodeName? { if case .missingLine(let node) = accident { node } else { nil } }
  var running: [StepID: StepUnderWay] = [:]
  var command = ""
  /// Whether the run has reported that every component is well.
  var reportedHealthy = false

  struct StepUnderWay: Sendable {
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
    if reportedHealthy, !self.act.isPartial {
      reimaging = []
      agentNumbers = [:]
    }
    if case .reimage(let nodes) = act { reimaging.formUnion(nodes) }
    if case .wipe(let nodes) = act { reimaging.subtract(nodes) }
    self.act = act
    agreed = []
    if reportedHealthy {
      going = []
      reportedHealthy = false
    }
    if case .wipe(let nodes) = act { going.formUnion(nodes) }
  }

  /// A node's domain in the world, by its name: whether it is ours is another question.
  func domain(_ node: NodeName, _ world: SimulatedWorld) -> SimulatedWorld.Domain? {
    world.domains.named("\(spec.name)-\(node)")
  }

  /// An object without its hypervisor, which is remembered.
  mutating func parted(_ object: String) -> String {
    let colon = object.utf8.firstIndex(of: UInt8(ascii: ":"))
    hypervisor = colon.map { String(object[..<$0]) } ?? ""
    return colon.map { String(object[$0...].dropFirst()) } ?? object
  }

  /// The node that a domain or a volume is for, by its name; nil for what all share.
  func node(of object: String) -> NodeName? {
    let name = object.split(separator: "/").last.map(String.init) ?? object
    return nodesByDomain[name]?.name ?? identity.owner(of: name)
  }

  /// What is in the cluster's pool on the hypervisor that the last event was about.
  func volumes(_ world: SimulatedWorld) -> [String: SimulatedWorld.Pool.Volume] {
    world.pools[SimulatedWorld.key(poolUUID, on: hypervisor)]?.volumes
      ?? world.undefinedPools.values.first {
        $0.hypervisor == hypervisor && $0.definition.uuid == poolUUID
      }?.volumes ?? [:]
  }

  /// The invariant that a world's event breaks, in words.
  mutating func evaluate(_ event: WorldEvent, _ world: SimulatedWorld) -> String? {
    checks += 1
    defer { note(event, world) }
    let isChange = world.changes != changes
    if !reimaging.isEmpty, let violation = reimage(event, world) { return violation }
    if isChange, let violation = unlocked(event, world) { return violation }
    switch event.kind {
    case .hypervisor(let verb, let whole):
      let object = parted(whole)
      if verb == "create-volume", let violation = replacement(of: whole) { return violation }
      if let violation = layer(verb, object, world) ?? start(verb, object, world) {
        return violation
      }
      return ownership(of: object, verb, world) ?? once(verb, object, world)
        ?? quorum(verb, object, world) ?? spread(verb, object, world)
        ?? foreign.violation(in: world)
        ?? secrets(in: object, world)
        ?? (isChange ? idle(object) : nil) ?? loss(verb, object, world)
    case .uploaded(let node, let path):
      return ownership(of: node, world) ?? secrets(in: path, on: node, world)
        ?? (isChange ? idle(node) : nil)
    case .powerOff(let node): return diskGone(under: node, world)
    case .deregistered(let node):
      return (isChange ? idle(node) : nil) ?? unagreed(.markGone, .agent, of: node)
    case .upgrade(let node):
      return ownership(of: node, world) ?? upgradeOrder(node, world)
        ?? (isChange ? idle(node) : nil)
    case .changed(let node, SimulatedWorld.newAgentID):
      return ownership(of: node, world) ?? idle(node) ?? unagreed(.interrupt, .tasks, of: node)
    case .changed(let node, _):
      return ownership(of: node, world) ?? (isChange ? idle(node) : nil)
    case .dcos(let node, .installing):
      return ownership(of: node, world) ?? installedOnce(node, world)
        ?? (isChange ? idle(node) : nil)
    case .taskStarted(let node, let task):
      return gate(node, task, world) ?? unchecked(node, task, world) ?? secrets(in: task)
        ?? oldFiles(task, world) ?? unmounted(node, task, world)
    default: return nil
    }
  }

  /// Keeps what later events are evaluated by.
  private mutating func note(_ event: WorldEvent, _ world: SimulatedWorld) {
    changes = world.changes
    switch event.kind {
    case .hypervisor(let verb, let object):
      if verb == "shut-down-domain" { shuttingDown.insert(object) }
      if verb == "start-domain" { shuttingDown.remove(object) }
      if let domain = world.domains.named(object), domain.record.metadata?.hasAnswered == true,
        let disk = domain.disk
      {
        answered.insert(disk)
        noteHoldings(of: domain)
      }
    case .runStarted, .runKilled:
      runBegan = event.moment
      // A domain that was undefined between two runs took its devices along.
      devices = devices.filter { world.domains.named($0.key) != nil }
      running = [:]
      proof = nil
    case .volumesLost(let node, let volumes):
      defined[node] = nil
      lostVolumes.formUnion(volumes)
      answered.subtract(volumes)
      installing.subtract(volumes)
      proved.subtract(volumes)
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

  /// What is wrong between two runs.
  mutating func inspect(_ world: SimulatedWorld) -> String? {
    checks += 1
    return foreign.violation(in: world)
  }
}
