import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeKeys
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of `adopt`, which rebuilds a lost state directory from the running cluster.
@Suite(.limited(.cpu)) struct AdoptTests {
  private func options(of directory: StateDirectory, _ bench: AdoptionBench) throws -> Set<String?>
  {
    let blob = AuthorizedKey(try directory.keys(for: bench.spec).user.publicLine)?.blob
    let keys = bench.cluster.state.nodes.flatMap(\.keys.file).compactMap(AuthorizedKey.init)
    return Set(keys.filter { $0.blob == blob }.map(\.options))
  }

  @Test func userKeyHasTheOptionsOfItsOwnersLineOnOldAndNewNodes() throws {
    var bench = try AdoptionBench(seed: 3)
    let (owner, visitor) = (try bench.stateDirectory("owner"), try bench.stateDirectory("visitor"))
    let expiry = #"expiry-time="20990101""#
    bench.spec.ssh.authorizedKeys = [expiry + " " + bench.operatorKey.publicLine]
    try bench.up(owner)
    #expect(try bench.adopt(visitor, as: bench.operatorKey).status == .success)
    #expect(try options(of: visitor, bench) == [expiry] && !bench.plan(owner).hasChanges)
    try bench.wipe("lxb001", owner)
    #expect(try options(of: visitor, bench) == [expiry])
    bench.spec.ssh.authorizedKeys = ["no-pty " + bench.operatorKey.publicLine]
    #expect(try bench.up(owner).status == .success && options(of: visitor, bench) == ["no-pty"])
  }

  @Test func liftingAKeysRestrictionIsALossButAddingOneIsNot() throws {
    var bench = try AdoptionBench(seed: 3)
    let owner = try bench.stateDirectory("owner")
    let line = bench.operatorKey.publicLine
    func losses(_ changed: String) throws -> [Loss.Kind] {
      bench.spec.ssh.authorizedKeys = [changed]
      return try bench.plan(owner).losses.map(\.key.kind)
    }
    try bench.up(owner)
    #expect(try losses("no-pty " + line) == [])
    try bench.up(owner)
    #expect(try losses("no-pty \(line) renamed") == [])
    #expect(try losses(line) == [.readmit] && losses("no-user-rc " + line) == [.readmit])
  }

  @Test func optionsThatWouldLockOutTheRunningStateDirectoryAreTakenBack() throws {
    var bench = try AdoptionBench(seed: 3)
    let visitor = try bench.stateDirectory("visitor")
    try bench.up(bench.stateDirectory("owner"))
    try bench.adopt(visitor, as: bench.operatorKey)
    bench.spec.ssh.authorizedKeys = [#"from="192.0.2.1" "# + bench.operatorKey.publicLine]
    expectError(.step, "would lock this state directory out") { try bench.up(visitor).check() }
    #expect(try options(of: visitor, bench) == [""])
    bench.spec.ssh.authorizedKeys = ["no-pty " + bench.operatorKey.publicLine]
    #expect(try bench.up(visitor).status == .success && options(of: visitor, bench) == ["no-pty"])
  }

  @Test func regeneratedHostKeyIsAdoptedOnlyByItsFingerprint() throws {
    let bench = try AdoptionBench(seed: 3)
    let (directory, agent) = (try bench.stateDirectory("owner"), Samples.name("lxb001"))
    try bench.up(directory)
    let key = try KeyPair.generate(comment: "regenerated")
    let disk = try #require(bench.cluster.state.node(agent)).disk
    bench.cluster.change {
      $0.machines[disk]?.hostKey = key.publicKey
      $0.machines[disk]?.files[HostKey.privatePath] = .bytes(Array(key.privateKeyFile.utf8))
    }
    let wrong = try bench.adopt(directory, vouching: [agent: bench.operatorKey.fingerprint])
    #expect(wrong.records.compactMap(\.failure?.code) == [.hostKeyChanged])
    #expect(try bench.adopt(directory, vouching: [agent: key.fingerprint]).status == .success)
    let plan = try bench.plan(directory)
    #expect(plan.refusals.isEmpty && plan.unseen.isEmpty && !plan.hasChanges)
  }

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
    #expect(
      changed.withLock { $0 } == ["set-mark", "delete-volume", "create-volume", "authorized keys"])
    // A VM that is defined again from the pool's copy must be known to accept the new key.
    let copies = bench.cluster.state.pools.values.flatMap(\.volumes.values).compactMap {
      DomainXML.metadata(in: String(decoding: $0.content, as: UTF8.self))
    }
    let userKey = try new.keys(for: bench.spec).all.userPublicLine
    #expect(copies.count { $0.records(userKey: userKey) } == bench.spec.nodes.count)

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

  @Test func adoptSummaryShowsEachNodesGenerationAndHostKeyFingerprint() throws {
    let bench = try AdoptionBench(seed: 302)
    try bench.up(try bench.stateDirectory("old"))
    let stateDirectory = try bench.stateDirectory("new")
    let report = try bench.adopt(stateDirectory, as: bench.operatorKey)
    let lines = RunSummary(bench.spec, report).lines
    let line = try #require(lines.first { $0.hasPrefix("lxzk01") })
    let print = KeyPair.fingerprint(of: "lxzk01", in: try stateDirectory.keys(for: bench.spec).all)
    #expect(line.hasSuffix("generation 1, host key \(print), user key authorized"))
  }

  @Test func adoptChangesNothingWhileAStoredLifecycleMakesNoSense() throws {
    let bench = try AdoptionBench(seed: 303)
    try bench.up(try bench.stateDirectory("old"))
    let uuid = ClusterIdentity(bench.spec).domainUUID(Samples.name("lxb001"))
    bench.cluster.change { $0.domains[uuid]?.record.metadata?.flaw = "unknown" }
    let changes = bench.cluster.state.changes
    let error = #expect(throws: ForgeError.self) {
      try bench.adopt(try bench.stateDirectory("new"), as: bench.operatorKey)
    }
    #expect(error?.summary.contains("makes no sense") == true)
    #expect(bench.cluster.state.changes == changes)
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
      // Only files that existed before are compared, because `adopt` may add an optional generation
      // file for a node that was never wiped.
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
    try bench.setMetadata("lxb001") { $0.reset(to: .firstBoot) }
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

  /// Such a wipe was meant for another cluster with the same name.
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
