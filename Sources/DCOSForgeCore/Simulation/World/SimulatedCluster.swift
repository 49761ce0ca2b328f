package import ForgeKeys
package import ForgeModel
package import ForgePorts
import ForgeSupport

/// This simulates a whole cluster, including its hypervisors, VMs, ZooKeeper, time and faults,
/// deterministically from a seed. The cluster outlives each run of dcosforge, so a test can call
/// ``Simulation/run(on:limits:killAtChanges:killAtJob:_:)`` repeatedly to kill, resume or repeat a
/// run.
package final class SimulatedCluster: Sendable {
  /// An observer inspects the world after each event, and returns a violation to end the run or nil
  /// to continue. It must use only the world that it receives, and must not call the cluster.
  package typealias Observer = @Sendable (WorldEvent, SimulatedWorld) -> String?

  /// This host has enough CPUs and memory for the standard test cluster.
  package static let standardHost = HostFacts(
    name: "simulated", version: "simulation", processors: 32, freeMemory: .gibibytes(128),
    offersKVM: true)

  package let virtualClock: VirtualClock
  /// The seed determines every random choice in the simulated world.
  package let seed: UInt64
  let timings: SimulationTimings
  private let world: Locked<SimulatedWorld>

  /// Creates a simulated world whose hypervisors are empty.
  package init(
    seed: UInt64, faults: FaultPlan = .none, host: HostFacts = standardHost,
    timings: SimulationTimings = .standard, cache: OutputCache = OutputCache()
  ) {
    self.seed = seed
    self.timings = timings
    virtualClock = VirtualClock()
    world = Locked(
      SimulatedWorld(seed: seed, faults: faults, host: host, timings: timings, cache: cache))
  }

  /// Starts a new simulation from a saved world, in which no run may be in progress.
  package init(beginningWith world: SimulatedWorld, seed: UInt64, faults: FaultPlan) {
    self.seed = seed
    timings = world.timings
    virtualClock = VirtualClock(at: world.now)
    var world = world
    world.begin(seed: seed, faults: faults)
    self.world = Locked(world)
  }

  // MARK: adapters for operations

  package var clock: any ForgeClock { virtualClock }
  /// This connection to the simulated hypervisor is valid only until the current dcosforge run
  /// ends.
  package var hypervisor: any Hypervisor {
    SimulatedHypervisor(cluster: self, run: read { $0.run })
  }
  /// Returns connections to the cluster file's hypervisors, which are valid only during the current
  /// run.
  package func hypervisors(of spec: ClusterSpec) -> Hypervisors {
    let run = read { $0.run }
    return Hypervisors(
      spec.hypervisors.map {
        ($0.name, SimulatedHypervisor(cluster: self, run: run, name: $0.name))
      })
  }
  /// This simulated SSH client can log in to every node, and is valid only during the current
  /// dcosforge run.
  package var shell: any RemoteShell { SimulatedShell(cluster: self, run: read { $0.run }) }

  /// Returns a shell for the current run that can log in only to the nodes that authorize this key.
  package func shell(identity: KeyPair) -> any RemoteShell {
    SimulatedShell(cluster: self, run: read { $0.run }, identity: identity.publicKey)
  }

  /// Builds a seed image for simulated guests by concatenating the files as plain text.
  @Sendable package static func buildSeed(
    _ files: [String: String]
  ) async throws(ForgeError) -> [UInt8] {
    Array(
      files.sorted { $0.key < $1.key }.map { "# \($0.key)\n\($0.value)\n" }.joined().utf8)
  }

  // MARK: inspecting the world and injecting faults

  /// This is a copy of the world's current state.
  package var state: SimulatedWorld { world.withLock { $0 } }

  /// Adds an observer that is called after every later event.
  package func observe(_ observer: @escaping Observer) {
    world.withLock { $0.observers.append(observer) }
  }

  package func plant(_ faults: Fault...) {
    change { world in
      world.faults += faults
      world.schedulePowerCuts(faults)
      if faults.contains(where: { if case .pathBlocked = $0 { true } else { false } }) {
        world.membershipChanged()
      }
    }
  }

  /// Removes all pending and persistent faults.
  package func removeFaults() {
    change { world in
      world.faults = []
      world.membershipChanged()
    }
  }

  /// Removes one pending or persistent fault, such as blocked ports.
  package func remove(_ fault: Fault) {
    change { world in
      world.faults.removeAll { $0 == fault }
      world.membershipChanged()
    }
  }

  /// Adds a domain that the cluster does not own to the hypervisor.
  package func plantForeign(domain record: DomainRecord) {
    change { $0.domains[record.uuid] = SimulatedWorld.Domain(record: record) }
  }

  /// Boots the machines that the cluster file lists as already existing, and authorizes the Ed25519
  /// `keys` on them. If `areAdopted` is true, the machines already record that they belong to the
  /// cluster.
  package func startExistingMachines(
    of spec: ClusterSpec, lettingIn keys: [[UInt8]] = [], areAdopted: Bool = false
  ) {
    change { world in
      for node in spec.nodes {
        guard let machine = node.existing else { continue }
        var inside = SimulatedNode(
          machine, of: node, keys: keys, group: world.machines.count + 1, seed: world.seed)
        inside.cloudInit = .done
        if areAdopted { inside.claim = spec.claim(of: node.name) }
        world.add(inside)
        world.boot(inside.disk, in: .zero)
      }
    }
  }

  /// Adds a network that the cluster does not own to the hypervisor.
  package func plantForeign(network definition: NetworkDefinition, isActive: Bool = true) {
    change {
      $0.networks[definition.uuid] = SimulatedWorld.Network(
        definition: definition, isActive: isActive)
    }
  }

  /// Adds a storage pool that the cluster does not own to the hypervisor.
  package func plantForeign(
    pool definition: PoolDefinition, on hypervisor: String = "", isActive: Bool = true,
    volumes: [VolumeDefinition] = []
  ) {
    let named = volumes.map { ($0.name, SimulatedWorld.Pool.Volume(definition: $0)) }
    change {
      $0.pools[SimulatedWorld.key(definition.uuid, on: hypervisor)] = SimulatedWorld.Pool(
        definition: definition, hypervisor: hypervisor, isActive: isActive,
        volumes: Dictionary(named) { first, _ in first })
    }
  }

  /// Kills the current run as `kill -9` would, so that its calls have no further effect. An event
  /// sink or a test may call this method, but an ``Observer`` must not.
  package func killRun() {
    change { $0.killRun() }
  }

  package func reboot(_ node: NodeName) {
    change { world in
      if let disk = world.node(node)?.disk { world.reboot(disk) }
    }
  }

  /// Cuts the node's power without a graceful shutdown.
  package func powerOff(_ node: NodeName) {
    change { world in
      if let disk = world.node(node)?.disk { world.powerOff(disk) }
    }
  }

  // MARK: for the adapters

  package func read<Value: Sendable>(_ look: (SimulatedWorld) -> Value) -> Value {
    world.withLock { look($0) }
  }

  /// Changes the world atomically, and then wakes the tasks that were waiting for that change.
  func change<Value: Sendable, Failure: Error>(
    _ work: (inout SimulatedWorld) throws(Failure) -> Value
  ) throws(Failure) -> Value {
    var groups: [Int] = []
    defer { for group in groups { virtualClock.wake(group: group) } }
    return try world.withLock { world throws(Failure) in
      defer { swap(&groups, &world.groupsToWake) }
      return try work(&world)
    }
  }

  /// Sleeps for a random duration in the range.
  func pause(within range: ClosedRange<Duration>) async throws(ForgeError) {
    let time = world.withLock { $0.draw.duration(in: range) }
    try await sleep(until: virtualClock.now.advanced(by: time))
  }

  /// Sleeps for as long as a transfer of `count` bytes takes, and reports its progress.
  func transfer(
    _ count: Int64, cutInTheMiddle: Bool, progress: @Sendable (Int64) -> Void
  ) async throws(ForgeError) {
    let parts: Int64 = 8
    for part in 1...(cutInTheMiddle ? parts / 2 : parts) {
      let milliseconds = count * 1000 / timings.bytesPerSecond / parts
      try await sleep(until: virtualClock.now.advanced(by: .milliseconds(milliseconds)))
      progress(count * part / parts)
    }
  }

  func sleep(until moment: Moment, group: Int? = nil) async throws(ForgeError) {
    do {
      try await virtualClock.sleep(until: moment, group: group)
    } catch {
      throw ForgeError(.interrupted, "stopped", disposition: .final)
    }
  }
}

extension SimulatedWorld {
  /// Throws if the calling run has ended or was killed.
  func requireLiveRun(_ caller: Int) throws(ForgeError) {
    guard isRunAlive, caller == run else {
      throw ForgeError(
        .interrupted, "run \(caller) has ended", observed: "run \(run) is the latest",
        disposition: .final)
    }
  }
}
