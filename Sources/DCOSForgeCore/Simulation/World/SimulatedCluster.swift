package import ForgeKeys
package import ForgeModel
package import ForgePorts
import ForgeSupport

/// A whole cluster, with its hypervisors, time and faults, simulated deterministically from a seed.
/// It outlives each run, so a test can kill, resume or repeat a run.
package final class SimulatedCluster: Sendable {
  /// A check after each event, which returns a violation to end the run. It must use only the world
  /// that it receives, and must not call the cluster.
  package typealias Observer = @Sendable (WorldEvent, SimulatedWorld) -> String?

  /// A host with enough CPUs and memory for the standard test cluster.
  package static let standardHost = HostFacts(
    name: "simulated", version: "simulation", processors: 32, freeMemory: .gibibytes(128),
    offersKVM: true)

  package let virtualClock: VirtualClock
  package let seed: UInt64
  let timings: SimulationTimings
  private let world: Locked<SimulatedWorld>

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

  /// Creates a cluster from a saved world, in which no run may be in progress.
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
  /// A connection to the hypervisor, which is valid only during the current run.
  package var hypervisor: any Hypervisor {
    SimulatedHypervisor(cluster: self, run: read { $0.run })
  }
  /// Returns connections to the hypervisors, which are valid only during the current run.
  package func hypervisors(of spec: ClusterSpec) -> Hypervisors {
    let run = read { $0.run }
    return Hypervisors(
      spec.hypervisors.map {
        ($0.name, SimulatedHypervisor(cluster: self, run: run, name: $0.name))
      })
  }
  /// A shell that can log in to every node, and is valid only during the current run.
  package var shell: any RemoteShell { SimulatedShell(cluster: self, run: read { $0.run }) }

  /// Returns a shell for the current run that can log in only where this key is authorized.
  package func shell(identity: KeyPair) -> any RemoteShell {
    SimulatedShell(cluster: self, run: read { $0.run }, identity: identity.publicKey)
  }

  /// Builds a seed image by concatenating the files as plain text.
  @Sendable package static func buildSeed(
    _ files: [String: String]
  ) async throws(ForgeError) -> [UInt8] {
    Array(
      files.sorted { $0.key < $1.key }.map { "# \($0.key)\n\($0.value)\n" }.joined().utf8)
  }

  // MARK: inspecting the world and injecting faults

  package var state: SimulatedWorld { world.withLock { $0 } }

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

  package func removeFaults() {
    change { world in
      world.faults = []
      world.membershipChanged()
    }
  }

  package func remove(_ fault: Fault) {
    change { world in
      world.faults.removeAll { $0 == fault }
      world.membershipChanged()
    }
  }

  package func plantForeign(domain record: DomainRecord) {
    change { $0.domains[record.uuid] = SimulatedWorld.Domain(record: record) }
  }

  /// Boots the existing machines, and authorizes the Ed25519 `keys` on them.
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

  package func plantForeign(network definition: NetworkDefinition, isActive: Bool = true) {
    change {
      $0.networks[definition.uuid] = SimulatedWorld.Network(
        definition: definition, isActive: isActive)
    }
  }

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

  /// Kills the current run as `kill -9` would. An event sink or a test may call it, but an
  /// ``Observer`` must not.
  package func killRun() {
    change { $0.killRun() }
  }

  package func reboot(_ node: NodeName) {
    change { world in
      if let disk = world.node(node)?.disk { world.reboot(disk) }
    }
  }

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

  func pause(within range: ClosedRange<Duration>) async throws(ForgeError) {
    let time = world.withLock { $0.draw.duration(in: range) }
    try await sleep(until: virtualClock.now.advanced(by: time))
  }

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
  func requireLiveRun(_ caller: Int) throws(ForgeError) {
    guard isRunAlive, caller == run else {
      throw ForgeError(
        .interrupted, "run \(caller) has ended", observed: "run \(run) is the latest",
        disposition: .final)
    }
  }
}
