import ForgeModel
import ForgePorts
import ForgeSupport

/// A connection to libvirt with its own executor. It opens on first use, and reopens if it breaks.
actor LibvirtConnection {
  private let uri: String
  private let link: HostLink?
  private let connectSeconds: Int32
  private let executor = QueueExecutor()
  private var connection: ConnectHandle?
  private let daemon: DaemonHistory
  /// The value of ``DaemonHistory/restarts`` when the connection was opened.
  private var restarts = 0
  /// The stream of the serial console to which this connection is dedicated, if any.
  private var console: StreamHandle?
  private var hasConsole = false
  private var consoleDomain = ""

  init(
    uri: String, link: HostLink?, daemon: DaemonHistory = DaemonHistory(),
    connectLimit: Duration? = nil
  ) {
    connectSeconds = connectLimit.map { Int32(clamping: max(1, $0.wholeSeconds)) } ?? 45
    self.daemon = daemon
    self.uri = uri
    self.link = link
  }

  nonisolated var unownedExecutor: UnownedSerialExecutor {
    unsafe executor.asUnownedSerialExecutor()
  }

  /// Runs `body` with the open connection. In errors, `action` completes "cannot …", and `subject`
  /// names the libvirt object.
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
      } catch let fault as LibvirtError {
        // A helper daemon, such as virtstoraged, that is down is awaited only if one has restarted.
        let lostDriver =
          handle.isAlive && (fault.isLostConnection || fault.isDaemonDown && restarts > 0)
        if lostDriver { daemon.noteRestart(after: restarts) }
        throw fault.evaluated(
          action: action, on: subject, at: uri, connectionBroke: lostDriver || !handle.isAlive)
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
    case .some(let connection): connection.isAlive && restarts == daemon.restarts
    case .none: false
    }
  }

  private func open() async throws(ForgeError) {
    var answersOnHost = false
    while !isAlive {
      try await link?.openHypervisor()
      // Another call may have opened the connection during the suspension.
      guard !isAlive else { return }
      do {
        connection = nil
        restarts = daemon.restarts
        connection = try ConnectHandle(uri: link?.uri ?? uri, limit: connectSeconds)
        return daemon.noteConnection()
      } catch {
        if daemon.mayBeRestarting(), (try? await Task.sleep(for: .milliseconds(200))) != nil {
          continue
        }
        var observed = error.message
        // Through an SSH tunnel, every cause of failure gives the same error, so ask the host.
        var note = "the URI must be correct, and you must be root or in the libvirt group"
        if let link, !daemon.hasResponded, error.isFromTransport {
          let cause = await link.libvirtFault()
          // The daemon may have started in between, so a second attempt must fail too.
          if cause == nil, !answersOnHost {
            answersOnHost = true
            continue
          }
          await link.endLogin()
          guard let cause else { throw link.forwardingError(at: uri) }
          if cause.isEmpty {
            note += "; the host's sshd must allow forwarding"
          } else {
            observed = cause
          }
        }
        throw ForgeError(
          .hypervisor, "cannot connect to libvirt", on: uri, observed: observed,
          next: [.startHypervisor],
          note: note,
          disposition: daemon.hasResponded ? .retry : .afterFix, code: .libvirtOutOfReach)
      }
    }
  }
}

/// A record that all connections share of whether a daemon has responded, and of its outages.
final class DaemonHistory: Sendable {
  /// The time that a daemon that has responded before is given to restart.
  private static let restartLimit = Duration.seconds(15)

  private let state = Locked<(hasResponded: Bool, downSince: ContinuousClock.Instant?)>(
    (false, nil))

  var hasResponded: Bool { state.withLock(\.hasResponded) }

  /// The number of detected restarts of libvirt's helper daemons, virtstoraged and virtnetworkd.
  /// virtqemud connects to them once for each client and never again (`remoteOpenConn` in libvirt's
  /// remote_daemon_dispatch.c), so after a restart every client must reconnect.
  var restarts: Int { restartCount.withLock(\.self) }
  private let restartCount = Locked(0)

  /// Counts a restart, unless another connection has done so since the count was `known`.
  func noteRestart(after known: Int) { restartCount.withLock { $0 = max($0, known + 1) } }

  func noteConnection() { state.withLock { $0 = (true, nil) } }

  /// Records a failed connection attempt, and returns whether to wait and try again. The wait
  /// counts from the start of the outage, so later calls do not each wait again.
  func mayBeRestarting() -> Bool {
    state.withLock { state in
      guard state.hasResponded else { return false }
      let since = state.downSince ?? .now
      state.downSince = since
      return .now - since < Self.restartLimit
    }
  }
}

extension LibvirtConnection: SerialConsole {
  /// The interval for polling a silent console, which keeps typing responsive at little CPU cost.
  private static let pause = Duration.milliseconds(15)

  /// Opens a domain's serial console, and dedicates this connection to it.
  func openConsole(uuid: String) async throws(ForgeError) {
    try await open()
    consoleDomain = uuid
    do throws(LibvirtError) {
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

  private static func connect(
    _ console: inout StreamHandle?, to uuid: String, _ connection: borrowing ConnectHandle
  ) throws(LibvirtError) -> Bool {
    guard let domain = try connection.domain(uuid: uuid) else { return false }
    var stream = try connection.stream(waits: false)
    try domain.openConsole(&stream)
    console = consume stream
    return true
  }

  func receive() async throws(ForgeError) -> [UInt8] {
    while !Task.isCancelled {
      do throws(LibvirtError) {
        if let bytes = try received() { return bytes }
      } catch {
        if hasStopped { return [] }
        throw evaluated(error, "read the console", on: uri)
      }
      try? await Task.sleep(for: Self.pause)
    }
    throw .stopped
  }

  private func received() throws(LibvirtError) -> [UInt8]? {
    hasConsole ? try console?.receiveNow() : []
  }

  func send(_ bytes: [UInt8]) async throws(ForgeError) {
    var rest = bytes[...]
    while !rest.isEmpty, !Task.isCancelled {
      let count: Int
      do throws(LibvirtError) {
        count = try console?.sendSome(rest) ?? rest.count
      } catch {
        if hasStopped { return }
        throw evaluated(error, "write to the console", on: uri)
      }
      rest = rest.dropFirst(count)
      if count == 0 { try? await Task.sleep(for: Self.pause) }
    }
  }

  /// Whether the console's domain has stopped, which libvirt reports only as a broken stream.
  private var hasStopped: Bool {
    switch connection {
    case .some(let connection):
      (try? connection.domain(uuid: consoleDomain)?.state()) != .running && connection.isAlive
    case .none: false
    }
  }

  func close() async {
    hasConsole = false
    console = nil
  }

  private func evaluated(_ fault: LibvirtError, _ action: String, on subject: String) -> ForgeError
  {
    fault.evaluated(action: action, on: subject, at: uri, connectionBroke: !isAlive)
  }
}
