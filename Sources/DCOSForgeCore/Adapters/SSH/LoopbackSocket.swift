import CSSH2
import Dispatch
package import ForgeModel
import Glibc

/// A TCP socket on 127.0.0.1, which is closed when it is released. Canceling a call shuts the
/// socket down for good in that direction.
package final class LoopbackSocket: Sendable {
  private let descriptor: Int32
  /// The socket that holds a listener's name.
  private let claim: LoopbackSocket?
  private let reading = DispatchQueue(label: "dcosforge.socket.read")
  private let writing = DispatchQueue(label: "dcosforge.socket.write")

  private static let readSize = 64 << 10

  private init?(_ descriptor: Int32, claim: LoopbackSocket? = nil) {
    guard descriptor >= 0 else { return nil }
    self.descriptor = descriptor
    self.claim = claim
  }

  deinit { close(descriptor) }

  /// Listens on a port, or returns nil if this user already listens there under the same name.
  package static func listen(on port: UInt16, as name: String) throws(ForgeError) -> LoopbackSocket?
  {
    let claim = LoopbackSocket(unsafe cssh2_claim_name("\(name)-\(port)"))
    if claim == nil, isOwnListener(on: port) { return nil }
    var fault = cssh2_error()
    guard let listener = LoopbackSocket(unsafe cssh2_listen(port, &fault), claim: claim) else {
      let owner = cssh2_listener_owner(port)
      throw ForgeError(
        .configuration, "the tunnel cannot listen", on: "127.0.0.1:\(port)",
        observed: owner < 0
          ? SSHLibraryError(fault).text
          : "a program of \(owner == geteuid() ? "yours" : "user \(owner)") listens there",
        next: [.retry("choose another port", with: "--port PORT")])
    }
    guard isOwnListener(on: port) else {
      throw ForgeError(
        .configuration, "the tunnel cannot tell which user connects to it",
        observed: "the kernel does not report the owners of sockets",
        next: [
          .external(.configureHost, "load its module", command: .local(["modprobe", "tcp_diag"]))
        ])
    }
    return listener
  }

  package static func isOwnListener(on port: UInt16) -> Bool {
    cssh2_listener_owner(port) == geteuid()
  }

  /// Whether the other end belongs to this process's user, and is still open.
  package var isPeerThisUser: Bool { cssh2_peer_owner(descriptor) == geteuid() }

  package func accept() async -> LoopbackSocket? {
    await blocking(on: reading, endedBy: SHUT_RD) { LoopbackSocket(cssh2_accept($0)) }
  }

  /// Returns the next bytes, or none at the end.
  package func read() async -> [UInt8] {
    await blocking(on: reading, endedBy: SHUT_RD) { descriptor in
      unsafe [UInt8](unsafeUninitializedCapacity: Self.readSize) { buffer, count in
        count = max(0, unsafe recv(descriptor, buffer.baseAddress, Self.readSize, 0))
      }
    }
  }

  /// Returns whether all bytes were sent.
  @discardableResult package func write(_ bytes: [UInt8]) async -> Bool {
    await blocking(on: writing, endedBy: SHUT_RDWR) {
      unsafe send($0, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count
    }
  }

  /// Makes a call on a queue's thread, where no signal can interrupt it.
  private func blocking<Value: Sendable>(
    on queue: DispatchQueue, endedBy direction: Int, _ call: @escaping @Sendable (Int32) -> Value
  ) async -> Value {
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        queue.async { continuation.resume(returning: call(self.descriptor)) }
      }
    } onCancel: {
      shutdown(descriptor, Int32(direction))
    }
  }
}
