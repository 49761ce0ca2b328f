import Foundation
import Testing

@testable import DCOSForgeCore
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSimulation
@testable import ForgeState
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated

/// This fixture is a simulated cluster whose nodes accept the operator's own SSH key as well as the
/// key in the state directory.
struct AdoptionBench {
  let cluster: SimulatedCluster
  let operatorKey: KeyPair
  let scratch: Scratch
  let invariants: Invariants
  var spec: ClusterSpec

  /// Creates a bootstrap node, three masters and one agent, or all seven sample nodes if `isWhole`
  /// is true.
  init(seed: UInt64, isWhole: Bool = false, faults: FaultPlan = .none) throws {
    cluster = SimulatedCluster(seed: seed, faults: faults)
    operatorKey = try KeyPair.generate(comment: "operator")
    scratch = try Scratch()
    spec = Samples.spec
    if !isWhole { spec.nodes.removeAll { $0.name.description > "lxb001" && $0.role == .agent } }
    spec.ssh.authorizedKeys = [operatorKey.publicLine]
    invariants = Invariants(spec, secret: "PRIVATE KEY")
    invariants.watch(cluster)
    invariants.begin(.up(changing: nil))
  }

  /// Returns the state directory with the given name, creating it if necessary.
  func stateDirectory(_ name: String) throws -> StateDirectory {
    try StateDirectory(root: scratch.file(name), cluster: spec.name)
  }

  func wanted(_ stateDirectory: StateDirectory) throws -> WantedCluster {
    var wanted = Samples.wanted(spec)
    wanted.keys = try stateDirectory.keys(for: spec).all
    return wanted
  }

  func context(
    _ identity: KeyPair, isPartial: Bool = false,
    sink: @escaping @Sendable (Event) -> Void = { _ in }
  ) -> ForgeContext {
    ForgeContext(
      hypervisors: Hypervisors(cluster.hypervisor), shell: cluster.shell(identity: identity),
      clock: cluster.clock, buildSeed: SimulatedCluster.buildSeed,
      sink: { event in
        if !isPartial { invariants.receive(event, on: cluster) }
        sink(event)
      }, jitterSeed: cluster.seed)
  }

  @discardableResult
  func up(_ stateDirectory: StateDirectory, until stage: Stage = .machines) throws -> RunReport {
    let wanted = try wanted(stateDirectory)
    let user = try stateDirectory.keys(for: spec).user
    return try Simulation.run(on: cluster) { _ in
      // An `up` that stops before its final health check is marked as partial, so that the
      // simulation does not expect a healthy cluster from it.
      try await Workflow(
        Request(.up(.cluster(until: stage))), wanted,
        context: context(user, isPartial: stage != .health)
      )
      .run()
    }.value
  }

  func plan(_ stateDirectory: StateDirectory, until stage: Stage = .machines) throws -> Plan {
    let wanted = try wanted(stateDirectory)
    let user = try stateDirectory.keys(for: spec).user
    return try Simulation.run(on: cluster) { _ in
      try await Workflow(Request(.up(.cluster(until: stage))), wanted, context: context(user))
        .plan()
    }.value
  }

  func wipe(_ node: String, _ stateDirectory: StateDirectory) throws {
    let wanted = try wanted(stateDirectory)
    let keys = try stateDirectory.keys(for: spec)
    let nodes = spec.nodes.filter { $0.name.description == node }
    invariants.begin(.wipe([Samples.name(node)]))
    defer { invariants.begin(.up(changing: nil)) }
    let report = try Simulation.run(on: cluster) { _ in
      let request = Request(.wipe(nodes.map(\.name), .machines(of: nodes.map(\.name))), force: true)
      let delegate = UnattendedDelegate(ring: StoredKeys(stateDirectory, spec), telling: invariants)
      return try await Workflow(request, wanted, context: context(keys.user)).run(
        delegate: delegate)
    }.value
    #expect(report.status == .success)
  }

  /// Runs `adopt` once. If `identity` is nil, it logs in with the state directory's key.
  @discardableResult
  func adopt(
    _ stateDirectory: StateDirectory, as identity: KeyPair? = nil, killAtChanges: Int? = nil,
    sink: @escaping @Sendable (Event) -> Void = { _ in }
  ) throws -> RunReport {
    let user = try stateDirectory.keys(for: spec).user
    return try Simulation.run(on: cluster, killAtChanges: killAtChanges) { _ in
      let adopt = Adopt(
        spec, stateDirectory: stateDirectory, context: context(identity ?? user, sink: sink),
        hasIdentity: identity != nil)
      return try await adopt.run(try await adopt.prepare())
    }.value
  }

