import ForgeSupport
import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeSSH
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

extension SSHReactor {
  /// Waits until at least `count` connections are open, connecting or queued.
  fileprivate func waitForConnections(_ count: Int) async throws {
    while sessions.count + waiters.count < count { try await Task.sleep(for: .milliseconds(10)) }
  }
}

extension SSHServerTests {
  /// Tests of connecting and logging in, up to the first command.
  @Suite(.serialized) struct SSHConnectTests {
    private func failure(
      _ endpoint: NodeEndpoint, timeout: Duration = .seconds(60),
      identity: KeyPair? = nil
    ) async throws -> ForgeError {
      let shell = try SSHShell(identity: identity ?? .generate(comment: ""))
      let error = await #expect(throws: ForgeError.self) {
        _ = try await shell.connect(to: endpoint, timeout: timeout)
      }
      let found = try #require(error)
      #expect(found.category == .unreachable)
      #expect(found.subject == "lxzk01")
      return found
    }

    private func endpoint(port: Int) throws -> NodeEndpoint {
      NodeEndpoint(
        node: try #require(NodeName("lxzk01")), address: try #require(IPv4Address("127.0.0.1")),
        port: port, user: "root", hostKey: [UInt8](repeating: 1, count: 32))
    }

    @Test func wrongHostKeyFailsPermanentlyAndShowsBothFingerprints() async throws {
      let server = try await SSHServer()
      var endpoint = try server.endpoint()
      let planned = try KeyPair.generate(comment: "")
      endpoint.hostKey = planned.publicKey
      let error = try await failure(endpoint, identity: server.user)
      #expect(error.disposition == .final)
      #expect(error.observed.contains(planned.fingerprint))
      #expect(error.observed.contains(server.host.fingerprint))
      // The client must not attempt to log in to a server that it cannot verify.
      #expect(!server.log.contains("Accepted"))
    }

    @Test func serverWithOnlyRSAHostKeyFailsWithAdvice() async throws {
      let scratch = try Scratch()
      let path = scratch.file("rsa")
      _ = try await Programs.openSSH(
        "ssh-keygen", ["-q", "-t", "rsa", "-b", "1024", "-N", "", "-f", path])
      let server = try await SSHServer(hostKeyFile: path)
      let error = try await failure(try server.endpoint(), identity: server.user)
      #expect(error.observed.contains("only RSA host keys"), "\(error)")
      #expect(error.advice.contains("HostKey"))
      #expect(error.disposition == .afterFix)
    }

    @Test(arguments: [
      ("Ciphers aes256-gcm@openssh.com", "only the ciphers aes256-gcm@openssh.com"),
      ("MACs hmac-sha2-256-etm@openssh.com", "only the MACs hmac-sha2-256-etm@openssh.com"),
      ("KexAlgorithms sntrup761x25519-sha512@openssh.com", "only the key exchanges sntrup761"),
    ])
    func serverWithOnlyUnsupportedAlgorithmsFailsAndNamesThem(_ line: String, _ words: String)
      async throws
    {
      let server = try await SSHServer([line])
      let error = try await failure(try server.endpoint(), identity: server.user)
      #expect(error.observed.contains(words), "\(error)")
      #expect(error.disposition == .afterFix)
    }

    @Test(arguments: [
      "Ciphers aes256-ctr", "MACs hmac-sha2-512", "KexAlgorithms ecdh-sha2-nistp256",
      "KexAlgorithms diffie-hellman-group14-sha256",
    ])
    func connectSucceedsWithNonDefaultSupportedAlgorithms(_ line: String) async throws {
      let server = try await SSHServer([line])
      let connection = try await server.open()
      #expect(try await connection.execute("true", timeout: .seconds(60)).succeeded)
    }

    @Test func refusedLoginIsRetryable() async throws {
      let server = try await SSHServer()
      let stranger = try KeyPair.generate(comment: "")
      let error = try await failure(try server.endpoint(), identity: stranger)
      #expect(error.disposition == .retry)
      #expect(error.observed.contains(stranger.fingerprint))
      #expect(error.summary.contains("login as \(SSHServer.account)"))
      let nobody = try await failure(
        try server.endpoint(user: "no-such-user"), identity: server.user)
      #expect(nobody.disposition == .retry)
    }

    @Test func refusedConnectionIsRetryable() async throws {
      let error = try await failure(try endpoint(port: try SSHServer.closedPort()))
      #expect(error.disposition == .retry)
      #expect(error.observed == "Connection refused")
    }

