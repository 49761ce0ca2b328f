import ForgeDCOS
import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct RepairTests {
  private func problems(_ bench: Bench) throws -> [Problem] {
    let wanted = bench.wanted
    return try Simulation.run(on: bench.cluster) { cluster in
      try await Repair(wanted, context: cluster.context()).problems() ?? []
    }.value
  }

  private func repair(_ bench: Bench) throws -> RunReport {
    let wanted = bench.wanted
    let ring = bench.ring
    return try Simulation.run(on: bench.cluster) { cluster in
      let repair = Repair(wanted, context: cluster.context())
      return try await repair.run(
        try await repair.problems() ?? [], delegate: UnattendedDelegate(ring: ring))
    }.value
  }

  @Test func repairFindsNoProblemsInAHealthyOrNonexistentCluster() throws {
    let bench = Bench(seed: 41)
    #expect(try problems(bench).isEmpty)
    try bench.up()
    #expect(try problems(bench).isEmpty)
    #expect(
      ProblemResult(Samples.spec, []).lines == [
        "dcos_gsi: nothing to repair; the cluster is healthy"
      ]
    )
    #expect(ProblemResult(Samples.spec, nil).lines[0].contains("does not exist"))
  }

  @Test func repairReportsAProblemForAnUnfinishedOrUnhealthyCluster() throws {
    let bench = try Bench.installed(until: .machines)
    #expect(try problems(bench).map(\.resolution) == [.make])
    #expect(try repair(bench).status == .success)
    bench.cluster.plant(.componentFails(Samples.name("lxzk02"), .marathon))
    let found = try problems(bench)
    #expect(found.map(\.kind) == [.unhealthy] && found.map(\.resolution) == [.byHand])
    #expect(found.first?.seen.hasPrefix("degraded: marathon on lxzk02") == true)
  }

  @Test(arguments: [UnitOutage.Kind.failed, .broken])
  func aWaitForHealthRunsAFailedTimerServiceAgain(kind: UnitOutage.Kind) throws {
    let bench = try Bench.installed()
    bench.cluster.takeDown("dcos-logrotate-master.service", on: Samples.name("lxzk01"), as: kind)
    bench.changeDomain("lxb001") { $0.isLinkDown = true }
    #expect(try bench.up().status == (kind == .failed ? .success : .timeout))
  }

  @Test func repairRevivesTheNetworksDnsmasqWithoutTouchingAVM() throws {
    let bench = try Bench.installed()
    bench.cluster.plant(.dnsmasqDies)
    #expect(try problems(bench).map(\.resolution) == [.restartDNS])
    let report = try repair(bench)
    #expect(report.status == .success)
    #expect(report.plan.steps.map(\.id.kind) == [.network, .health, .workloads])
  }

  @Test(arguments: ["docker.service", "dcos-mesos-slave.service", "dcos-rexray.service"])
  func repairLeavesAStoppedServiceToWhoeverStoppedIt(_ unit: String) throws {
    let bench = try Bench.installed()
    bench.cluster.takeDown(unit, on: Samples.name("lxb001"), as: .stopped)
    let found = try problems(bench)
    #expect(found.map(\.resolution) == [.byHand])
    #expect(found.first?.next.first?.arguments == "exec --node lxb001 -- systemctl start \(unit)")
  }

  @Test func repairFixesAPausedVMADownedLinkAndAWrongClock() throws {
    let bench = try Bench.installed()
    bench.changeDomain("lxzk02") { $0.state = .paused }
    bench.changeDomain("lxb001") { $0.isLinkDown = true }
    #expect(try problems(bench).map(\.kind) == [.machineStopped, .linkDown])
    let changes = try repair(bench).plan.steps.filter(\.changes).map(\.id.description)
    #expect(
      changes.sorted() == [
        "filter lxb001", "filter lxzk02", "start lxb001", "start lxzk02", "step-clock lxzk02",
      ])
    bench.cluster.plant(.clockJumps(Samples.name("lxb002")))
    #expect(try problems(bench).map(\.resolution) == [.stepClock])
    #expect(try repair(bench).status == .success)
    #expect(try problems(bench).isEmpty && bench.node("lxzk02").boots == 1)
  }

  @Test func stoppedNetworkIsReportedOnceAndRepairedWithoutRebootingVMs() throws {
    let bench = try Bench.installed()
    let wanted = bench.wanted
    bench.cluster.change { $0.stopNetwork(uuid: ClusterIdentity(wanted.spec).networkUUID) }
    let health = try Simulation.run(on: bench.cluster) {
      await Status(wanted.spec, keys: wanted.keys, context: $0.context()).read()
    }.value
    let findings = StatusText(wanted.spec, health).lines.filter {
      $0.hasPrefix("cause") || $0.hasPrefix("fault")
    }
    #expect(findings == ["cause    machine on lxzk01: network dcosforge on the host is stopped"])
    #expect(Set(try problems(bench).map(\.kind)) == [.network])
    #expect(try repair(bench).status == .success)
    #expect(try problems(bench).isEmpty)
    #expect(try bench.node("lxzk02").boots == 1)
  }

  @Test(arguments: [(true, -600_000, 7), (false, -600_000, 0), (true, 600_000, 0)])
  func repairSetsClocksOnlyForwardAndOnlyIfTheWorkstationsClockIsSynchronized(
    isSynchronized: Bool, offset: Int64, steps: Int
  ) throws {
    let bench = try Bench.installed()
    bench.cluster.change { $0.clockOffset = offset }
    var wanted = bench.wanted
    wanted.workstation = Workstation(isClockSynchronised: isSynchronized)
    let found = try Simulation.run(on: bench.cluster) { [wanted] in
      try await Repair(wanted, context: $0.context()).problems() ?? []
    }.value
    #expect(found.count { $0.resolution == .stepClock } == steps)
  }

  @Test func repairStepsAnUnsynchronizedClockTooWhenItStepsTheBootstrapNodes() throws {
    let bench = try Bench.installed()
    let disk = try bench.node("lxzk01").disk
    bench.cluster.plant(.clockJumps(Samples.name("lxcm02")))
    bench.cluster.change { $0.machines[disk]?.isClockSynchronised = false }
    let stepped = try problems(bench).filter { $0.resolution == .stepClock }.compactMap(\.node)
    #expect(Set(stepped) == Set(bench.spec.nodes.map(\.name)))
  }

  @Test(arguments: [1, 2, 3])
  func repairReplacesCorruptZooKeeperDataOnlyFromAnIntactMaster(count: Int) throws {
    let bench = try Bench.installed()
    let masters = bench.spec.nodes(.master).prefix(count).map(\.name)
    for master in masters {
      bench.cluster.plant(.zooKeeperCorrupt(master))
      bench.cluster.reboot(master)
    }
    _ = try Simulation.run(on: bench.cluster) { try await $0.clock.sleep(for: .seconds(300)) }
    #expect(try problems(bench).map(\.kind) == masters.map { _ in .zooKeeperData })
    #expect(try problems(bench).count { $0.resolution == .resync } == (count < 3 ? 1 : 0))
    if count < 3 {
      #expect(try repair(bench).status == .success)
    } else {
      let error = #expect(throws: ForgeError.self) { try repair(bench) }
      #expect(error?.category == .refused)
    }
    #expect(try bench.node("lxzk01").replacedData == (count < 3 ? ["initial"] : []))
    #expect(try bench.node("lxzk01").data.content == "initial")
  }

  @Test func repairOfZooKeeperDoesNotWaitForAnAgentThatItHasYetToInstall() throws {
    let bench = try Bench.installed()
    try bench.wipe(["lxb001"]).check()
    bench.cluster.plant(.zooKeeperCorrupt(Samples.name("lxzk01")))
    bench.cluster.reboot(Samples.name("lxzk01"))
    _ = try Simulation.run(on: bench.cluster) { try await $0.clock.sleep(for: .seconds(300)) }
    #expect(try repair(bench).status == .success)
    #expect(try bench.node("lxb001").installedRole == .agent)
  }

  @Test func repairKeepsTheDataOfAZooKeeperThatRecoveredAfterPlanning() throws {
    let bench = try Bench.installed()
    let wanted = bench.wanted
    let master = Samples.name("lxzk01")
    let report = try Simulation.run(on: bench.cluster) {
      try await Repair(wanted, context: $0.context())
        .run(
          [Problem(.zooKeeperData, on: master, seen: "torn", .resync)],
          delegate: UnattendedDelegate())
    }.value
    #expect(try report.status == .success && bench.node("lxzk01").replacedData.isEmpty)
  }

  @Test func repairDoesNotAdviseARestoreWhileAMasterCannotBeQueried() throws {
    let bench = try Bench.installed()
    bench.cluster.plant(.zooKeeperCorrupt(Samples.name("lxzk01")))
    bench.cluster.reboot(Samples.name("lxzk01"))
    _ = try Simulation.run(on: bench.cluster) { try await $0.clock.sleep(for: .seconds(300)) }
    bench.cluster.plant(.reports(Samples.name("lxzk02"), record: "zookeeper", json: ""))
    let found = try problems(bench)
    #expect(found.map(\.resolution) == [.byHand])
    #expect(found.allSatisfy { !$0.advice.contains("restore") })
  }

  @Test(arguments: [["lxzk01", "lxzk02"], ["lxzk01", "lxzk03"], ["lxzk02", "lxzk03"]])
  func repairCopiesALostReplicatedLogFromTheSurvivingMaster(lost: [String]) throws {
    let bench = try Bench.installed()
    bench.cluster.plant(.replicaLost(Samples.name(lost[0])))
    #expect(try problems(bench).isEmpty)
    bench.cluster.plant(.replicaLost(Samples.name(lost[1])))
    let problem = try #require(try problems(bench).first)
    #expect(problem.kind == .replicatedLogLost && problem.recipients == [Samples.name(lost[0])])
    #expect(problem.seen.contains("lost on \(lost.joined(separator: ", ")), and survives"))
    #expect(problem.node.map { !lost.contains("\($0)") } == true)
    #expect(try repair(bench).status == .success)
  }

  @Test(
    arguments: [
      "EXIT with status 1: Failed to perform recovery: Failed to read agent info from 'x'",
      "Agent asked to shut down by master@10.1.1.49:5050 because 'Agent has been marked gone'",
    ], [false, true])
  func repairGivesAnAgentANewIDOnlyIfItHasNoTasks(line: String, hasTasks: Bool) throws {
    let bench = try Bench.installed()
    let agent = Samples.name("lxb002")
    bench.cluster.plant(.componentFails(agent, .mesosAgent))
    if hasTasks { bench.cluster.plant(.executorsRemain(agent)) }
    bench.cluster.log(agent, unit: "dcos-mesos-slave.service", line)
    #expect(try problems(bench).map(\.resolution) == [hasTasks ? .byHand : .reregister])
    if hasTasks {
      let error = #expect(throws: ForgeError.self) { try repair(bench) }
      #expect(error?.category == .refused)
    } else {
      #expect(try repair(bench).status == .success)
    }
  }

  @Test func repairLeavesAnAgentMarkedGoneToTheOperatorIfItHasPersistentVolumes() throws {
    let bench = try Bench.installed()
    let agent = Samples.name("lxb002")
    bench.cluster.plant(.componentFails(agent, .mesosAgent))
    bench.cluster.plant(.hasVolume(agent, "db"))
    bench.cluster.log(agent, unit: "dcos-mesos-slave.service", "Agent has been marked gone")
    let found = try problems(bench)
    #expect(found.map(\.kind) == [.agentGone] && found.map(\.resolution) == [.byHand])
  }

  @Test func repairFixesAWrongClockEvenWhileAResizeIsPending() throws {
    var bench = try Bench.installed()
    bench.spec.nodes[2].size.memory = .gibibytes(9)
    bench.cluster.plant(.clockJumps(Samples.name("lxb002")))
    #expect(try problems(bench).map(\.resolution) == [.stepClock])
    #expect(try repair(bench).status == .success)
    #expect(try problems(bench).map(\.kind) == [.machineChanged])
  }

  @Test func repairFixesAStoppedVMAMissingVMAndAMissingSystemDisk() throws {
    let bench = try Bench.installed()
    let identity = ClusterIdentity(bench.spec)
    let spec = bench.spec
    _ = try Simulation.run(on: bench.cluster) { cluster in
      let hypervisor = cluster.hypervisor
      try await hypervisor.destroyDomain(uuid: identity.domainUUID(spec.nodes[4]))
      try await hypervisor.destroyDomain(uuid: identity.domainUUID(spec.nodes[5]))
      try await hypervisor.undefineDomain(uuid: identity.domainUUID(spec.nodes[5]))
      try await hypervisor.destroyDomain(uuid: identity.domainUUID(spec.nodes[6]))
      try await hypervisor.deleteVolume(Samples.volumes("lxb003")[0], in: identity.poolName)
    }
    let found = try problems(bench)
    #expect(found.map(\.kind) == [.machineStopped, .machineMissing, .volumeMissing])
    #expect(found.map(\.resolution) == [.start, .make, .reimage])
    let lines = ProblemResult(Samples.spec, found).lines
    #expect(lines[1].hasPrefix("lxb001  machine-stopped  start"))
    #expect(lines.contains { $0.contains("repair --auto") })
    let whileRepairing = ProblemResult(Samples.spec, found, isRepairing: true).lines
    #expect(whileRepairing == Array(lines.prefix(1 + found.count)))
    #expect(try repair(bench).status == .success)
    #expect(try problems(bench).isEmpty)
    #expect(try bench.metadata("lxb003").generation == 2)
    #expect(try bench.metadata("lxb001").generation == 1)
  }

  /// A master that never finished its setup does not serve, so the ensemble loses nothing.
  @Test func repairFixesAPartiallyInstalledMasterAndAStoppedMasterInOneRun() throws {
    let bench = try Bench.installed()
    bench.cluster.plant(.installBreaks(Samples.name("lxzk02")))
    #expect(try bench.wipe(["lxzk02"], rejoins: true).status == .step)
    #expect(try problems(bench).map(\.kind) == [.halfInstalled])
    let uuid = ClusterIdentity(bench.spec).domainUUID(Samples.name("lxzk03"))
    _ = try Simulation.run(on: bench.cluster) { cluster in
      try await cluster.hypervisor.destroyDomain(uuid: uuid)
    }
    #expect(try problems(bench).map(\.kind) == [.halfInstalled, .machineStopped])
    #expect(try repair(bench).status == .success)
    #expect(try problems(bench).isEmpty)
  }

  @Test func repairRefusesToTouchADomainThatDcosforgeDidNotCreate() throws {
    let bench = try Bench.installed()
    let uuid = ClusterIdentity(bench.spec).domainUUID(Samples.name("lxb001"))
    bench.cluster.plantForeign(
      domain: DomainRecord(name: "dcos_gsi-lxb001", uuid: uuid, state: .running, metadata: nil))
    let found = try problems(bench)
    #expect(found.map(\.kind) == [.foreignObject])
    #expect(found.first?.resolution == .byHand)
    expectError(.refused, "manual repair required") { try repair(bench) }
  }

  @Test func repairPlansARestartOfAnUnreachableVMThatHasTheWrongIPAddress() throws {
    let bench = try Bench.installed()
    var observed = Samples.complete(bench.wanted)
    let name = Samples.name("lxb001")
    observed.nodes[name] = .unreachable(ForgeError(.unreachable, "no answer"))
    let planner = Planner(bench.wanted, observed: observed)
    #expect(planner.problems().isEmpty)
    #expect(planner.problems(addresses: [name: [Samples.address("10.1.1.13")]]).isEmpty)
    let found = planner.problems(addresses: [name: [Samples.address("10.1.1.99")]])
    #expect(found.map(\.kind) == [.addressElsewhere])
    #expect(found.first?.resolution == .restart)
  }
  @Test func repairPowersNothingOffWhenThePlanIsRefused() throws {
    var bench = try Bench.installed()
    bench.spec.nodes.removeAll { $0.name.description == "lxzk03" }
    let name = Samples.name("lxb001")
    let wanted = bench.wanted
    let ring = bench.ring
    let error = #expect(throws: ForgeError.self) {
      try Simulation.run(on: bench.cluster) { cluster in
        let repair = Repair(wanted, context: cluster.context())
        let problem = Problem(.addressElsewhere, on: name, seen: "10.1.1.99", .restart)
        return try await repair.run([problem], delegate: UnattendedDelegate(ring: ring))
      }
    }
    #expect(error?.category == .refused)
    let machine = bench.cluster.state.domainRecords(on: "").first { $0.name == "dcos_gsi-lxb001" }
    #expect(machine?.state == .running)
  }

  /// The base image is the backing volume of existing disks, so uploading it again is not safe.
  @Test func upDoesNotUploadTheBaseImageAgainAfterStartingAnInactivePool() throws {
    let bench = try Bench.installed()
    let pool = Blueprint(bench.wanted).identity.pool(on: HypervisorSpec())
    let uuid = ClusterIdentity(bench.spec).domainUUID(Samples.name("lxb003"))
    for node in bench.spec.nodes { bench.cluster.powerOff(node.name) }
    _ = try Simulation.run(on: bench.cluster) { cluster in
      try await cluster.hypervisor.undefineDomain(uuid: uuid)
    }
    bench.cluster.change { $0.pools[pool.uuid]?.isActive = false }
    let report = try bench.up()
    #expect(report.status == .success)
    #expect(!bench.objects(of: "create-volume").contains { $0.contains("/base-") })
  }

  @Test func repairRecreatesAMissingBaseImageAndSeedImage() throws {
    let bench = try Bench.installed()
    let pool = Blueprint(bench.wanted).identity.pool(on: HypervisorSpec())
    let before = bench.volumes
    let lost = [Blueprint(bench.wanted).baseVolume.name, Samples.volumes("lxb001")[1]]
    bench.cluster.powerOff(Samples.name("lxb001"))
    bench.cluster.change { world in
      for volume in lost { world.pools[pool.uuid]?.volumes[volume] = nil }
    }
    #expect(try problems(bench).map(\.resolution) == [.start])
    #expect(try repair(bench).status == .success)
    #expect(bench.volumes == before)
  }

  @Test func upFinishesRemovingAnAgentWhoseDomainDisappearsAfterPlanning() throws {
    var bench = try Bench.installed()
    let uuid = ClusterIdentity(bench.spec).domainUUID(Samples.name("lxb003"))
    bench.spec.nodes.removeAll { $0.name.description == "lxb003" }
    let wanted = bench.wanted
    let report = try Simulation.run(on: bench.cluster) { cluster in
      let delegate = UnattendedDelegate(beforeRun: {
        try await cluster.hypervisor.destroyDomain(uuid: uuid)
        try await cluster.hypervisor.undefineDomain(uuid: uuid)
      })
      return try await Workflow(Request(), wanted, context: cluster.context()).run(
        delegate: delegate)
    }.value
    #expect(report.records.contains { $0.step.id.kind == .retire && $0.failure == nil })
    #expect(bench.volumes.contains(Samples.volumes("lxb003")[0]))
  }
}

extension SimulatedWorld {
  /// Acts like `virsh net-destroy`, whose running guests stay detached after the network restarts.
  fileprivate mutating func stopNetwork(uuid: String) {
    networks[uuid]?.isActive = false
    for vm in domains.values.map(\.record) where vm.state.isOn {
      domains[vm.uuid]?.record.isDetached = true
    }
    membershipChanged()
  }
}
