import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of which guards refuse which requests, each in the situation that it protects against.
@Suite(.limited(.cpu)) struct GuardTableTests {
  /// Returns the guards that must be able to refuse `action`, besides `metadata`, which refuses
  /// all. The switch is exhaustive, so a new kind of request does not compile until it is listed.
  private func guards(of action: Request.Action) -> Set<Guard> {
    switch action {
    case .up: [.keys, .lastCopy, .masterQuorum, .agentQuorum, .runningProgram]
    case .wipe(_, .machines): [.selection, .keys, .recoveredInstaller, .masterQuorum]
    case .wipe: [.selection, .keys, .recoveredInstaller, .masterQuorum, .agentQuorum, .rejoin]
    case .systemDiskWipe: [.selection, .keys, .agentQuorum, .rejoin, .runningProgram]
    case .power(.stop, _): [.selection, .hypervisors, .lastCopy, .masterQuorum, .runningProgram]
    case .power(.start, _): [.selection]
    case .power(.restart, _):
      [.selection, .keys, .hypervisors, .lastCopy, .masterQuorum, .agentQuorum, .runningProgram]
    case .repair(.machines): [.keys, .lastCopy, .masterQuorum, .runningProgram]
    case .repair(.start), .repair(.insideNodes): []
    case .restore: [.keys, .hypervisors]
    case .undoWipe, .drain: [.selection]
    case .undoDrain: []
    case .deleteDisks: [.hypervisors]
    case .snapshot(.create, _): [.keys, .lastCopy, .runningProgram]
    case .snapshot(.restore, _), .rotateKeys: [.keys]
    case .snapshot(.delete, _), .snapshot(.discard, _), .snapshot(.start, _), .destroy, .revoke,
      .followBoots:
      []
    }
  }

  private func actions(on nodes: [NodeName]) -> [Request.Action] {
    let backup = BackupArchive(
      path: "", file: .placeholder, clusterID: "simulated", release: "1.11.2")
    let phases: [Request.SnapshotPhase] = [
      .create(id: "a"), .restore, .delete, .discard(id: "a"), .start,
    ]
    let actions: [Request.Action] = [
      .up(), .wipe(nodes, .machines(of: nodes)), .wipe(nodes, .cluster(until: .health)),
      .systemDiskWipe(nodes),
      .repair(.machines(rebooting: Set(nodes))), .repair(.start),
      .repair(.insideNodes([], awaitsHealth: true)),
      .restore(Restoration(backup)), .deleteDisks([VolumeID("a", in: "shared", on: "hv3")]),
      .destroy(keepsImage: false), .rotateKeys,
    ]
    let agents = [Samples.name("lxb001")]
    return actions + [.drain(agents, reason: nil), .undoDrain(agents)]
      + PowerAction.allCases.map { .power($0, nodes) }
      + phases.map { .snapshot($0, name: "a") }
  }

  /// Creates the situation that the guard protects against. Returns the nodes that the request
  /// should name, and phrases of which the refusal must contain one.
  private func setUpHazard(
    _ kind: Guard, _ cluster: SimulatedCluster, _ wanted: inout WantedCluster
  )
    -> (nodes: [NodeName], words: [String])
  {
    let names = wanted.spec.nodes.map(\.name)
    switch kind {
    case .selection:
      wanted.spec.nodes[4].existing = ExistingMachine(hostKey: [])
      return ([names[4]], ["did not create"])
    case .metadata:
      cluster.change { world in
        for vm in world.domains.values {
          world.domains[vm.record.uuid]?.record.metadata?.flaw = "unknown"
        }
      }
      return ([names[4]], ["makes no sense"])
    case .keys:
      wanted.keys.userPublicLine = Samples.publicLine(200)
      for name in names {
        wanted.keys.hosts[name]?.key.publicBytes = Array(repeating: 201, count: 32)
        wanted.keys.missing[name] = wanted.keys.missingUserKey(on: "\(name)")
      }
      return ([names[4]], ["SSH keys"])
    case .hypervisors:
      return ([names[3]], ["unreachable hypervisor", "hypervisor of every master"])
    case .lastCopy:
      let disk = Blueprint(wanted).volumes(wanted.spec.nodes[4]).disk
      cluster.change { world in
        for key in world.pools.keys { world.pools[key]?.volumes[disk] = nil }
      }
      wanted.spec.nodes[4].size.memory = .gibibytes(9)
      return ([names[4]], ["only the running VM"])
    case .recoveredInstaller:
      wanted.installer = LocalArtifact(bytes: [1])
      wanted.installer.recoveredVersion = wanted.spec.dcos.version
      return (names, ["has not run yet"])
    case .masterQuorum:
      cluster.plant(.zooKeeperCorrupt(names[2]))
      cluster.reboot(names[2])
      wanted.spec.nodes[1].size.memory = .gibibytes(9)
      return ([names[1]], ["without a majority"])
    case .agentQuorum:
      for master in names[1...2] { cluster.plant(.componentFails(master, .mesosMaster)) }
      wanted.spec.nodes[4].size.memory = .gibibytes(9)
      return ([names[4]], ["have no quorum"])
    case .rejoin:
      cluster.plant(.zooKeeperCorrupt(names[2]))
      cluster.reboot(names[2])
      return ([names[4]], ["cannot be reinstalled"])
    case .runningProgram:
      cluster.change { world in
        guard let node = world.node(names[4]) else { return }
        world.start(OperatorProgram(.script, id: "a"), "sleep 99999", run: 0, on: node)
      }
      wanted.spec.nodes[4].size.memory = .gibibytes(9)
      return ([names[4]], ["still runs"])
    }
  }

  @Test(arguments: Guard.allCases)
  func eachSafetyCheckRefusesExactlyTheKindsOfRequestThatItIsExpectedTo(_ kind: Guard)
    throws
  {
    var spec = Samples.spec(on: 3)
    for index in 1...3 { spec.nodes[index].hypervisor = "hv\(index)" }
    let bench = try Bench.installed(spec)
    var wanted = bench.wanted
    let (nodes, words) = setUpHazard(kind, bench.cluster, &wanted)
    try bench.waitOutStartupGracePeriod()
    let changes = bench.cluster.state.changes
    func isRefused(_ request: Request) throws -> Bool {
      let refusal = try Simulation.run(on: bench.cluster) { [wanted] cluster -> ForgeError? in
        var context = cluster.context(of: wanted.spec)
        if kind == .hypervisors {
          let down = ForgeError(.hypervisor, "down", next: [.startHypervisor], disposition: .final)
          context.hypervisors = context.hypervisors.excluding(["hv1": down, "hv2": down])
        }
        do throws(ForgeError) {
          return try await Workflow(request, wanted, context: context).plan().refusals.first
        } catch {
          return error
        }
      }.value
      return words.contains { refusal?.summary.contains($0) == true }
    }
    for action in actions(on: nodes) {
      // A repair inside the nodes reads no hypervisor.
      let hasFlaw = kind == .metadata && action != .repair(.insideNodes([], awaitsHealth: true))
      let isExpected = hasFlaw || guards(of: action).contains(kind)
      #expect(try isRefused(Request(action)) == isExpected, "\(action)")
      if hasFlaw { #expect(try isRefused(Request(action, force: true)), "\(action)") }
      if ![.selection, .metadata, .keys, .hypervisors].contains(kind),
        guards(of: action).contains(kind)
      {
        #expect(try !isRefused(Request(action, force: true)), "\(action)")
      }
    }
    #expect(bench.cluster.state.changes == changes)
  }
}
