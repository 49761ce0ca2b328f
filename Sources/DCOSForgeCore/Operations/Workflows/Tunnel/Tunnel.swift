package import ForgeModel
package import ForgeNodeProtocol
import ForgePorts
import ForgeSSH
import ForgeSupport

/// A port on the workstation that passes its own user's HTTP requests to a master's Admin Router.
///
/// Each connection carries one request, so that none escapes the check although bodies pass unread.
package struct Tunnel: Sendable {
  private static let pause = Duration.milliseconds(250)

  private let address: TunnelAddress
  private let clock: any ForgeClock
  private let routers: RouterChoice

  /// Creates a tunnel that begins with the master `first`, and reports each change with `say`.
  package init(
    at address: TunnelAddress, through relay: MasterRelay, first: NodeName?,
    say: @escaping @Sendable (String) -> Void
  ) {
    self.address = address
    clock = relay.clock
    routers = RouterChoice(relay, first: first, say: say)
  }

  /// Keeps the tunnel open while `body` runs. If another command of this user has it open already,
  /// this one takes over when that ends.
  package func open<Value: Sendable>(
    during body: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    let listener = try LoopbackSocket.listen(on: address.port, as: address.name)
    return try await withThrowingTaskGroup(of: Value.self) { group in
      group.addTask { try await body() }
      group.addTask {
        var listener = listener
        while true {
          if let listener { try await serve(listener) }
          try await clock.sleep(for: Self.pause)
          if LoopbackSocket.isOwnListener(on: address.port) { continue }
          listener = try LoopbackSocket.listen(on: address.port, as: address.name)
        }
      }
      defer { group.cancelAll() }
      guard let value = try await group.next() else { throw ForgeError.stopped }
      return value
    }
  }

  /// Serves clients until it is canceled.
  private func serve(_ listener: LoopbackSocket) async throws {
    try await withThrowingDiscardingTaskGroup { group in
      while true {
        guard let client = await listener.accept() else {
          try await clock.sleep(for: Self.pause)
          continue
        }
        if client.isPeerThisUser {
          group.addTask { await answer(client) }
        } else {
          await client.write(
            HTTPHead.response("403 Forbidden", "the tunnel serves only the user who started it"))
        }
      }
    }
  }

  private func answer(_ socket: LoopbackSocket) async {
    guard let (head, body) = await Self.request(from: socket) else { return }
    if let refusal = address.refusal(of: head) {
      await socket.write(HTTPHead.response("403 Forbidden", refusal))
      return
    }
    // nginx still switches to a WebSocket, for which it reads only the field Upgrade.
    var request = head
    request["Connection"] = "close"
    let response = Locked(TunnelResponse(to: head, at: address))
    let client = MasterRelay.Client(
      opening: request.bytes + body, read: { await socket.read() },
      write: { (bytes) async throws(ForgeError) in
        guard let passed = response.withLock({ $0.pass(bytes) }), await socket.write(passed) else {
          throw .stopped
        }
      })
    if let failure = await routers.connect(client) {
      await socket.write(HTTPHead.response("502 Bad Gateway", failure))
    }
  }

  /// Returns the head of a request, and what has arrived of its body.
  private static func request(from socket: LoopbackSocket) async -> (HTTPHead, [UInt8])? {
    var received: [UInt8] = []
    while received.count < HTTPHead.sizeLimit {
      let bytes = await socket.read()
      if bytes.isEmpty { break }
      received += bytes
      if let head = HTTPHead(takingFrom: &received) { return (head, received) }
    }
    return nil
  }
}