    @Test(arguments: [0, -1, 65_536])
    func outOfRangePortIsReportedAsInvalid(_ port: Int) async throws {
      let error = try await failure(try endpoint(port: port))
      #expect(error.observed.contains("invalid port"))
    }

    /// The behavior of a peer that is not a working sshd.
    enum Peer: CaseIterable {
      case silent, closing, closingAfterBanner, web, binary, endless, slowBanner, banner, badPackets

      var disposition: ForgeError.Disposition { .retry }

      func play(_ descriptor: Int32) {
        func say(_ text: String) {
          _ = unsafe text.withCString { unsafe send(descriptor, $0, strlen($0), 0x4000) }
        }
        switch self {
        case .silent: return
        case .closing: break
        case .closingAfterBanner: say("SSH-2.0-OpenSSH_9.2\r\n")
        case .web: say("HTTP/1.1 400 Bad Request\r\n\r\n")
        case .binary:
          let bytes = (0..<4000).map { UInt8(truncatingIfNeeded: $0 &* 7) }
          _ = unsafe send(descriptor, bytes, bytes.count, 0x4000)
        case .endless:
          let line = [UInt8](repeating: 65, count: 1000) + [10]
          while unsafe send(descriptor, line, line.count, 0x4000) > 0 {}
        case .slowBanner:
          for letter in "SSH-2.0-OpenSSH_9.2" {
            say(String(letter))
            usleep(100_000)
          }
          return
        case .banner:
          say("SSH-2.0-OpenSSH_9.2\r\n")
          return
        case .badPackets:
          say("SSH-2.0-OpenSSH_9.2\r\n")
          let bytes: [UInt8] = [0, 0, 0x7F, 0xFF, 3] + [UInt8](repeating: 20, count: 5000)
          _ = unsafe send(descriptor, bytes, bytes.count, 0x4000)
          return
        }
        shutdown(descriptor, Int32(SHUT_WR))
      }
    }

    @Test(arguments: Peer.allCases)
    func peerThatIsNotAnSSHServerCausesRetryableErrorWithDetails(_ peer: Peer) async throws {
      let listener = try Listener()
      defer { listener.close() }
      listener.serve { descriptor in
        Thread.detachNewThread { peer.play(descriptor) }
      }
      let target = try endpoint(port: listener.port)
      let words: [Peer: String] = [.silent: "banner", .web: "HTTP/1.1 400"]
      func isExplained(_ error: ForgeError) -> Bool {
        guard let expected = words[peer] else { return !error.observed.isEmpty }
        return error.observed.contains(expected)
      }
      let error: ForgeError = try await withGrowingTimeout(from: 1) { seconds in
        try await failure(target, timeout: .seconds(seconds))
      } until: {
        isExplained($0)
      }
      #expect(error.disposition == .retry, "\(error)")
      #expect(isExplained(error), "\(error)")
    }

    @Test func openSSHLogsInWithGeneratedKeyAndKnownHostsFiles() async throws {
      let server = try await SSHServer()
      let scratch = try Scratch()
      try PrivateFile.write(server.user.privateKeyFile.utf8, to: scratch.file("id"))
      let known = HostKey.knownHostsLine(
        address: "127.0.0.1", port: server.port, publicKey: server.host.publicKey)
      try PrivateFile.write((known + "\n").utf8, to: scratch.file("known"))
      let result = try await Programs.openSSH(
        "ssh",
        [
          "-F", "none", "-i", scratch.file("id"), "-o", "StrictHostKeyChecking=yes", "-o",
          "UserKnownHostsFile=\(scratch.file("known"))", "-o", "IdentitiesOnly=yes", "-o",
          "BatchMode=yes", "-p", String(server.port), "127.0.0.1", "echo $((40 + 2))",
        ])
      #expect(result == CommandResult(status: .exited(0), standardOutput: "42\n"))
    }

    @Test func connectionsBeyondLimitOnConcurrentHandshakesAllSucceed() async throws {
      let server = try await SSHServer()
      var settings = SSHSettings()
      settings.handshakeLimit = 4
      let shell = try server.shell(settings)
      let endpoint = try server.endpoint()
      try await withThrowingTaskGroup(of: Void.self) { group in
        for index in 0..<40 {
          group.addTask {
            let connection = try await shell.open(endpoint, timeout: .seconds(90))
            let result = try await connection.execute("echo \(index)", timeout: .seconds(90))
            #expect(result.standardOutput == "\(index)\n")
            await connection.close()
          }
        }
        try await group.waitForAll()
      }
    }

