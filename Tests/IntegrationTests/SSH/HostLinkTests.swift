import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeLibvirt
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSSH
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

extension SSHServerTests {
  /// Tests that reach a node through an SSH tunnel to its hypervisor, with an sshd for each.
  @Suite(.serialized) struct HostLinkTests {
    private let scratch: Scratch
    private let host: SSHServer

    init() async throws {
      scratch = try Scratch()
      host = try await SSHServer()
      try PrivateFile.write(host.user.privateKeyFile.utf8, to: scratch.file("key"))
      let line = "[127.0.0.1]:\(host.port) \(host.host.publicLine)\n"
      try line.write(toFile: scratch.file("known"), atomically: true, encoding: .utf8)
    }

    private func link(known: String = "known", socket: String = "/nowhere") throws -> HostLink {
      let uri =
        "qemu+ssh://\(SSHServer.account)@127.0.0.1:\(host.port)/system"
        + "?keyfile=\(scratch.file("key"))&known_hosts=\(scratch.file(known))&socket=\(socket)"
      return HostLink(
        to: try #require(HypervisorHost(uri: uri)), directory: scratch.file("links"),
        refusalPause: .seconds(3600))
    }

    @Test func tunnelReachesNodeAndReconnectsAfterHypervisorConnectionBreaks() async throws {
      let node = try await SSHServer(address: "127.0.0.2")
      var endpoint = try node.endpoint()
      endpoint.address = try #require(IPv4Address("127.0.0.2"))
      let shell = try SSHShell(identity: node.user, tunnel: try link().tunnel())
      for _ in 1...2 {
        let connection = try await shell.open(endpoint, timeout: .seconds(60))
        let result = try await connection.run(
          .shell("echo $SSH_CONNECTION"), timeout: .seconds(60))
        #expect(result.standardOutput.contains("127.0.0.2 \(node.port)"))
        for process in host.sessionProcesses { kill(process, SIGKILL) }
        await expectError(.unreachable, "was lost") {
          _ = try await connection.run(.shell("sleep 30"), timeout: .seconds(60))
        }
      }
    }

    @Test func aHostThatHasNoLibvirtSocketIsNotBlamedOnItsForwarding() async throws {
      let link = try link(socket: scratch.file("absent"))
      try await link.openHypervisor()
      #expect(await link.libvirtFault() != nil)
    }

    @Test func sshsErrorsHaveNoCarriageReturn() async throws {
      let error = await #expect(throws: ForgeError.self) {
        try await link(known: "absent").openHypervisor()
      }
      #expect(error?.observed.unicodeScalars.contains("\r") == false)
    }

    @Test func hypervisorThatRejectsKeyIsNotRetriedForEachNode() async throws {
      try PrivateFile.write("".utf8, to: host.directory + "/authorized")
      let link = try link()
      for number in 1...4 {
        let error = await #expect(throws: ForgeError.self) {
          _ = try await link.socket(to: Samples.address("127.0.0.\(number)"), port: host.port)
        }
        #expect(error?.observed.contains("Permission denied") == true)
        #expect(error?.advice.contains("PerSourcePenalties") == false)
        try PrivateFile.write(
          (host.user.publicLine + "\n").utf8, to: host.directory + "/authorized")
      }
    }

    @Test func errorForDroppedHypervisorConnectionAdvisesWaiting() async throws {
      let listener = try Listener()
      defer { listener.close() }
      listener.serve { peer in
        Listener.awaitBanner(from: peer)
        close(peer)
      }
      let uri = "qemu+ssh://127.0.0.1:\(listener.port)/system"
      let link = HostLink(
        to: try #require(HypervisorHost(uri: uri)), directory: scratch.file("links"))
      let error = await #expect(throws: ForgeError.self) {
        _ = try await link.socket(to: host.endpoint())
      }
      #expect(error?.advice.contains("wait a minute") == true)
    }

    @Test(.timeLimit(.minutes(5))) func canceledCallerDoesNotWaitForASilentHypervisor() async throws
    {
      let listener = try Listener()
      defer { listener.close() }
      let peers = Locked<[Int32]>([])
      defer { for peer in peers.withLock(\.self) { close(peer) } }
      listener.serve { peer in peers.withLock { $0.append(peer) } }
      let uri = "qemu+ssh://127.0.0.1:\(listener.port)/system"
      let link = HostLink(
        to: try #require(HypervisorHost(uri: uri)), directory: scratch.file("links"))
      let caller = Task { try await link.openHypervisor() }
      try #require(await eventually { !peers.withLock(\.isEmpty) })
      caller.cancel()
      await expectError(.interrupted, "stopped") { try await caller.value }
    }

    @Test func canceledRunStillLogsInToReleaseItsLease() async throws {
      let link = try link()
      try await Task {
        unsafe withUnsafeCurrentTask { unsafe $0?.cancel() }
        try await link.openHypervisor()
      }.value
      #expect(!host.sessionProcesses.isEmpty)
    }

    @Test func hypervisorWithUnknownHostKeyIsRejected() async throws {
      let error = await #expect(throws: ForgeError.self) {
        _ = try await link(known: "none").socket(to: host.endpoint())
      }
      #expect(error?.category == .unreachable)
      #expect(error?.observed.contains("Host key verification failed") == true)
      #expect(error?.advice.contains("ssh -p \(host.port)") == true)
    }
  }
}
