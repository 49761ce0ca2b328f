package import ForgeModel
import ForgeSupport
import FoundationEssentials
import Subprocess
import SystemPackage

/// What the operator's `ssh` knows and says.
package enum OpenSSH {
  /// Settings that keep `ssh` from prompting, and from doing more than run a command.
  static func options(_ more: [String]) -> [String] {
    let always = [
      "BatchMode=yes", "ClearAllForwardings=yes", "ForwardAgent=no", "ForwardX11=no",
      "RemoteCommand=none", "RequestTTY=no", "LogLevel=ERROR",
    ]
    return (more + always).flatMap { ["-o", $0] }
  }

  /// The `ssh` in `PATH`.
  ///
  /// By name, Subprocess would spawn a process for each directory before it.
  static func program() async -> Executable {
    let name = Executable.name("ssh")
    return (try? await name.resolveExecutablePath(in: .inherit)).map(Executable.path) ?? name
  }

  /// Without a terminal: Ctrl-C is ours to handle, and a jump host's `ssh` cannot prompt.
  static var platformOptions: PlatformOptions {
    var options = PlatformOptions()
    options.createSession = true
    return options
  }

  // MARK: ssh_config

  /// `ssh -G`, by lower-case keyword.
  static func settings(
    of login: OperatorLogin
  ) async throws(ForgeError) -> [String: [String]] {
    let result = try await run(["-G"] + login.arguments)
    guard result.isSuccess else {
      throw ForgeError(
        .configuration, "ssh rejects its configuration", on: login.host,
        observed: SSHErrors.oneLine(result.error))
    }
    return result.output.split(separator: "\n").reduce(into: [:]) { settings, line in
      let words = line.split(separator: " ", maxSplits: 1).map(String.init)
      if words.count == 2 { settings[words[0], default: []].append(words[1]) }
    }
  }

  // MARK: host keys

  /// A host key that is not in known_hosts yet.
  package struct OfferedKey: Sendable {
    package let host: String
    /// As `ssh-keygen -l` prints it, after the key type.
    package let fingerprint: String
    fileprivate let lines: String
    fileprivate let file: String
  }

  /// The key that a host offers, if any; no login is attempted.
  package static func offeredKey(of login: OperatorLogin) async throws(ForgeError) -> OfferedKey? {
    let path = FileManager.default.temporaryDirectory.path + "/dcosforge-host-key-\(UUID())"
    guard
      let scratch = try? FileDescriptor.open(
        FilePath(path), .writeOnly, options: [.create, .exclusiveCreate, .closeOnExec],
        permissions: .ownerReadWrite)
    else { throw ForgeError(.configuration, "cannot be written", on: path) }
    try? scratch.close()
    defer { try? FileManager.default.removeItem(atPath: path) }
    let scan = [
      "UserKnownHostsFile=\"\(path)\"", "StrictHostKeyChecking=no", "ControlPath=none",
      "PreferredAuthentications=none", "ConnectTimeout=20", "ServerAliveInterval=10",
    ]
    _ = try await run(options(scan) + login.arguments + ["true"])
    let lines = String(
      decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self)
    let words = lines.split(whereSeparator: \.isWhitespace)
    guard words.count >= 3, let blob = Data(base64Encoded: String(words[2])),
      let file = try await settings(of: login)["userknownhostsfile"]?.first?.split(separator: " ")
        .first
    else { return nil }
    return OfferedKey(
      host: login.host, fingerprint: "\(words[1]) \(HostKey.fingerprint(ofBlob: Array(blob)))",
      lines: lines, file: String(file).expandingHome(ProcessInfo.processInfo.environment))
  }

  /// Appends a key to the operator's known_hosts, as `ssh` does after its own prompt.
  package static func trust(_ key: OfferedKey) throws(ForgeError) {
    let path = FilePath(key.file)
    let last = FileManager.default.contents(atPath: key.file)?.last ?? 0x0A
    do {
      try FileManager.default.createDirectory(
        atPath: path.removingLastComponent().string, withIntermediateDirectories: true,
        attributes: [.posixPermissions: 0o700])
      let file = try FileDescriptor.open(
        path, .writeOnly, options: [.create, .append, .closeOnExec], permissions: .ownerReadWrite)
      _ = try file.closeAfter { try file.writeAll(((last == 0x0A ? "" : "\n") + key.lines).utf8) }
    } catch {
      throw ForgeError(.configuration, "cannot be written", on: key.file, observed: "\(error)")
    }
  }

  // MARK: running it

  private static func run(
    _ words: [String]
  ) async throws(ForgeError) -> (isSuccess: Bool, output: String, error: String) {
    do {
      let result = try await Subprocess.run(
        await program(), arguments: Arguments(words), platformOptions: platformOptions,
        output: .string(limit: 1 << 20), error: .string(limit: 1 << 20))
      return (result.terminationStatus.isSuccess, result.standardOutput, result.standardError)
    } catch {
      throw Self.error(starting: error)
    }
  }

  static func error(starting error: any Error) -> ForgeError {
    guard (error as? SubprocessError)?.code == .executableNotFound else {
      return ForgeError(.internalFault, "cannot run ssh", observed: "\(error)", disposition: .retry)
    }
    return ForgeError(
      .configuration, "ssh not found in PATH", advice: "apt-get install openssh-client")
  }

  /// Whether the connection ended before the node had answered: sshd dropped it, or the jump host
  /// or ProxyCommand failed.
  static func isDrop(_ said: some StringProtocol) -> Bool {
    said.contains("exchange_identification") || said.contains("Connection closed by UNKNOWN")
  }

  /// The error if an sshd on the way says that it drops connections on purpose.
  ///
  /// Only `-v` shows that notice, and reaches the `ssh` of a jump host.
  static func throttling(of endpoint: NodeEndpoint, login: [String]) async -> ForgeError? {
    guard let said = try? await run(["-v", "-S", "none"] + login + ["true"]).error,
      said.contains(SSHPenalty.notice)
    else { return nil }
    return SSHErrors.throttled(endpoint, orItsJumpHost: said.contains("from ProxyJump"))
  }

  /// The lines of `ssh` that say more than that a connection ended.
  static func causes(in said: String) -> [Substring] {
    said.split(whereSeparator: \.isNewline).filter { line in
      !isDrop(line)
        && !["Connection closed by", "Connection reset by", "Warning: ", "banner exchange"]
          .contains { line.hasPrefix($0) }
    }
  }

  /// Why a command has no result, from what `ssh` said; `said` is nil if the command had started.
  static func error(_ said: String?, _ endpoint: NodeEndpoint) -> ForgeError {
    guard let said else { return SSHErrors.lost(endpoint, SSHFault(code: 0, text: "ssh exited")) }
    let words = (endpoint.login?.arguments ?? []).filter { $0 != "--" }
    let ssh = "`ssh \(words.joined(separator: " ")) true`"
    let causes = causes(in: said)
    // The node itself has not answered.
    let place = isDrop(said) ? "the jump host of \(endpoint.place)" : endpoint.place
    var error = SSHErrors.unreachable(
      endpoint.node, "cannot connect to \(endpoint.place)",
      observed: SSHErrors.oneLine(causes.isEmpty ? said : causes.joined(separator: "\n")),
      advice: "\(ssh) must succeed without prompting",
      code: said.contains("Connection refused") ? .sshdStopped : .nodeSilent)
    if said.contains("HOST IDENTIFICATION HAS CHANGED") {
      error.summary = "the host key of \(place) does not match known_hosts"
      error.advice = "find out why it changed before you continue; \(ssh) shows both keys"
      error.code = .hostKeyChanged
      error.disposition = .final
    } else if said.contains("Host key verification failed") {
      error.summary = "the host key of \(place) is not known"
      error.advice = "run \(ssh) and verify the fingerprint"
      error.code = .hostKeyUnknown
      error.disposition = .final
    } else if said.contains("Permission denied") || said.contains("authentication failures") {
      error.summary = "login at \(place) was refused"
      error.advice += "; a key with a passphrase needs ssh-add"
      if isDrop(said) { error.advice += ", and so does a key given with -i, for a jump host" }
      error.code = .loginRefused
    }
    return error
  }
}
