import ForgeLibvirtXML
package import ForgeModel
package import ForgePorts
import ForgeSupport

/// A hypervisor behind a local or remote libvirt URI. It uses only libvirt's API, even for volume
/// contents, so that every URI works. Calls are spread over a few connections, and each upload has
/// its own, so that a slow call blocks no others.
package final class LibvirtHypervisor: Hypervisor {
  package static let defaultConnections = 8

  /// The name and version of the client library. Reading this property loads the library.
  package static var library: String {
    "libvirt " + ((try? ConnectHandle.libraryVersion()) ?? "missing")
  }

  let uri: String
  private let connections: [LibvirtConnection]
  private let calls: Locked<[Int]>
  private let sharesUploads: Bool
  private let link: HostLink?
  private let daemon = DaemonHistory()
  /// The hypervisor's kernel, or nil unless the libvirt daemon runs on the workstation.
  let kernel: LocalKernel?
  private let callLimit: Duration
  /// Whether the caller only reads, and would rather have no answer than wait for one.
  private let isImpatient: Bool
  /// The number of calls that have timed out and still not returned.
  private let overdueCalls = Locked(0)

  /// Creates a client that connects on first use. If `connections` is 1, uploads share that
  /// connection, because libvirt's test driver keeps separate state for each. `callLimit` is the
  /// timeout for a short call: libvirt has none, and a daemon whose storage hangs still answers
  /// keepalives. A caller that only reads can pass `patience` to wait less, or `connectLimit` to give
  /// up sooner only on a daemon that accepts no connection.
  package init(
    uri: String, connections: Int = LibvirtHypervisor.defaultConnections,
    callLimit: Duration = .seconds(120), patience: Duration? = nil, connectLimit: Duration? = nil
  ) {
    self.callLimit = min(callLimit, patience ?? callLimit)
    isImpatient = patience != nil
    self.uri = uri
    let link = HypervisorHost(uri: uri).map { HostLink(to: $0) }
    self.link = link
    kernel = uri.hasPrefix("qemu:///") || uri.hasPrefix("qemu+unix:///") ? LocalKernel() : nil
    self.connections = (0..<max(1, connections)).map { [daemon] _ in
      LibvirtConnection(uri: uri, link: link, daemon: daemon, connectLimit: connectLimit)
    }
    calls = Locked(Array(repeating: 0, count: max(1, connections)))
    sharesUploads = connections <= 1
  }

  /// Runs `body` on the least busy connection. If the connection breaks, such as when libvirtd
  /// restarts, an `idempotent` call is retried once.
  func perform<T: Sendable>(
    _ action: String, on subject: String, evenWhenCancelled: Bool = false, idempotent: Bool = true,
    _ body: @escaping @Sendable (borrowing ConnectHandle) throws -> T
  ) async throws(ForgeError) -> T {
    do throws(ForgeError) {
      return try await performOnce(action, on: subject, evenWhenCancelled, body)
    } catch {
      guard idempotent, error.code == .libvirtOutOfReach, error.disposition == .retry else {
        throw error
      }
      return try await performOnce(action, on: subject, evenWhenCancelled, body)
    }
  }

  private func performOnce<T: Sendable>(
    _ action: String, on subject: String, _ evenWhenCancelled: Bool,
    _ body: @escaping @Sendable (borrowing ConnectHandle) throws -> T
  ) async throws(ForgeError) -> T {
    if Task.isCancelled && !evenWhenCancelled { throw .stopped }
    try await LeaseFence.pass()
    let index = calls.withLock { calls in
      let index = calls.indices.min { calls[$0] < calls[$1] } ?? 0
      calls[index] += 1
      return index
    }
    // A connection that hangs keeps counting as busy, so later calls use the other connections.
    return try await perform(action, on: subject, over: connections[index], callLimit, body) {
      self.calls.withLock { $0[index] -= 1 }
    }
  }

  private func perform<T: Sendable>(
    _ action: String, on subject: String, over connection: LibvirtConnection, _ limit: Duration,
    _ body: @escaping @Sendable (borrowing ConnectHandle) throws -> T,
    atEnd: @escaping @Sendable () -> Void = {}
  ) async throws(ForgeError) -> T {
    if isImpatient, overdueCalls.withLock(\.self) > 0 {
      atEnd()
      throw silence(action, on: subject, for: limit)
    }
    let call = Locked((isAwaited: true, hasEnded: false))
    let result: Result<T, ForgeError>? = await runWithTimeout(
      to: limit, abandonsOnCancel: isImpatient
    ) {
      defer {
        atEnd()
        let wasAwaited = call.withLock { call in
          call.hasEnded = true
          return call.isAwaited
        }
        if !wasAwaited { self.overdueCalls.withLock { $0 -= 1 } }
      }
      do throws(ForgeError) {
        return .success(
          try await connection.perform(action, on: subject) { handle in
            guard call.withLock(\.isAwaited) else { throw ForgeError.stopped }
            return try body(handle)
          })
      } catch { return .failure(error) }
    }
    guard let result else {
      call.withLock { call in
        call.isAwaited = false
        if !call.hasEnded { overdueCalls.withLock { $0 += 1 } }
      }
      throw isImpatient && Task.isCancelled ? .stopped : silence(action, on: subject, for: limit)
    }
    return try result.mapError { error in
      var error = error
      error.hypervisorURI = uri
      return error
    }.get()
  }

  /// Returns the error for a call that timed out. It is not retried, as it may still take effect.
  private func silence(_ action: String, on subject: String, for limit: Duration) -> ForgeError {
    var error = ForgeError(
      .hypervisor, "cannot \(action)", on: subject,
      observed: "\(uri) did not respond within \(limit.brief)",
      next: [.startHypervisor, .readLibvirtLog(at: uri)])
    error.hypervisorURI = uri
    return error
  }

  func performOnDedicatedConnection<T: Sendable>(
    _ action: String, on subject: String, within limit: Duration = .seconds(1800),
    _ body: @escaping @Sendable (borrowing ConnectHandle) throws -> T
  ) async throws(ForgeError) -> T {
    guard !sharesUploads else { return try await performOnce(action, on: subject, false, body) }
    try await LeaseFence.pass()
    let connection = LibvirtConnection(uri: uri, link: link, daemon: daemon)
    return try await perform(action, on: subject, over: connection, limit, body)
  }

  package func openConsole(uuid: String) async throws(ForgeError) -> any SerialConsole {
    if Task.isCancelled { throw .stopped }
    let connection = LibvirtConnection(uri: uri, link: link, daemon: daemon)
    try await connection.openConsole(uuid: uuid)
    return connection
  }

  package func host() async throws(ForgeError) -> HostFacts {
    // A URI with an explicit socket may be forwarded to another host, whose memory the local kernel
    // does not know.
    let available = uri.contains("socket=") ? nil : kernel?.availableMemory
    return try await perform("read host information", on: uri) { connection in
      var host = HostFacts(
        name: try connection.hostName(), version: try connection.version(),
        processors: try connection.processors(),
        memory: try connection.memory(), freeMemory: try connection.availableMemory(),
        offersKVM: KVMCheck.isUsable(connection))
      host.freeMemory = min(host.freeMemory, available ?? host.freeMemory)
      let capabilities = try? connection.capabilities()
      host.emulator = capabilities.flatMap(HostXML.emulator)
      host.confinement = capabilities.flatMap(HostXML.confinement)
      // Read the domain types only from the QEMU driver, because libvirt's test driver lists only
      // i686 guests.
      if host.version.hasPrefix("QEMU") {
        host.domainTypes = capabilities.flatMap(HostXML.domainTypes)
      }
      return host
    }
  }

  package func bridge(_ name: String) async throws(ForgeError) -> BridgeRecord? {
    try await perform("read the host's interfaces", on: "bridge \(name)") { connection in
      try connection.interface(name).map { HostXML.bridge($0.xml, isActive: $0.isActive) }
    }
  }
}
