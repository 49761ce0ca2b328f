import ForgeModel
import ForgeNodeProtocol
import ForgePorts

/// The record that `once.sh` keeps of the last program of one kind.
struct SimulatedProgram: Sendable {
  let program: OperatorProgram
  /// The command line, or the script's content.
  let text: String
  var run: Int64
  let boot: Int
  /// The moment at which it ends by itself, or nil if it does not run.
  var ends: Moment?
  var status: Int?
}

extension SimulatedNode {
  var runningPrograms: String {
    OperatorProgram.Kind.allCases.compactMap { programs[$0] }.filter { $0.ends != nil }
      .map(\.program.text).joined()
  }

  fileprivate func hasSucceeded(_ program: OperatorProgram) -> Bool {
    guard program.kind != .script else { return scripts.contains(program.id) }
    return programs[program.kind].map { $0.program == program && $0.status == 0 } ?? false
  }
}

/// The operator's commands and scripts, which outlive their connection. The last line decides what
/// one does: `sleep SECONDS`, `reboot`, `false`, or `fail on NODE…`. Any other takes a second.
extension SimulatedWorld {
  mutating func start(
    _ program: OperatorProgram, _ text: String, run: Int64, on node: SimulatedNode
  ) {
    let last = node.programs[program.kind]
    if last?.ends != nil {
      if last?.program == program { machines[node.disk]?.programs[program.kind]?.run = run }
      return
    }
    guard last?.program != program || last?.run != run, !node.hasSucceeded(program) else { return }
    let time = max(.seconds(1), duration(of: Self.lastLine(of: text)))
    machines[node.disk]?.programs[program.kind] = SimulatedProgram(
      program: program, text: text, run: run, boot: node.boots, ends: now.advanced(by: time))
    machines[node.disk]?.startedPrograms.append(text)
    schedule(.programEnds(program.kind), after: time, disk: node.disk)
    change(.changed(node.name, program.kind.rawValue))
  }

  mutating func endProgram(_ kind: OperatorProgram.Kind, on disk: String) {
    guard let node = machines[disk], var record = node.programs[kind], let ends = record.ends,
      ends <= now
    else { return }
    let line = Self.lastLine(of: record.text)
    let fails = line == "false" || line.hasPrefix("fail on") && line.contains("\(node.name)")
    (record.ends, record.status) = (nil, fails ? 1 : 0)
    machines[disk]?.programs[kind] = record
    if kind == .script, !fails { machines[disk]?.scripts.insert(record.program.id) }
    if line == "reboot" { reboot(disk) }
  }

  /// Ends the programs in `unit` as `systemctl stop` does, or all as a shutdown does.
  mutating func killPrograms(in unit: String? = nil, on disk: String) {
    for kind in OperatorProgram.Kind.allCases where unit == nil || unit == kind.unit {
      guard let node = machines[disk], let record = node.programs[kind], record.ends != nil
      else { continue }
      machines[disk]?.programs[kind]?.ends = nil
      if unit == nil { machines[disk]?.cutOffPrograms.append(record.text) }
      groupsToWake.append(node.group)
    }
  }

  fileprivate func report(of program: OperatorProgram, run: Int64, on node: SimulatedNode)
    -> CommandResult
  {
    let last = node.programs[program.kind]
    var report = ScriptReport(node.hasSucceeded(program) ? .current : .busy)
    if let last, last.program == program, last.run == run {
      let fails = last.ends == nil && last.status != 0
      report = ScriptReport(
        fails ? .failed : last.ends == nil ? .succeeded : .running, status: last.status,
        output: !fails ? "" : program.kind == .script ? last.text : "no mirror")
    }
    report.hasBooted = last?.boot != node.boots
    return .printed(report)
  }

  private static func lastLine(of text: String) -> String {
    String(text.split(separator: "\n").last ?? "")
  }
}

extension OperatorScript: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.once(program, content, attempt)
  }
}

extension OperatorCommandLine: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.once(program, line, attempt)
  }
}

extension ProgramsRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { _, node in .printed(node.runningPrograms + NodeReport.end) }
  }
}

extension TaskRun {
  fileprivate func once(
    _ program: OperatorProgram, _ text: String, _ attempt: OperatorProgram.Attempt
  ) async throws(ForgeError) -> CommandResult {
    let limit = try await launch(after: .zero) { world, node in
      world.start(program, text, run: attempt.run, on: node)
      return world.now.advanced(by: .seconds(attempt.patience))
    }
    try await wait { world, node in
      guard let record = node.programs[program.kind], record.program == program, world.now < limit
      else { return nil }
      return record.ends.map { min($0, limit) }
    }
    return try change { $0.report(of: program, run: attempt.run, on: $1) }
  }
}

extension ShellRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(duration(of: command)) { world, node in
      if command.hasPrefix("systemctl ") { world.systemctl(command, on: node.disk) }
      let words = command.split(separator: " ", maxSplits: 1).map(String.init)
      let rest = words.count > 1 ? words[1] : ""
      return switch words.first {
      case "true", "sleep", "cat", "systemctl": .printed("")
      case "false": CommandResult(status: .exited(1))
      case "echo": .printed(rest + "\n")
      case "exit": CommandResult(status: .exited(Int32(rest) ?? 2))
      default: .failed("\(words.first ?? ""): command not found", status: 127)
      }
    }
  }
}

private func duration(of command: String) -> Duration {
  let words = command.split(separator: " ")
  guard words.first == "sleep", words.count == 2, let seconds = Double(words[1]) else {
    return .zero
  }
  return .milliseconds(Int64(max(0, min(seconds, 1_000_000)) * 1000))
}
