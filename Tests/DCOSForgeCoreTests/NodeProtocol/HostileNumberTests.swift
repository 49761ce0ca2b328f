import ForgeSupport
import Foundation
import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that replace the numbers in a healthy node's output with extreme or invalid values. None
/// may crash the process, and an invalid one may invalidate only its own measurement.
/// `DCOSFORGE_FUZZ` sets the number of outputs, which are the same in every run of a build.
@Suite(.limited(.cpu)) struct HostileNumberTests {
  private typealias Cluster = SmallDCOS

  struct Sample: Sendable {
    var task: any NodeTask
    var node: NodeSpec
    var output: String
  }

  static let count = TestSize.fuzzInputs(default: 100)

  private static let wild = [
    "-9223372036854775808", "9223372036854775807", "1152921504606846976", "9223372036854775808",
    "18446744073709551616", "1e300", "1e400", "-1", "0", "NaN", #""NaN""#, "1e-300", "",
  ].map { Array($0.utf8) }

  private static let master = NodeSpec(
    name: SmallWorld.node(2).name, role: .master, address: SmallWorld.node(2).address)
  private static let boot = NodeSpec(
    name: SmallWorld.node(1).name, role: .bootstrap, address: SmallWorld.node(1).address)
  private static let healthySample = HealthSample()

  // MARK: Sample outputs

  /// Returns every task's simulated output, plus handwritten records that the simulation lacks.
  static func samples() throws -> [Sample] {
    let cluster = SimulatedCluster(seed: 8)
    return try Simulation.run(on: cluster) { cluster in
      try await Cluster.up(cluster)
      _ = try await Cluster.wait(cluster) { $0.ensemble.isComplete }
      try await Cluster.prepare(5, cluster)
      var samples = try await run(
        [PreflightRequest(installation)], on: SmallWorld.node(5), 5, cluster)
      try await Cluster.install(5, cluster)
      _ = try await Cluster.wait(cluster) { !$0.ensemble.registered.isEmpty }
      samples += try await run(
        agentQuestions.map { $0.request(at: SmallWorld.node(5).address) }
          + [QueryRequest<ExecutorsReport>(at: SmallWorld.node(5).address)], on: SmallWorld.node(5),
        5,
        cluster)
      samples += try await run(bootstrapTasks, on: boot, 1, cluster)
      samples += try await run(masterTasks, on: master, 2, cluster)
      return samples
    }.value + handwrittenSamples
  }

  private static func run(
    _ tasks: [any NodeTask], on node: NodeSpec, _ number: Int, _ cluster: SimulatedCluster
  ) async throws -> [Sample] {
    var samples: [Sample] = []
    for task in tasks {
      let result = try await Cluster.run(task, number, cluster)
      samples.append(Sample(task: task, node: node, output: result.standardOutput))
    }
    return samples
  }

  private static let installation = Installation(
    role: .agent, version: Cluster.version, bootstrapURL: Cluster.url,
    files: Cluster.served, inputs: "x 1")

  private static let bootstrapTasks: [any NodeTask] = [
    .shell("echo 1 2 3"), CloudInitRequest(for: boot), ClockRequest(),
    ChecksumRequest(path: "/root/dcos/genconf/config.yaml"),
    GenerateRequest(
      directory: "/root/dcos", installer: SimulatedCluster.checksum(of: Cluster.installer),
      inputs: "f"), ServeRequest(Cluster.serving), TimeRequest(TimeSettings(servers: ["10.1.1.1"])),
    FactsRequest(
      role: .bootstrap,
      preparation: Preparation(
        role: .bootstrap, version: Cluster.version, packages: PackageSpec()),
      time: TimeSettings(servers: []), serving: Cluster.serving),
    AuthorizeRequest(key: "ssh-ed25519 x", account: "root"), HostKeyRequest("ssh-ed25519 x"),
    KeysRequest(account: "root"), ResolversRequest([Samples.address("9.9.9.9")]),
    Samples.filterRequest,
  ]

  private static let upgrade = Upgrade(
    bootstrapURL: Cluster.url, inputs: "f",
    scripts: [
      UpgradeScript(
        release: "1.11.2", target: "1.13.7", path: "/upgrade/1/dcos_node_upgrade.sh",
        sum: Cluster.served.installer.description)
    ], files: Cluster.served)

  private static let masterTasks = readingTasks + queries + changingTasks

  private static let readingTasks: [any NodeTask] = [
    Preparation(role: .master, version: Cluster.version, packages: PackageSpec()),
    DetectIPRequest("#!/bin/sh"), ReachRequest([Samples.address("10.1.1.9")]),
    FetchRequest(url: Cluster.url),
    InstallRequest(
      Installation(
        role: .master, version: Cluster.version, bootstrapURL: Cluster.url,
        files: Cluster.served, inputs: "x 1")),
    QuorumRequest(masters: (2...4).map { SmallWorld.node($0).address }),
    AgentsRequest(at: master.address), DescriptionRequest(), Adoption(claim: "x"),
    LeaseRequest.read,
    ServedInstallationRequest(url: Cluster.url), BuildRequest(),
    UnknownVolumesRequest(among: ["a"]), VolumesRequest.onSystemDisk(mounts: []),
    ArchiveRequest(id: packageID, excluded: [], outputLimit: 1 << 20),
    HealthRequest(role: .master, address: master.address),
    LogRequest(units: ["docker.service", "dcos-exhibitor.service"]),
    Samples.taskOutputRequest(),
    EvidenceRequest(role: .master, version: Cluster.version, address: master.address),
  ]

  private static let queries = ClusterQuery.allCases.filter { !agentQuestions.contains($0) }.map {
    $0.request(at: master.address)
  }

  /// These run last, because they remove the simulated agent and stop DC/OS.
  private static let changingTasks: [any NodeTask] = [
    OperatorCallRequest(.markGone(agent: "S-\(SmallWorld.node(5).address)"), at: master.address),
    FetchPackagesRequest(for: upgrade), upgrade,
    BackupRequest(of: "x", master: master.address),
    RestoreRequest(.space, on: master, of: Samples.spec),
    DiskSetup([], role: .master), StepClockRequest(to: nil), ZooKeeperRepair.reset,
    RerunUnitsRequest([]), RestartUnitsRequest([]), PromptRequest([], masters: []),
    MesosRepair.inspectAgent, AttributeRequest(.end, "", role: .agent),
  ]

  // swift-format-ignore: NeverForceUnwrap
  private static let packageID = PackageID("mesos--1")!

  private static let agentQuestions: [ClusterQuery] = [.agentState]

  private static let handwrittenSamples: [Sample] = {
    let node = Samples.spec.nodes(.master)[0]
    let request = HealthRequest(role: .master, address: node.address)
    let health = HealthSample.output(node, healthySample.version, leads: true).standardOutput
    let knock = HealthReport.PortProbeRecord(server: "10.1.1.50", port: 2888, status: 124)
    let rules = HealthReport.OutcomeRecord(text: "-A INPUT -p tcp --dport 2888:3888 -j DROP\n")
    let logs =
      #"{"record":"journal","now":1704067200}"# + "\n"
      + SampleOutput.entry(1_704_067_200_123_457, #""x""#, more: #","_PID":"7","PRIORITY":"3""#)
      + #"{"record":"source","name":"journal","status":0}"# + "\n"
      + "2024-01-01T00:00:00.123456789Z GET\n"
      + #"{"record":"source","name":"container","status":0}"# + "\n" + NodeReport.end
    let services = HTTPResult(
      url: "http://10.1.1.51:5050/x",
      text: #"{"slaves":[{"id":"s","hostname":"h","resources":{"cpus":2},"#
        + #""used_resources":{"cpus":1}}],"frameworks":[{"id":"a","name":"b","TASK_RUNNING":2,"#
        + #""TASK_STAGING":1,"used_resources":{"cpus":0.3,"mem":64,"disk":0.0}}]}"#)
    let listing = ["info": "{}", "entries": "0 f 644 7\0a\0\0", "sums": ""].mapValues {
      Data($0.utf8)
    }
    return [
      Sample(
        task: request, node: node,
        output: NodeReport.line("knock", knock) + NodeReport.line("filter", rules) + health),
      Sample(
        task: LogRequest(units: ["u"], container: "web"), node: node, output: logs),
      Sample(
        task: QueryRequest<ServicesReport>(at: node.address), node: node,
        output: ClusterQuery.text([
          (.summary, services), (.master, HTTPResult(url: services.url)),
        ])),
      Sample(
        task: TrialRequest(.check, run: "up-1", at: node.address), node: node,
        output: TrialReport.text(HTTPResult(http: 403, url: services.url, text: "no"))),
      Sample(
        task: StageRequest(url: Cluster.url, Cluster.served), node: node,
        output: StageReport(.failed, detail: "no").output),
      Sample(
        task: ResidentsRequest(releasing: [], at: node.address), node: node,
        output: ResidentsReport.text(
          tasks: HTTPResult(
            url: services.url,
            text: #"{"tasks":[{"id":"db.1","appId":"/db","localVolumes":[{"persistenceId":"v"}]}]}"#
          ), pods: HTTPResult(url: services.url, text: "[]"))),
      Sample(
        task: KillRequest(path: "/v2/apps/a/tasks/a.1", at: node.address), node: node,
        output: KillReport.text(HTTPResult(http: 404, url: services.url))),
      Sample(
        task: GetRequest([services.url]), node: node,
        output: GetRequest.text([HTTPResult(url: services.url)])),
      Sample(
        task: FrameworkTasksRequest(of: ["F"], at: node.address), node: node,
        output: FrameworkTasks.text(HTTPResult(url: services.url, text: WorkloadSamples.tasks))),
      Sample(
        task: QueryRequest<WorkloadsReport>(at: node.address), node: node,
        output: WorkloadSamples.output(apps: WorkloadSamples.app).standardOutput),
      Sample(
        task: PortsRequest([NodePort(node.address, 80)]), node: node,
        output: PortsReport(open: [NodePort(node.address, 80)]).text),
      Sample(
        task: Samples.command("false"), node: node,
        output: ScriptReport(.failed, status: 3, output: "no").line + NodeReport.end),
      Sample(
        task: ProgramsRequest(), node: node,
        output: OperatorProgram(.command, id: "a-7").text + NodeReport.end),
      Sample(
        task: ListingRequest(of: packageID), node: node,
        output: NodeReport.line("package", listing) + NodeReport.end),
      Sample(task: SealRequest(), node: node, output: NodeReport.end),
      Sample(
        task: Samples.script("false"), node: node,
        output: ScriptReport(.failed, status: 3, output: "no").line + NodeReport.end),
    ]
  }()

  /// Returns the byte range of each number in `text`.
  private static func places(in text: [UInt8]) -> [Range<Int>] {
    func isDigit(_ index: Int) -> Bool {
      text.indices.contains(index) && (0x30...0x39).contains(text[index])
    }
    var places: [Range<Int>] = []
    var index = 0
    while index < text.count {
      guard isDigit(index) else {
        index += 1
        continue
      }
      var end = index
      while isDigit(end) || isDigit(end + 1) && text[end] == UInt8(ascii: ".") { end += 1 }
      let isNegative = index > 0 && text[index - 1] == UInt8(ascii: "-")
      places.append((isNegative ? index - 1 : index)..<end)
      index = end
    }
    return places
  }

  // MARK: Parsing and rendering

  /// Parses `result` as the task's operation does, and returns what would reach the terminal.
  static func shown(
    _ task: any NodeTask, _ result: CommandResult, _ node: NodeSpec
  ) throws -> [String] {
    let name = node.name
    switch try task.report(of: result, on: name) {
    case let result as CommandResult:
      return [
        try ExecRecord("x", [node], [.success(result)]).prettyJSON().escaped,
        TerminalText(bytes: Array(result.standardOutput.utf8)).content,
      ]
    case let report as CloudInitReport: return clean(report.warnings)
    case let report as ScriptReport: return shown(report.failure(of: .command, on: name))
    case let programs as [OperatorProgram]: return shown(programs.first?.stillRunning(on: name))
    case let tasks as FrameworkTasks:
      let framework = WorkloadsReport.Framework(id: "F", name: "ring", isActive: true)
      return shown(
        tasks.workloads(of: framework, isNameShared: false, schedulerApp: nil, agents: [:]))
    case let report as KillReport: return clean([report.rejection ?? ""])
    case let facts as FactsReport: return plan(facts)
    case let clock as ClockRecord: _ = clock.isGood
    case let report as PrepareReport: return shown(report.failure(on: name))
    case let report as DetectIPReport:
      return shown(report.failure(of: "#!/bin/sh", on: node, genconf: "g"))
        + clean([report.slownessWarning ?? ""])
    case let report as ReachReport: return shown(report.failure(on: name, to: [node]))
    case let report as GenerateReport: return shown(report.failure(on: name))
    case let report as ServeReport: return clean([report.reason ?? ""])
    case let report as FetchReport: return clean([report.summary])
    case let report as PreflightReport:
      return clean(report.failures.flatMap { [$0.check, $0.detail, $0.fix] })
    case let report as InstallReport: return clean([report.summary])
    case let report as QuorumReport:
      switch QuorumEvaluation(QuorumRound([name: .success(report)]), masters: [node]) {
      case .proved(_, let evidence): return clean(evidence)
      case .notYet(let reasons): return clean(reasons.map(\.description))
      }
    case let report as AgentsReport:
      switch report.standing(of: SmallWorld.node(5).address) {
      case .joined(let seen), .notYet(let seen): return clean([seen])
      }
    case let report as HealthReport: return try shown(report)
    case let logs as LogRequest.Report: return try shown(logs, node)
    case let outputs as [TaskOutput]:
      let text = TaskOutputText(outputs, style: TextStyle(isColoured: true))
      return outputs.flatMap { text.lines($0).map(\.content) }
    case let report as EvidenceReport: return clean(report.parts.compactMap(\.fault))
    case let report as TrialReport: return clean([report.reason])
    case let report as ResidentsReport:
      return clean(report.instances.map(\.releaseCommand.description))
    case let report as any QueryReport: return try shown(report)
    case let report as UpgradeReport: return clean([report.summary])
    case let report as BackupReport: return clean([report.path])
    case let report as StageReport: return clean([report.detail])
    case let report as RestoreReport: return clean([report.kept])
    case let report as MaintenanceReport:
      return clean([report.detail]) + [Lease(line: report.detail, of: "")?.holder.user ?? ""]
    case let records as [PromptRecord]: return clean(records.map(\.reason))
    case let own as NodeDescription:
      return clean([
        own.release, "\(own.active.version ?? .default)", own.address?.description ?? "",
      ])
    case let report as FilterReport:
      _ = report.connections(refusedBy: Samples.filterRequest.filter, on: node.role)
    case let report as ResolversReport: _ = report.servers
    default: break
    }
    return []
  }

  static func clean(_ lines: [String]) -> [String] { lines.map { TerminalText($0).content } }

  private static func plan(_ facts: FactsReport) -> [String] {
    let wanted = Samples.wanted()
    let observed = Samples.complete(wanted) { $0.role == .bootstrap ? .facts(facts) : nil }
    return clean(PlanResult(wanted.spec, Planner(wanted, observed: observed).plan()).lines)
  }

  private static func shown(_ error: ForgeError?) -> [String] {
    error.map { HostileTextTests.shown($0) } ?? []
  }

  private static func shown(_ reading: HealthReport) throws -> [String] {
    var sample = healthySample
    sample.seen[Samples.name("lxzk01")]?.reading = .success(reading)
    let health = sample.health
    let diagnosis = Diagnosis(health: health, fault: nil, journal: [], console: [])
    return clean(
      StatusText(Samples.spec, health).lines + DiagnosisResult(Samples.spec, diagnosis, at: 0).lines
    )
      + [
        try StatusRecord(Samples.spec, health, at: 0).lineJSON().escaped,
        StatusMetrics(Samples.spec, health, at: 0).text.escaped,
      ]
  }

  private static func shown(_ logs: LogRequest.Report, _ node: NodeSpec) throws -> [String] {
    let (entries, reading) = logs
    try reading.checkLineLimit()
    let text = LogText(
      nodes: [node.name], units: entries.map(\.unit), style: TextStyle(isColoured: true))
    return LogEntry.merged([entries]).flatMap { entry in
      text.lines(entry).map(\.content) + [LogRecord(entry).json.escaped]
    } + clean(reading.faults + [reading.complaint])
  }

  private static func shown(_ workloads: [Workload]) -> [String] {
    var (listing, sightings) = (WorkloadListing(workloads, at: 1), Sightings())
    for index in workloads.indices { sightings.judge(&listing.workloads[index], at: 1) }
    let health = listing.health(WorkloadHealth.Agents(of: Samples.spec, vms: []))
    return clean(ShortageText(health.compactMap(\.shortage)).lines)
  }

  private static func shown(_ answer: any QueryReport) throws -> [String] {
    switch answer {
    case let report as NodesReport:
      let listing = report.addingMasters(of: Samples.spec)
      let text = NodeListingResult(Samples.spec, listing)
      return clean(text.lines + text.notes)
        + [try NodeListingRecord(Samples.spec, listing).prettyJSON().escaped]
    case let listing as ServicesReport:
      return clean(ServiceListingResult(Samples.spec, listing).serviceLines)
        + CapacityText(Samples.spec, listing.agents).lines
        + [try ServiceListingRecord(Samples.spec, listing).prettyJSON().escaped]
    case let report as DeploymentsReport: return clean(report.apps)
    case let report as WorkloadsReport: return shown(report.workloads)
    case let report as JobsReport: return shown(report.completing([]))
    case let schedule as MaintenanceSchedule: _ = schedule.update
    case let definitions as Definitions:
      return clean(ExportResult(Samples.spec, definitions, directory: "x").lines)
    case let settings as MesosSettings:
      return clean(settings.changes(to: settings).map(\.description))
    case let report as AgentStateReport: return clean(report.running.sorted())
    case let report as ExecutorsReport: _ = report.executors(of: "/web")
    case let report as MarathonReport:
      return [try MarathonRecord(Samples.spec, report).prettyJSON().escaped]
    default: break
    }
    return []
  }

  // MARK: Tests

  private func fault(_ sample: Sample, _ output: [UInt8]) -> (any Error)? {
    let result = CommandResult(
      status: .exited(0), standardOutput: String(decoding: output, as: UTF8.self))
    do {
      _ = try Self.shown(sample.task, result, sample.node)
      return nil
    } catch {
      return error
    }
  }

  /// Returns the types that the sources declare to conform to the protocol.
  private func types(conformingTo name: String) throws -> Set<String> {
    let root = ProjectTree.root + "/Sources"
    let declaration = try Regex<(Substring, Substring)>(
      #"\b(?:struct|enum|extension) (\w+)(?:<.*>)?: (?:\w+, )*\#(name)\b"#)
    var types: Set<String> = []
    for path in try FileManager.default.subpathsOfDirectory(atPath: root)
    where path.hasSuffix(".swift") {
      let bytes = try Data(contentsOf: URL(filePath: "\(root)/\(path)"))
      guard bytes.range(of: Data("\(name) {".utf8)) != nil else { continue }
      for line in String(decoding: bytes, as: UTF8.self).split(separator: "\n")
      where line.hasSuffix("\(name) {") {
        if let match = line.firstMatch(of: declaration) { types.insert(String(match.1)) }
      }
    }
    return types
  }

  @Test func everyTaskInTheSourcesIsSimulatedAndHasASample() throws {
    let tasks = try Self.samples().map(\.task)
    let sampled = Set(
      tasks.flatMap { "\(type(of: $0))".split { "<>".contains($0) }.map(String.init) })
    let declared = try types(conformingTo: "NodeTask").union(types(conformingTo: "QueryReport"))
    #expect(declared.symmetricDifference(sampled) == [])
    #expect(tasks.filter { !($0 is any SimulatedTask) }.map { $0.kind } == [])
  }

  @Test func nodeOutputWithAnyOneNumberReplacedByAnExtremeValueDoesNotCrashTheParser() throws {
    let samples = try Self.samples()
    for sample in samples {
      let output = Array(sample.output.utf8)
      #expect(fault(sample, output) == nil, "\(sample.task.kind)")
      let places = Self.places(in: output)
      let cases = places.count * Self.wild.count
      // The loop's stride is smaller than the number of extreme values and coprime to it, so every
      // number in the output is replaced at least once.
      let step = min(Self.wild.count - 1, max(1, cases / max(1, Self.count / 10)))
      for number in stride(from: 0, to: cases, by: step) {
        let place = places[number / Self.wild.count]
        let wild = number % Self.wild.count
        var changed = output
        changed.replaceSubrange(place, with: Self.wild[wild])
        guard let error = fault(sample, changed) else { continue }
        #expect(error is ForgeError, "\(sample.task.kind): \(error)")
        // Parsing the output of these node scripts must tolerate invalid numbers. Only a value with
        // quotes may cause an error, because it breaks the whole JSON line.
        let toleratesInvalidNumbers = ["read-health", "facts", "read-logs"].contains(
          sample.task.kind)
        #expect(
          !toleratesInvalidNumbers || Self.wild[wild].contains(UInt8(ascii: "\"")),
          "\(error): \(String(decoding: changed, as: UTF8.self))")
      }
    }
  }

  @Test(arguments: 0..<4)
  func nodeOutputWithManyNumbersReplacedByExtremeValuesDoesNotCrashTheParser(quarter: Int)
    throws
  {
    var generator = SeededGenerator(seed: UInt64(13 + quarter))
    let samples = try Self.samples().map { ($0, Self.places(in: Array($0.output.utf8))) }
      .filter { !$0.1.isEmpty }
    for _ in 0..<Self.count / 4 {
      let (sample, places) = samples[generator.index(below: samples.count)]
      var changed = Array(sample.output.utf8)
      let share = 1 + generator.index(below: 20)
      for place in places.reversed() where generator.index(below: share) == 0 {
        changed.replaceSubrange(
          place, with: Self.wild[generator.index(below: Self.wild.count)])
      }
      let error = fault(sample, changed)
      #expect(error == nil || error is ForgeError, "\(sample.task.kind)")
    }
  }
}