  func record(_ node: String) throws -> DomainRecord {
    let domains = cluster.state.domainRecords(on: "")
    return try #require(ClusterIdentity(spec).domain(of: Samples.name(node), among: domains)).record
  }

  func setMetadata(_ node: String, _ change: (inout VMMetadata) -> Void) throws {
    let record = try record(node)
    var metadata = try #require(record.metadata)
    change(&metadata)
    let changed = metadata
    _ = try Simulation.run(on: cluster) { cluster in
      try await cluster.hypervisor.setMetadata(changed, uuid: record.uuid)
    }
  }
}

/// These tests cover `adopt`, which rebuilds a lost state directory from the running cluster.
@Suite(.limited(.cpu)) struct AdoptTests {
  @Test func adoptRebuildsALostStateDirectory() throws {
    let bench = try AdoptionBench(seed: 301, isWhole: true)
    let old = try bench.stateDirectory("old")
    let new = try bench.stateDirectory("new")
    try bench.up(old, until: .health)
    try bench.wipe("lxb002", old)
    try bench.up(old, until: .health)

    let lost = try bench.plan(new)
    #expect(lost.refusals.map(\.code) == [.keysMissing])
    #expect(lost.refusals.allSatisfy { $0.advice.contains("dcosforge adopt --identity") })
    #expect(lost.refusals.allSatisfy { !$0.advice.contains("revert the change") })

    let events = EventLog()
    let changed = Locked<Set<String>>([])
    bench.cluster.observe { event, _ in
      switch event.kind {
      case .hypervisor(let verb, _): changed.withLock { _ = $0.insert(verb) }
      case .changed(_, let what): changed.withLock { _ = $0.insert(what) }
      case .uploaded, .booting, .powerOff, .dcos: changed.withLock { _ = $0.insert("more") }
      default: break
      }
      return nil
    }
    let report = try bench.adopt(new, as: bench.operatorKey) { events.append($0) }
    #expect(report.status == .success, "\(report.records.compactMap(\.failure))")
    #expect(changed.withLock { $0 } == ["set-mark", "authorized keys"])

    let before = try old.keys(for: bench.spec)
    let after = try new.keys(for: bench.spec)
    #expect(after.all.hosts == before.all.hosts)
    #expect(after.all.hosts[Samples.name("lxb002")]?.generation == 2)
    #expect(after.user.publicKey != before.user.publicKey)
    let known = try [old, new].map {
      try String(contentsOfFile: $0.knownHostsPath, encoding: .utf8)
    }
    #expect(known[0] == known[1])

    #expect(try !bench.plan(new, until: .health).hasChanges)
    let changes = bench.cluster.state.changes
    #expect(try bench.up(new, until: .health).status == .success)
    #expect(bench.cluster.state.changes == changes)

    // The events must not contain any line of a private key.
    let reported = events.all.map { EventRecord($0).json }.joined()
    #expect(reported.contains(KeyPair.fingerprint(of: "lxb002", in: after.all)))
    for key in after.all.hosts.values.map(\.key.privateText) + [after.user.privateKeyFile] {
      for line in key.split(separator: "\n").dropFirst().dropLast() {
        #expect(!reported.contains(line))
      }
    }
  }

  @Test func adoptSummaryShowsEachNodesWipeCounterAndHostKeyFingerprint() throws {
    let bench = try AdoptionBench(seed: 302)
    try bench.up(try bench.stateDirectory("old"))
    let stateDirectory = try bench.stateDirectory("new")
    let report = try bench.adopt(stateDirectory, as: bench.operatorKey)
    let lines = RunSummary(bench.spec, report).lines
    let line = try #require(lines.first { $0.hasPrefix("lxzk01") })
    let print = KeyPair.fingerprint(of: "lxzk01", in: try stateDirectory.keys(for: bench.spec).all)
    #expect(line.hasSuffix("generation 1, host key \(print), user key authorized"))
  }

  @Test func adoptLeavesACompleteStateDirectoryUnchanged() throws {
    let bench = try AdoptionBench(seed: 303)
    let stateDirectory = try bench.stateDirectory("old")
    try bench.up(stateDirectory)
    let before = try stateDirectory.contents()
    let changes = bench.cluster.state.changes
    #expect(try bench.adopt(stateDirectory).plan.steps.isEmpty)
    #expect(try bench.adopt(stateDirectory, as: bench.operatorKey).plan.steps.isEmpty)
    #expect(try stateDirectory.contents() == before && bench.cluster.state.changes == changes)
  }

  @Test func adoptRestoresAnySingleMissingFileAndChangesNothingElse() throws {
    let bench = try AdoptionBench(seed: 304)
    let stateDirectory = try bench.stateDirectory("old")
    try bench.up(stateDirectory)
    try bench.wipe("lxb001", stateDirectory)
    _ = try stateDirectory.keys(for: bench.spec)  // As the end of the command does.
    // The wipe gave the node a new host key, so its first one is unused.
    try FileManager.default.removeItem(atPath: stateDirectory.path + "/hosts/lxb001-1")
    let before = try stateDirectory.contents()
    #expect(before.count == 2 + 5 + 1)
    for file in before.keys.sorted() where file != "id_ed25519" {
      try FileManager.default.removeItem(atPath: stateDirectory.path + "/" + file)
      let changes = bench.cluster.state.changes
      #expect(try bench.adopt(stateDirectory).status == .success, "\(file)")
      #expect(bench.cluster.state.changes == changes, "\(file)")
      let after = try stateDirectory.contents()
      // Only files that existed before are compared, because `adopt` may add an optional wipe
      // counter file for a node that was never wiped.
      let others = before.keys.filter { after[$0] != before[$0] }
      #expect(others == [], "\(file)")
      #expect(try !bench.plan(stateDirectory).hasChanges, "\(file)")
    }
    try FileManager.default.removeItem(atPath: stateDirectory.userKeyPath)
    #expect(try bench.adopt(stateDirectory, as: bench.operatorKey).status == .success)
    #expect(try !bench.plan(stateDirectory).hasChanges)
  }

  @Test(arguments: ["lxb001.generation", "lxb001-2", "decided"])
  func adoptRepairsACorruptStateFile(_ file: String) throws {
    let bench = try AdoptionBench(seed: 314)
    let stateDirectory = try bench.stateDirectory("old")
    try bench.up(stateDirectory)
    try bench.wipe("lxb001", stateDirectory)
    let before = try stateDirectory.keys(for: bench.spec).all.hosts
    try PrivateFile.write("\u{0}garbled".utf8, to: "\(stateDirectory.path)/hosts/\(file)")
    let refusals = try bench.plan(stateDirectory).refusals
    #expect(refusals.map(\.subject) == (file == "decided" ? [] : ["lxb001"]))
    for refusal in refusals {
      #expect(refusal.observed.contains(file) && refusal.advice.hasSuffix("dcosforge adopt"))
    }
    #expect(try bench.adopt(stateDirectory).status == .success)
    #expect(try stateDirectory.keys(for: bench.spec).all.hosts == before)
    #expect(try !bench.plan(stateDirectory).hasChanges)
  }

  @Test func adoptWithoutAnAuthorizedKeyChangesNothingAndAdvisesTheIdentityOption() throws {
    let bench = try AdoptionBench(seed: 305)
    try bench.up(try bench.stateDirectory("old"))
    let changes = bench.cluster.state.changes
    let error = #expect(throws: ForgeError.self) {
      try bench.adopt(try bench.stateDirectory("new"))
    }
    #expect(error?.category == .configuration && error?.advice.contains("--identity") == true)
    #expect(bench.cluster.state.changes == changes)
  }

  @Test func adoptReportsAnSSHIdentityThatNoNodeAccepts() throws {
    let bench = try AdoptionBench(seed: 306)
    try bench.up(try bench.stateDirectory("old"))
    let changes = bench.cluster.state.changes
    let report = try bench.adopt(
      try bench.stateDirectory("new"), as: .generate(comment: "stranger"))
    let failures = report.records.compactMap(\.failure)
    #expect(report.status == .unreachable && failures.count == 5)
    #expect(failures.allSatisfy { $0.advice.contains("--identity") })
    #expect(bench.cluster.state.changes == changes)
    #expect(report.elapsed < .seconds(240))
  }

  @Test func poweredOffNodeIsAdoptedByALaterRun() throws {
    let bench = try AdoptionBench(seed: 307)
    try bench.up(try bench.stateDirectory("old"))
    let record = try bench.record("lxzk02")
    let stateDirectory = try bench.stateDirectory("new")
    bench.cluster.powerOff(Samples.name("lxzk02"))
    let first = try bench.adopt(stateDirectory, as: bench.operatorKey)
    #expect(first.status == .unreachable)
    let failure = try #require(first.records.compactMap(\.failure).first)
    #expect(first.records.compactMap(\.failure).count == 1)
    #expect(failure.subject == "lxzk02" && failure.advice.contains("start dcos_gsi-lxzk02"))
    #expect(try bench.plan(stateDirectory).refusals.map(\.subject) == ["lxzk02"])
    _ = try Simulation.run(on: bench.cluster) { cluster in
      try await cluster.hypervisor.startDomain(uuid: record.uuid)
    }
    // `adopt` starts without the operator's SSH key, because the other nodes accept the state
    // directory's key. It fails only on lxzk02, which does not accept that key yet.
    let second = try bench.adopt(stateDirectory)
    #expect(second.plan.steps.map(\.id.node?.description) == ["lxzk02"])
    #expect(second.status == .unreachable)
    #expect(try bench.adopt(stateDirectory, as: bench.operatorKey).status == .success)
    #expect(try !bench.plan(stateDirectory).hasChanges)
  }

  @Test func nodeThatCouldNotBeAdoptedCanBeWiped() throws {
    let bench = try AdoptionBench(seed: 308)
    try bench.up(try bench.stateDirectory("old"))
    let stateDirectory = try bench.stateDirectory("new")
    bench.cluster.powerOff(Samples.name("lxb001"))
    #expect(try bench.adopt(stateDirectory, as: bench.operatorKey).status == .unreachable)
    try bench.wipe("lxb001", stateDirectory)
    #expect(try bench.record("lxb001").metadata?.generation == 2)
    #expect(try !bench.plan(stateDirectory).hasChanges)
  }

  @Test func adoptRejectsANodeWhoseHostKeyDiffersFromTheVMMetadata() throws {
    let bench = try AdoptionBench(seed: 309)
    try bench.up(try bench.stateDirectory("old"))
    let other = try KeyPair.generate(comment: "")
    try bench.setMetadata("lxzk01") { $0.parts[.hostKey] = HostKey.line(of: other.publicKey) }
    try bench.setMetadata("lxzk03") { $0.parts[.hostKey] = "0123456789abcdef" }
    let stateDirectory = try bench.stateDirectory("new")
    let report = try bench.adopt(stateDirectory, as: bench.operatorKey)
    let failures = report.records.compactMap(\.failure).sorted { $0.subject < $1.subject }
    #expect(failures.map(\.subject) == ["lxzk01", "lxzk03"])
    #expect(failures.map(\.category) == [.unreachable, .refused])
    #expect(failures.first?.disposition == .final)
    let node = try #require(bench.cluster.state.node(Samples.name("lxzk01")))
    let user = try stateDirectory.keys(for: bench.spec).user
    #expect(!node.authorizedKeys.contains(user.publicKey))
    #expect(stateDirectory.hostKey(of: node.name, generation: 1)?.publicKey != node.hostKey)
  }

  /// sshd still presents the key recorded in the VM's metadata, but the key file differs, as it
  /// would while someone is changing the key.
  @Test func adoptRefusesAHostKeyFileThatDiffersFromTheVMMetadata() throws {
    let bench = try AdoptionBench(seed: 310)
    try bench.up(try bench.stateDirectory("old"))
    let node = try #require(bench.cluster.state.node(Samples.name("lxzk01")))
    let text = try KeyPair.generate(comment: "other").privateKeyFile
    bench.cluster.change {
      $0.machines[node.disk]?.files[HostKey.privatePath] = .bytes(Array(text.utf8))
    }
    let stateDirectory = try bench.stateDirectory("new")
    let report = try bench.adopt(stateDirectory, as: bench.operatorKey)
    #expect(report.status == .refused)
    #expect(report.records.compactMap(\.failure).map(\.subject) == ["lxzk01"])
    #expect(stateDirectory.hostKey(of: node.name, generation: 1)?.privateKeyFile != text)
  }

  @Test func adoptWarnsAboutNodesWithoutAVMAndVMsNotInTheClusterFile() throws {
    var bench = try AdoptionBench(seed: 311)
    let none = #expect(throws: ForgeError.self) {
      try bench.adopt(try bench.stateDirectory("new"), as: bench.operatorKey)
    }
    #expect(none?.category == .refused && none?.advice.contains("`dcosforge up`") == true)
    try bench.up(try bench.stateDirectory("old"))
    bench.spec.nodes.removeAll { $0.name == Samples.name("lxb001") }
    bench.spec.nodes.append(
      NodeSpec(name: Samples.name("lxb009"), role: .agent, address: Samples.address("10.1.1.99")))
    let report = try bench.adopt(try bench.stateDirectory("new"), as: bench.operatorKey)
    #expect(report.status == .success)
    #expect(report.plan.warnings.count == 2)
    #expect(report.plan.warnings.first?.hasPrefix("lxb001 is not in the cluster file") == true)
    #expect(report.plan.warnings.last?.hasPrefix("lxb009 has no VM") == true)
  }

  /// A VM that lost power during its first boot contains nothing of value, so `up` can replace it.
  @Test func upAfterAdoptRecreatesAVMWhoseFirstBootWasInterrupted() throws {
    let bench = try AdoptionBench(seed: 312)
    let old = try bench.stateDirectory("old")
    try bench.up(old)
    try bench.wipe("lxb001", old)
    try bench.setMetadata("lxb001") { $0.hasCompletedFirstBoot = false }
    bench.cluster.powerOff(Samples.name("lxb001"))
    // The simulation's invariant checker saw this VM respond, so it must be told that losing the
    // VM's disk is allowed.
    let disk = try #require(bench.cluster.state.node(Samples.name("lxb001"))).disk
    bench.cluster.change { $0.emit(.volumesLost(Samples.name("lxb001"), [disk])) }
    bench.invariants.agreeToLose(try bench.record("lxb001"), of: bench.spec)
    let stateDirectory = try bench.stateDirectory("new")
    #expect(try bench.adopt(stateDirectory, as: bench.operatorKey).status == .success)
    #expect(try bench.up(stateDirectory).status == .success)
    #expect(try bench.record("lxb001").metadata?.generation == 3)
    #expect(try bench.adopt(stateDirectory).plan.steps.isEmpty)
  }

  /// A wipe that is pending in the state directory but absent from the VM's metadata was meant for
  /// another cluster with the same name.
  @Test func adoptCancelsAWipeThatIsPendingInTheStateDirectoryButNotInTheVMMetadata() throws {
    let bench = try AdoptionBench(seed: 314)
    let stateDirectory = try bench.stateDirectory("old")
    try bench.up(stateDirectory)
    try stateDirectory.advanceGenerations(past: [Samples.name("lxb001"): 1])
    let error = #expect(throws: ForgeError.self) { try bench.up(stateDirectory) }
    #expect(error?.advice.contains("dcosforge adopt") == true)
    #expect(try bench.adopt(stateDirectory).status == .success)
    #expect(try bench.up(stateDirectory).status == .success)
    #expect(try bench.record("lxb001").metadata?.generation == 1)
  }

  @Test func adoptKeepsAnUnfinishedWipePendingIfTheVMMetadataRecordsIt() throws {
    let bench = try AdoptionBench(seed: 313)
    let stateDirectory = try bench.stateDirectory("old")
    try bench.up(stateDirectory)
    bench.cluster.recordWipe(of: [Samples.name("lxb001")])
    try stateDirectory.advanceGenerations(past: [Samples.name("lxb001"): 1])
    let report = try bench.adopt(stateDirectory)
    #expect(report.plan.steps.isEmpty)
    #expect(report.plan.warnings.map { $0.contains("`dcosforge wipe lxb001 --undo`") } == [true])
    #expect(
      try stateDirectory.keys(for: bench.spec).all.hosts[Samples.name("lxb001")]?.generation == 2)
  }
}

