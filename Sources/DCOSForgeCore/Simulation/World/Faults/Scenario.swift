package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgeSupport

/// The starting state, command, faults and interruption of one simulation.
package struct Scenario: Hashable, Sendable {
  /// The way in which the scenario's first command is stopped early.
  package enum Interruption: Hashable, Sendable {
    /// A kill after this many changes to the hypervisors and nodes.
    case killAtChange(Int)
    case killAtRecord(Int)
    /// A first Ctrl-C, which asks for a graceful stop, after this many journal records.
    case stopAtRecord(Int)
    /// A cancellation, as by a second Ctrl-C, after this many journal records.
    case cancelAtRecord(Int)
    /// A kill after this many executor jobs. A job ends at each `await` that suspends.
    case killAtJob(Int)
  }

  package enum Beginning: String, Hashable, Sendable {
    case nothing
    case healthy
  }

  /// The scenario's first command, with any edit of the cluster file that it applies.
  package enum Act: Hashable, Sendable {
    case up
    case wipe([NodeName], rejoins: Bool)
    /// `wipe --keep-data-disks` on these agents, after an `up` that gives each a data disk.
    case systemDiskWipe([NodeName])
    /// `up` with the next DC/OS version if `isRelease`, and otherwise with a changed configuration.
    case upgrade(isRelease: Bool)
    /// `stop`, `start` or `restart` on these nodes. For `start`, their power is cut first.
    case power(PowerAction, [NodeName])
    /// `up` with new VM sizes, and with another data disk on each agent.
    case resize
    /// `up` with a Mesos attribute that some agents lack and others have with another value.
    case attributes
    /// `up` with one authorized key replaced and with other DNS resolvers.
    case reconfigure
    case repair
    case destroy
  }

  /// The seed of all durations, the scheduling order, and every other random choice.
  package var seed: UInt64
  package var beginning = Beginning.nothing
  package var act = Act.up
  package var faults: FaultPlan
  package var interruption: Interruption?
  /// The number of changes after which the final `destroy` is killed, if it is.
  package var destroyKillAtChange: Int?
  /// Whether `destroy --keep-image` runs before the final `destroy`.
  package var keepsImage = false

  package init(
    seed: UInt64, _ act: Act = .up, of beginning: Beginning = .nothing, faults: FaultPlan = .none,
    interruption: Interruption? = nil
  ) {
    self.seed = seed
    self.beginning = beginning
    self.act = act
    self.faults = faults
    self.interruption = interruption
  }

  /// Returns the random scenario for a seed. Wipes and faults spare existing machines, because
  /// their owner must repair them.
  package static func drawn(seed: UInt64, for spec: ClusterSpec) -> Scenario {
    var spec = spec
    spec.nodes.removeAll { $0.existing != nil }
    var draw = SeededGenerator(seed: seed, stream: "scenario")
    var scenario = Scenario(seed: seed)
    var machines = spec.nodes.count
    if draw.chance(percent: 80), !spec.nodes.isEmpty {
      scenario.beginning = .healthy
      scenario.act = Act.drawn(for: spec.nodes, &draw)
      if let operation = Act.operation(on: spec.nodes, seed: seed) { scenario.act = operation }
      machines = if case .wipe(let names, _) = scenario.act { names.count } else { 1 }
    }
    scenario.faults = .drawn(seed: seed, for: spec, making: machines)
    if scenario.act == .repair, !spec.nodes.isEmpty, draw.chance(percent: 80) {
      scenario.faults.faults.append(
        .powersOff(spec.nodes[draw.index(below: spec.nodes.count)].name, at: .zero))
    }
    let records = 1 + draw.index(below: 20 * machines)
    let changes = 1 + draw.index(below: 30 * machines)
    scenario.interruption =
      switch draw.index(below: 100) {
      case 0..<35: nil
      case 35..<55: .killAtChange(changes)
      case 55..<65: .killAtRecord(records)
      case 65..<77: .killAtJob(1 + draw.index(below: 600 * machines))
      case 77..<88: .stopAtRecord(records)
      default: .cancelAtRecord(records)
      }
    let destroyKillAtChange = 1 + draw.index(below: 2 * spec.nodes.count + 2)
    scenario.destroyKillAtChange = draw.chance(percent: 40) ? destroyKillAtChange : nil
    scenario.keepsImage = draw.chance(percent: 10)
    if case .upgrade = scenario.act, !spec.nodes.isEmpty, draw.chance(percent: 30) {
      let name = spec.nodes[draw.index(below: spec.nodes.count)].name
      let kinds = UpgradeFault.allCases
      scenario.faults.faults.append(.upgradeFails(name, kinds[draw.index(below: kinds.count)]))
    }
    if scenario.act == .reconfigure, draw.chance(percent: 50) {
      let name = spec.nodes[draw.index(below: spec.nodes.count)].name
      let faults: [Fault] = [
        .powersOff(name, at: .zero), .reboot(name, during: KeysRequest.name),
        .reboot(name, during: ResolversRequest.name),
      ]
      scenario.faults.faults.append(faults[draw.index(below: faults.count)])
    }
    if scenario.act == .repair, draw.chance(percent: 40) {
      let master = spec.nodes(.master).last?.name
      let faults: [[Fault]] =
        master.map {
          [[.clockJumps($0)], [.zooKeeperCorrupt($0), .powersOff($0, at: .zero)]]
        } ?? [[]]
      scenario.faults.faults += faults[draw.index(below: faults.count)]
    }
    if scenario.act == .attributes, draw.chance(percent: 30), let agent = spec.nodes(.agent).first {
      scenario.faults.faults.append(.reboot(agent.name, during: AttributeRequest.name))
    }
    if case .wipe = scenario.act, draw.chance(percent: 20) {
      scenario.faults.faults.append(.callRefused)
    }
    if case .wipe(let names, _) = scenario.act,
      names.allSatisfy({ spec.node($0)?.role.isAgent == true }), draw.chance(percent: 40)
    {
      scenario.act = .systemDiskWipe(names)
    }
    return scenario
  }
}

