package import ForgeEngine
package import ForgeEvents
package import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport
package import ForgeWorkflows
package import ForgeWorld
internal import FoundationEssentials

/// A run of the real commands against a simulated cluster, checked by all ``Invariants``.
package struct Rehearsal: Sendable {
  let spec: ClusterSpec
  let genconf: GenconfFiles
  private let changedGenconf: GenconfFiles
  let host: HostFacts
  let cache = OutputCache()
  private let healthy = Locked<HealthyCluster?>(nil)

  /// Creates a rehearsal of a cluster file, with stand-ins for the files that it refers to.
  package init(_ spec: ClusterSpec) {
    var spec = spec
    if spec.ssh.authorizedKeys.isEmpty { spec.ssh.authorizedKeys = [Self.key(1)] }
    self.spec = spec
    let masters = spec.nodes(.master).map(\.address.description).joined(separator: ", ")
    let config = "cluster_name: \(spec.name)\nmaster_list: [\(masters)]\n"
    genconf = GenconfFiles(config: Array(config.utf8), ipDetect: "#!/bin/sh\n")
    changedGenconf = genconf.with(config: Array((config + "resolvers: [1.1.1.1]\n").utf8))
    let memory = spec.nodes.reduce(into: Int64(0)) { $0 += $1.size.memory.bytes }
    host = HostFacts(
      name: "rehearsal", version: "simulation",
      processors: max(64, spec.nodes.reduce(0) { $0 + $1.size.vcpus }),
      freeMemory: ByteCount(bytes: memory), offersKVM: true)
  }

  /// Returns the wanted cluster after the edit of the cluster file that `act` applies.
  func wanted(_ keys: ClusterKeys, after act: Scenario.Act) -> WantedCluster {
    var spec = spec
    var genconf = genconf
    switch act {
    case .upgrade(isRelease: true):
      let now = spec.dcos.version
      spec.dcos.version = DCOSVersion(now.major, now.minor, now.patch + 1)
    case .upgrade(isRelease: false): genconf = changedGenconf
    case .resize: spec.nodes = spec.nodes.map(Self.resized)
    case .systemDiskWipe(let names):
      let names = Set(names)
      spec.nodes = spec.nodes.map { names.contains($0.name) ? Self.resized($0) : $0 }
    case .attributes:
      // Only four agents are changed, because agents change one at a time and more would add no
      // coverage.
      for index in spec.nodes.indices.filter({ spec.nodes[$0].role.isAgent }).prefix(4) {
        spec.nodes[index].attributes.append("rehearsed:new")
      }
    case .reconfigure:
      spec.ssh.authorizedKeys[0] = Self.key(2)
      spec.network.resolvers = [IPv4Address(rawValue: 0x0909_0909)]
    case .up, .wipe, .power, .repair, .destroy: break
    }
    return WantedCluster(
      spec: spec, keys: keys,
      image: Self.artifact("/rehearsed/image.qcow2", size: 1_000_000_000, spec.image.source),
      installer: Self.artifact(
        "/rehearsed/dcos_generate_config.sh", size: 900_000_000, spec.dcos.installer),
      nginxArchive: spec.dcos.nginxArchive.map {
        Self.artifact("/rehearsed/nginx.tar", size: 150_000_000, $0)
      }, genconf: genconf)
  }

  private static func key(_ byte: UInt8) -> String {
    HostKey.line(of: Array(repeating: byte, count: 32)) + " rehearsed"
  }

  private static func resized(_ node: NodeSpec) -> NodeSpec {
    var node = node
    node.size.memory = ByteCount(bytes: node.size.memory.bytes - (1 << 20))
    node.size.disk = node.size.disk + .gibibytes(1)
    if node.role.isAgent {
      node.size.dataDisks.append(DataDisk(mount: "/dcos/volume-rehearsed", size: .gibibytes(1)))
    }
    return node
  }

  private static func artifact(
    _ path: String, size: Int64, _ source: ArtifactSource
  ) -> LocalArtifact {
    let content = ByteSource.file(path: path, size: size)
    return LocalArtifact(content: content, sum: SimulatedCluster.checksum(of: content))
  }

  package func simulate(seed: UInt64) -> SimulationRun { simulate(.drawn(seed: seed, for: spec)) }

  func simulate(_ scenario: Scenario) -> SimulationRun {
    simulate(scenario, scenario.beginning == .healthy ? healthyCluster() : nil)
  }

  private func simulate(_ scenario: Scenario, _ healthyCluster: HealthyCluster?) -> SimulationRun {
    var driver = SimulationDriver(self, scenario, healthyCluster)
    driver.runWholeScenario()
    return driver.simulationRun
  }

  /// Returns the cached cluster that one `up` without faults creates, or nil if that fails.
  func healthyCluster() -> HealthyCluster? {
    if let known = healthy.withLock(\.self) { return known }
    var driver = SimulationDriver(self, Scenario(seed: 1))
    driver.runScenarioCommand()
    healthy.withLock { [cluster = driver.healthyCluster] in $0 = cluster }
    return driver.healthyCluster
  }

  /// Runs `up` with the scenario's faults and interruption, and then again. It starts with a
  /// healthy cluster of the DC/OS version `release` if that is given, and otherwise with none.
  package func trial(_ scenario: Scenario, from release: DCOSVersion? = nil) -> SimulationRun {
    var driver = driver(scenario, from: release)
    driver.runUpTwice()
    return driver.simulationRun
  }

  private func driver(_ scenario: Scenario, from release: DCOSVersion?) -> SimulationDriver {
    guard let release else { return SimulationDriver(self, scenario) }
    var spec = spec
    var scenario = scenario
    spec.dcos.version = release
    scenario.beginning = .healthy
    return SimulationDriver(self, scenario, Rehearsal(spec).healthyCluster())
  }

  /// Runs `up` twice like ``trial(_:from:)``, keeps the events, and diagnoses the cluster.
  package func reportedTrial(
    _ scenario: Scenario, from release: DCOSVersion? = nil
  ) throws -> (simulationRun: SimulationRun, diagnosis: Diagnosis, time: Int64) {
    var driver = driver(scenario, from: release)
    driver.keepsEvents = true
    driver.runUpTwice()
    let diagnosis = try driver.diagnose()
    return (driver.simulationRun, diagnosis, driver.cluster.clock.wallMilliseconds)
  }

  /// Simulates the seeds on all processors. `onProgress` receives the number of finished seeds.
  package func simulate(
    seeds: ClosedRange<UInt64>, onProgress: @escaping @Sendable (Int) -> Void = { _ in }
  ) async -> SeedSummary {
    let next = Locked<UInt64?>(seeds.lowerBound)
    let finishedCount = Locked(0)
    let healthyCluster = healthyCluster()
    let workers = max(1, ProcessInfo.processInfo.activeProcessorCount)
    let simulationRuns = await withTaskGroup(of: [SeedSummary.Entry].self) { group in
      for _ in 0..<workers {
        group.addTask {
          var entries: [SeedSummary.Entry] = []
          while !Task.isCancelled, let seed = next.withLock({ Self.take(&$0, of: seeds) }) {
            entries.append(
              SeedSummary.Entry(self.simulate(.drawn(seed: seed, for: spec), healthyCluster)))
            onProgress(
              finishedCount.withLock { count in
                count += 1
                return count
              })
          }
          return entries
        }
      }
      return await group.reduce(into: []) { $0 += $1 }
    }
    return SeedSummary(spec.name, simulationRuns.sorted { $0.seed < $1.seed })
  }

  private static func take(_ next: inout UInt64?, of seeds: ClosedRange<UInt64>) -> UInt64? {
    defer { next = next.flatMap { $0 < seeds.upperBound ? $0 + 1 : nil } }
    return next
  }
}

