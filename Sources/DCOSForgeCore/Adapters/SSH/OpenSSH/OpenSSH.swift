package import ForgeModel
import ForgePrograms
import ForgeSupport
import FoundationEssentials
import Glibc
import Subprocess
import SystemPackage

/// The operator's `ssh`: its configuration, host keys and error messages.
package enum OpenSSH {
  /// Returns `-o` arguments for the settings in `more` and for running a command without prompts.
  static func options(_ more: [String]) -> [String] {
    let always = [
      "BatchMode=yes", "ClearAllForwardings=yes", "ForwardAgent=no", "ForwardX11=no",
      "RemoteCommand=none", "RequestTTY=no", "LogLevel=ERROR",
    ]
    return (more + always).flatMap { ["-o", $0] }
  }

  // MARK: ssh_config

  /// Returns the effective configuration that `ssh -G` prints, keyed by lowercase keyword.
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
    /// The key type, followed by the fingerprint as `ssh-keygen -l` prints it.
    package let fingerprint: String
    fileprivate let lines: String
    fileprivate let file: String
  }

  /// Fetches the key that a host offers, without attempting to log in.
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
      "UserKnownHostsFile=\(try SSHClientConfig.quoted(path))", "StrictHostKeyChecking=no",
      "ControlPath=none",
      "PreferredAuthentications=none", "ConnectTimeout=20", "ServerAliveInterval=10",
    ]
    _ = try await run(options(scan) + login.arguments + ["true"])
    let lines = String(
      decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self)
    let words = lines.split(whereSeparator: \.isWhitespace)
    guard words.count >= 3, let blob = Data(base64Encoded: String(words[2])),
      let files = try await settings(of: login)["userknownhostsfile"]?.first
    else { return nil }
    return OfferedKey(
      host: login.host, fingerprint: "\(words[1]) \(HostKey.fingerprint(ofBlob: Array(blob)))",
      lines: lines, file: firstFile(in: files))
  }

  /// Returns the first of the paths that `ssh -G` prints, which it joins with spaces and does not
  /// quote. A space ends a path only if another begins after it, and the longest such reading whose
  /// directory exists wins.
  static func firstFile(in list: String) -> String {
    let readings = list.ranges(of: #/ (?=[/~])/#).map { String(list[..<$0.lowerBound]) } + [list]
    let path =
      readings.last {
        FileManager.default.fileExists(atPath: FilePath($0).removingLastComponent().string)
      } ?? readings[0]
    // Before OpenSSH 8.4, the tilde is still there. ssh expands it without regard to HOME.
    guard let account = unsafe getpwuid(getuid()) else { return path }
    return path.expandingHome(["HOME": unsafe String(cString: account.pointee.pw_dir)])
  }

  /// Appends a key to the operator's known_hosts, as `ssh` does after its own prompt.
  package static func trust(_ key: OfferedKey) throws(ForgeError) {
    guard !["none", "/dev/null"].contains(key.file) else {
      throw ForgeError(
        .configuration, "its host key cannot be saved", on: key.host,
        observed: "UserKnownHostsFile is \(key.file)",
        next: [.external(.changeArguments, "name a file for this host in your ssh_config")])
    }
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

  // MARK: Running ssh

  private static func run(
    _ words: [String]
  ) async throws(ForgeError) -> (isSuccess: Bool, output: String, error: String) {
    do {
      let result = try await Subprocess.run(
        .program("ssh", words, detached: true),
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
      .configuration, "ssh not found in PATH", next: [.install(.ssh)])
  }

  /// Returns whether the error output shows that the connection ended before the node responded, as
  /// when sshd drops it, or the jump host or ProxyCommand fails.
  static func isConnectionDrop(_ said: some StringProtocol) -> Bool {
    said.contains("exchange_identification") || said.contains("Connection closed by UNKNOWN")
  }

  /// Returns an error if the sshd of the node or its jump host drops connections on purpose. Only
  /// `ssh -v` shows sshd's notice; `ssh` passes that option on to the jump host's `ssh`.
  static func throttling(of endpoint: NodeEndpoint, login: [String]) async -> ForgeError? {
    guard let said = try? await run(["-v", "-S", "none"] + login + ["true"]).error,
      let notice = SSHPenalty.notices.first(where: { said.contains($0) })
    else { return nil }
    return SSHErrors.throttled(
      endpoint, notice: notice, orItsJumpHost: said.contains("from ProxyJump"))
  }

  /// Returns the lines of error output that say more than that the connection ended.
  static func causes(in said: String) -> [Substring] {
    said.split(whereSeparator: \.isNewline).filter { line in
      !isConnectionDrop(line)
        && !["Connection closed by", "Connection reset by", "Warning: ", "banner exchange"]
          .contains { line.hasPrefix($0) }
    }
  }

  /// Interprets the error output of `ssh`, which is nil if the remote command had started.
  static func error(_ said: String?, _ endpoint: NodeEndpoint) -> ForgeError {
    guard let said else {
      return SSHErrors.lost(endpoint, SSHLibraryError(code: 0, text: "ssh exited"))
    }
    let words = (endpoint.login?.arguments ?? []).filter { $0 != "--" }
    func logIn(_ purpose: String) -> [Remedy] {
      [.external(.fixNode, purpose, command: .local(["ssh", words, "true"]))]
    }
    let causes = causes(in: said)
    // If the connection was dropped before the node responded, the error message must name the jump
    // host instead of the node.
    let place = isConnectionDrop(said) ? "the jump host of \(endpoint.place)" : endpoint.place
    var error = SSHErrors.unreachable(
      endpoint.node, "cannot connect to \(endpoint.place)",
      observed: SSHErrors.oneLine(causes.isEmpty ? said : causes.joined(separator: "\n")),
      code: said.contains("Connection refused") ? .sshdStopped : .nodeSilent)
    error.next = logIn("this must succeed without prompting")
    if said.contains("HOST IDENTIFICATION HAS CHANGED") {
      error.summary = "the host key of \(place) does not match known_hosts"
      error.next = logIn("find out why it changed before you continue; this shows both keys")
      error.code = .hostKeyChanged
      error.disposition = .final
    } else if said.contains("Host key verification failed") {
      error.summary = "the host key of \(place) is not known"
      error.next = logIn("log in once, and verify the fingerprint")
      error.code = .hostKeyUnknown
      error.disposition = .final
    } else if said.contains("Permission denied") || said.contains("authentication failures") {
      error.summary = "login at \(place) was refused"
      error.note = "a key with a passphrase needs ssh-add"
      if said.contains("Too many authentication failures") {
        error.note =
          "ssh offered too many keys; set IdentityFile and IdentitiesOnly=yes in ssh_config"
      } else if isConnectionDrop(said) {
        error.note += ", and so does a key given with -i, for a jump host"
      }
      error.code = .loginRefused
    }
    return error
  }
}
