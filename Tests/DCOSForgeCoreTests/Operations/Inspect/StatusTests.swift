import FoundationEssentials
import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct StatusTests {
  private func up(_ seed: UInt64) throws -> SimulatedCluster {
    try SimulatedCluster.installed(seed: seed)
  }

  private func read(_ cluster: SimulatedCluster) throws -> ClusterHealth {
    try Simulation.run(on: cluster) { await Simulated.status($0).read() }.value
  }

  private func diagnose(_ cluster: SimulatedCluster) throws -> Diagnosis {
    try Simulation.run(on: cluster) { cluster in
      await Diagnose(
        Samples.spec, keys: Samples.wanted().keys, context: cluster.context(),
        redaction: Redaction()
      ).run()
    }.value
  }

  @Test func statusReportsEveryComponentOKOnAHealthyCluster() throws {
    let health = try read(up(31))
    #expect(health.isHealthy && health.nodes.count == 7)
    #expect(health.nodes.flatMap(\.components).allSatisfy { $0.state == .ok })
    let lines = StatusText(Samples.spec, health).lines
    #expect(lines[0].hasPrefix("NODE    ROLE"))
    #expect(lines.contains { $0.hasPrefix("zookeeper: 3 of 3 serving, leader lxzk0") })
    #expect(StatusText(Samples.spec, health).short == "\(Samples.spec.name) healthy")
    #expect(lines.last == "dcos-lab is healthy" || lines.last?.hasSuffix(" is healthy") == true)
  }

  @Test func statusIsHealthyEvenIfTheClusterFileNamesADCOSVersionOtherThanTheInstalledOne() throws {
    let cluster = try up(38)
    var spec = Samples.spec
    spec.dcos.version = DCOSVersion(1, 13, 9)
    let health = try Simulation.run(on: cluster) { [spec] in
      await Simulated.status($0, spec).read()
    }.value
    #expect(health.isHealthy && health.firstCause == nil, "\(health.summary)")
    let lines = StatusText(spec, health).lines
    #expect(lines.contains("  1.13.9: in the cluster file"))
    #expect(lines.contains { $0.hasPrefix("  1.11.2 (dcos-config--setup_") })
  }

  @Test(arguments: [10, 40]) func poweredOffNodeDelaysStatusByAtMostTheConfiguredTimeout(
    _ seconds: Int
  ) throws {
    let cluster = try up(32)
    var spec = Samples.spec
    spec.limits.answer = .seconds(seconds)
    let node = try #require(Samples.spec.nodes.first { $0.name == Samples.name("lxb002") })
    let outcome = try Simulation.run(on: cluster) { [spec] cluster in
      try await cluster.hypervisor.destroyDomain(
        uuid: ClusterIdentity(Samples.spec).domainUUID(node))
      let began = cluster.clock.now
      let health = await Simulated.status(cluster, spec).read()
      return (health, cluster.clock.now.since(began))
    }
    #expect(outcome.value.0.firstCause?.description == "machine on lxb002")
    #expect(outcome.value.0.verdict == .degraded)
    let limit = spec.limits.answer
    #expect(outcome.value.1 > limit / 2 && outcome.value.1 <= limit + .seconds(1))
  }

  @Test func statusKeepsTheResultsASlowNodeSentBeforeTheTimeout() throws {
    let cluster = try up(37)
    let slow = Samples.name("lxb002")
    cluster.plant(.answersSlowly(slow, records: 6))
    let health = try read(cluster)
    #expect(health.verdict == .degraded && health.firstCause == nil)
    let node = try #require(health.nodes.first { $0.node == slow })
    #expect(node[.disk]?.state == .ok && node[.docker]?.state == .ok)
    #expect(node[.mesosAgent]?.state == .unknown && node[.access]?.state == .unknown)
    #expect(node.took.map { $0 >= Samples.spec.limits.answer } == true)
    let lines = StatusText(Samples.spec, health).lines
    #expect(
      lines.contains { $0.contains("on lxb002: slow: 6 of 13 checks completed within 10s (and ") },
      "\(lines.joined(separator: "\n"))")
    cluster.plant(.componentFails(slow, .docker))
    let diagnosis = try diagnose(cluster)
    #expect(diagnosis.health.firstCause?.description == "docker on lxb002")
    #expect(diagnosis.fault?.id == "docker-fails")
  }

  @Test(arguments: [
    (HealthComponent.mesosAgent, "lxb002", "dcos-mesos-slave.service"),
    (.otherUnits, "lxzk02", "dcos-cosmos.service"),
  ])
  func diagnoseShowsAFailingUnitsJournalAndDoesNotAdviseARestart(
    component: HealthComponent, node: String, unit: String
  ) throws {
    let cluster = try up(37)
    cluster.plant(.componentFails(Samples.name(node), component))
    cluster.log(Samples.name(node), unit: unit, "no space left")
    let diagnosis = try diagnose(cluster)
    let text = DiagnosisResult(Samples.spec, diagnosis, at: 0).lines.joined(separator: "\n")
    #expect(text.contains("no space left"), "\(text)")
    #expect(!text.contains("systemctl restart") && !text.contains("start the unit"), "\(text)")
  }

  @Test(arguments: [false, true])
  func diagnoseSaysToRunItAgainOnlyIfAnotherFaultWillRemain(hasSecondFault: Bool) throws {
    let cluster = try up(37)
    cluster.takeDown("dcos-cosmos.service", on: Samples.name("lxzk03"), as: .failed)
    if hasSecondFault { cluster.plant(.componentFails(Samples.name("lxb001"), .docker)) }
    let diagnosis = try diagnose(cluster)
    let lines = DiagnosisResult(Samples.spec, diagnosis, at: 0).lines
    #expect(lines.contains { $0.contains("then: diagnose again") } == hasSecondFault, "\(lines)")
  }

  @Test func diagnoseRetriesANodeThatTimesOutUnlessTheUserSetADeadline() throws {
    func elapsed(deadline: Duration?) throws -> Duration {
      let cluster = try up(37)
      cluster.plant(.reports(Samples.name("lxb002"), record: "docker", json: ""))
      return try Simulation.run(on: cluster) { cluster in
        let began = cluster.clock.now
        _ = await Diagnose(
          Samples.spec, keys: Samples.wanted().keys, context: cluster.context(),
          deadline: deadline, redaction: Redaction()
        ).run()
        return cluster.clock.now.since(began)
      }.value
    }
    let once = try elapsed(deadline: Samples.spec.limits.answer)
    #expect(try elapsed(deadline: nil) > once)
  }

  @Test func statusStillChecksNodesWhenTheHypervisorFails() throws {
    let cluster = try up(33)
    let calls = cluster.state.hypervisorCalls
    cluster.plant(.hypervisorCall(calls + 1, afterEffect: false))
    let health = try read(cluster)
    #expect(health.verdict == .degraded && health.firstCause == nil)
    #expect(health.nodes.allSatisfy { $0[.machine]?.state == .unknown && $0[.ssh]?.state == .ok })
  }

  @Test func waitClosesItsConnectionsWhenItTimesOut() throws {
    let cluster = try up(35)
    cluster.plant(.componentFails(Samples.name("lxb001"), .mesosAgent))
    _ = try Simulation.run(on: cluster) { cluster in
      let shell = RecordingShell(base: cluster.shell)
      var context = cluster.context()
      context.shell = shell
      let wait = Wait(Samples.spec, keys: Samples.wanted().keys, context: context)
      let error = await #expect(throws: ForgeError.self) {
        try await wait.until(.healthy, within: .seconds(20)) { _ in }
      }
      #expect(error?.category == .timeout)
      let connections = shell.opened.withLock { $0 }
      #expect(connections.count == 7)
      for connection in connections {
        await expectError(.unreachable, "connection lost") {
          try await connection.run(.shell("true"), timeout: .seconds(5))
        }
      }
    }
  }

  private struct RecordingShell: RemoteShell {
    let base: any RemoteShell
    let opened = Locked<[any NodeConnection]>([])

    func connect(
      to endpoint: NodeEndpoint, timeout: Duration
    ) async throws(ForgeError) -> any NodeConnection {
      let connection = try await base.connect(to: endpoint, timeout: timeout)
      opened.withLock { $0.append(connection) }
      return connection
    }
  }

  @Test(arguments: Wait.Goal.allCases.filter { $0 != .apps })
  func waitReachesItsGoalOrTimesOutNamingWhatIsMissing(_ goal: Wait.Goal) throws {
    let cluster = try up(34)
    let fault = Fault.componentFails(
      Samples.name(goal == .agents ? "lxb001" : "lxzk02"),
      goal == .agents ? .mesosAgent : .exhibitor)
    let node = try #require(Samples.spec.nodes.first { $0.name == Samples.name("lxzk03") })
    let outcome = try Simulation.run(on: cluster) { cluster in
      let wait = Wait(
        Samples.spec, keys: Samples.wanted().keys, context: cluster.context())
      _ = try await wait.until(goal, within: .seconds(60)) { _ in }
      if goal == .quorum {
        try await cluster.hypervisor.destroyDomain(
          uuid: ClusterIdentity(Samples.spec).domainUUID(node))
      } else {
        cluster.plant(fault)
      }
      let began = cluster.clock.now
      let error = await #expect(throws: ForgeError.self) {
        try await wait.until(goal, within: .seconds(60)) { _ in }
      }
      #expect(cluster.clock.now.since(began) <= .seconds(60))
      return error
    }
    #expect(outcome.value?.category == .timeout)
    let word = goal == .quorum ? "2 of 3 serving" : goal == .agents ? "lxb001" : "lxzk02"
    #expect(outcome.value?.observed.contains(word) == true, "\(outcome.value?.observed ?? "")")
  }

  /// One line is not enough, because a process that started before a repair can still log it once.
  @Test(arguments: [1, 2]) func waitStopsEarlyOnlyWhenAFatalLogLineRepeats(lines: Int) throws {
    let cluster = try up(34)
    let agent = Samples.name("lxb001")
    cluster.plant(.componentFails(agent, .mesosAgent))
    let error = try Simulation.run(on: cluster) { cluster in
      let wait = Wait(Samples.spec, keys: Samples.wanted().keys, context: cluster.context())
      async let error = #expect(throws: ForgeError.self) {
        try await wait.until(.healthy, within: .seconds(120)) { _ in }
      }
      for _ in 0..<lines {
        try await cluster.clock.sleep(for: .seconds(25))
        cluster.log(
          agent, unit: "dcos-mesos-slave.service",
          "Failed to perform recovery: Failed to read agent info")
      }
      return await error
    }.value
    #expect(error?.summary.hasPrefix(lines == 1 ? "timed out" : "stopped waiting") == true)
  }

  @Test func waitForSelectedNodesIgnoresOtherUnhealthyNodes() throws {
    let cluster = try up(34)
    cluster.plant(.componentFails(Samples.name("lxb001"), .mesosAgent))
    let error = try Simulation.run(on: cluster) { cluster in
      let wait = Wait(Samples.spec, keys: Samples.wanted().keys, context: cluster.context())
      let agents = Samples.spec.nodes(.agent)
      _ = try await wait.until(.healthy, of: Array(agents[1...]), within: .seconds(60)) { _ in }
      return await #expect(throws: ForgeError.self) {
        try await wait.until(.healthy, of: Array(agents[...1]), within: .seconds(60)) { _ in }
      }
    }.value
    #expect(error?.category == .timeout && error?.observed.hasPrefix("lxb001 unhealthy") == true)
  }

  @Test func everyMetricIsDeclaredOnceBeforeItsSamples() throws {
    let cluster = try up(35)
    cluster.plant(.componentFails(Samples.name("lxb001"), .docker))
    let health = try read(cluster)
    let text = StatusMetrics(Samples.spec, health, at: 1_700_000_000_500, lastBackup: 2500).text
    let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
    #expect(lines.last == "")
    // Each Prometheus metric's TYPE line must appear once, before its samples, and no sample may
    // appear twice.
    var declared: [String] = []
    var seen = Set<Substring>()
    for line in lines.dropLast() {
      if line.hasPrefix("# ") {
        if line.hasPrefix("# TYPE ") {
          declared.append(String(line.split(separator: " ")[2]))
          #expect(line.hasSuffix(" gauge"))
        }
        continue
      }
      let name = line.prefix { $0 != "{" }
      #expect(String(name) == declared.last)
      let parts = line.split(separator: "} ")
      #expect(parts.count == 2 && Double(parts[1]) != nil, "\(line)")
      #expect(seen.insert(parts[0]).inserted)
    }
    #expect(Set(declared).count == declared.count)
    #expect(text.contains("_last_backup_timestamp_seconds{cluster=\"\(Samples.spec.name)\"} 2.5"))
    #expect(
      text.contains(#"node="lxb001",role="agent",component="docker"} 3.0"#), "\(text.prefix(3000))")
    #expect(
      text.contains(
        #"dcosforge_cluster_verdict{cluster="\#(Samples.spec.name)",verdict="degraded"} 1.0"#))
    #expect(
      text.contains(
        "dcosforge_read_timestamp_seconds{cluster=\"\(Samples.spec.name)\"} 1700000000.5"))
  }

  @Test func identicalFailuresOnSeveralNodesAreReportedOnOneLine() throws {
    let cluster = try up(36)
    for name in ["lxb001", "lxb002", "lxb003"] {
      cluster.plant(.componentFails(Samples.name(name), .docker))
    }
    let health = try read(cluster)
    let faults = StatusText(Samples.spec, health).lines.filter { $0.hasPrefix("fault ") }
    #expect(faults.map { $0.prefix { $0 != ":" } } == ["fault    docker on lxb00[2-3]"])
    let diagnosis = Diagnosis(health: health, fault: nil, journal: [], console: [])
    #expect(
      DiagnosisResult(Samples.spec, diagnosis, at: 0).lines.contains {
        $0.contains(" lxb00[1-3]: ")
      })
  }

  @Test func statusListsTheCauseFirstAndMarksDependentComponentsBlocked() throws {
    let cluster = try up(36)
    cluster.plant(.componentFails(Samples.name("lxzk02"), .exhibitor))
    cluster.plant(.componentFails(Samples.name("lxzk02"), .marathon))
    cluster.plant(.componentFails(Samples.name("lxb003"), .docker))
    let lines = StatusText(Samples.spec, try read(cluster)).lines
    let cause = try #require(lines.firstIndex { $0.hasPrefix("cause    exhibitor on lxzk02: ") })
    #expect(lines[cause + 1].hasPrefix("fault    docker on lxb003: "))
    #expect(
      lines.contains {
        $0.hasPrefix("blocked  by exhibitor on lxzk02: ") && $0.contains("marathon")
      })
    #expect(lines.contains { $0.hasPrefix("exhibitor ") && $0.contains("FAIL") })
  }
}
