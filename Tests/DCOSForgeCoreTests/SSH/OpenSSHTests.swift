@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSSH
@testable import ForgeTestSupport
import Foundation
import Testing

/// Logins with the operator's own `ssh`; `RemoteShellContractTests` has the rest.
@Suite(.timeLimit(.minutes(5))) struct OpenSSHTests {
  private let server: SSHServer

  init() async throws { server = try await SSHServer() }

  private func connect(_ login: OperatorLogin) async throws -> any NodeConnection {
    var endpoint = try server.endpoint()
    endpoint.login = login
    return try await OpenSSHShell(directory: server.folder)
      .connect(to: endpoint, timeout: .seconds(60))
  }

  private func refusal(_ login: OperatorLogin) async -> FaultCode? {
    await #expect(throws: ForgeError.self) { try await connect(login) }?.code
  }

  @Test func anUnknownHostKeyIsShownBeforeAnyLogin() async throws {
    let login = try server.operatorLogin()
    try PrivateFile.write("# no newline".utf8, to: server.folder + "/known_hosts")
    #expect(await refusal(login) == .hostKeyUnknown)
    let key = try #require(try await OpenSSH.offeredKey(of: login))
    #expect(key.fingerprint == "ssh-ed25519 \(HostKey.fingerprint(of: server.host.publicKey))")
    #expect(await refusal(login) == .hostKeyUnknown)
    #expect(!server.log.contains("Accepted"))
    try OpenSSH.trust(key)
    #expect(try await connect(login).run(.shell("true"), timeout: .seconds(60)).succeeded)
  }

  @Test func aChangedHostKeyAndARefusedLoginAreToldApart() async throws {
    let other = try KeyPair.generate(comment: "other")
    #expect(await refusal(try server.operatorLogin(knowing: other)) == .hostKeyChanged)
    #expect(await refusal(try server.operatorLogin().at("node", user: "nobody")) == .loginRefused)
  }

  @Test func theSettingsOfAnAliasApplyToTheOtherNodes() async throws {
    let common = try await OpenSSH.generalized(try server.operatorLogin())
    #expect(common.port == server.port && common.identityFile == server.folder + "/id")
    #expect(common.user == nil && common.jumpHost == nil)
    var through = common
    through.jumpHost = "node"
    #expect(through.at("node").jumpHost == nil)
    let result = try await connect(through.at("127.0.0.1")).run(
      .shell("echo é"), timeout: .seconds(60))
    #expect(result.standardOutput == "é\n")
    #expect(server.log.split(separator: "Accepted publickey").count == 3)
  }

  @Test func aCommandThatIsGivenUpIsHungUp() async throws {
    let connection = try await connect(try server.operatorLogin())
    let mark = server.folder + "/hung-up"
    await #expect(throws: ForgeError.stopped) {
      try await connection.stream(
        .shell("trap 'touch \(mark); exit' HUP; echo started; sleep 300 & wait"),
        timeout: .seconds(120)
      ) { (_) throws(ForgeError) in throw .stopped }
    }
    while !FileManager.default.fileExists(atPath: mark) {
      try await Task.sleep(for: .milliseconds(20))
    }
  }
}
