import ForgeDCOS
import ForgeEngine
package import ForgeModel
import ForgePlanning
package import ForgeRehearsal
import ForgeSupport
import ForgeWorld

/// The text output of one simulation run of `rehearse`.
package struct RehearsalResult: PrintedResult {
  private let spec: ClusterSpec
  private let simulationRun: SimulationRun
  /// The command line that reproduces the simulation run.
  private let command: String

  /// The maximum width of the timeline's bars, in terminal columns.
  private static let barWidth = 38

  package init(_ spec: ClusterSpec, _ simulationRun: SimulationRun, command: String) {
    self.spec = spec
    self.simulationRun = simulationRun
    self.command = command
  }

  package var record: RehearsalRecord { RehearsalRecord(spec, simulationRun, command: command) }

  package var lines: [String] {
    var lines = head + [""]
    if let first = simulationRun.commandRuns.first {
      lines += timeline(of: first) + failures(of: first)
    }
    if simulationRun.commandRuns.count > 1 { lines += [""] + commandRunTable }
    return lines + [""] + verdict
  }

  private var head: [String] {
    let scenario = simulationRun.scenario
    let faults = scenario.faults.faults
    var lines = ["\(spec.name): \(spec.nodes.count.of("node")), seed \(scenario.seed), simulated"]
    lines.append("starts   \(scenario.beginning.phrase)")
    if faults.isEmpty { lines.append("faults   none") }
    for (index, fault) in faults.enumerated() {
      lines.append((index == 0 ? "faults   " : "         ") + fault.phrase)
    }
    if let interruption = scenario.interruption {
      lines.append("then     \(interruption.phrase)")
    }
    return lines
  }

  // MARK: the first run

  private func timeline(of commandRun: SimulationRun.CommandRun) -> [String] {
    let head =
      "\(commandRun.command): \(commandRun.phrase) after \(commandRun.elapsed.brief), "
      + commandRun.changes.of("change")
    guard let report = commandRun.report, !report.records.isEmpty else { return [head] }
    let total = max(report.elapsed, .milliseconds(1))
    var table = Table(header: ["STEP", "NODES", "FROM", "TO", axis(total)], rightAligned: 1..<4)
    for kind in StepKind.allCases {
      let records = report.records.filter { $0.step.id.kind == kind }
      let ran = records.filter { $0.ended > $0.started || $0.failure != nil }
      guard !records.isEmpty else { continue }
      guard let from = ran.map(\.started).min(), let to = ran.map(\.ended).max() else {
        let word =
          records.contains { $0.outcome == .stopped } ? "stopped" : reasonForNotRunning(records)
        table.add([kind.rawValue, "\(records.count)", "", "", word])
        continue
      }
      let symbol = records.contains { $0.failure != nil } ? "×" : "█"
      table.add([
        kind.rawValue, "\(records.count)", from.brief, to.brief, bar(from, to, total, of: symbol),
      ])
    }
    return [head, ""] + table.lines + [""] + criticalPath(report)
  }

  private func reasonForNotRunning(_ records: [StepRecord]) -> String {
    for case .skipped(let because, _) in records.map(\.outcome) { return "skipped: \(because)" }
    return "nothing to do"
  }

  private func axis(_ total: Duration) -> String {
    let end = total.brief
    return "0" + String(repeating: " ", count: max(1, Self.barWidth - 1 - end.count)) + end
  }

  /// Draws an interval as a bar, scaled so that `total` fills the width.
  private func bar(
    _ from: Duration, _ to: Duration, _ total: Duration, of symbol: String
  ) -> String {
    func column(_ time: Duration) -> Int { Int(time / total * Double(Self.barWidth)) }
    let start = min(column(from), Self.barWidth - 1)
    let length = max(1, min(column(to), Self.barWidth) - start)
    return String(repeating: " ", count: start) + String(repeating: symbol, count: length)
  }

  private func criticalPath(_ report: RunReport) -> [String] {
    let path = CriticalPath(report.records)
    let byID = Dictionary(report.records.map { ($0.step.id, $0) }) { one, _ in one }
    var table = Table(header: ["CRITICAL PATH", "TOOK", "FINISHED"], rightAligned: 1..<3)
    table.add(["plan", path.planning.brief, path.planning.brief])
    for id in path.steps {
      guard let record = byID[id] else { continue }
      if let wait = path.shownWait(before: id) {
        table.add(["wait for a slot", wait.brief, record.started.brief])
      }
      table.add([id.description, (record.ended - record.started).brief, record.ended.brief])
    }
    table.add(["", path.total.brief, report.elapsed.brief])
    return table.lines
  }

  private func failures(of commandRun: SimulationRun.CommandRun) -> [String] {
    if case .threw(let error) = commandRun.ending {
      return SharedFailure.all([error], in: spec).flatMap { Self.explain($0, commandRun.command) }
    }
    return SharedFailure.all(commandRun.report?.records ?? [], in: spec).flatMap {
      Self.explain($0, $0.step)
    }
  }

  private static func explain(_ failure: SharedFailure, _ what: String) -> [String] {
    ["", "\(what)\(failure.place): \(failure.summary)"]
      + (failure.observedLines(limit: 6) + failure.adviceLines).map { "  " + $0 }
  }

  // MARK: all runs

  private var commandRunTable: [String] {
    var table = Table(
      header: ["RUN", "COMMAND", "TOOK", "CHANGES", "RESULT"], rightAligned: 2..<4)
    for (index, commandRun) in simulationRun.commandRuns.enumerated() {
      table.add([
        "\(index + 1)", commandRun.command, commandRun.elapsed.brief, "\(commandRun.changes)",
        commandRun.phrase,
      ])
    }
    return table.lines
  }

  private var verdict: [String] {
    guard let violation = simulationRun.violation else {
      let healthy =
        simulationRun.timeToHealthy.map { "healthy after \($0.brief)" } ?? "did not become healthy"
      return [
        "\(healthy); all invariants held (\(simulationRun.checks) evaluations)",
        "rerun    \(command)",
      ]
    }
    return ["FAILED   \(violation)"] + simulationRun.lastEvents.map { "         " + $0 }
      + ["rerun    \(command)"]
  }
}