extension Scenario.Act {
  /// Returns a power action, resize or attribute change for some seeds. It has its own random
  /// stream, so that it does not affect the scenario's other draws.
  fileprivate static func operation(on nodes: [NodeSpec], seed: UInt64) -> Self? {
    var draw = SeededGenerator(seed: seed, stream: "operation")
    guard draw.chance(percent: 25) else { return draw.chance(percent: 7) ? .attributes : nil }
    let isWhole = draw.chance(percent: 50)
    let one = draw.index(below: nodes.count)
    let names = nodes.indices.filter { isWhole || $0 == one || draw.chance(percent: 20) }
    let index = draw.index(below: PowerAction.allCases.count + 1)
    let action = PowerAction.allCases.dropFirst(index).first
    return action.map { .power($0, names.map { nodes[$0].name }) } ?? .resize
  }

  /// Returns a random command to run on a healthy cluster.
  fileprivate static func drawn(
    for nodes: [NodeSpec], _ draw: inout SeededGenerator
  ) -> Self {
    let one = nodes[draw.index(below: nodes.count)].name
    let other = nodes[draw.index(below: nodes.count)].name
    let rejoins = draw.chance(percent: 50)
    let agents = nodes.filter(\.role.isAgent).map(\.name)
    return switch draw.index(below: 20) {
    case 0: .wipe(nodes.map(\.name), rejoins: rejoins)
    case 1 where !agents.isEmpty: .wipe(agents, rejoins: rejoins)
    case 2, 3: .wipe(one == other ? [one] : [one, other].sorted(), rejoins: rejoins)
    case 1, 4..<14: .wipe([one], rejoins: rejoins)
    case 14..<16: .repair
    case 16..<19: .upgrade(isRelease: rejoins)
    default: rejoins ? .up : .reconfigure
    }
  }
}

extension FaultPlan {
  /// Returns random faults, each of which ends by itself or can be repaired from outside or by a
  /// wipe. `machines` is the number of VMs to create, which scales the times of the faults.
  static func drawn(
    seed: UInt64, for spec: ClusterSpec, making machines: Int
  ) -> FaultPlan {
    var draw = SeededGenerator(seed: seed, stream: "faults of a life")
    let nodes = spec.nodes
    guard !nodes.isEmpty else { return .none }
    return FaultPlan(
      (0..<draw.index(below: 6)).map { _ in
        let node = nodes[draw.index(below: nodes.count)].name
        return draw.chance(percent: 60)
          ? transientFault(node, of: machines, &draw) : lasting(node, of: machines, &draw)
      } + silentHypervisor(of: spec, &draw))
  }

  private static func silentHypervisor(
    of spec: ClusterSpec, _ draw: inout SeededGenerator
  ) -> [Fault] {
    guard spec.hypervisors.count > 1, draw.chance(percent: 10) else { return [] }
    let silent = spec.hypervisors[draw.index(below: spec.hypervisors.count)]
    return [.hypervisorSilent(silent.name)]
  }

  /// Returns a random fault that a run may survive by waiting or retrying.
  private static func transientFault(
    _ node: NodeName, of count: Int, _ draw: inout SeededGenerator
  ) -> Fault {
    switch draw.index(below: 9) {
    case 0:
      .hypervisorCall(1 + draw.index(below: 12 * count), afterEffect: draw.chance(percent: 50))
    case 1: .uploadCut(1 + draw.index(below: count + 1))
    case 2: .connectionRefused(node, times: 1 + draw.index(below: 3))
    case 3: .connectionDropped(node, atCommand: 1 + draw.index(below: 25))
    case 4: .slowBoot(node, by: draw.duration(in: .seconds(5)...(.seconds(60))))
    case 5: .prerequisiteFails(node, times: 1)
    case 6: .twoLeaders(lasting: draw.duration(in: .seconds(1)...(.seconds(20))))
    case 7: .exhibitorDisagrees(lasting: draw.duration(in: .seconds(5)...(.seconds(60))))
    default: .leaderFlaps(times: 1 + draw.index(below: 3), after: .seconds(3))
    }
  }

  /// Returns a random fault that is expected to make a run fail.
  private static func lasting(
    _ node: NodeName, of count: Int, _ draw: inout SeededGenerator
  ) -> Fault {
    switch draw.index(below: 10) {
    case 0, 1: .powersOff(node, at: draw.duration(in: .seconds(1)...(.seconds(200 * count))))
    case 2:
      .reboot(node, during: rebootedTasks[draw.index(below: rebootedTasks.count)])
    case 3: .diskFull(atVolume: 1 + draw.index(below: 2 * count + 1))
    case 4: .installFails(node)
    case 5: .installBreaks(node)
    case 6: .portsBlocked(node)
    case 7: .preflightFails(node, check: "drawn check")
    case 8: .wrongDetectedIP(node, "127.0.0.1")
    default: .prerequisiteFails(node, times: nil)
    }
  }
}

private let rebootedTasks = [
  CloudInitRequest.name, FactsRequest.name, TimeRequest.name, Preparation.name,
  DetectIPRequest.name, ChecksumRequest.name, GenerateRequest.name, ServeRequest.name,
  PreflightRequest.name, StageRequest.name, InstallRequest.name, QuorumRequest.name,
  HealthRequest.name, Upgrade.name, PromptRequest.name,
]
