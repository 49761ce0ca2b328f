import Foundation

/// A listener on a free TCP port of the loopback interface.
struct Listener {
  struct Unavailable: Error, CustomStringConvertible {
    var description: String
  }

  let descriptor: Int32
  let port: Int

  /// Binds a socket to a free port. With `onlyReserves`, the socket reserves the port on all
  /// addresses without listening, so that only a server that requests this exact port can bind it.
  init(onlyReserves: Bool = false) throws {
    descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = onlyReserves ? 0 : UInt32(0x7F00_0001).bigEndian
    var size = socklen_t(MemoryLayout<sockaddr_in>.size)
    let socket = descriptor
    var reuses: Int32 = onlyReserves ? 1 : 0
    _ = unsafe setsockopt(
      socket, SOL_SOCKET, SO_REUSEADDR, &reuses, socklen_t(MemoryLayout<Int32>.size))
    let bound = unsafe withUnsafeMutablePointer(to: &address) {
      unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        unsafe bind(socket, $0, size) == 0 && (onlyReserves || listen(socket, 64) == 0)
          && getsockname(socket, $0, &size) == 0
      }
    }
    port = Int(UInt16(bigEndian: address.sin_port))
    guard bound else { throw Unavailable(description: "no loopback socket: \(errno)") }
  }

  /// Accepts connections on a separate thread until the socket is closed.
  func serve(_ body: @escaping @Sendable (Int32) -> Void) {
    // The thread uses a duplicate, because after `close` another test's listener may reuse the
    // original descriptor number.
    let descriptor = fcntl(self.descriptor, F_DUPFD_CLOEXEC, 0)
    Thread.detachNewThread {
      defer { Glibc.close(descriptor) }
      while true {
        let peer = accept(descriptor, nil, nil)
        if peer < 0 { return }
        body(peer)
      }
    }
  }

  /// Blocks until the client has sent data, without consuming that data.
  static func awaitBanner(from peer: Int32) {
    var byte: UInt8 = 0
    _ = unsafe recv(peer, &byte, 1, Int32(MSG_PEEK))
  }

  func close() {
    shutdown(descriptor, Int32(SHUT_RDWR))
    Glibc.close(descriptor)
  }
}