/// The summary of simulation runs over many seeds.
package struct SeedSummaryResult: PrintedResult {
  private let summary: SeedSummary
  private let command: @Sendable (UInt64) -> String

  /// Creates the text. `command` returns the command line that reproduces a seed's run.
  package init(_ summary: SeedSummary, command: @escaping @Sendable (UInt64) -> String) {
    self.summary = summary
    self.command = command
  }

  package var record: SeedSummaryRecord { SeedSummaryRecord(summary, command: command) }

  package var lines: [String] {
    let entries = summary.entries
    let runs = entries.reduce(0) { $0 + $1.runs }
    let checks = entries.reduce(0) { $0 + $1.checks }
    var lines = [
      "\(summary.cluster): \(entries.count.of("simulation")), \(runs.of("command"))",
      "result   \(summary.passedCount) of \(entries.count) simulations "
        + "kept every invariant (\(checks) evaluations)",
    ]
    lines += [healthy("healthy", from: .nothing), healthy("recovery", from: .healthy)].compactMap(
      \.self)
    if let broken = summary.firstViolation {
      let others = entries.filter { $0.violation != nil }.dropFirst().prefix(8).map { "\($0.seed)" }
      lines.append("FAILED   seed \(broken.seed): \(broken.violation ?? "")")
      if !others.isEmpty { lines.append("         also \(others.joined(separator: ", "))") }
      lines.append("rerun    \(command(broken.seed))")
    }
    return lines
  }
}

extension SeedSummaryResult {
  /// Returns a line with percentiles of the time until the cluster was healthy, including reruns.
  private func healthy(_ head: String, from beginning: Scenario.Beginning) -> String? {
    let times = [50, 95, 100].compactMap { percent in
      summary.timeToHealthy(percentile: percent, from: beginning).map { time in
        (percent == 100 ? "max" : "p\(percent)") + " \(time.brief)"
      }
    }
    let count = summary.entries.count { $0.beginning == beginning }
    return times.isEmpty
      ? nil
      : head.padded(to: 9) + "after " + times.joined(separator: ", ")
        + "; \(count) started \(beginning.phrase)"
  }
}

extension SimulationRun.CommandRun {
  var phrase: String {
    switch ending {
    case .killed: "killed"
    case .threw(let error): "aborted (\(error.summary))"
    case .ended(.success): command == "up" ? "healthy" : "done"
    case .ended(.interrupted): "stopped"
    case .ended(let status): "exit code \(status.rawValue)"
    }
  }
}

extension Scenario.Beginning {
  var phrase: String {
    switch self {
    case .nothing: "from scratch"
    case .healthy: "with a healthy cluster"
    }
  }
}

extension Scenario.Interruption {
  var phrase: String {
    switch self {
    case .killAtChange(let number): "dcosforge is killed at change \(number)"
    case .killAtRecord(let number): "dcosforge is killed after journal record \(number)"
    case .stopAtRecord(let number): "Ctrl-C after journal record \(number)"
    case .cancelAtRecord(let number): "Ctrl-C twice after journal record \(number)"
    case .killAtJob(let number): "dcosforge is killed after async job \(number)"
    }
  }
}

