import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSSH
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

/// Tests that dcosforge recognizes sshd's `PerSourcePenalties` and avoids triggering them.
@Suite(.limited(.io), .needs(.sshd), .timeLimit(.minutes(5))) struct SSHPenaltyTests {
  private let server: SSHServer

  init() async throws { server = try await SSHServer(["LogLevel VERBOSE"]) }

  private var connections: Int { server.log.components(separatedBy: "Connection from").count - 1 }

  private func failure(_ shell: any RemoteShell, _ endpoint: NodeEndpoint) async -> ForgeError? {
    do {
      let connection = try await shell.connect(to: endpoint, timeout: .seconds(60))
      _ = try await connection.run(.shell("true"), timeout: .seconds(60))
      return nil
    } catch {
      return error
    }
  }

  private func shell(isOpenSSH: Bool) throws -> any RemoteShell {
    isOpenSSH ? OpenSSHShell(for: nil, directory: server.directory) : try server.shell()
  }

  /// Returns a listener that drops each connection as `drop_connection` in OpenSSH's sshd.c does.
  private func makePenalizingListener() throws -> Listener {
    let listener = try Listener()
    listener.serve { peer in
      let notice = Array("Not allowed at this time\r\n".utf8)
      _ = unsafe send(peer, notice, notice.count, Int32(MSG_NOSIGNAL))
      // The socket stays open until the client has sent its banner, so that the TCP reset cannot
      // arrive first.
      Listener.awaitBanner(from: peer)
      close(peer)
    }
    return listener
  }

  @Test(arguments: [false, true]) func sshdPenaltyIsReportedAsRetryableThrottling(isOpenSSH: Bool)
    async throws
  {
    let listener = try makePenalizingListener()
    defer { listener.close() }
    var endpoint = try server.endpoint()
    endpoint.port = listener.port
    if isOpenSSH { endpoint.login = try server.operatorLogin().at("node", port: listener.port) }
    let error = try #require(await failure(try shell(isOpenSSH: isOpenSSH), endpoint))
    #expect(error.code == .sshThrottled && error.disposition == .retry, "\(error)")
    #expect(error.advice.hasPrefix("wait") && !error.summary.contains("jump host"))
  }

  @Test func penaltyFromJumpHostIsAttributedToJumpHost() async throws {
    let listener = try makePenalizingListener()
    defer { listener.close() }
    var endpoint = try server.endpoint()
    endpoint.login = try server.operatorLogin().at("127.0.0.1", port: server.port)
    endpoint.login?.jumpHost = "node:\(listener.port)"
    let error = try #require(await failure(try shell(isOpenSSH: true), endpoint))
    #expect(error.code == .sshThrottled && error.summary.contains("jump host"), "\(error)")
  }

  @Test(arguments: [false, true])
  func refusedSSHLoginIsRetriedOnlyAfterAPauseOfMoreThanFiveSeconds(isOpenSSH: Bool) async throws {
    var endpoint = try server.endpoint()
    if isOpenSSH { endpoint.login = try server.operatorLogin() }
    let shell = try shell(isOpenSSH: isOpenSSH)
    try PrivateFile.write("".utf8, to: server.directory + "/authorized")
    let began = ContinuousClock.now
    #expect(await failure(shell, endpoint)?.code == .loginRefused)
    try PrivateFile.write(
      (server.user.publicLine + "\n").utf8, to: server.directory + "/authorized")
    while await failure(shell, endpoint) != nil { try await Task.sleep(for: .milliseconds(200)) }
    #expect(ContinuousClock.now - began > .seconds(5) && connections == 2)
  }

  @Test func jumpHostThatRefusesLoginIsNotRetriedForEachNode() async throws {
    let refused = RefusedLogins(headStart: .seconds(3600), pause: .seconds(3600))
    let shell = OpenSSHShell(for: nil, directory: server.directory, refused: refused)
    let login = try server.operatorLogin()
    let endpoints = try (1...12).map { number in
      var endpoint = try server.endpoint()
      endpoint.login = login.at("127.0.0.\(number)", port: server.port)
      endpoint.login?.jumpHost = "nobody@node"
      return endpoint
    }
    await withDiscardingTaskGroup { group in
      for endpoint in endpoints {
        group.addTask {
          let summary = await failure(shell, endpoint)?.summary
          #expect(summary == "login at the jump host of \(endpoint.place) was refused")
        }
      }
    }
    #expect(connections == 2)
  }
}
