import Testing

@testable import ForgeClusterAccess
@testable import ForgeDCOS
@testable import ForgeEvents
@testable import ForgeHealth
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

/// Tests that the invariants on events, parallelism and timeouts detect their violations.
@Suite(.limited(.cpu)) struct RunInvariantsTests {
  private static let secret = "SAMPLE PRIVATE KEY"
  private static let machine = StepID(.machine, Samples.name("lxb001"))

  /// Emits each event at its time, runs `body`, and returns the resulting violation, if any.
  private func violation(
    _ spec: ClusterSpec, _ act: Invariants.Act, _ events: [(Duration, Event.Kind)],
    _ body: @escaping @Sendable (SimulatedCluster, Invariants) async throws -> Void
  ) throws -> String? {
    let cluster = SimulatedCluster(seed: 1)
    let invariants = Invariants(spec, secret: Self.secret)
    invariants.watch(cluster)
    invariants.begin(act)
    do {
      _ = try Simulation.run(on: cluster) { cluster in
        for (elapsed, kind) in events {
          try await cluster.clock.sleep(until: Moment(sinceStart: elapsed))
          invariants.receive(Event(elapsed: elapsed, wallMilliseconds: 0, kind: kind), on: cluster)
        }
        try await body(cluster, invariants)
      }
      return nil
    } catch let failure as Simulation.Failure {
      guard case .violation(let text) = failure.reason else { throw failure }
      return text
    }
  }

  private func starts(_ kind: StepKind, _ node: String) -> (Duration, Event.Kind) {
    (.zero, .stepStarted(StepID(kind, Samples.name(node)), limit: .seconds(60), attempt: 1))
  }

  @Test func exceedingAnyParallelismLimitIsAViolation() throws {
    var spec = Samples.spec
    spec.parallel.machines = 1
    #expect(
      try violation(spec, [starts(.machine, "lxb001"), starts(.machine, "lxb002")])
        == "limits: 2 machines at once, 1 are allowed")
    spec.parallel.steps = 1
    #expect(
      try violation(spec, [starts(.time, "lxb001"), starts(.time, "lxb002")])
        == "limits: 2 steps at once, 1 are allowed")
    spec = Samples.spec
    spec.parallel.installs = 1
    #expect(
      try violation(
        spec,
        [starts(.installMaster, "lxzk01"), starts(.installAgent, "lxb002")])
        == "limits: 2 installs at once, 1 are allowed")
    spec.parallel.transfers = 0
    #expect(
      try violation(spec, [starts(.uploadInstaller, "lxcm02")])
        == "limits: 1 transfers at once, 0 are allowed")
    spec = Samples.spec
    spec.parallel.preparations = 1
    #expect(
      try violation(spec, [starts(.reachable, "lxb001"), starts(.prerequisites, "lxb002")])
        == "limits: 2 preparations at once, 1 are allowed")
  }

  @Test func retriedStepDoesNotCountTwiceTowardTheLimitOnConcurrentSteps() throws {
    var spec = Samples.spec
    spec.parallel.steps = 1
    let again = (
      Duration.seconds(1), Event.Kind.stepStarted(Self.machine, limit: .seconds(60), attempt: 2)
    )
    #expect(try violation(spec, [starts(.machine, "lxb001"), again]) == nil)
  }

  @Test func stepThatExceedsItsTimeoutIsAViolation() throws {
    let end = { (time: Duration) in (time, Event.Kind.stepFinished(Self.machine, .unchanged(""))) }
    let start = starts(.machine, "lxb001")
    #expect(try violation(events: [start, end(.seconds(60))]) == nil)
    #expect(
      try violation(events: [start, end(.milliseconds(60_001))])
        == "limits: machine lxb001 took 1m00s of 1m00s")
  }

  private func violation(events: [(Duration, Event.Kind)]) throws -> String? {
    try violation(Samples.spec, events)
  }

  @Test func reportingSuccessWhileANodeIsOffIsAViolation() throws {
    let start = (
      Duration.zero, Event.Kind.runStarted(command: "up", cluster: "x", steps: 0)
    )
    let end = { (status: ForgeModel.ExitStatus) in
      (Duration.seconds(120), Event.Kind.runFinished(status, elapsed: .seconds(120)))
    }
    #expect(
      try violation(events: [start, end(.success)])
        == "truth: the run succeeds although lxcm02 is off")
    #expect(try violation(events: [start, end(.timeout)]) == nil)
  }

  @Test func privateKeyInAnEventIsAViolation() throws {
    let said = "secret: a private key appears in an event"
    let text = "x \(Self.secret) y"
    let error = ForgeError(.step, "failed", observed: text)
    let kinds: [Event.Kind] = [
      .stepProgress(Self.machine, detail: text), .stepRetrying(Self.machine, error, delay: .zero),
      .stepFinished(Self.machine, .failed(error)), .stepFinished(Self.machine, .changed(text)),
    ]
    for kind in kinds { #expect(try violation(events: [(.zero, kind)]) == said) }
    #expect(
      try violation(events: [(.zero, .stepProgress(Self.machine, detail: "SAMPLE SAMPLE PRIVATE"))])
        == nil)
  }

  @Test func privateKeyInAVolumeOtherThanTheCloudInitSeedImageIsAViolation() throws {
    let blueprint = Blueprint(Samples.wanted())
    for (name, isSeed) in [("lxb001-1.qcow2", false), ("lxb001-1-seed.iso", true)] {
      let text = try violation { cluster, _ in
        try await cluster.hypervisor.ensurePool(blueprint.identity.pool(on: HypervisorSpec()))
        try await cluster.hypervisor.uploadVolume(
          VolumeDefinition(name: name, capacity: .gibibytes(1), format: .raw),
          in: blueprint.identity.pool(on: HypervisorSpec()).name,
          from: .bytes(Array(Self.secret.utf8)), progress: { _ in })
      }
      #expect((text == nil) == isSeed, "\(text ?? "")")
    }
  }

  private func violation(
    _ spec: ClusterSpec, _ events: [(Duration, Event.Kind)]
  ) throws -> String? {
    try violation(spec, .up(changing: nil), events) { _, _ in }
  }

  private func violation(
    _ body: @escaping @Sendable (SimulatedCluster, Invariants) async throws -> Void
  ) throws -> String? {
    try violation(Samples.spec, .up(changing: nil), [], body)
  }

  @Test func privateKeyInAnUploadedFileOrACommandIsAViolation() throws {
    func watched() throws -> SimulatedCluster {
      let cluster = try SimulatedCluster.installed(until: .machines)
      Invariants(Samples.spec, secret: Self.secret).watch(cluster)
      return cluster
    }
    let node = try #require(Samples.spec.bootstrap)
    func run(_ task: (any NodeTask)?, on cluster: SimulatedCluster) throws {
      _ = try Simulation.run(on: cluster) { cluster in
        let connections = NodeConnections(
          Samples.spec, keys: Samples.wanted().keys, shell: cluster.shell)
        if let task {
          _ = try await connections.run(task, on: node, timeout: .seconds(60))
        } else {
          _ = try await connections.upload(
            LocalArtifact(bytes: Array(Self.secret.utf8)), to: "/root/key", mode: 0o600, on: node,
            timeout: .seconds(60))
        }
      }
    }
    try run(.shell("echo hello"), on: watched())
    var preparation = Blueprint(Samples.wanted()).preparation(node)
    preparation.packages.repositories = [.init(id: "a", baseURL: Self.secret)]
    let tasks: [(any NodeTask)?] = [
      ShellRequest(command: "echo \(Self.secret)"),
      AuthorizeRequest(key: Self.secret, account: "root"),
      preparation,
      Upgrade(bootstrapURL: "http://b", inputs: Self.secret, scripts: []), nil,
    ]
    for task in tasks {
      // A simulated cluster records only its first violation, so each task gets a new cluster.
      #expect(try violation { try run(task, on: watched()) }.contains("secret: "))
    }
  }

  /// Returns the violation that aborts `body`. Any other outcome fails the test.
  private func violation(of body: () throws -> Void) throws -> String {
    let failure = try #require(throws: Simulation.Failure.self, performing: body)
    guard case .violation(let text) = failure.reason else { throw failure }
    return text
  }

  @Test func changingAResourceThatNeedsNoChangeIsAViolation() throws {
    let body: @Sendable (SimulatedCluster, Invariants) async throws -> Void = {
      cluster, invariants in
      let context = cluster.context()
      _ = try await Workflow(Request(), Samples.wanted(), context: context).run()
    }
    #expect(
      try violation(Samples.spec, .up(changing: []), [], body)?.contains(
        "is changed unnecessarily") == true)
    // A run that may change only one node must not change any shared resource.
    #expect(
      try violation(Samples.spec, .up(changing: [Samples.name("lxb001")]), [], body)?.contains(
        "idle: ") == true)
    #expect(try violation(Samples.spec, .up(changing: nil), [], { _, _ in }) == nil)
  }

  @Test func changingTheClusterWithoutItsLockOrNotReleasingTheLockIsAViolation() throws {
    let cluster = SimulatedCluster(seed: 6)
    let invariants = Invariants(Samples.spec, secret: Self.secret)
    invariants.watch(cluster)
    let mine = Lease(
      cluster: Samples.spec.name, uuid: "mine",
      holder: LockHolder(user: "u", host: "h", pid: 1, command: "up", since: 0), origin: "o",
      renewalCount: 0, renewed: 0)
    func makePool() throws {
      _ = try Simulation.run(on: cluster) { cluster in
        try await cluster.hypervisor.ensurePool(
          ClusterIdentity(Samples.spec).pool(on: HypervisorSpec()))
      }
    }
    invariants.begin(.up(changing: nil), leases: ["mine"])
    #expect(invariants.inspectEnd(cluster) == nil)
    #expect(try violation(of: makePool).contains("lock: hypervisor ensure-pool"))
    cluster.plantLease(mine)
    _ = try Simulation.run(on: cluster) { cluster in
      try await cluster.hypervisor.removePool(uuid: ClusterIdentity(Samples.spec).poolUUID) { _ in
        true
      }
    }
    #expect(invariants.inspectEnd(cluster) == "lock: the run finished without releasing its lease")
  }

  @Test func resourcesLeftOverAfterDestroyAreAViolation() throws {
    let cluster = SimulatedCluster(seed: 5)
    let invariants = Invariants(Samples.spec, secret: Self.secret)
    invariants.watch(cluster)
    #expect(invariants.leftovers(cluster) == nil)
    _ = try Simulated.up(on: cluster, until: .machines)
    let text = try #require(invariants.leftovers(cluster))
    for part in ["nothing left: ", "domain dcos_gsi-lxb001", "pool ", "network "] {
      #expect(text.contains(part))
    }
  }
}
