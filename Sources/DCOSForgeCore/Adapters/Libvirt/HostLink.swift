import ForgeKeys
package import ForgeModel
import ForgePrograms
import ForgeSupport
import FoundationEssentials
import Glibc
internal import Subprocess

/// An SSH connection to a remote hypervisor that forwards local sockets to libvirt and the nodes.
/// The operator's `ssh` opens it, so their ssh_config applies. It stays open for a minute after its
/// last use, so that the next command can reuse it.
package actor HostLink {
  private let host: HypervisorHost
  private let directory: String
  /// The start of all socket paths. It must be short, because the kernel limits them to 107 bytes.
  private let socketPrefix: String
  /// The login in progress. Callers share it, because sshd refuses many simultaneous logins.
  private var login: Task<(isSuccess: Bool, error: String), any Error>?
  /// The error output of a refused login, and when to try again. See ``SSHPenalty``.
  private var refusal: (said: String, expiry: ContinuousClock.Instant)?
  private let refusalPause: Duration
  private var hostCheck: Task<String?, Never>?
  /// The number of further `ssh` processes that may start before callers queue in `waiting`.
  private var availableProcessSlots = 16
  private var waiting: [CheckedContinuation<Void, Never>] = []

  private static let processLimit = Duration.seconds(60)
  /// The timeout for `ssh` to connect, in seconds.
  private static let connectLimit = 20
  /// The time that an unused connection stays open, in seconds.
  private static let idleLimit = 60

  package init(
    to host: HypervisorHost, directory: String = "/tmp/dcosforge-\(getuid())",
    refusalPause: Duration = SSHPenalty.pause
  ) {
    self.refusalPause = refusalPause
    self.host = host
    self.directory = directory
    let way = ([host.destination] + host.options).joined(separator: "\0")
    socketPrefix = directory + "/" + SHA256Sum(hashing: Array(way.utf8)).description.prefix(12)
  }

  /// The URI through the link, which works only after ``openHypervisor()``.
  nonisolated var uri: String { "qemu+unix:///system?socket=\(socketPrefix)-libvirt" }

  func openHypervisor() async throws(ForgeError) {
    try await forward("\(socketPrefix)-libvirt", to: host.socket)
  }

  /// Returns a closure that provides the path of a local socket forwarded to a node's sshd.
  package nonisolated func tunnel(within limit: Duration? = nil)
    -> @Sendable (NodeEndpoint) async throws(ForgeError) -> String
  {
    { (endpoint) async throws(ForgeError) in
      guard let limit else { return try await self.socket(to: endpoint) }
      let result = await runWithTimeout(to: limit, abandonsOnCancel: true) {
        () async -> Result<String, ForgeError> in
        do throws(ForgeError) {
          return .success(try await self.socket(to: endpoint))
        } catch { return .failure(error) }
      }
      guard let result else { throw self.unreachable("no answer within \(limit.brief)") }
      return try result.get()
    }
  }

  /// Runs `virsh` on the hypervisor to learn why libvirt does not answer through the link. Returns
  /// nil if libvirt answers there, in which case sshd must have refused the forwarding, and an
  /// empty string if the cause is unknown.
  func libvirtFault() async -> String? {
    let check = hostCheck ?? Task { await askHost() }
    hostCheck = check
    return await check.value
  }

  /// Makes the next use log in again, because changes to the user's groups and to sshd's forwarding
  /// permissions apply only to a new login.
  func endLogin() async {
    _ = try? await ssh(["-F", "none", "-O", "stop", "--", host.destination])
  }

  private func askHost() async -> String? {
    let script = "LC_ALL=C virsh -c \("qemu+unix:///system?socket=\(host.socket)".shellQuoted) uri"
    let words = ["-F", "none", "-o", "BatchMode=yes", "-o", "ProxyCommand=false", "--"]
    let answer = try? await ssh(words + [host.destination, "sh -c " + script.shellQuoted])
    guard answer?.isSuccess != true else { return nil }
    let lines = answer?.error.split(whereSeparator: \.isNewline) ?? []
    return String(lines.last { $0.hasPrefix("error: ") }?.dropFirst("error: ".count) ?? "")
  }

  nonisolated func forwardingError(at uri: String) -> ForgeError {
    ForgeError(
      .hypervisor, "the host's sshd refuses to forward libvirt's socket", on: uri,
      observed: "the login works, and \(host.socket) accepts that user",
      next: [
        .external(
          .startHypervisor,
          "set AllowTcpForwarding and AllowStreamLocalForwarding to yes in its sshd_config, and "
            + "reload sshd")
      ], note: "DisableForwarding, PermitOpen and a key's option restrict also forbid it",
      code: .sshForwardingOff)
  }

  func socket(to endpoint: NodeEndpoint) async throws(ForgeError) -> String {
    try await socket(to: endpoint.address, port: endpoint.port)
  }

  func socket(to address: IPv4Address, port: Int) async throws(ForgeError) -> String {
    let path = "\(socketPrefix)-\(address)-\(port)"
    try await forward(path, to: "\(address):\(port)")
    return path
  }

  /// Forwards the local socket at `path` to `target`, reusing an existing forwarding.
  private func forward(_ path: String, to target: String) async throws(ForgeError) {
    // The socket directory must be private. If another user controlled it, its control socket could
    // lead to that user's SSH connection.
    try PrivateFile.makeDirectory(directory)
    if try await control("forward", path, target).isSuccess {
      if FileManager.default.fileExists(atPath: path) { return }
      // The forwarding still exists, but its socket file has been deleted.
      _ = try await control("cancel", path, target)
    } else {
      let connected = try await connect()
      guard connected.isSuccess else { throw unreachable(connected.error) }
    }
    let forwarded = try await control("forward", path, target)
    guard forwarded.isSuccess else { throw unreachable(forwarded.error) }
  }

  /// Tells the SSH control master to start (`forward`) or stop (`cancel`) a forwarding.
  private func control(
    _ verb: String, _ path: String, _ target: String
  ) async throws(ForgeError) -> (isSuccess: Bool, error: String) {
    // Ignore the operator's ssh_config, or ssh would also request the forwardings that it lists.
    let words = ["-F", "none", "-O", verb, "-L", "\(path):\(target)", "--", host.destination]
    return try await ssh(words)
  }

  private func connect() async throws(ForgeError) -> (isSuccess: Bool, error: String) {
    if let refusal, ContinuousClock.now < refusal.expiry { return (false, refusal.said) }
    let task = login ?? Task { try await logIn() }
    login = task
    // Ctrl-C does not reach ssh, so it ends the wait instead. A run that is already canceled does
    // wait, because it needs the login to release its lease.
    let result = await runWithTimeout(to: Self.processLimit, abandonsOnCancel: !Task.isCancelled) {
      await task.result
    }
    guard let result else {
      throw Task.isCancelled ? .stopped : unreachable("no login within \(Self.processLimit.brief)")
    }
    return try result.mapError { $0 as? ForgeError ?? unreachable("\($0)") }.get()
  }

  private func logIn() async throws(ForgeError) -> (isSuccess: Bool, error: String) {
    defer { login = nil }
    let result = try await ssh(connectArguments)
    if ["Permission denied", "authentication failures"].contains(where: result.error.contains) {
      refusal = (result.error, .now + refusalPause)
    }
    return result
  }

  private var connectArguments: [String] {
    let settings = [
      "ControlMaster=auto", "ControlPersist=\(Self.idleLimit)", "BatchMode=yes",
      "StrictHostKeyChecking=yes", "ConnectTimeout=\(Self.connectLimit)", "ServerAliveInterval=5",
      "ServerAliveCountMax=9", "StreamLocalBindUnlink=yes", "ForwardAgent=no", "ForwardX11=no",
      "ClearAllForwardings=yes", "RemoteCommand=none", "RequestTTY=no",
    ]
    return settings.flatMap { ["-o", $0] } + host.options + ["--", host.destination, "true"]
  }

  private func ssh(_ words: [String]) async throws(ForgeError) -> (isSuccess: Bool, error: String) {
    let arguments = ["-S", "\(socketPrefix)-ssh"] + words
    if availableProcessSlots > 0 {
      availableProcessSlots -= 1
    } else {
      await withCheckedContinuation { waiting.append($0) }
    }
    defer {
      if waiting.isEmpty { availableProcessSlots += 1 } else { waiting.removeFirst().resume() }
    }
    // The task is unstructured, so that a canceled run can still use ssh to release its lease.
    let process = Task {
      let result = try await run(
        .program("ssh", arguments, detached: true), output: .discarded,
        error: .string(limit: 1 << 16))
      return (isSuccess: result.terminationStatus.isSuccess, error: result.standardError)
    }
    defer { process.cancel() }
    do {
      return try await runWithTimeout(to: Self.processLimit) { await process.result }?.get()
        ?? (false, "ssh timed out after \(Self.processLimit.brief)")
    } catch let error as SubprocessError where error.code == .executableNotFound {
      throw ForgeError(
        .hypervisor, "ssh is not installed (needed to reach the hypervisor)", on: host.name,
        next: [.install(.ssh)])
    } catch {
      throw unreachable("\(error)")
    }
  }

  private nonisolated func unreachable(_ said: String) -> ForgeError {
    let observed = said.split(whereSeparator: \.isNewline).joined(separator: "\n")
    // Without `-v`, ssh reports only that the connection ended, and not why.
    let isConnectionDrop = observed.split(whereSeparator: \.isNewline).allSatisfy { line in
      ["kex_exchange_identification", "Connection closed by", "Connection reset by"]
        .contains { line.hasPrefix($0) }
    }
    let error = ForgeError(
      .unreachable, "cannot connect to the hypervisor host over SSH", on: host.name,
      observed: observed,
      next: [
        .startHypervisor,
        .external(
          .startHypervisor, "make this succeed without prompting",
          command: .local(["ssh", host.login, "true"])),
      ], note: "for a new host, log in once and verify its host key",
      disposition: .retry)
    return isConnectionDrop && !observed.isEmpty ? error.addingAdvice(SSHPenalty.advice) : error
  }
}
