import Foundation
import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeFiles
@testable import ForgeHealth
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of a cluster with an agent and a master on machines that dcosforge did not create.
@Suite(.limited(.cpu)) struct ExistingMachineTests {
  private let operatorKey: KeyPair
  private let scratch: Scratch
  private var spec = Samples.spec

  init() throws {
    operatorKey = try KeyPair.generate(comment: "operator")
    scratch = try Scratch()
    spec.network.mode = .bridge
    for name in ["lxzk03", "lxb003"] {
      let index = try #require(spec.nodes.firstIndex { $0.name.description == name })
      let key = try KeyPair.generate(comment: name).publicKey
      spec.nodes[index].existing = ExistingMachine(hostKey: key)
    }
  }

  private func stateDirectory(_ name: String) throws -> StateDirectory {
    try StateDirectory(root: scratch.file(name), cluster: spec.name)
  }

  private func wanted(_ stateDirectory: StateDirectory) throws -> WantedCluster {
    var wanted = Samples.wanted(spec)
    wanted.keys = try stateDirectory.keys(for: spec).all
    return wanted
  }

  private func context(_ cluster: SimulatedCluster, as key: KeyPair) -> ForgeContext {
    var context = cluster.context(of: spec)
    context.shell = cluster.shell(identity: key)
    return context
  }

  private func adopt(
    _ stateDirectory: StateDirectory, on cluster: SimulatedCluster
  ) throws -> RunReport {
    try Simulation.run(on: cluster) { cluster in
      let adopt = Adopt(
        spec, stateDirectory: stateDirectory, context: context(cluster, as: operatorKey),
        identity: operatorKey)
      return try await adopt.run(try await adopt.prepare())
    }.value
  }

  @Test(arguments: [1, 2, 3])
  func upReportsAStoppedSSHDOnAnExistingMachineEvenWithAShortBootTimeout(_ seconds: Int)
    throws
  {
    let cluster = SimulatedCluster(seed: 11)
    cluster.startExistingMachines(of: spec, lettingIn: [operatorKey.publicKey])
    let stateDirectory = try stateDirectory("one")
    #expect(try adopt(stateDirectory, on: cluster).status == .success)
    let name = Samples.name("lxb003")
    cluster.plant(.connectionRefused(name, times: 1000))
    var short = try wanted(stateDirectory)
    short.spec.limits.boot = .seconds(seconds)
    let wanted = short
    let user = try stateDirectory.keys(for: spec).user
    let report = try Simulation.run(on: cluster) { cluster in
      try await Workflow(Request(), wanted, context: context(cluster, as: user)).run()
    }.value
    let record = try #require(report.records.first { $0.step.id == StepID(.reachable, name) })
    #expect(record.failure?.code == .sshdStopped)
    #expect(record.ended - record.started >= .milliseconds(750 * seconds))
  }

  @Test func rotationReplacesTheUserKeyOnAnExistingMachineAndLeavesItsOtherKeys() throws {
    let cluster = SimulatedCluster(seed: 11)
    cluster.startExistingMachines(of: spec, lettingIn: [operatorKey.publicKey])
    let directory = try stateDirectory("one")
    #expect(try adopt(directory, on: cluster).status == .success)
    let old = try directory.keys(for: spec).user
    let report = try Simulation.run(on: cluster) { [spec] cluster in
      let rotation = KeyRotation(
        spec, stateDirectory: directory, context: context(cluster, as: old)
      ) { () throws(ForgeError) in
        FormerKeysShell(try directory.readKeys(for: spec).user, former: [old]) {
          cluster.shell(identity: $0)
        }
      }
      return try await rotation.run(delegate: UnattendedDelegate())
    }.value
    #expect(report.status == .success, "\(report.records.compactMap(\.failure))")
    let new = try directory.keys(for: spec).user.publicKey
    #expect(new != old.publicKey)
    for machine in spec.existingNodes {
      let node = try #require(cluster.state.node(machine.name))
      #expect(node.authorizedKeys == [operatorKey.publicKey, new])
      #expect(node.hostKey == machine.existing?.hostKey)
    }
  }

  @Test mutating func removedLineRevokesAStateDirectoryInAClusterWithoutVMs() throws {
    for index in spec.nodes.indices {
      spec.nodes[index].existing = ExistingMachine(
        hostKey: try KeyPair.generate(comment: "host").publicKey)
    }
    let cluster = SimulatedCluster(seed: 11)
    cluster.startExistingMachines(of: spec, lettingIn: [operatorKey.publicKey])
    let (owner, colleague) = (try stateDirectory("owner"), try stateDirectory("colleague"))
    #expect(try adopt(owner, on: cluster).status == .success)
    spec.ssh.authorizedKeys = [operatorKey.publicLine]
    #expect(try adopt(colleague, on: cluster).status == .success)
    let key = try colleague.keys(for: spec).user.publicKey
    for isListed in [true, false] {
      if !isListed { spec.ssh.authorizedKeys = [] }
      let wanted = try wanted(owner)
      let user = try owner.keys(for: spec).user
      try Simulation.run(on: cluster) { [self] in
        try await Workflow(Request(), wanted, context: context($0, as: user)).run()
      }.value.check()
      #expect(cluster.state.nodes.allSatisfy { $0.authorizedKeys.contains(key) == isListed })
    }
  }

  @Test mutating func clusterWithoutVMsKeepsItsRecordOfAddressesOnItsMasters() throws {
    for index in spec.nodes.indices {
      spec.nodes[index].existing = ExistingMachine(
        hostKey: try KeyPair.generate(comment: "host").publicKey)
    }
    let cluster = SimulatedCluster(seed: 11)
    cluster.startExistingMachines(of: spec, lettingIn: [operatorKey.publicKey])
    let owner = try stateDirectory("owner")
    #expect(try adopt(owner, on: cluster).status == .success)
    let entries = [Samples.allowed("192.0.2.7")]
    for allowed in [entries, []] {
      spec.network.allowed = allowed
      let wanted = try wanted(owner)
      try Simulation.run(on: cluster) {
        try await Workflow(Request(), wanted, context: $0.context()).run()
      }.value.check()
    }
    spec.network.allowed = entries
    cluster.change { $0.eraseFilter(of: Samples.name("lxb001")) }
    let outdated = try wanted(owner)
    let plan = try Simulation.run(on: cluster) {
      _ = try await Repair(outdated, context: $0.context()).run(delegate: UnattendedDelegate())
      return try await Workflow(Request(), outdated, context: $0.context()).plan()
    }.value
    #expect(
      cluster.state.nodes.allSatisfy { $0.filter?.access.allowed == [] && !$0.isFilterErased })
    #expect(plan.losses.map(\.key.kind) == [.readmit])
  }

  @Test func existingMachineJoinsTheClusterButIsNeverCreatedWipedOrDestroyed() throws {
    let cluster = SimulatedCluster(seed: 11)
    cluster.startExistingMachines(of: spec, lettingIn: [operatorKey.publicKey])
    let stateDirectory = try stateDirectory("one")
    #expect(try adopt(stateDirectory, on: cluster).status == .success)
    let wanted = try wanted(stateDirectory)
    let user = try stateDirectory.keys(for: spec).user
    let health = try Simulation.run(on: cluster) { cluster in
      let report = try await Workflow(Request(), wanted, context: context(cluster, as: user)).run()
      #expect(report.status == .success, "\(report.records.compactMap(\.failure))")
      return await Status(spec, keys: wanted.keys, context: context(cluster, as: user)).read()
    }.value
    #expect(health.isHealthy)
    let names = spec.existingNodes.map(\.name)
    let machines = health.nodes.filter { names.contains($0.node) }.map(\.machine.word)
    #expect(machines == ["existing", "existing"])
    #expect(cluster.state.domains.values.count == spec.nodes.count - names.count)

    let refusal = try Simulation.run(on: cluster) { cluster in
      await #expect(throws: ForgeError.self) {
        let request = Request(.wipe(names, .machines(of: names)), force: true)
        _ = try await Workflow(request, wanted, context: context(cluster, as: user)).run()
      }
    }.value
    #expect(refusal?.category == .refused)
    _ = try Simulation.run(on: cluster) { cluster in
      try await Destroy(spec, context: context(cluster, as: user)).run()
    }
    for name in names { #expect(cluster.state.node(name)?.isUp == true) }
  }

  @Test func adoptRefusesAMachineThatBelongsToAnotherCluster() throws {
    let cluster = SimulatedCluster(seed: 12)
    cluster.startExistingMachines(of: spec, lettingIn: [operatorKey.publicKey])
    #expect(try adopt(try stateDirectory("one"), on: cluster).status == .success)
    var other = self
    other.spec.name = "other"
    let changes = cluster.state.changes
    let report = try other.adopt(try other.stateDirectory("two"), on: cluster)
    #expect(report.records.compactMap(\.failure).count == 2)
    #expect(report.records.first?.failure?.observed.contains(spec.name) == true)
    #expect(cluster.state.changes == changes)
  }

  @Test func upFailsQuicklyAndAdvisesAdoptWhenAMachineRejectsTheKey() throws {
    let cluster = SimulatedCluster(seed: 13)
    cluster.startExistingMachines(of: spec)
    let stateDirectory = try stateDirectory("one")
    let wanted = try wanted(stateDirectory)
    let user = try stateDirectory.keys(for: spec).user
    let report = try Simulation.run(on: cluster) { cluster in
      try await Workflow(
        Request(.up(.cluster(until: .machines))), wanted, context: context(cluster, as: user)
      ).run()
    }.value
    let failures = report.records.compactMap(\.failure)
    #expect(failures.count == 2)
    #expect(failures.allSatisfy { $0.advice.contains("dcosforge adopt --identity") })
    #expect(report.elapsed < .seconds(600))
  }

  /// The first plan cannot detect that the unreachable machine was never adopted.
  @Test func upRefusesAnUnadoptedMachineThatBecomesReachableLate() throws {
    let cluster = SimulatedCluster(seed: 14)
    let stateDirectory = try stateDirectory("one")
    let wanted = try wanted(stateDirectory)
    let user = try stateDirectory.keys(for: spec).user
    cluster.startExistingMachines(of: spec, lettingIn: [user.publicKey])
    for node in spec.existingNodes { cluster.plant(.connectionRefused(node.name, times: 3)) }
    let refusal = #expect(throws: ForgeError.self) {
      try Simulation.run(on: cluster) { cluster in
        try await Workflow(Request(), wanted, context: context(cluster, as: user)).run()
      }
    }
    #expect(refusal?.summary == "was not adopted as this node")
    #expect(!cluster.state.domains.values.isEmpty)
    for node in spec.existingNodes { #expect(cluster.state.node(node.name)?.satisfied == []) }
  }

  @Test func planRefusesAnExistingMachineThatIsInUseOrNotAdoptedOrHasADuplicateMachineID() {
    func refusals(_ change: (inout FactsReport.MachineRecord) -> Void) -> Set<String> {
      var observed = Samples.empty
      for node in spec.existingNodes {
        var facts = Samples.goodFacts(node, generated: "")
        var machine = FactsReport.MachineRecord(
          id: "\(node.name)", claim: spec.claim(of: node.name))
        change(&machine)
        facts.dcos = .absent
        facts.machine = machine
        observed.nodes[node.name] = .facts(facts)
      }
      return Set(Planner(Samples.wanted(spec), observed: observed).plan().refusals.map(\.summary))
    }
    #expect(refusals { $0.sockets = "tcp LISTEN 0 128 *:22 *:*\nudp UNCONN 0 0 *:53 *:*" } == [])
    #expect(refusals { $0.id = "same" } == ["has the same machine ID as lxzk03"])
    #expect(refusals { $0.claim = "" } == ["was not adopted as this node"])
    #expect(refusals { $0.containers = "postgres" } == ["is running other containers"])
    #expect(
      refusals { $0.sockets = "tcp LISTEN 0 128 *:5051 *:*" }
        == ["has ports in use that DC/OS needs"])
  }
}
