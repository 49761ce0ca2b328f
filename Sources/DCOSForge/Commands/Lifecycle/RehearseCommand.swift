import ArgumentParser
import ForgeEngine
import ForgeEvents
import ForgeFiles
import ForgeGenconf
import ForgeModel
import ForgeRedaction
import ForgeRehearsal
import ForgeReporting
import ForgeWorld

struct RehearseCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rehearse",
    abstract: "Simulate a run of the cluster file, optionally with injected faults.",
    discussion: """
      Shows what would happen and how long it would take. Connects to nothing, changes nothing, \
      and needs no image, installer or genconf/. --seed and --seeds run a random command, such as \
      up, wipe or restart, with random faults and kills, and check every invariant listed in the \
      testing guide (`man dcosforge`). With --fault, --kill-at or --from, --seed runs up and adds \
      no random faults.
      Exit codes: 1 an invariant was violated, or a run with random faults finished unhealthy; 3 \
      the first run finished before --kill-at.
      Examples:
        dcosforge rehearse
        dcosforge rehearse --watch --report page.html
        dcosforge rehearse --seeds 1..1000
        dcosforge rehearse --fault never-boots=lxb001
        dcosforge rehearse --from 1.11.0 --fault upgrade-fails=lxzk02
      """)

  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var output: OutputOptions

  @Option(help: ArgumentHelp("Random seed for the simulation.", valueName: "number"))
  var seed: UInt64?

  @Option(
    help: ArgumentHelp(
      "Run one simulation per seed in this range, such as 1..1000.", valueName: "first..last"))
  var seeds: SeedRange?

  @Option(
    name: .customLong("fault"),
    help: ArgumentHelp(
      "Inject this fault instead of random ones; repeatable.",
      discussion: FaultSyntax.patterns.joined(separator: ", "), valueName: "kind"),
    completion: Completions.faults)
  var faults: [String] = []

  @Option(
    help: ArgumentHelp(
      "Simulate upgrading a healthy cluster from this DC/OS version.", valueName: "x.y.z"))
  var from: Release?

  @Option(help: ArgumentHelp("Kill the first run at this change.", valueName: "number"))
  var killAt: Int?

  @Option(
    help: ArgumentHelp(
      "Also write an HTML report of the simulated cluster.", valueName: "file"))
  var report: String?

  @Flag(help: "First replay the run on up's live board, at 60x speed.")
  var watch = false

  func validate() throws {
    guard from == nil || seeds == nil else {
      throw ValidationError("--seeds cannot be combined with --from.")
    }
    guard from != nil || !faults.contains(where: { $0.hasPrefix("upgrade-fails") }) else {
      throw ValidationError("upgrade-fails needs an upgrade: add --from with the old version.")
    }
    let showsRun = report != nil || watch
    let hasSeed = seed != nil || seeds != nil
    guard !showsRun || !hasSeed else {
      throw ValidationError("--report and --watch cannot be combined with --seed or --seeds.")
    }
    let describesOneRun = seed != nil || !faults.isEmpty || killAt != nil
    guard seeds == nil || !describesOneRun else {
      throw ValidationError(
        "--seeds cannot be combined with --seed, --fault or --kill-at.")
    }
    guard killAt.map({ $0 > 0 }) != false else {
      throw ValidationError("--kill-at must be at least 1.")
    }
  }

  func run() async throws {
    let spec = try cluster.specWithWarnings()
    warnAboutGenconfErrors(spec)
    if let seeds { return try await simulateMany(spec, seeds.range) }
    var words = ["--seed \(seed ?? 1)"] + faults.map { "--fault \($0)" }
    if let from { words.append("--from \(from.version)") }
    if let killAt { words.append("--kill-at \(killAt)") }
    let usesRandomFaults = seed != nil && faults.isEmpty && killAt == nil && from == nil
    var scenario = Scenario(seed: seed ?? 1)
    for fault in faults { scenario.faults.faults.append(try FaultSyntax.fault(fault, of: spec)) }
    scenario.interruption = killAt.map { .killAtChange($0) }
    let rehearsal = Rehearsal(spec)
    let simulationRun =
      if report != nil || watch {
        try await show(rehearsal, scenario, spec)
      } else if usesRandomFaults {
        rehearsal.simulate(seed: scenario.seed)
      } else {
        rehearsal.trial(scenario, from: from?.version)
      }
    if !usesRandomFaults, seed == nil { words.removeFirst() }
    let command = ([commandPrefix] + words).joined(separator: " ")
    try output.output.print(RehearsalResult(spec, simulationRun, command: command))
    if simulationRun.violation != nil { throw ExitCode(ExitStatus.internalFault.rawValue) }
    if let killAt, let first = simulationRun.commandRuns.first, !first.isKilled {
      throw ForgeError(
        .configuration, "nothing was killed", on: "--kill-at \(killAt)",
        observed: "the first run finished after change \(first.changes)",
        next: [.external(.changeArguments, "use a number from 1 to \(first.changes)")])
    }
  }

  private func warnAboutGenconfErrors(_ spec: ClusterSpec) {
    guard let contents = try? GenconfDirectory(of: spec).contents(),
      contents.evaluated(for: spec).evaluation.findings.contains(where: { $0.severity == .error })
    else { return }
    Console.standard.printNote(
      "warning: the simulation ignores genconf/, which has errors that would stop up; "
        + "run \(dcosforge: "validate")")
  }

  private func show(
    _ rehearsal: Rehearsal, _ scenario: Scenario, _ spec: ClusterSpec
  ) async throws -> SimulationRun {
    let (simulationRun, diagnosis, time) = try rehearsal.reportedTrial(
      scenario, from: from?.version)
    let history = RunHistory(simulationRun.events)
    if watch, let plan = simulationRun.commandRuns.first?.report?.plan {
      try await LiveTerminal.play(history.runs.first?.events ?? [], of: spec, plan)
    }
    if let report {
      let page = ClusterPage(
        spec, diagnosis, history, at: time, without: Redaction(), isSimulated: true)
      Console.standard.printNote("Report: \(try page.write(to: report.asFilePath()))")
    }
    return simulationRun
  }

  private var commandPrefix: String { AdvisedCommand.dcosforge("rehearse").description }

  private func simulateMany(_ spec: ClusterSpec, _ range: ClosedRange<UInt64>) async throws {
    let commandPrefix = commandPrefix
    let summary = await Rehearsal(spec).simulate(seeds: range)
    try output.output.print(SeedSummaryResult(summary) { "\(commandPrefix) --seed \($0)" })
    if summary.firstViolation != nil { throw ExitCode(ExitStatus.internalFault.rawValue) }
  }
}