/// The result of one scenario, which may consist of several commands.
package struct SimulationRun: Sendable {
  package enum Ending: Sendable {
    case ended(ExitStatus)
    case threw(ForgeError)
    case killed
  }

  package struct CommandRun: Sendable {
    /// The command line, such as `wipe lxb001`.
    package var command: String
    package var ending: Ending
    /// The duration in virtual time.
    package var elapsed: Duration
    package var changes: Int
    package var records: Int
    /// The number of executor jobs, or 0 if the command did not finish.
    package var jobs = 0
    /// The report on the steps, or nil if the command did not finish or produces none.
    package var report: RunReport?

    package var isKilled: Bool { if case .killed = ending { true } else { false } }

    package var succeeded: Bool { if case .ended(.success) = ending { true } else { false } }
  }

  package var scenario: Scenario
  package var commandRuns: [CommandRun] = []
  package var events: [Event] = []
  package var violation: String?
  /// The last events in the simulated world before the violation.
  package var lastEvents: [String] = []
  /// The virtual time that the cluster took to become healthy, or nil if it never did.
  package var timeToHealthy: Duration?
  package var checks = 0
  /// A digest of every event, which is the same for a seed on every machine.
  package var digest: UInt64 = 0
}

package struct SeedSummary: Sendable {
  package struct Entry: Sendable {
    package var seed: UInt64
    package var beginning: Scenario.Beginning
    package var violation: String?
    /// The virtual time that the cluster took to become healthy, or nil if it never did.
    package var timeToHealthy: Duration?
    package var runs: Int
    package var checks: Int
    package var digest: UInt64

    init(_ simulationRun: SimulationRun) {
      seed = simulationRun.scenario.seed
      beginning = simulationRun.scenario.beginning
      violation = simulationRun.violation
      timeToHealthy = simulationRun.timeToHealthy
      runs = simulationRun.commandRuns.count
      checks = simulationRun.checks
      digest = simulationRun.digest
    }
  }

  package let cluster: String
  /// The entries, sorted by seed.
  package let entries: [Entry]

  init(_ cluster: String, _ entries: [Entry]) {
    self.cluster = cluster
    self.entries = entries
  }

  package var firstViolation: Entry? { entries.first { $0.violation != nil } }
  package var passedCount: Int { entries.count { $0.violation == nil } }

  package func timeToHealthy(percentile: Int, from beginning: Scenario.Beginning) -> Duration? {
    let times = entries.filter { $0.beginning == beginning }.compactMap(\.timeToHealthy).sorted()
    guard !times.isEmpty else { return nil }
    return times[min(times.count - 1, max(0, (times.count * percentile + 99) / 100 - 1))]
  }
}
