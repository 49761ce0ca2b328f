import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeSSH
@testable import ForgeTestHosts

/// A real sshd, by default on the loopback interface, that is killed on deallocation.
final class SSHServer: Sendable {
  struct Unavailable: Error, CustomStringConvertible {
    var description: String
  }

  let user: KeyPair
  let host: KeyPair
  let port: Int
  let directory: String
  let pid: Int32
  /// The account to log in to, which is the one that runs the tests.
  static let account = NSUserName()

  /// Whether sshd supports `PerSourcePenalties`, which would block the loopback address after
  /// refused logins. OpenSSH before 9.8 rejects that option.
  private static let hasPenalties = Task {
    let check = "/usr/sbin/sshd -t -f /dev/null -o PerSourcePenalties=no 2>&1"
    let result = try await LocalProgram.run(["/bin/sh", "-c", check])
    return !result.standardOutput.contains("Bad configuration option")
  }

  /// Starts sshd with `extra` appended to its configuration, and waits until it listens.
  init(
    _ extra: [String] = [], hostKeyFile: String? = nil, prefix: [String] = [],
    address: String = "127.0.0.1", port chosen: Int? = nil,
    directory chosenDirectory: String? = nil,
    user chosenUser: KeyPair? = nil, host chosenHost: KeyPair? = nil
  ) async throws {
    // Like the executable, the tests ignore SIGPIPE because `ssh` may exit before it has read its
    // input.
    signal(SIGPIPE, SIG_IGN)
    let program = "/usr/sbin/sshd"
    guard FileManager.default.isExecutableFile(atPath: program) else {
      throw Self.missing(program)
    }
    if geteuid() == 0 {
      try FileManager.default.createDirectory(
        atPath: "/run/sshd", withIntermediateDirectories: true)
    }
    user = try chosenUser ?? .generate(comment: "user")
    host = try chosenHost ?? .generate(comment: "host")
    // A free port is reserved first because sshd does not accept port 0.
    let reservation = try Listener(onlyReserves: true)
    defer { reservation.close() }
    port = chosen ?? reservation.port
    // The path is short because the directory contains sockets, whose paths are limited to 107
    // bytes.
    directory = chosenDirectory ?? NSTemporaryDirectory() + "sshd-\(UUID().uuidString.suffix(12))"
    try FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    try PrivateFile.write(host.privateKeyFile.utf8, to: directory + "/host")
    try PrivateFile.write((user.publicLine + "\n").utf8, to: directory + "/authorized")
    let penalties = try await Self.hasPenalties.value ? ["PerSourcePenalties no"] : []
    let lines =
      [
        "Port \(port)", "ListenAddress \(address)", "HostKey \(hostKeyFile ?? directory + "/host")",
        "AuthorizedKeysFile \(directory)/authorized", "StrictModes no", "UsePAM no", "PidFile none",
        "PasswordAuthentication no", "PermitRootLogin yes", "MaxStartups 2000",
        "PubkeyAuthentication yes",
        // With `SHLVL` set, bash skips its startup files, which can be slow on a developer's
        // machine.
        "SetEnv SHLVL=2",
      ] + penalties + extra
    try lines.joined(separator: "\n").write(
      toFile: directory + "/config", atomically: true, encoding: .utf8)
    let words = prefix + [program, "-D", "-e", "-f", directory + "/config"]
    pid = try await LocalProgram.start(words, log: directory + "/log")
    let deadline = Date(timeIntervalSinceNow: 300)
    while !self.log.contains("Server listening") {
      guard LocalProgram.isRunning(pid), Date() < deadline else {
        throw Unavailable(description: "sshd did not start: \(self.log)")
      }
      try await Task.sleep(for: .milliseconds(5))
    }
  }

  static func missing(_ program: String) -> Unavailable {
    Unavailable(description: "\(program) is missing: apt-get install openssh-server")
  }

  var log: String { (try? String(contentsOfFile: directory + "/log", encoding: .utf8)) ?? "" }

  deinit {
    for child in Self.descendants(of: pid) + [pid] { kill(child, SIGKILL) }
    try? FileManager.default.removeItem(atPath: directory)
  }

  func endpoint(user name: String = SSHServer.account) throws -> NodeEndpoint {
    NodeEndpoint(
      node: try #require(NodeName("lxzk01")), address: try #require(IPv4Address("127.0.0.1")),
      port: port, user: name, hostKey: host.publicKey)
  }

  /// Writes an ssh_config with the alias `node` for this server, and returns a login that uses it.
  func operatorLogin(knowing key: KeyPair? = nil) throws -> OperatorLogin {
    let line = HostKey.knownHostsLine(
      address: "127.0.0.1", port: port, publicKey: (key ?? host).publicKey)
    try PrivateFile.write("\(line)\n".utf8, to: directory + "/known_hosts")
    try PrivateFile.write(user.privateKeyFile.utf8, to: directory + "/id")
    try PrivateFile.write(
      """
      Host node
        HostName 127.0.0.1
        Port \(port)
        IdentityFile \(directory)/id
      Host *
        UserKnownHostsFile \(directory)/known_hosts
        IdentityAgent none

      """.utf8, to: directory + "/ssh_config")
    var login = OperatorLogin()
    login.configFile = directory + "/ssh_config"
    return login.at("node")
  }

  func shell(_ settings: SSHSettings = SSHSettings()) throws -> SSHShell {
    try SSHShell(identity: user, settings: settings)
  }

  func open(_ settings: SSHSettings = SSHSettings()) async throws -> SSHConnection {
    try await shell(settings).open(endpoint(), timeout: .seconds(60))
  }

  /// The IDs of sshd's descendants, which serve the connections.
  var sessionProcesses: [Int32] { Self.descendants(of: pid) }

  /// Returns all descendants of a process, with each parent before its children.
  static func descendants(of pid: Int32) -> [Int32] {
    let all = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
    var parents: [Int32: Int32] = [:]
    for name in all {
      guard let child = Int32(name),
        let stat = try? String(contentsOfFile: "/proc/\(name)/stat", encoding: .utf8),
        let end = stat.lastIndex(of: ")")
      else { continue }
      let fields = stat[stat.index(end, offsetBy: 2)...].split(separator: " ")
      if fields.count > 1, let parent = Int32(fields[1]) { parents[child] = parent }
    }
    var found: [Int32] = []
    var open = [pid]
    while let next = open.popLast() {
      let children = parents.filter { $0.value == next }.keys.sorted()
      found += children
      open += children
    }
    return found
  }

  private static let closed = Result { try Listener(onlyReserves: true) }

  /// Returns a port that refuses connections and that the kernel will not assign to another socket.
  static func closedPort() throws -> Int { try closed.get().port }
}
