import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport
import HeapModule

/// The complete state of a simulated world, which only ``SimulatedCluster`` changes.
package struct SimulatedWorld: Sendable {
  struct Network: Sendable {
    var definition: NetworkDefinition
    var isActive: Bool
  }

  struct Pool: Sendable {
    struct Volume: Sendable {
      var definition: VolumeDefinition
      /// The content, stored only if uploaded from memory, so that guests can read seed images.
      var content: [UInt8] = []
      /// Whether the node has since written to a copy of this volume on another hypervisor.
      var isOutdated = false
      var modified: Int64?
      /// The content of a data disk, or nil while it has no file system.
      var fileSystem: SimulatedFileSystem?

      var record: VolumeRecord {
        VolumeRecord(
          name: definition.name, capacity: definition.capacity, allocation: .mebibytes(1),
          modified: modified)
      }
    }

    var definition: PoolDefinition
    var hypervisor = ""
    var isActive: Bool
    var volumes: [String: Volume] = [:]
    /// Whether all pools with this name share one NFS directory. `volumes` is then this
    /// hypervisor's possibly stale view of it.
    var isShared = false
    var isFull = false
  }

  /// A libvirt domain. `definition` is nil if dcosforge did not define it.
  struct Domain: Hashable, Sendable {
    var record: DomainRecord
    var definition: DomainDefinition?

    /// The key of the system disk in `SimulatedWorld.machines`, if dcosforge defined the domain.
    var disk: String? {
      definition.map {
        SimulatedWorld.volume($0.diskVolume, in: $0.pool, on: record.hypervisor)
      }
    }
  }

  struct Domains: Sendable {
    private var byUUID: [String: Domain] = [:]
    private var names: [String: String] = [:]
    private var disks: [String: String] = [:]
    private var interfaces: [[DomainRecord.Interface]: Set<String>] = [:]

    subscript(uuid: String) -> Domain? {
      get { byUUID[uuid] }
      set {
        if let old = byUUID[uuid] {
          names[old.record.name] = nil
          interfaces[old.record.interfaces]?.remove(uuid)
          if let disk = old.disk, disks[disk] == uuid { disks[disk] = nil }
        }
        if let newValue {
          names[newValue.record.name] = uuid
          interfaces[newValue.record.interfaces, default: []].insert(uuid)
          if let disk = newValue.disk { disks[disk] = uuid }
        }
        byUUID[uuid] = newValue
      }
    }

    func named(_ name: String) -> Domain? { names[name].flatMap { byUUID[$0] } }

    func on(disk: String) -> Domain? { disks[disk].flatMap { byUUID[$0] } }

    func withInterfaces(of vm: DomainRecord) -> [DomainRecord] {
      interfaces[vm.interfaces, default: []].sorted().compactMap { byUUID[$0]?.record }
    }

    var values: some Collection<Domain> { byUUID.values }
  }

  struct Alarm: Comparable, Sendable {
    enum Kind: Sendable, Hashable {
      case listens, cloudInitEnds, clockSyncs, shutsDown
      case generationEnds, installationEnds, upgradeEnds, settles
      case registers, programEnds(OperatorProgram.Kind)
      /// Events that carry the moment of Exhibitor's start, so that a restart invalidates them.
      case zooKeeperStarts(Moment), exhibitorPolls(Moment)
      /// An attempt at a link, with the moment at which DC/OS started.
      case attempts(SimulatedStartup.Link, Moment)
      case promptTakesEffect(StartupPrompt)
      case election(round: Int), follows(round: Int), mesosElection(round: Int)
      case secondLeaderEnds, flaps(round: Int)
      case losesPower(NodeName), drainEnds(IPv4Address), deploysApp(NodeName)
      case launchesReplicas
    }

    var moment: Moment
    var kind: Kind
    /// The system disk of the node that scheduled the event. A boot after number `boot` cancels it.
    var disk: String?
    var boot = 0
    /// A sequence number that orders the events that are due at the same moment.
    var number = 0

    static func < (one: Alarm, other: Alarm) -> Bool {
      (one.moment, one.number) < (other.moment, other.number)
    }
  }

  package internal(set) var now = Moment(sinceStart: .zero)
  package internal(set) var trace: [WorldEvent] = []
  /// The number of changes that dcosforge has made on the hypervisors and nodes. Reads,
  /// connections, leases, and tasks that found nothing to do are not counted.
  package internal(set) var changes = 0
  package internal(set) var ensemble = SimulatedEnsemble()
  /// The faults that have not been triggered yet, and those that persist.
  package internal(set) var faults: [Fault]
  /// Whether any node may have ``SimulatedNode/outages``, which spares most runs the search.
  var hasUnitOutages = false
  /// The system disks of the nodes whose ``SimulatedNode/startup`` may have pending links.
  var startingDisks: Set<String> = []
  /// The milliseconds by which all nodes' clocks are ahead of the workstation's.
  package var clockOffset: Int64 = 0

  /// The moment at which the current simulation started.
  private(set) var beginning = Moment(sinceStart: .zero)
  private(set) var seed: UInt64
  var timings: SimulationTimings
  var host: HostFacts
  var marathon = SimulatedMarathon()
  var networks: [String: Network] = [:]
  /// The network bridges that exist on every hypervisor.
  var bridges: Set<String> = ["br0"]
  var pools: [String: Pool] = [:]
  /// The undefined pools whose directories remain, by path.
  var undefinedPools: [String: Pool] = [:]
  var domains = Domains()
  /// The domain definitions that migrations have left on their source hosts.
  var migrationLeftovers: [DomainRecord] = []
  /// The UUIDs of the domains whose console a client has open.
  var consoles: Set<String> = []
  /// The snapshots, by domain UUID.
  var snapshots: [String: [Snapshot]] = [:]
  /// The domain that was undefined most recently.
  var undefined: Domain?
  /// The leases, by UUID. In libvirt a lease is a domain, but the simulation stores them apart.
  var leases: [String: HeldLease] = [:]
  /// The guests, by the key of their system disk, in the form `pool/volume`.
  var machines: [String: SimulatedNode] = [:]
  private var disksByName: [NodeName: String] = [:]
  private var disksByAddress: [IPv4Address: String] = [:]
  var agenda = Heap<Alarm>()
  private var alarmCount = 0
  var draw: SeededGenerator
  var digest = TraceDigest()
  /// The number of the current run. Calls from earlier runs are refused.
  var run = 0
  package var isRunAlive = false
  /// The value of `changes` at which the run is killed. It includes the changes of earlier runs.
  var killAtChanges: Int?
  package var hypervisorCalls = 0
  /// The number of hypervisor calls, by operation.
  package internal(set) var calls: [String: Int] = [:]
  var uploads = 0
  package var volumesMade = 0
  var observers: [SimulatedCluster.Observer] = []
  var violation: String?
  /// The journal lines of all nodes, in chronological order.
  var journal: [JournalLine] = []
  /// The groups of ``VirtualClock`` sleepers to wake once the world's lock is released.
  var groupsToWake: [Int] = []

  /// The cache of script output, which every world that starts from this one shares.
  let cache: OutputCache

  init(
    seed: UInt64, faults: FaultPlan, host: HostFacts, timings: SimulationTimings,
    cache: OutputCache
  ) {
    self.cache = cache
    self.seed = seed
    self.faults = faults.faults
    self.host = host
    self.timings = timings
    draw = SeededGenerator(seed: seed, stream: "world")
    schedulePowerCuts(faults.faults)
  }

  /// Resets the trace, counters, faults and random generators, but keeps the hypervisors and nodes.
  mutating func begin(seed: UInt64, faults: FaultPlan) {
    self.seed = seed
    self.faults = faults.faults
    beginning = now
    trace = []
    digest = TraceDigest()
    observers = []
    hypervisorCalls = 0
    calls = [:]
    uploads = 0
    volumesMade = 0
    draw = SeededGenerator(seed: seed, stream: "world")
    for disk in machines.keys {
      machines[disk]?.draw = SeededGenerator(seed: seed, stream: disk)
      machines[disk]?.commandCount = 0
    }
    schedulePowerCuts(faults.faults)
  }

  mutating func schedulePowerCuts(_ faults: [Fault]) {
    for case .powersOff(let node, let time) in faults {
      let moment = max(now, beginning.advanced(by: time))
      enqueue(Alarm(moment: moment, kind: .losesPower(node)))
    }
  }

  // MARK: reading

  package var nodes: [SimulatedNode] {
    machines.values.filter { $0.exists }.sorted { ($0.name, $0.disk) < ($1.name, $1.disk) }
  }

  /// Returns the named node, or nil if its VM does not exist or has never booted.
  package func node(_ name: NodeName) -> SimulatedNode? {
    disksByName[name].flatMap { machines[$0] }
  }

  func disk(at address: IPv4Address) -> String? { disksByAddress[address] }

  func name(at address: IPv4Address) -> NodeName? {
    disk(at: address).flatMap { machines[$0]?.name }
  }

  // MARK: machines

  mutating func add(_ node: SimulatedNode) {
    machines[node.disk] = node
    disksByName[node.name] = node.disk
    if let address = node.address { disksByAddress[address] = node.disk }
  }

  /// Marks the node as nonexistent, but keeps the state on its disk.
  mutating func markNonexistent(_ disk: String) {
    guard let node = machines[disk] else { return }
    machines[disk]?.exists = false
    if disksByName[node.name] == disk { disksByName[node.name] = nil }
    if let address = node.address, disksByAddress[address] == disk { disksByAddress[address] = nil }
  }

  // MARK: events and scheduling

  mutating func emit(_ kind: WorldEvent.Kind) {
    let event = WorldEvent(moment: now, kind: kind)
    trace.append(event)
    journal += journalLines(event)
    digest.combine(event.description)
    recordServingReplicas()
    for observer in observers {
      if let text = observer(event, self), violation == nil {
        violation = "\(event): \(text)"
      }
    }
  }

  mutating func change(_ kind: WorldEvent.Kind) {
    changes += 1
    emit(kind)
    if let limit = killAtChanges, changes >= limit { killRun() }
  }

  mutating func killRun() {
    guard isRunAlive else { return }
    isRunAlive = false
    killAtChanges = nil
    emit(.runKilled(run))
  }

  /// Removes and returns the first matching fault, and records that it has occurred.
  mutating func triggerFault(where matches: (Fault) -> Bool) -> Fault? {
    guard let index = faults.firstIndex(where: matches) else { return nil }
    let fault = faults.remove(at: index)
    emit(.fault(fault))
    return fault
  }

  mutating func schedule(
    _ kind: Alarm.Kind, after delay: Duration, disk: String? = nil
  ) {
    let boot = disk.flatMap { machines[$0]?.boots } ?? 0
    enqueue(
      Alarm(moment: now.advanced(by: delay), kind: kind, disk: disk, boot: boot))
  }

  mutating func schedule(
    _ kind: Alarm.Kind, within range: ClosedRange<Duration>, disk: String? = nil
  ) {
    let delay = disk.map { machines[$0]?.draw.duration(in: range) ?? range.upperBound }
    schedule(kind, after: delay ?? draw.duration(in: range), disk: disk)
  }

  var nextMoment: Moment? { agenda.min?.moment }

  private mutating func enqueue(_ alarm: Alarm) {
    var alarm = alarm
    alarmCount += 1
    alarm.number = alarmCount
    agenda.insert(alarm)
  }

  mutating func advance(to moment: Moment) {
    while let alarm = agenda.min, alarm.moment <= moment {
      _ = agenda.popMin()
      now = max(now, alarm.moment)
      perform(alarm)
    }
    now = max(now, moment)
  }
}