extension Fault {
  var phrase: String {
    switch self {
    case .hypervisorSilent(let name): "hypervisor \(name) does not respond"
    case .noSpaceForLease(let name): "hypervisor \(name) has no space for a lease"
    case .hypervisorStalls(let name, let time, let length):
      "hypervisor \(name) stalls for \(length.brief) at \(time.brief)"
    case .hypervisorCall(let number, let afterEffect):
      "hypervisor call \(number) loses its connection \(afterEffect ? "after" : "before") "
        + "taking effect"
    case .uploadCut(let number): "volume upload \(number) is interrupted"
    case .connectionRefused(let node, let times): "\(node) refuses \(times.of("connection"))"
    case .connectionDropped(let node, let command): "\(node) disconnects at command \(command)"
    case .reboot(let node, let task): "\(node) reboots during \(task)"
    case .slowBoot(let node, let time): "\(node) boots \(time.brief) slower"
    case .powersOff(let node, let time): "\(node) loses power at \(time.brief)"
    case .diskFull(let number): "the disk is full when volume \(number) is created"
    case .clockJumps(let node): "the clock of \(node) jumps"
    case .replicaLost(let node): "\(node) has lost Mesos's replicated log"
    case .executorsRemain(let node): "the tasks of \(node) outlive its Mesos agent"
    case .hasVolume(let node, let id): "\(node) has the persistent volume \(id)"
    case .zooKeeperCorrupt(let node): "ZooKeeper's data on \(node) are corrupt"
    case .neverBoots(let node): "\(node) never boots"
    case .prints(let node, _): "\(node) prints on its console"
    case .neverPowersOff(let node): "\(node) never powers off"
    case .revertFails(let node): "\(node) cannot be reverted to a snapshot"
    case .cloudInitFails(let node): "cloud-init fails on \(node)"
    case .wrongHostKey(let node): "\(node) presents the wrong host key"
    case .portsBlocked(let node): "ZooKeeper ports on \(node) are blocked"
    case .pathBlocked(let source, let target, let port):
      "\(source) cannot reach \(target)" + (port.map { " on port \($0)" } ?? "")
    case .executorsFail(let node): "no executor starts on \(node)"
    case .sharedExhibitorBackend: "Exhibitor has a shared backend"
    case .promptsFail(let node): "\(node) refuses every prompt"
    case .installerHangs: "the bootstrap node's server hangs"
    case .clockNeverSyncs(let node): "the clock on \(node) never synchronizes"
    case .prerequisiteFails(let node, let times):
      "prerequisites fail on \(node)" + (times.map { ", \($0.of("time"))" } ?? " every time")
    case .wrongDetectedIP(let node, let text): "ip-detect on \(node) prints \(text)"
    case .generationRejected(let parameter, _): "DC/OS rejects \(parameter)"
    case .preflightFails(let node, let check): "preflight on \(node) fails: \(check)"
    case .deploys(let app): "Marathon keeps deploying \(app)"
    case .wrongInstaller: "the installer is for a different DC/OS version"
    case .upgradeFails(let node, let what):
      switch what {
      case .fetch: "fetching upgrade packages fails once on \(node)"
      case .exchange: "the upgrade of \(node) fails once"
      case .start: "Mesos on \(node) does not start after its upgrade"
      case .identity: "\(node) has a new agent ID after its upgrade"
      case .tasks: "Docker restarts on \(node) during its upgrade"
      case .thirdRelease: "\(node) runs a different version than the others before its upgrade"
      }
    case .installFails(let node): "dcos_install.sh fails once on \(node)"
    case .installBreaks(let node): "dcos_install.sh breaks \(node)"
    case .neverRegisters(let node): "\(node) never registers"
    case .neverHealthy(let node): "\(node) never becomes healthy"
    case .componentFails(let node, let component): "\(component.rawValue) fails on \(node)"
    case .reports(let node, let record, _): "\(node) reports an altered \(record) record"
    case .answersSlowly(let node, let count): "\(node) times out after \(count.of("record"))"
    case .dnsmasqDies: "the network's dnsmasq dies"
    case .callRefused: "Mesos rejects an API call"
    case .schedulerDisconnected: "Marathon is disconnected from Mesos"
    case .schedulerReplaced: "another Marathon has replaced the one that started the tasks"
    case .twoLeaders(let time): "two masters are leader for \(time.brief)"
    case .exhibitorDisagrees(let time): "Exhibitors disagree for \(time.brief)"
    case .leaderFlaps(let times, _): "ZooKeeper re-elects its leader \(times.of("time"))"
    }
  }
}
