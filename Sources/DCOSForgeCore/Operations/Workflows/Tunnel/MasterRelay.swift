package import ForgeModel
import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// A way to the masters' ports through their SSH logins, which a closed cluster leaves open.
package struct MasterRelay: Sendable {
  package typealias Login = @Sendable (NodeSpec) async throws(ForgeError) -> any NodeConnection

  /// The workstation's end of a TCP connection.
  struct Client: Sendable {
    /// The first bytes to send.
    var opening: [UInt8]
    /// A closure that waits for more bytes to send. Returning none ends the connection.
    var read: @Sendable () async -> [UInt8]
    var write: @Sendable ([UInt8]) async throws(ForgeError) -> Void
  }

  /// The longest life of a connection, such as one that streams Marathon's events.
  private static let lifetime = Duration.seconds(30 * 86400)

  let masters: [NodeSpec]
  let clock: any ForgeClock
  let logIn: Login
  /// The time that a master has to answer.
  let timeout: Duration

  package init(_ spec: ClusterSpec, clock: any ForgeClock, logIn: @escaping Login) {
    masters = spec.nodes(.master)
    timeout = max(.seconds(15), spec.limits.answer)
    self.clock = clock
    self.logIn = logIn
  }

  /// Connects a client to a port until either side ends, and returns false if the port refuses.
  /// Then, and after an error, nothing has been read from the client or sent, so that another
  /// master can take the request.
  func connect(
    _ client: Client, to port: Int, of master: NodeSpec, over connection: any NodeConnection,
    within timeout: Duration, connected: @escaping @Sendable () async -> Void = {}
  ) async throws(ForgeError) -> Bool {
    let isConnected = Locked(false)
    let opening = Locked<[UInt8]?>(client.opening)
    let (greeting, greeted) = AsyncStream<Never>.makeStream()
    let input = CommandInput { () async -> [UInt8] in
      guard let bytes = opening.withLock({ $0.take() }) else { return await client.read() }
      for await _ in greeting {}
      return isConnected.withLock(\.self) ? bytes : []
    }
    let receive: @Sendable (OutputChunk) async throws(ForgeError) -> Void = {
      (chunk) async throws(ForgeError) in
      guard case .standardOutput(var bytes) = chunk else { return }
      if !isConnected.withLock(\.self) {
        guard bytes.first == RelayScript.greeting else { return }
        bytes.removeFirst()
        isConnected.withLock { $0 = true }
        greeted.finish()
        await connected()
      }
      try await client.write(bytes)
    }
    let task = RelayScript.task(to: master.address, port: port)
    let result = await withTaskGroup(of: Result<CommandResult.Status, ForgeError>?.self) {
      group -> Result<CommandResult.Status, ForgeError> in
      group.addTask {
        do throws(ForgeError) {
          return .success(
            try await connection.stream(task, input: input, timeout: Self.lifetime, output: receive)
          )
        } catch {
          return .failure(error)
        }
      }
      group.addTask {
        try? await clock.sleep(for: timeout)
        return isConnected.withLock(\.self) ? nil : .failure(Self.silent(master, timeout))
      }
      defer { group.cancelAll() }
      for await case let result? in group { return result }
      return .failure(.stopped)
    }
    if isConnected.withLock(\.self) { return true }
    let status = try result.get()
    guard status == .exited(RelayScript.refusedStatus) else {
      throw ForgeError(
        .step, "cannot open a connection to its own port \(port)", on: "\(master.name)",
        observed: "the script ended: \(status)",
        note: "it needs bash with /dev/tcp, or DC/OS's python3")
    }
    return false
  }

  static func silent(_ master: NodeSpec, _ timeout: Duration) -> ForgeError {
    ForgeError(
      .unreachable, "no answer within \(timeout.brief)", on: "\(master.name)", disposition: .retry)
  }
}
