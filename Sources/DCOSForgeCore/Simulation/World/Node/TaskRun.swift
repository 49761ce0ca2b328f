import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// A node task that the simulation can run. `simulate` imitates its script, from top to bottom.
protocol SimulatedTask: NodeTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult
}

/// One run of a task on a simulated node, in virtual time.
///
/// Every call throws once the connection is lost or the deadline has passed. A fault that is
/// planned for the task strikes halfway through its first `work` or `wait`, or else at its end.
final class TaskRun {
  typealias Change<Value> = (inout SimulatedWorld, SimulatedNode) -> Value

  private let connection: SimulatedConnection
  private let name: String
  private let deadline: Moment
  private let output: (@Sendable (OutputChunk) -> Void)?
  private var plannedFault: PlannedFault?

  /// Waits for the exchange to reach the node. `task` is nil for a file transfer.
  init(
    _ name: String, task: (any NodeTask)? = nil, on connection: SimulatedConnection,
    until deadline: Moment, output: (@Sendable (OutputChunk) -> Void)? = nil
  ) async throws(ForgeError) {
    self.connection = connection
    self.name = name
    self.deadline = deadline
    self.output = output
    try await sleep(for: change { world, _ in world.draw.duration(in: world.timings.exchange) })
    plannedFault = try change { world, node in
      if let task { world.emit(.taskStarted(node.name, task)) }
      return world.plannedFault(of: name, on: node.disk)
    }
  }

  /// The node as it is at this moment.
  var node: SimulatedNode { get throws(ForgeError) { try change { $1 } } }

  /// Reads or changes the world, which takes no time.
  func change<Value: Sendable>(_ body: Change<Value>) throws(ForgeError) -> Value {
    try connection.change(body)
  }

  /// Returns a duration from the range, drawn with the node's own generator.
  func time(_ range: KeyPath<SimulationTimings, ClosedRange<Duration>>) throws(ForgeError)
    -> Duration
  {
    try change { world, node in
      let range = world.timings[keyPath: range]
      return world.machines[node.disk]?.draw.duration(in: range) ?? .zero
    }
  }

  /// Lets the time pass, and then makes the change.
  func work<Value: Sendable>(_ time: Duration, _ body: Change<Value>) async throws(ForgeError)
    -> Value
  {
    try await strike(after: time / 2)
    return try await launch(after: time, body)
  }

  /// Like `work`, but leaves a planned fault to the next call, so that it finds the change made.
  func launch<Value: Sendable>(after time: Duration, _ body: Change<Value>) async throws(ForgeError)
    -> Value
  {
    try await sleep(for: time)
    return try change(body)
  }

  /// Works through the changes in order. A planned fault strikes in the middle one.
  func work(_ steps: [(time: Duration, body: Change<Void>)]) async throws(ForgeError) {
    for (index, step) in steps.enumerated() {
      if index == steps.count / 2 { try await strike(after: step.time / 2) }
      try await launch(after: step.time, step.body)
    }
  }

  /// Reads the world in the time of one exchange.
  func query(_ body: (SimulatedWorld, SimulatedNode) -> CommandResult) async throws(ForgeError)
    -> CommandResult
  {
    try await work(time(\.exchange)) { body($0, $1) }
  }

  /// Waits for a background process. `end` returns its expected end, or nil if it does not run.
  func wait(until end: (SimulatedWorld, SimulatedNode) -> Moment?) async throws(ForgeError) {
    func rest() throws(ForgeError) -> Duration? { try change { end($0, $1)?.since($0.now) } }
    if plannedFault != nil { try await strike(after: (rest() ?? .zero) / 2) }
    while let time = try rest() { try await sleep(for: time) }
  }

  /// Prints the text, and then hangs until the deadline.
  func hang(after text: String) async throws(ForgeError) {
    output?(.standardOutput(Array(text.utf8)))
    try await sleep(for: deadline.since(connection.now) + .seconds(1))
  }

  /// Lets the planned fault strike, if there is one that has not yet.
  func strike(after time: Duration = .zero) async throws(ForgeError) {
    guard let plannedFault else { return }
    try await sleep(for: time)
    try change { world, node in
      if plannedFault == .reboot {
        world.reboot(node.disk)
      } else {
        world.emit(.dropped(node.name))
      }
    }
    throw connection.drop()
  }

  /// An event on the node can end the sleep early.
  func sleep(for time: Duration) async throws(ForgeError) {
    let moment = connection.now.advanced(by: time)
    try await connection.sleep(until: min(moment, deadline))
    guard moment > deadline, connection.now >= deadline else { return }
    throw ForgeError(.timeout, "\(name) timed out", on: "\(try node.name)", disposition: .retry)
  }
}

private enum PlannedFault { case drop, reboot }

extension SimulatedWorld {
  /// Counts a new exchange, and returns any fault that is planned for it.
  fileprivate mutating func plannedFault(of task: String, on disk: String) -> PlannedFault? {
    machines[disk]?.commandCount += 1
    guard let node = machines[disk] else { return nil }
    let drop = Fault.connectionDropped(node.name, atCommand: node.commandCount)
    if triggerFault(where: { $0 == drop }) != nil { return .drop }
    return triggerFault { $0 == .reboot(node.name, during: task) }.map { _ in .reboot }
  }

  /// Returns a result with the formatted records, and caches the text. The formatter is not part of
  /// the cache key, so all callers must format a type of records in the same way.
  func printed<Records: Hashable>(_ records: Records, _ text: (Records) -> String) -> CommandResult
  {
    .printed(cache.value(of: records) { text(records) })
  }
}

extension CommandResult {
  static func printed(_ text: String) -> Self { Self(status: .exited(0), standardOutput: text) }
  static func printed(_ report: some SingleRecordReport) -> Self { printed(report.output) }
  static func done(_ detail: String = "") -> Self { printed(MaintenanceReport(detail: detail)) }

  static func failed(_ text: String, status: Int32 = 1) -> Self {
    Self(status: .exited(status), standardError: text + "\n")
  }
}
