import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSSH
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of logins through the user's own `ssh`. `RemoteShellContractTests` covers commands and
/// file transfers.
@Suite(.limited(.io), .needs(.sshd), .timeLimit(.minutes(5))) struct OpenSSHTests {
  private let server: SSHServer

  init() async throws { server = try await SSHServer() }

  private func connect(_ login: OperatorLogin) async throws -> any NodeConnection {
    var endpoint = try server.endpoint()
    endpoint.login = login
    return try await OpenSSHShell(for: nil, directory: server.directory)
      .connect(to: endpoint, timeout: .seconds(60))
  }

  private func error(_ login: OperatorLogin) async -> ForgeError? {
    await #expect(throws: ForgeError.self) {
      try await connect(login).run(.shell("true"), timeout: .seconds(60))
    }
  }

  private func refusal(_ login: OperatorLogin) async -> FaultCode? { await error(login)?.code }

  /// Inserts lines at the start of the ssh_config, where they take precedence.
  private func configure(_ lines: String) throws {
    let path = server.directory + "/ssh_config"
    let rest = try String(contentsOfFile: path, encoding: .utf8)
    try PrivateFile.write((lines + "\n" + rest).utf8, to: path)
  }

  @Test func unknownHostKeyBlocksLoginUntilItIsTrusted() async throws {
    let login = try server.operatorLogin()
    try PrivateFile.write("# no newline".utf8, to: server.directory + "/known_hosts")
    #expect(await refusal(login) == .hostKeyUnknown)
    let key = try #require(try await OpenSSH.offeredKey(of: login))
    #expect(key.fingerprint == "ssh-ed25519 \(HostKey.fingerprint(of: server.host.publicKey))")
    #expect(await refusal(login) == .hostKeyUnknown)
    #expect(!server.log.contains("Accepted"))
    try OpenSSH.trust(key)
    #expect(try await connect(login).run(.shell("true"), timeout: .seconds(60)).succeeded)
  }

  @Test(arguments: ["site operator/known hosts", "site /known_hosts", "site"])
  func trustedHostKeyGoesOnlyToTheFileThatSSHReads(_ name: String) async throws {
    let login = try server.operatorLogin()
    let homes = server.directory + "/homes"
    try FileManager.default.createDirectory(
      atPath: homes + "/site ", withIntermediateDirectories: true)
    try configure("UserKnownHostsFile \"\(homes)/\(name)\" \"\(homes)/\(name)2\"")
    try OpenSSH.trust(try #require(try await OpenSSH.offeredKey(of: login)))
    let written = try FileManager.default.subpathsOfDirectory(atPath: homes)
    #expect(Set(written).subtracting(["site ", "site operator"]) == [name])
    #expect(try await connect(login).run(.shell("true"), timeout: .seconds(60)).succeeded)
  }

  @Test(arguments: ["none", "/dev/null"])
  func hostKeyIsNotSavedIfSSHReadsNoFile(_ file: String) async throws {
    let login = try server.operatorLogin()
    try configure("UserKnownHostsFile \(file)")
    let key = try #require(try await OpenSSH.offeredKey(of: login))
    expectError(.configuration, "its host key cannot be saved") { try OpenSSH.trust(key) }
  }

  @Test func clustersWithTheSameLoginDoNotShareAConnection() async throws {
    var endpoint = try server.endpoint()
    endpoint.login = try server.operatorLogin()
    var clients: [String] = []
    for id in ["north", "south"] {
      var spec = Samples.spec
      spec.imported = ImportedSpec(clusterID: id)
      let node = try await OpenSSHShell(for: spec, directory: server.directory)
        .connect(to: endpoint, timeout: .seconds(60))
      clients.append(
        try await node.run(.shell("echo $SSH_CLIENT"), timeout: .seconds(60)).standardOutput)
    }
    #expect(clients[0] != clients[1])
  }

  @Test func changedHostKeyAndRefusedLoginHaveDifferentErrorCodes() async throws {
    let other = try KeyPair.generate(comment: "other")
    #expect(await refusal(try server.operatorLogin(knowing: other)) == .hostKeyChanged)
    #expect(await refusal(try server.operatorLogin().at("node", user: "nobody")) == .loginRefused)
  }

  @Test func portAndKeyOfSSHConfigAliasAreReusedForOtherNodes() async throws {
    let common = try await LoginGuess(from: try server.operatorLogin()).common
    #expect(common.port == server.port && common.identityFile == server.directory + "/id")
    #expect(common.user == nil && common.jumpHost == nil)
    var through = common
    through.jumpHost = "node"
    #expect(through.at("node").jumpHost == nil)
    let result = try await connect(through.at("127.0.0.1")).run(
      .shell("echo é"), timeout: .seconds(60))
    #expect(result.standardOutput == "é\n")
    #expect(server.log.split(separator: "Accepted publickey").count == 3)
  }

  @Test func loginsGuessedForOtherNodesUseEveryIdentityFileOfTheHostAliasWithTokensExpanded()
    async throws
  {
    let login = try server.operatorLogin()
    try configure("Host node\n  IdentityFile %d/.ssh/%h.pem")
    let logins = try await LoginGuess(from: login).logins(to: [OperatorLogin().at("10.0.4.21")])
    #expect(
      Set(logins[0].compactMap(\.identityFile)) == [
        server.directory + "/id", "~/.ssh/127.0.0.1.pem",
      ])
  }

  @Test func matchingSSHConfigEntryIsTriedBeforeLoginGuessedFromAnotherNode() async throws {
    let login = try server.operatorLogin().at("node", user: "admin")
    try configure("Host 10.0.4.*\n  User core\n  ProxyJump node")
    let hosts = ["10.0.4.21", "10.0.5.21"].map { OperatorLogin().at($0) }
    let logins = try await LoginGuess(from: login).logins(to: hosts)
    #expect(logins.map { $0.map(\.user) } == [[nil, nil], ["admin", nil]])
    #expect(logins.map { $0.map(\.port) } == [[nil, server.port], [server.port, nil]])
  }

  @Test func commandUsesOnlyOneSSHSession() async throws {
    let verbose = try await SSHServer(["LogLevel VERBOSE"])
    let result = try await connect(try verbose.operatorLogin())
      .run(.shell("true"), timeout: .seconds(60))
    #expect(result.succeeded && result.delay.login > .zero)
    #expect(verbose.log.split(separator: "Starting session").count == 2)
  }

  @Test func slowLoginDoesNotCountTowardCommandTimeout() async throws {
    let succeeded = try await withGrowingTimeout(from: 1) { (seconds: Int) async throws -> Bool in
      let slow = try await SSHServer([
        #"ForceCommand sleep \#(seconds + 1); eval "$SSH_ORIGINAL_COMMAND""#
      ])
      defer { withExtendedLifetime(slow) {} }
      let connection = try await connect(try slow.operatorLogin())
      let result = try? await connection.run(.shell("true"), timeout: .seconds(seconds))
      return result?.succeeded == true
    } until: {
      $0
    }
    #expect(succeeded)
  }

  @Test(arguments: [false, true])
  func loginSucceedsWithTheGivenKeyOrOneInTheAgent(isInAgent: Bool) async throws {
    var login = try server.operatorLogin().at("127.0.0.1", port: server.port)
    let good = server.directory + "/id"
    let others = try (1...7).map { number in
      let path = server.directory + "/other-\(number)"
      try PrivateFile.write(try KeyPair.generate(comment: "").privateKeyFile.utf8, to: path)
      return path
    }
    let socket = server.directory + "/agent"
    let agent = try await LocalProgram.start(
      ["/usr/bin/ssh-agent", "-D", "-a", socket], log: socket + ".log")
    defer { kill(agent, SIGTERM) }
    let load = #"until [ -S "$0" ]; do sleep 0.1; done; SSH_AUTH_SOCK=$0 ssh-add "$@""#
    let loaded = try await LocalProgram.run(
      ["/bin/sh", "-c", load, socket] + (isInAgent ? [good] : others))
    try #require(loaded.succeeded)
    try configure("IdentityAgent \(socket)")
    login.identityFile = isInAgent ? others[0] : good
    #expect(try await connect(login).run(.shell("true"), timeout: .seconds(60)).succeeded)
  }

  @Test func errorForARefusedLoginAtAJumpHostIncludesTheOutputOfSSH() async throws {
    var login = try server.operatorLogin().at("127.0.0.1", port: server.port)
    login.jumpHost = "nobody@node"
    let error = await error(login)
    #expect(error?.summary == "login at the jump host of 127.0.0.1 was refused")
    #expect(error?.observed.contains("Permission denied") == true)
  }

  @Test func loginIsRetriedWhenConnectionIsDropped() async throws {
    let login = try server.operatorLogin()
    let count = server.directory + "/count"
    try configure(
      "Host node\n  ProxyCommand sh -c 'echo >>\(count); [ $(wc -l <\(count)) -gt 4 ] && "
        + "exec /usr/sbin/sshd -i -f \(server.directory)/config'")
    let result = try await connect(login).run(.shell("echo once"), timeout: .seconds(60))
    #expect(result.standardOutput == "once\n")
  }

  @Test func incompatibleLoginShellIsReportedWithAdvice() async throws {
    let other = try await SSHServer(["ForceCommand echo 'Illegal variable name.'; exit 1"])
    let error = await error(try other.operatorLogin())
    #expect(error?.observed.contains("Illegal variable name.") == true)
    #expect(error?.advice.contains("POSIX shell") == true)
  }

  @Test func remoteCommandReceivesSIGHUPWhenClientStopsReadingItsOutput() async throws {
    let connection = try await connect(try server.operatorLogin())
    let marker = server.directory + "/hung-up"
    await #expect(throws: ForgeError.stopped) {
      try await connection.stream(
        .shell("trap 'touch \(marker); exit' HUP; echo started; sleep 300 & wait"),
        timeout: .seconds(120)
      ) { (_) throws(ForgeError) in throw .stopped }
    }
    while !FileManager.default.fileExists(atPath: marker) {
      try await Task.sleep(for: .milliseconds(20))
    }
  }
}