extension KeyPair {
  fileprivate static func fingerprint(of node: String, in keys: ClusterKeys) -> String {
    HostKey.fingerprint(of: keys.hosts[Samples.name(node)]?.key.publicBytes ?? [])
  }
}

extension StateDirectory {
  /// Returns the contents of every file, keyed by its path relative to the directory.
  fileprivate func contents() throws -> [String: String] {
    var contents: [String: String] = [:]
    for file in try FileManager.default.subpathsOfDirectory(atPath: path) {
      guard let text = try? String(contentsOfFile: path + "/" + file, encoding: .utf8) else {
        continue
      }
      contents[file] = text
    }
    return contents
  }
}

/// These tests interrupt `adopt` or inject a fault at every point, and check that the next run
/// finishes the work.
@Suite(.limited(.cpu)) struct AdoptResumeTests {
  /// Returns a cluster whose VMs exist, and a new, empty state directory.
  private func lost(_ seed: UInt64) throws -> (bench: AdoptionBench, stateDirectory: StateDirectory)
  {
    let bench = try AdoptionBench(seed: seed)
    try bench.up(try bench.stateDirectory("old"))
    return (bench, try bench.stateDirectory("new"))
  }

  /// Runs `adopt` again with the operator's key, and checks that it succeeds and recovers the VMs'
  /// host keys.
  private func expectAdoptionCompletes(
    _ bench: AdoptionBench, _ stateDirectory: StateDirectory, _ what: String
  ) throws {
    let report = try bench.adopt(stateDirectory, as: bench.operatorKey)
    #expect(report.status == .success, "\(what): \(report.records.compactMap(\.failure))")
    #expect(try !bench.plan(stateDirectory).hasChanges, "\(what)")
    let old = try bench.stateDirectory("old").keys(for: bench.spec).all.hosts
    let keys = try stateDirectory.keys(for: bench.spec)
    #expect(keys.all.hosts == old, "\(what)")
    for node in bench.cluster.state.nodes {
      #expect(node.authorizedKeys.contains(keys.user.publicKey), "\(what): \(node.name)")
    }
  }

  @Test func adoptKilledAfterAnyChangeToANodeOrVMIsFinishedByTheNextAdopt() throws {
    var points = 0
    var killed = 0
    while killed == points {
      points += 1
      let (bench, stateDirectory) = try lost(320)
      let end = bench.cluster.state.changes + points
      do {
        try bench.adopt(stateDirectory, as: bench.operatorKey, killAtChanges: end)
      } catch let failure as Simulation.Failure where failure.reason == .killed {
        killed += 1
      }
      try expectAdoptionCompletes(bench, stateDirectory, "kill at change \(points)")
    }
    // `adopt` makes two changes on each of the five nodes.
    #expect(killed == 10)
  }

  @Test func adoptKilledAtAnyProgressEventIsFinishedByTheNextAdopt() throws {
    var points = 0
    var killed = 0
    while killed == points {
      points += 1
      let (bench, stateDirectory) = try lost(321)
      let count = Locked(0)
      let point = points
      do {
        try bench.adopt(stateDirectory, as: bench.operatorKey) { _ in
          let number = count.withLock { count in
            count += 1
            return count
          }
          if number == point { bench.cluster.killRun() }
        }
      } catch let failure as Simulation.Failure where failure.reason == .killed {
        killed += 1
      }
      try expectAdoptionCompletes(bench, stateDirectory, "kill at record \(points)")
    }
    #expect(killed > 10)
  }

  @Test(arguments: [false, true]) func adoptCanStillFinishAfterAnyOneHypervisorCallFails(
    afterEffect: Bool
  )
    throws
  {
    let (reference, first) = try lost(322)
    let before = reference.cluster.state.hypervisorCalls
    try reference.adopt(first, as: reference.operatorKey)
    let calls = reference.cluster.state.hypervisorCalls - before
    #expect(calls == 12)
    for call in TestSize.sample(1...calls) {
      let (bench, stateDirectory) = try lost(322)
      let number = bench.cluster.state.hypervisorCalls + call
      bench.cluster.plant(.hypervisorCall(number, afterEffect: afterEffect))
      _ = try? bench.adopt(stateDirectory, as: bench.operatorKey)
      try expectAdoptionCompletes(bench, stateDirectory, "call \(call)")
    }
  }

  @Test func adoptReconnectsWhenAnyCommandOrTransferIsDropped() throws {
    let (reference, first) = try lost(323)
    let name = Samples.name("lxzk02")
    let before = try #require(reference.cluster.state.node(name)).commandCount
    try reference.adopt(first, as: reference.operatorKey)
    let commands = try #require(reference.cluster.state.node(name)).commandCount - before
    #expect(commands == 2)
    for command in 1...commands {
      let (bench, stateDirectory) = try lost(323)
      bench.cluster.plant(.connectionDropped(name, atCommand: before + command))
      #expect(try bench.adopt(stateDirectory, as: bench.operatorKey).status == .success)
      try expectAdoptionCompletes(bench, stateDirectory, "command \(command)")
    }
  }
}
