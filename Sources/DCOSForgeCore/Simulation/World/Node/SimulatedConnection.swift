import Algorithms
package import ForgeModel
package import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// An open SSH connection to a simulated node.
package final class SimulatedConnection: NodeConnection {
  private let cluster: SimulatedCluster
  private let run: Int
  private let node: NodeName
  private let disk: String
  private let boot: Int
  private let group: Int
  private let isBroken = Locked(false)
  private static let pieceSize = 32 * 1024

  init(shell: SimulatedShell, node: SimulatedNode) {
    cluster = shell.cluster
    run = shell.run
    self.node = node.name
    disk = node.disk
    boot = node.boots
    group = node.group
  }

  // MARK: the protocol

  package func run(
    _ task: any NodeTask, timeout: Duration, output: (@Sendable (OutputChunk) -> Void)?
  ) async throws(ForgeError) -> CommandResult {
    let name = type(of: task).name
    guard let simulated = task as? any SimulatedTask else {
      throw ForgeError(.internalFault, "\(name) is not simulated")
    }
    let run = try await TaskRun(
      name, task: task, on: self, until: now.advanced(by: timeout), output: output)
    let result = try await simulated.simulate(run)
    try await run.strike()
    try change { world, _ in world.emit(.taskFinished(node, task: name, result.status)) }
    guard result.standardOutput.utf8.count + result.standardError.utf8.count <= task.outputLimit
    else { throw ForgeError.tooMuchOutput(task.outputLimit, on: node) }
    report(output, result)
    return result
  }

  /// Runs a task. `input` is ignored unless the task is the shell command `cat`, which echoes it.
  package func stream(
    _ task: any NodeTask, input: CommandInput?, timeout: Duration,
    output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
  ) async throws(ForgeError) -> CommandResult.Status {
    let result = try await run(task, timeout: timeout)
    if (task as? ShellRequest)?.command == "cat", case .bytes(let bytes)? = input?.content {
      input?.progress?(Int64(bytes.count))
      try await output(.standardOutput(bytes))
    }
    try await output(.standardOutput(Array(result.standardOutput.utf8)))
    try await output(.standardError(Array(result.standardError.utf8)))
    return result.status
  }

  package func upload(
    _ content: ByteSource, to path: String, mode: UInt16, timeout: Duration,
    progress: (@Sendable (Int64) -> Void)?
  ) async throws(ForgeError) {
    let run = try await TaskRun("upload", on: self, until: now.advanced(by: timeout))
    try await run.strike()
    let parts: Int64 = 8
    for part in 1...parts {
      let time = content.count * 1000 / cluster.timings.bytesPerSecond / parts
      try await run.sleep(for: .milliseconds(time))
      progress?(content.count * part / parts)
    }
    try change { world, _ in
      let isNew = world.machines[disk]?.files[path] != content
      world.machines[disk]?.files[path] = content
      world.machines[disk]?.modes[path] = mode & 0o777
      let event = WorldEvent.Kind.uploaded(node, path: path)
      if isNew { world.change(event) } else { world.emit(event) }
    }
  }

  /// Downloads a file, whose content must be stored in memory.
  package func download(
    _ path: String, timeout: Duration,
    receive: @escaping @Sendable (RemoteFile, [UInt8]) throws(ForgeError) -> Void
  ) async throws(ForgeError) -> RemoteFile {
    let run = try await TaskRun("download", on: self, until: now.advanced(by: timeout))
    try await run.strike()
    let (content, mode) = try change { ($1.files[path], $1.modes[path]) }
    guard case .bytes(let bytes)? = content, let mode else {
      throw ForgeError(
        .step, "\(path) cannot be read", on: node.description,
        observed: "No such file or directory")
    }
    let file = RemoteFile(size: Int64(bytes.count), mode: mode)
    for piece in bytes.chunks(ofCount: Self.pieceSize) { try receive(file, Array(piece)) }
    return file
  }

  package func close() async {
    isBroken.withLock { $0 = true }
    cluster.virtualClock.wake(group: group)
  }

  // MARK: helpers

  private func report(_ output: (@Sendable (OutputChunk) -> Void)?, _ result: CommandResult) {
    guard let output else { return }
    if !result.standardOutput.isEmpty {
      output(.standardOutput(Array(result.standardOutput.utf8)))
    }
    if !result.standardError.isEmpty { output(.standardError(Array(result.standardError.utf8))) }
  }

  var now: Moment { cluster.virtualClock.now }

  func change<Value: Sendable>(_ work: TaskRun.Change<Value>) throws(ForgeError) -> Value {
    try cluster.change { world throws(ForgeError) in
      try world.requireLiveRun(run)
      guard isBroken.withLock({ !$0 }), let node = world.machines[disk], node.isUp,
        node.boots == boot
      else { throw drop() }
      return work(&world, node)
    }
  }

  func sleep(until moment: Moment) async throws(ForgeError) {
    try await cluster.sleep(until: moment, group: group)
    try change { _, _ in }
  }

  /// Breaks the connection, and returns the error that says so.
  func drop() -> ForgeError {
    isBroken.withLock { $0 = true }
    return ForgeError(
      .unreachable, "connection lost", on: node.description,
      observed: "Connection reset by peer", disposition: .retry, code: .nodeSilent)
  }
}
