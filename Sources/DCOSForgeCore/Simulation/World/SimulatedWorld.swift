package import ForgeModel
import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// The whole state of a simulated world: a value that only ``SimulatedCluster`` changes.
///
/// Observers and tests read it. Everything that takes time is an alarm on its agenda.
package struct SimulatedWorld: Sendable {
  /// A libvirt network.
  struct Network: Sendable {
    var definition: NetworkDefinition
    var isActive: Bool
  }

  /// A storage pool.
  struct Pool: Sendable {
    struct Volume: Sendable {
      var definition: VolumeDefinition
      /// The content, kept where it was sent from memory: seeds are read by the guest.
      var content: [UInt8] = []
      /// Whether the node has since written to a copy of it on another hypervisor.
      var isOutdated = false
      var modified: Int64?
      /// Of a data disk; nil while it is blank.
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
    /// Whether the pools of its name are one directory, of which `volumes` is a stale NFS cache.
    var isShared = false
    var isFull = false
  }

  /// A domain; a foreign one has no definition.
  struct Domain: Hashable, Sendable {
    var record: DomainRecord
    var definition: DomainDefinition?

    /// The key of its system disk among the machines; nil for a foreign one.
    var disk: String? {
      definition.map {
        SimulatedWorld.volume($0.diskVolume, in: $0.pool, on: record.hypervisor)
      }
    }
  }

  /// All domains, by UUID, name, system disk and interfaces.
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

  /// Something that will happen by itself.
  struct Alarm: Comparable, Sendable {
    enum Kind: Sendable, Hashable {
      case listens, cloudInitEnds, clockSyncs, shutsDown
      case generationEnds, installationEnds, upgradeEnds, settles
      case registers
      /// For the Exhibitor that started at that moment; a restart voids them.
      case zooKeeperStarts(Moment), exhibitorPolls(Moment)
      case election(round: Int), follows(round: Int), mesosElection(round: Int)
      case secondLeaderEnds, flaps(round: Int)
      case losesPower(NodeName), drainEnds(IPv4Address)
    }

    var moment: Moment
    var kind: Kind
    /// The disk of the node it is for, and the boot it belongs to; a later boot voids it.
    var disk: String?
    var boot = 0
    /// Of those at one moment, the one that was set first comes first.
    var number = 0

    static func < (one: Alarm, other: Alarm) -> Bool {
      (one.moment, one.number) < (other.moment, other.number)
    }
  }

  /// The virtual time.
  package internal(set) var now = Moment(sinceStart: .zero)
  /// What happened so far.
  package internal(set) var trace: [WorldEvent] = []
  /// How many changes dcosforge has made: on the hypervisor, and inside nodes.
  ///
  /// Reading, connecting, tasks that found nothing to do, and leases do not count.
  package internal(set) var changes = 0
  /// ZooKeeper, Exhibitor and Mesos.
  package internal(set) var ensemble = SimulatedEnsemble()
  /// The faults that have not happened yet, or that last.
  package internal(set) var faults: [Fault]
  /// How far the clocks of all nodes are ahead of the workstation's, in milliseconds.
  package var clockOffset: Int64 = 0

  /// When the simulation run began that is under way.
  private(set) var beginning = Moment(sinceStart: .zero)
  private(set) var seed: UInt64
  var timings: SimulationTimings
  var host: HostFacts
  var marathon = SimulatedMarathon()
  var networks: [String: Network] = [:]
  /// The bridges that every host has.
  var bridges: Set<String> = ["br0"]
  var pools: [String: Pool] = [:]
  /// The pools of which only the directory is left, by its path.
  var undefinedPools: [String: Pool] = [:]
  var domains = Domains()
  /// The definitions that migrations have left on their source hosts.
  var leftBehind: [DomainRecord] = []
  /// The domains whose console somebody has.
  var consoles: Set<String> = []
  /// The snapshots of domains, by UUID.
  var snapshots: [String: [Snapshot]] = [:]
  /// The domain that was undefined last.
  var undefined: Domain?
  /// Leases by UUID; they are domains of their own kind.
  var leases: [String: HeldLease] = [:]
  /// The insides of machines, by the disk that holds them: `pool/volume`.
  var machines: [String: SimulatedNode] = [:]
  /// The disks of the machines that exist, by name and by address.
  private var disksByName: [NodeName: String] = [:]
  private var disksByAddress: [IPv4Address: String] = [:]
  /// What will happen.
  private var agenda = Heap<Alarm>()
  private var alarmCount = 0
  var draw: SeededGenerator
  var digest = TraceDigest()
  /// The run of dcosforge that may act; calls of earlier ones are refused.
  var run = 0
  package var isRunAlive = false
  /// The run is killed as soon as so many changes have been made.
  var killAtChanges: Int?
  package var hypervisorCalls = 0
  /// The same by libvirt's verb.
  package internal(set) var calls: [String: Int] = [:]
  var uploads = 0
  package var volumesMade = 0
  var observers: [SimulatedCluster.Observer] = []
  var violation: String?
  /// What units wrote, on all nodes, in the order of time.
  var journal: [JournalLine] = []
  /// Groups of sleepers to wake once the world is released.
  var wakes: [Int] = []

  /// What nodes printed; worlds that begin with this one share it.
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

  /// Begins another simulation run with the world as it is: times, order and faults are those of
  /// its own seed.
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

  /// Puts the planned losses of power on the agenda.
  mutating func schedulePowerCuts(_ faults: [Fault]) {
    for case .powersOff(let node, let time) in faults {
      let moment = max(now, beginning.advanced(by: time))
      remember(Alarm(moment: moment, kind: .losesPower(node)))
    }
  }

  // MARK: reading

  /// The nodes of machines that exist, by name.
  package var nodes: [SimulatedNode] {
    machines.values.filter { $0.exists }.sorted { ($0.name, $0.disk) < ($1.name, $1.disk) }
  }

  /// The inside of the machine of that name; nil before its first boot.
  package func node(_ name: NodeName) -> SimulatedNode? {
    disksByName[name].flatMap { machines[$0] }
  }

  func disk(at address: IPv4Address) -> String? { disksByAddress[address] }

  func name(at address: IPv4Address) -> NodeName? {
    disk(at: address).flatMap { machines[$0]?.name }
  }

  // MARK: machines

  /// Puts a machine where its name and its address lead to it.
  mutating func add(_ node: SimulatedNode) {
    machines[node.disk] = node
    disksByName[node.name] = node.disk
    if let address = node.address { disksByAddress[address] = node.disk }
  }

  /// Takes a machine away; its disk stays.
  mutating func takeAway(_ disk: String) {
    guard let node = machines[disk] else { return }
    machines[disk]?.exists = false
    if disksByName[node.name] == disk { disksByName[node.name] = nil }
    if let address = node.address, disksByAddress[address] == disk { disksByAddress[address] = nil }
  }

  /// Lets a machine run on from another disk.
  mutating func moveMachine(from old: String, to new: String) {
    guard var node = machines.removeValue(forKey: old) else { return }
    node.disk = new
    add(node)
    ensemble.admitted = ensemble.admitted.mapValues { ($0.disk == old ? new : $0.disk, $0.number) }
    var alarms = agenda
    agenda = Heap()
    while var alarm = alarms.removeFirst() {
      if alarm.disk == old { alarm.disk = new }
      agenda.insert(alarm)
    }
  }

  // MARK: happening

  /// Records an event, and lets the observers evaluate the world after it.
  mutating func emit(_ kind: WorldEvent.Kind) {
    let event = WorldEvent(moment: now, kind: kind)
    trace.append(event)
    journal += journalLines(event)
    digest.combine(event.description)
    for observer in observers {
      if let text = observer(event, self), violation == nil {
        violation = "\(event): \(text)"
      }
    }
  }

  /// Records a change that dcosforge made.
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

  /// Takes the first fault that matches off the plan, and records that it struck.
  mutating func strike(where matches: (Fault) -> Bool) -> Fault? {
    guard let index = faults.firstIndex(where: matches) else { return nil }
    let fault = faults.remove(at: index)
    emit(.fault(fault))
    return fault
  }

  mutating func schedule(
    _ kind: Alarm.Kind, after delay: Duration, disk: String? = nil
  ) {
    let boot = disk.flatMap { machines[$0]?.boots } ?? 0
    remember(
      Alarm(moment: now.advanced(by: delay), kind: kind, disk: disk, boot: boot))
  }

  mutating func schedule(
    _ kind: Alarm.Kind, within range: ClosedRange<Duration>, disk: String? = nil
  ) {
    let delay = disk.map { machines[$0]?.draw.duration(in: range) ?? range.upperBound }
    schedule(kind, after: delay ?? draw.duration(in: range), disk: disk)
  }

  /// When something happens next by itself.
  var nextMoment: Moment? { agenda.first?.moment }

  private mutating func remember(_ alarm: Alarm) {
    var alarm = alarm
    alarmCount += 1
    alarm.number = alarmCount
    agenda.insert(alarm)
  }

  /// Lets everything happen that is due at the moment, in the order it was scheduled.
  mutating func advance(to moment: Moment) {
    while let alarm = agenda.first, alarm.moment <= moment {
      _ = agenda.removeFirst()
      now = max(now, alarm.moment)
      perform(alarm)
    }
    now = max(now, moment)
  }
}
