import ForgeModel
import ForgePorts
import ForgeSupport

/// One connection to libvirt with an executor of its own; opened by the first call, and again by
/// the next one after it broke.
actor LibvirtConnection {
  private let uri: String
  private let link: HostLink?
  private let executor = QueueExecutor()
  private var connection: ConnectHandle?
  private let daemon: DaemonHistory
  /// The serial console that this connection is for, and its domain.
  private var console: StreamHandle?
  private var hasConsole = false
  private var consoleDomain = ""

  /// Without a `link` libvirt itself reaches the URI.
  init(uri: String, link: HostLink?, daemon: DaemonHistory = DaemonHistory()) {
    self.daemon = daemon
    self.uri = uri
    self.link = link
  }

  nonisolated var unownedExecutor: UnownedSerialExecutor {
    unsafe executor.asUnownedSerialExecutor()
  }

  /// Runs calls on the connection.
  ///
  /// - Parameters:
  ///   - action: What is tried, as the end of "cannot …".
  ///   - subject: The libvirt object.
  ///   - body: The calls. It throws ``LibvirtFault``, which is evaluated here, or a finished
  ///     ``ForgeError``.
  func perform<T: Sendable>(
    _ action: String, on subject: String,
    _ body: @Sendable (borrowing ConnectHandle) throws -> T
  ) async throws(ForgeError) -> T {
    try await open()
    switch connection {
    case .some(let handle):
      do {
        return try body(handle)
      } catch let error as ForgeError {
        throw error
      } catch let fault as LibvirtFault {
        throw fault.evaluated(action: action, on: subject, connectionBroke: !handle.isAlive)
      } catch {
        throw ForgeError(
          .internalFault, "cannot \(action)", on: subject, observed: "\(error)",
          disposition: .final)
      }
    case .none:
      throw ForgeError(.internalFault, "no connection after opening one", disposition: .final)
    }
  }

  private var isAlive: Bool {
    switch connection {
    case .some(let connection): connection.isAlive
    case .none: false
    }
  }

  private func open() async throws(ForgeError) {
    while !isAlive {
      try await link?.openHypervisor()
      // Another call may have been faster.
      guard !isAlive else { return }
      do {
        connection = nil
        connection = try ConnectHandle(uri: link?.uri ?? uri)
        return daemon.noteConnection()
      } catch {
        if daemon.mayBeRestarting(), (try? await Task.sleep(for: .milliseconds(200))) != nil {
          continue
        }
        throw ForgeError(
          .hypervisor, "cannot connect to libvirt", on: uri, observed: error.message,
          next: [.startHypervisor],
          advice: "the URI must be correct, and you must be root or in the libvirt group",
          disposition: daemon.hasAnswered ? .retry : .afterFix, code: .libvirtOutOfReach)
      }
    }
  }
}

/// What all connections to one daemon know of it.
final class DaemonHistory: Sendable {
  /// How long a daemon that has answered may take to restart.
  private static let restartLimit = Duration.seconds(15)

  private let state = Locked<(hasAnswered: Bool, downSince: ContinuousClock.Instant?)>((false, nil))

  var hasAnswered: Bool { state.withLock(\.hasAnswered) }

  func noteConnection() { state.withLock { $0 = (true, nil) } }

  /// Call after a failed attempt to connect.
  ///
  /// An outage is waited for once, not by every call.
  func mayBeRestarting() -> Bool {
    state.withLock { state in
      guard state.hasAnswered else { return false }
      let since = state.downSince ?? .now
      state.downSince = since
      return .now - since < Self.restartLimit
    }
  }
}

extension LibvirtConnection: SerialConsole {
  /// The pause before the next look at a console that says nothing: short for who types, and little
  /// work.
  private static let pause = Duration.milliseconds(15)

  /// Connects the serial console of a domain, which this connection is for from then on.
  func openConsole(uuid: String) async throws(ForgeError) {
    try await open()
    consoleDomain = uuid
    do throws(LibvirtFault) {
      switch connection {
      case .some(let connection):
        hasConsole = try Self.connect(&console, to: uuid, connection)
      case .none: hasConsole = false
      }
    } catch {
      throw evaluated(error, "open the console", on: "domain \(uuid)")
    }
    guard hasConsole else {
      throw ForgeError(.hypervisor, "domain not found", on: "domain \(uuid)")
    }
  }

  /// Whether there is such a domain.
  private static func connect(
    _ console: inout StreamHandle?, to uuid: String, _ connection: borrowing ConnectHandle
  ) throws(LibvirtFault) -> Bool {
    guard let domain = try connection.domain(uuid: uuid) else { return false }
    var stream = try connection.stream(waits: false)
    try domain.openConsole(&stream)
    console = consume stream
    return true
  }

  /// What the machine printed since the last call; waits for it, and is empty at the console's end.
  func receive() async throws(ForgeError) -> [UInt8] {
    while !Task.isCancelled {
      do throws(LibvirtFault) {
        if let bytes = try received() { return bytes }
      } catch {
        if hasStopped { return [] }
        throw evaluated(error, "read the console", on: uri)
      }
      try? await Task.sleep(for: Self.pause)
    }
    throw .stopped
  }

  private func received() throws(LibvirtFault) -> [UInt8]? {
    hasConsole ? try console?.receiveNow() : []
  }

  /// Sends all of the bytes to the machine.
  func send(_ bytes: [UInt8]) async throws(ForgeError) {
    var rest = bytes[...]
    while !rest.isEmpty, !Task.isCancelled {
      let count: Int
      do throws(LibvirtFault) {
        count = try console?.sendSome(rest) ?? rest.count
      } catch {
        if hasStopped { return }
        throw evaluated(error, "write to the console", on: uri)
      }
      rest = rest.dropFirst(count)
      if count == 0 { try? await Task.sleep(for: Self.pause) }
    }
  }

  /// Whether the console's domain does not run any more, which libvirt reports as a broken stream.
  private var hasStopped: Bool {
    switch connection {
    case .some(let connection):
      (try? connection.domain(uuid: consoleDomain)?.state()) != .running && connection.isAlive
    case .none: false
    }
  }

  /// Gives the console back.
  func close() async {
    hasConsole = false
    console = nil
  }

  private func evaluated(_ fault: LibvirtFault, _ action: String, on subject: String) -> ForgeError
  {
    fault.evaluated(action: action, on: subject, connectionBroke: !isAlive)
  }
}