    @Test func timeQueuedForHandshakeDoesNotCountTowardTimeout() async throws {
      let silent = try Listener()
      defer { silent.close() }
      silent.serve { _ in }
      let server = try await SSHServer()
      var settings = SSHSettings()
      settings.handshakeLimit = 1
      let quiet = try endpoint(port: silent.port)
      let real = try server.endpoint()
      let isOpened = try await withGrowingTimeout(from: 2) { (seconds: Int) async throws -> Bool in
        let shell = try server.shell(settings)
        let first = Task { _ = try? await shell.open(quiet, timeout: .seconds(3600)) }
        try await shell.reactor.waitForConnections(1)
        let second = Task { _ = try? await shell.open(quiet, timeout: .milliseconds(300)) }
        try await shell.reactor.waitForConnections(2)
        let last = Task { (try? await shell.open(real, timeout: .seconds(seconds))) != nil }
        try await shell.reactor.waitForConnections(3)
        try await Task.sleep(for: .seconds(seconds))
        first.cancel()
        await second.value
        return await last.value
      } until: {
        $0
      }
      #expect(isOpened)
    }

    /// If queued connections opened their sockets early, they would overflow sshd's listen queue.
    @Test func queuedConnectionOpensNoSocketUntilItMayStartItsHandshake() async throws {
      let silent = try Listener()
      let taken = Locked(0)
      defer { silent.close() }
      silent.serve { _ in taken.withLock { $0 += 1 } }
      var settings = SSHSettings()
      settings.handshakeLimit = 3
      let shell = try await SSHServer().shell(settings)
      let quiet = try endpoint(port: silent.port)
      try await withThrowingDiscardingTaskGroup { group in
        for _ in 0..<20 {
          group.addTask { _ = try? await shell.open(quiet, timeout: .seconds(3600)) }
        }
        try await shell.reactor.waitForConnections(20)
        repeat { try await Task.sleep(for: .milliseconds(500)) } while taken.withLock({ $0 < 3 })
        #expect(taken.withLock { $0 } == 3)
        group.cancelAll()
      }
    }

    /// The kernel completes 65 connections to a listener that never calls `accept`. To further
    /// connections, the listener looks like a powered-off host.
    @Test func poweredOffHostsDoNotBlockConnectionsToOtherHosts() async throws {
      let full = try Listener()
      defer { full.close() }
      let server = try await SSHServer()
      var settings = SSHSettings()
      settings.handshakeLimit = 80
      let shell = try server.shell(settings)
      let off = try endpoint(port: full.port)
      let real = try server.endpoint()
      try await withThrowingDiscardingTaskGroup { group in
        for _ in 0..<100 {
          group.addTask { _ = try? await shell.open(off, timeout: .seconds(3600)) }
        }
        try await shell.reactor.waitForConnections(100)
        let connection = try await shell.open(real, timeout: .seconds(60))
        #expect(try await connection.execute("true", timeout: .seconds(60)).succeeded)
        group.cancelAll()
      }
    }

    /// A canceled connection passes its turn to the next, which may be canceled at the same time.
    @Test func canceledConnectionsStopCountingTowardLimitOnConcurrentHandshakes() async throws {
      let silent = try Listener()
      defer { silent.close() }
      silent.serve { _ in }
      let server = try await SSHServer()
      var settings = SSHSettings()
      settings.handshakeLimit = 1
      let shell = try server.shell(settings)
      let quiet = try endpoint(port: silent.port)
      let real = try server.endpoint()
      async let connection = {
        // The real connection must be queued behind both silent ones.
        try await shell.reactor.waitForConnections(2)
        return try await shell.open(real, timeout: .seconds(60))
      }()
      await withDiscardingTaskGroup { group in
        for _ in 0..<2 {
          group.addTask { _ = try? await shell.open(quiet, timeout: .seconds(3600)) }
        }
        try? await shell.reactor.waitForConnections(3)
        group.cancelAll()
      }
      let result = try await connection.execute("echo here", timeout: .seconds(60))
      #expect(result.standardOutput == "here\n")
    }

    @Test func errorForMissingSSHDNamesPackageToInstall() {
      #expect("\(SSHServer.missing("/usr/sbin/sshd"))".contains("apt-get install openssh-server"))
    }
  }
}
