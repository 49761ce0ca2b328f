import ForgeSupport
import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgePorts
@testable import ForgeSSH
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// A way in which a node can fail to run a command over SSH.
private enum NodeFault: Int, CaseIterable {
  case refusing = 1
  case silent, closing, sendingGarbage, foreign, hanging, endless

  /// Returns text that the error from `exec` must contain for a node with this fault.
  func words(timeout: Duration) -> String {
    switch self {
    case .refusing: "Connection refused"
    case .silent: "timed out after 15s: still waiting for the SSH banner"
    case .closing: "the SSH key exchange with 127.0.0.1"
    case .sendingGarbage: "is not an SSH server: received: AAAA"
    case .foreign: "does not match the expected key: got SHA256:"
    case .hanging: "a command timed out after \(timeout.brief): no output"
    case .endless: "a command timed out after \(timeout.brief): last output: y"
    }
  }

  /// Whether a real sshd accepts the node's connections.
  var hasServer: Bool {
    switch self {
    case .foreign, .hanging, .endless: true
    case .refusing, .silent, .closing, .sendingGarbage: false
    }
  }

  /// The handler of connections in place of sshd, or nil for a real sshd or no listener.
  var peer: (@Sendable (Int32) -> Void)? {
    switch self {
    case .silent: return { _ in }
    case .closing:
      return { descriptor in
        let banner = Array("SSH-2.0-OpenSSH_9.2\r\n".utf8)
        _ = unsafe send(descriptor, banner, banner.count, 0x4000)
        close(descriptor)
      }
    case .sendingGarbage:
      return { descriptor in
        let line = [UInt8](repeating: UInt8(ascii: "A"), count: 1000) + [0x0A]
        while unsafe send(descriptor, line, line.count, 0x4000) > 0 {}
        close(descriptor)
      }
    case .refusing, .foreign, .hanging, .endless: return nil
    }
  }
}

extension SSHServerTests {
  /// Tests that run one command concurrently on many nodes, some of which are faulty.
  @Suite(.serialized) struct SickNodesTests {
    private static let count = TestSize.isLarge ? 1000 : 70
    private static let faultyCount = TestSize.isLarge ? 100 : 14

    /// A command that hangs, prints endlessly or prints `fine`, depending on the node's address.
    private static let command = """
      case $SSH_CONNECTION in
        *' 127.\(NodeFault.hanging.rawValue).'*) exec sleep 600;;
        *' 127.\(NodeFault.endless.rawValue).'*) exec yes;;
      esac
      echo fine
      """

    /// Returns a mix of healthy and faulty nodes, spread over `servers`. Several servers are needed
    /// because sshd accepts connections one at a time, and the kernel queues only 128.
    private func mixed(
      _ servers: [SSHServer], _ peers: [NodeFault: Listener]
    ) throws -> [(node: NodeSpec, fault: NodeFault?)] {
      let closed = try SSHServer.closedPort()
      let stranger = try KeyPair.generate(comment: "").publicKey
      return (0..<Self.count).map { index in
        let server = servers[index % servers.count]
        let every = Self.count / Self.faultyCount
        let fault =
          index % every == 0 ? NodeFault.allCases[index / every % NodeFault.allCases.count] : nil
        let hasServer = fault?.hasServer ?? true
        let port = hasServer ? server.port : fault.flatMap { peers[$0]?.port } ?? closed
        let own = "127.\(fault?.rawValue ?? 0).\(index / 250).\(index % 250 + 1)"
        let node = NodeSpec(
          name: Samples.name("n\(index)"), role: .agent,
          address: Samples.address(hasServer ? own : "127.0.0.1"),
          existing: ExistingMachine(
            hostKey: fault == .foreign ? stranger : server.host.publicKey,
            user: SSHServer.account, port: port))
        return (node, fault)
      }
    }

    private typealias Round = (timeout: Duration, results: [Result<CommandResult, ForgeError>])

    /// Runs the command on all nodes, raising the timeout until it suffices for the healthy ones.
    private func run(
      on nodes: [(node: NodeSpec, fault: NodeFault?)], keys: ClusterKeys, context: ForgeContext
    ) async throws -> Round {
      try await withGrowingTimeout(from: 10) { (seconds: Int) async -> Round in
        let timeout = Duration.seconds(seconds)
        let start = ContinuousClock.now
        let results = await Execute(Samples.spec, keys: keys, context: context)
          .run(Self.command, on: nodes.map(\.node), timeout: timeout)
        if TestSize.isLarge {
          // The time limit allows 40 seconds for a node that never responds, plus 100 ms of sshd's
          // time per node.
          let limit = Duration.seconds(40) + Duration.milliseconds(100) * Self.count
          #expect(ContinuousClock.now - start < limit)
        }
        return (timeout, results)
      } until: { (round: Round) -> Bool in
        for (entry, result) in zip(nodes, round.results) where entry.fault == nil {
          if case .failure = result { return false }
        }
        return true
      }
    }

    @Test func execReportsEachFaultyNodeAndSucceedsOnHealthyNodes() async throws {
      let server = try await SSHServer(address: "0.0.0.0")
      var servers = [server]
      while servers.count * 100 < Self.count {
        servers.append(
          try await SSHServer(address: "0.0.0.0", user: server.user, host: server.host))
      }
      var peers: [NodeFault: Listener] = [:]
      defer { for peer in peers.values { peer.close() } }
      for fault in NodeFault.allCases {
        guard let play = fault.peer else { continue }
        let listener = try Listener()
        listener.serve { descriptor in Thread.detachNewThread { play(descriptor) } }
        peers[fault] = listener
      }
      let nodes = try mixed(servers, peers)
      var context = SimulatedCluster(seed: 1).context()
      context.shell = try server.shell()
      context.clock = SystemClock()
      let keys = ClusterKeys(userPublicLine: server.user.publicLine, hosts: [:])
      let (timeout, results) = try await run(on: nodes, keys: keys, context: context)
      for ((node, fault), result) in zip(nodes, results) {
        switch (fault, result) {
        case (nil, .success(let result)): #expect(result.standardOutput == "fine\n")
        case (let fault?, .failure(let error)):
          #expect(error.subject == node.name.description)
          #expect(error.description.contains(fault.words(timeout: timeout)), "\(fault)")
          let isSlow = fault == .hanging || fault == .endless
          let category: ForgeError.Category = isSlow ? .timeout : .unreachable
          #expect(error.category == category, "\(fault)")
        default: Issue.record("\(node.name), \(fault as Any): \(result)")
        }
      }
      #expect(nodes.count { $0.fault != nil } == Self.faultyCount)
    }
  }
}
