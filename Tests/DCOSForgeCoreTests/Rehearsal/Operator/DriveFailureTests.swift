import Testing

@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeWorld

/// Tests of recovery from combinations of lost domains, disks and metadata. They run a sample
/// unless `DCOSFORGE_EXHAUSTIVE` is set.
@Suite(.limited(.cpu)) struct DriveFailureTests {
  enum Layout: CaseIterable { case noDataDisks, samePool, secondPool }

  /// A cluster for each layout. With data disks, a1 has its Mesos checkpoint on a data disk, and a2
  /// on the system disk.
  private static let rehearsals = Dictionary(
    uniqueKeysWithValues: Layout.allCases.map { layout in
      var spec = Samples.cluster(masters: 3, agents: 2, publicAgents: 0)
      let agents = ["a1": ["/dcos/volume0", "/var/lib/mesos"], "a2": ["/dcos/volume0"]]
      for (index, node) in spec.nodes.enumerated() where layout != .noDataDisks {
        let mounts = node.role == .master ? ["/var/lib/dcos"] : agents["\(node.name)", default: []]
        spec.nodes[index].size.dataDisks = mounts.map {
          DataDisk(mount: $0, size: .gibibytes(40), pool: layout == .secondPool ? "ssd" : nil)
        }
      }
      return (layout, Rehearsal(spec))
    })

  private static let everyNode = Samples.cluster(masters: 3, agents: 2, publicAgents: 0).nodes.map(
    \.name)

  private static let cases: [(Layout, DriveFailure)] = {
    let victims =
      [["a1"], ["a2"], ["m1"], ["m1", "m2"]].map { $0.map(Samples.name) } + [everyNode]
    let all = Layout.allCases.flatMap { layout in
      victims.flatMap(DriveFailure.all).filter {
        // A layout without data disks cannot lose one, and its agents a1 and a2 are equivalent, so
        // those cases are skipped.
        layout != .noDataDisks || $0.data == .present && $0.nodes != victims[1]
      }.map { (layout, $0) }
    }
    let usual = [
      DriveFailure(nodes: victims[1], domain: .gone, system: .gone, metadata: .gone),
      DriveFailure(nodes: everyNode, system: .gone, metadata: .gone),
      DriveFailure(nodes: everyNode, system: .away), DriveFailure(nodes: everyNode, data: .gone),
      DriveFailure(nodes: everyNode, domain: .gone, data: .gone),
    ].map { (Layout.secondPool, $0) }
    // The stride of 47 is not a multiple of 3, so that the sample has each of a VM's domain, disks
    // and metadata in all three states: present, temporarily missing and permanently gone.
    return TestSize.isExhaustive
      ? all : usual + TestSize.every(4, of: stride(from: 0, to: all.count, by: 47)).map { all[$0] }
  }()

  @Test(arguments: TestSize.every(4, of: cases))
  func recoveryFromMissingVMsOrDisksLosesOnlyDataThatWasPermanentlyGone(
    layout: Layout, failure: DriveFailure
  ) throws {
    let rehearsal = try #require(Self.rehearsals[layout])
    var user = RandomOperator(rehearsal, seed: 1)
    user.acceptsErasures = true
    if let fault = try recover(&user, from: failure, rehearsal.spec) {
      Issue.record("\(fault)\n\(user.log.joined(separator: "\n"))")
    }
  }

  /// In the first case, all system disks are lost and the data disk of only one master survives. In
  /// the second, the data disks of all masters survive. In the third, one agent loses its data
  /// disk.
  @Test(
    arguments: TestSize.sample([
      (DriveFailure(nodes: everyNode, system: .gone, metadata: .gone), ["m1", "m2"]),
      (DriveFailure(nodes: everyNode, system: .gone, metadata: .gone), []),
      (DriveFailure(nodes: [Samples.name("a2")], data: .gone), []),
    ]), TestSize.sample([false, true]))
  func repairOfMissingDisksLosesNoDataWhenKilledAndFollowedByUp(
    _ loss: (DriveFailure, [String]), cuttingPower: Bool
  ) throws {
    let rehearsal = try #require(Self.rehearsals[.secondPool])
    func changes(killedAt point: Int?) throws -> Int {
      var user = RandomOperator(rehearsal, seed: 2)
      _ = loss.0.inject(user.cluster, rehearsal.spec)
      _ = DriveFailure(nodes: loss.1.map(Samples.name), data: .gone).inject(
        user.cluster, rehearsal.spec)
      let start = user.cluster.state
      _ = try user.run(
        "repair --auto --replace-missing-disks", interruptedBy: point.map { .killAtChange($0) })
      let changes = user.cluster.state.changes - start.changes
      if cuttingPower { Self.everyNode.forEach(user.cluster.powerOff) }
      let fault = user.violation { try $0.follow("up") }
      #expect(fault == nil, "killed at \(point ?? 0): \(user.log.joined(separator: "\n"))")
      let inUse = Set(user.cluster.state.nodes.flatMap { PlantedContent.on($0) })
      #expect(
        fault != nil || inUse == PlantedContent.anywhere(in: start), "killed at \(point ?? 0)")
      return changes
    }
    for point in TestSize.sample(1..<max(1, try changes(killedAt: nil))) {
      _ = try changes(killedAt: point)
    }
  }

  @Test func unattendedRepairDoesNotDiscardAMissingDiskThatMayHaveReappeared() throws {
    let rehearsal = try #require(Self.rehearsals[.secondPool])
    let agent = Samples.name("a2")
    var user = RandomOperator(rehearsal, seed: 1)
    let before = DriveFailure(nodes: [agent], system: .away).inject(user.cluster, rehearsal.spec)
    user.cluster.plant(.neverBoots(agent))
    _ = try user.run("repair --auto")
    user.cluster.powerOff(agent)
    // Imitate dcosforge 0.3.0 and earlier, which gave a blank replacement system disk the same name
    // as the original.
    user.cluster.change { world in
      guard var domain = world.domains.named("\(rehearsal.spec.name)-a2") else { return }
      domain.record.disks[0].path.replace(/\.system-\d+/, with: "")
      world.domains[domain.record.uuid] = domain
      for (key, pool) in before.pools {
        world.pools[key]?.volumes.merge(pool.volumes) { present, _ in present }
      }
    }
    let changes = user.cluster.state.changes
    for command in ["up", "repair --auto"] {
      #expect(try user.run(command)?.last?.command == Remedy.replaceMissingDisks.command)
    }
    #expect(user.cluster.state.changes == changes)
  }

  @Test(arguments: TestSize.sample([1, 3]))
  func repairLosesNoDataWhenZooKeeperEpochFilesArePartiallyWritten(
    masters: Int
  ) throws {
    let spec = Samples.cluster(masters: masters, agents: 1, publicAgents: 0)
    var user = RandomOperator(Rehearsal(spec), seed: 1)
    spec.nodes.map(\.name).forEach(user.cluster.powerOff)
    user.cluster.change { world in
      for disk in world.machines.keys { world.machines[disk]?.data.hasTornEpoch = true }
    }
    let fault = user.violation { try $0.recover(with: "repair --auto") }
    #expect(fault == nil, "\(user.log.joined(separator: "\n"))")
    #expect(user.cluster.state.nodes.allSatisfy { $0.replacedData.isEmpty })
  }

  /// Runs an unattended `repair` during the failure, as cron would, then ends the failure and
  /// follows the advice. Returns what went wrong, if anything.
  private func recover(
    _ user: inout RandomOperator, from failure: DriveFailure, _ spec: ClusterSpec
  ) throws -> String? {
    let before = failure.inject(user.cluster, spec)
    if failure.hasTemporaryLoss {
      _ = try user.run("repair --auto")
      failure.end(user.cluster, spec, from: before)
    }
    if let fault = user.violation(in: { try $0.follow("up") }) { return fault }
    let after = user.cluster.state
    let existing = PlantedContent.anywhere(in: after)
    for node in before.nodes {
      for mount in [nil] + node.mounted.map(\.mount) {
        let diskFate = mount == nil ? failure.system : failure.data
        let fate = failure.nodes.contains(node.name) ? diskFate : .present
        for content in PlantedContent.on(node[mount: mount]) where fate != .gone {
          guard existing.contains(content) else { return "erased: \(content)" }
          let isStore = content == PlantedContent.zooKeeper
          // With `--yes`, the unattended repair may replace an agent whose disk is temporarily
          // missing. Without their domains, masters that are temporarily missing cannot be told
          // from masters that are gone for good.
          guard fate == .present || isStore && failure.domain == .present else { continue }
          let readers = isStore ? spec.nodes(.master).map(\.name) : [node.name]
          guard readers.allSatisfy({ PlantedContent.on(after.node($0)).contains(content) }) else {
            return "unused: \(content)"
          }
        }
        let checkpoint = node[mount: mount].checkpoint
        if fate == .present, checkpoint.hasRegistered,
          after.node(node.name)?.agentNumber != checkpoint.agentNumber
        {
          return "unused: the checkpoint of \(node.name)"
        }
      }
    }
    return user.log.first { $0.contains("→") && $0.contains("(erases") }
  }
}

extension RandomOperator {
  fileprivate mutating func violation(in body: (inout RandomOperator) throws -> Void) -> String? {
    do { try body(&self) } catch { return "\(error)" }
    return nil
  }
}
