import ForgeDCOS
import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of a healthy cluster whose nodes fail to run the health and quorum scripts.
@Suite(.limited(.cpu)) struct FailedScriptTests {
  private static let spec = Samples.spec
  private static let keys = Samples.wanted().keys
  private static let cause = "python3: command not found"

  private struct Shell: RemoteShell {
    let base: any RemoteShell

    func connect(
      to endpoint: NodeEndpoint, timeout: Duration
    ) async throws(ForgeError) -> any NodeConnection {
      Connection(base: try await base.connect(to: endpoint, timeout: timeout))
    }
  }

  private final class Connection: NodeConnection {
    let base: any NodeConnection

    init(base: any NodeConnection) {
      self.base = base
    }

    func run(
      _ task: any NodeTask, timeout: Duration, output: (@Sendable (OutputChunk) -> Void)?
    ) async throws(ForgeError) -> CommandResult {
      if task is QuorumRequest || task is HealthRequest {
        return CommandResult(status: .exited(69), standardError: cause)
      }
      return try await base.run(task, timeout: timeout, output: output)
    }

    func stream(
      _ task: any NodeTask, input: CommandInput?, timeout: Duration,
      output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
    ) async throws(ForgeError) -> CommandResult.Status {
      try await base.stream(task, input: input, timeout: timeout, output: output)
    }

    func upload(
      _ content: ByteSource, to path: String, mode: UInt16, timeout: Duration,
      progress: (@Sendable (Int64) -> Void)?
    ) async throws(ForgeError) {
      try await base.upload(content, to: path, mode: mode, timeout: timeout, progress: progress)
    }

    func download(
      _ path: String, timeout: Duration,
      receive: @escaping @Sendable (RemoteFile, [UInt8]) throws(ForgeError) -> Void
    ) async throws(ForgeError) -> RemoteFile {
      try await base.download(path, timeout: timeout, receive: receive)
    }

    func close() async { await base.close() }
  }

  private let cluster: SimulatedCluster

  init() throws { cluster = try .installed() }

  private func run<Value: Sendable>(
    _ body: @escaping @Sendable (ForgeContext, NodeConnections) async throws -> Value
  ) throws -> Value {
    try Simulation.run(on: cluster) { cluster in
      var context = cluster.context()
      context.shell = Shell(base: context.shell)
      return try await body(
        context, NodeConnections(Self.spec, keys: Self.keys, shell: context.shell))
    }.value
  }

  @Test func statusIsUnknownAndShowsTheErrorOutputIfTheHealthScriptFailsOnTheNodes() throws {
    let health = try run {
      await HealthReader(gating: Self.spec, context: $0, connections: $1).read()
    }
    #expect(health.zooKeeperSummary == "unknown, no master could be queried")
    #expect(health.nodes.contains { $0[.exhibitor]?.evidence.hasSuffix(Self.cause) == true })
  }

  @Test func backupFailsAndShowsTheErrorOutputOfAScriptThatFailedOnANode() throws {
    let error = try run { _, connections in
      await #expect(throws: ForgeError.self) {
        try await NodeBackup(Self.spec, connections: connections).sources()
      }
    }
    #expect(error?.category == .step && error?.observed == Self.cause)
  }

  @Test func mastersCountAsPossiblyServingAndTheErrorIsShownIfTheQuorumScriptFailsOnThem() throws {
    let masters = Self.spec.nodes(.master)
    let round = try run { await $1.readQuorum(masters) }
    let seen = "reading the quorum failed with status 69: \(Self.cause)"
    #expect(QuorumGuard.mayBeServing(round))
    #expect(QuorumGuard.standings(masters, wiping: [], round)[masters[0].name] == .unproved(seen))
    let reasons = masters.map { QuorumEvaluation.Reason($0.name, "query failed: \(seen)") }
    #expect(QuorumEvaluation(round, masters: masters) == .notYet(reasons))
  }

  @Test func restoreWhoseNodeScriptFailsReportsFailureAndReplacesNoData() throws {
    let backup = BackupArchive(
      path: "backup.tar.gz", file: LocalArtifact(bytes: Array("saved".utf8)),
      clusterID: "simulated", release: "1.11.2")
    let report = try run { context, _ in
      let restore = Restore(Restoration(backup), onto: Self.spec, keys: Self.keys, context: context)
      return try await restore.run()
    }
    #expect(report.status == .step)
    #expect(cluster.state.machines.values.allSatisfy { $0.replacedData.isEmpty })
  }
}
