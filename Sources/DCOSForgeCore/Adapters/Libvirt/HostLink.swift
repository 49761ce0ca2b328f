import ForgeKeys
package import ForgeModel
import ForgeSupport
import FoundationEssentials
import Glibc
internal import Subprocess

/// One SSH connection to the machine that a hypervisor runs on: libvirt and the nodes behind it are
/// reached over sockets that it forwards.
///
/// The operator's own `ssh` makes it: host keys, agents, certificates and jump hosts are those of
/// their ssh_config. It stays for a minute after its last use, and the next command takes it up.
package actor HostLink {
  private let host: HypervisorHost
  private let directory: String
  /// How the paths of its sockets begin; the kernel takes 107 bytes.
  private let stem: String
  /// The login that is under way: sshd refuses many at once.
  private var login: Task<(isSuccess: Bool, error: String), any Error>?
  /// The last refused login, which is not repeated until `expiry` (``SSHPenalty``).
  private var refusal: (said: String, expiry: ContinuousClock.Instant)?
  private let refusalPause: Duration
  /// How many more processes of `ssh` may start, and who waits for that.
  private var room = 16
  private var waiting: [CheckedContinuation<Void, Never>] = []

  /// How long one process of `ssh` may take.
  private static let processLimit = Duration.seconds(60)
  /// How long `ssh` may take to connect, in seconds.
  private static let connectLimit = 20
  /// How long the connection stays without use, in seconds.
  private static let idleLimit = 60

  /// Makes a link; nothing is connected before it is used.
  package init(
    to host: HypervisorHost, directory: String = "/tmp/dcosforge-\(getuid())",
    refusalPause: Duration = SSHPenalty.pause
  ) {
    self.refusalPause = refusalPause
    self.host = host
    self.directory = directory
    let way = ([host.destination] + host.options).joined(separator: "\0")
    stem = directory + "/" + SHA256Sum(hashing: Array(way.utf8)).description.prefix(12)
  }

  /// The URI of the hypervisor through the link, once ``openHypervisor()`` has returned.
  nonisolated var uri: String { "qemu+unix:///system?socket=\(stem)-libvirt" }

  /// Lets libvirt's socket be reached; connects where that is necessary.
  func openHypervisor() async throws(ForgeError) {
    try await forward("\(stem)-libvirt", to: host.socket)
  }

  /// Gives a socket on this machine that leads to a node's sshd.
  ///
  /// Throws category `unreachable` when the host cannot be reached.
  package nonisolated var tunnel: @Sendable (NodeEndpoint) async throws(ForgeError) -> String {
    { (endpoint) async throws(ForgeError) in try await self.socket(to: endpoint) }
  }

  func socket(to endpoint: NodeEndpoint) async throws(ForgeError) -> String {
    try await socket(to: endpoint.address, port: endpoint.port)
  }

  /// Gives a socket on this machine that leads to any port of a node; throws as ``way``.
  package func socket(to address: IPv4Address, port: Int) async throws(ForgeError) -> String {
    let path = "\(stem)-\(address)-\(port)"
    try await forward(path, to: "\(address):\(port)")
    return path
  }

  /// Forwards a socket; one that is forwarded already stays.
  private func forward(_ path: String, to target: String) async throws(ForgeError) {
    // Somebody else's folder may hold somebody else's connection.
    try PrivateFile.makeDirectory(directory)
    if try await control("forward", path, target).isSuccess {
      if FileManager.default.fileExists(atPath: path) { return }
      // The connection still has it, but somebody removed the socket.
      _ = try await control("cancel", path, target)
    } else {
      let connected = try await connect()
      guard connected.isSuccess else { throw unreachable(connected.error) }
    }
    let forwarded = try await control("forward", path, target)
    guard forwarded.isSuccess else { throw unreachable(forwarded.error) }
  }

  /// Has the connection that is there begin or end a forwarding.
  private func control(
    _ verb: String, _ path: String, _ target: String
  ) async throws(ForgeError) -> (isSuccess: Bool, error: String) {
    // Forwardings of the operator's ssh_config would be asked for, too.
    let words = ["-F", "none", "-O", verb, "-L", "\(path):\(target)", "--", host.destination]
    return try await ssh(words)
  }

  private func connect() async throws(ForgeError) -> (isSuccess: Bool, error: String) {
    if let refusal, ContinuousClock.now < refusal.expiry { return (false, refusal.said) }
    let task = login ?? Task { try await ssh(connecting) }
    login = task
    defer { login = nil }
    do {
      let result = try await task.value
      if ["Permission denied", "authentication failures"].contains(where: result.error.contains) {
        refusal = (result.error, .now + refusalPause)
      }
      return result
    } catch {
      throw error as? ForgeError ?? unreachable("\(error)")
    }
  }

  private var connecting: [String] {
    let settings = [
      "ControlMaster=auto", "ControlPersist=\(Self.idleLimit)", "BatchMode=yes",
      "StrictHostKeyChecking=yes", "ConnectTimeout=\(Self.connectLimit)", "ServerAliveInterval=5",
      "ServerAliveCountMax=9", "StreamLocalBindUnlink=yes", "ForwardAgent=no", "ForwardX11=no",
      "ClearAllForwardings=yes", "RemoteCommand=none", "RequestTTY=no",
    ]
    return settings.flatMap { ["-o", $0] } + host.options + ["--", host.destination, "true"]
  }

  private func ssh(_ words: [String]) async throws(ForgeError) -> (isSuccess: Bool, error: String) {
    let arguments = Arguments(["-S", "\(stem)-ssh"] + words)
    if room > 0 { room -= 1 } else { await withCheckedContinuation { waiting.append($0) } }
    defer { if waiting.isEmpty { room += 1 } else { waiting.removeFirst().resume() } }
    // No child: a cancelled run still gives its lease back.
    let process = Task {
      let result = try await run(
        .name("ssh"), arguments: arguments, output: .discarded, error: .string(limit: 1 << 16))
      return (isSuccess: result.terminationStatus.isSuccess, error: result.standardError)
    }
    defer { process.cancel() }
    do {
      return try await limited(to: Self.processLimit) { await process.result }?.get()
        ?? (false, "ssh timed out after \(Self.processLimit.brief)")
    } catch let error as SubprocessError where error.code == .executableNotFound {
      throw ForgeError(
        .hypervisor, "ssh is not installed (needed to reach the hypervisor)", on: host.name,
        advice: "apt-get install openssh-client")
    } catch {
      throw unreachable("\(error)")
    }
  }

  private func unreachable(_ observed: String) -> ForgeError {
    let login = (["ssh"] + host.options + [host.destination]).joined(separator: " ")
    // Without `-v`, ssh shows only that the connection ended.
    let isDrop = observed.split(whereSeparator: \.isNewline).allSatisfy { line in
      ["kex_exchange_identification", "Connection closed by", "Connection reset by"]
        .contains { line.hasPrefix($0) }
    }
    let error = ForgeError(
      .unreachable, "cannot connect to the hypervisor host over SSH", on: host.name,
      observed: observed, next: [.startHypervisor],
      advice:
        "`\(login) true` must succeed without prompting; for a new host, log in once and verify "
        + "its host key",
      disposition: .retry)
    return isDrop && !observed.isEmpty ? error.addingAdvice(SSHPenalty.advice) : error
  }
}
