import ForgeDCOS
import ForgeSupport
import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of the commands that read journals while one node floods its output or hangs.
@Suite(.limited(.cpu)) struct HostileJournalTests {
  private static let spec = Samples.spec
  private static let keys = Samples.wanted().keys
  private static let agents = Array(spec.nodes(.agent).prefix(2))
  private static let flood = String(repeating: "\n", count: ReportText.lineLimit + 1)
  private static let tooMany = "sent more than \(ReportText.lineLimit) lines"

  /// A shell whose first agent prints `text`, or hangs if it is nil, for the tasks in `answers`.
  private struct Shell: RemoteShell {
    let cluster: SimulatedCluster
    let text: String?
    let answers: @Sendable (any NodeTask) -> Bool

    func connect(
      to endpoint: NodeEndpoint, timeout: Duration
    ) async throws(ForgeError) -> any NodeConnection {
      let base = try await cluster.shell.connect(to: endpoint, timeout: timeout)
      return endpoint.node == agents[0].name ? Connection(shell: self, base: base) : base
    }
  }

  private final class Connection: NodeConnection {
    let shell: Shell
    let base: any NodeConnection

    init(shell: Shell, base: any NodeConnection) {
      self.shell = shell
      self.base = base
    }

    private func answer(within timeout: Duration) async throws(ForgeError) -> String {
      try? await shell.cluster.clock.sleep(for: shell.text == nil ? timeout : .seconds(1))
      guard let text = shell.text else { throw ForgeError(.timeout, "hung") }
      return text
    }

    func run(
      _ task: any NodeTask, timeout: Duration, output: (@Sendable (OutputChunk) -> Void)?
    ) async throws(ForgeError) -> CommandResult {
      guard shell.answers(task) else {
        return try await base.run(task, timeout: timeout, output: output)
      }
      return CommandResult(status: .exited(0), standardOutput: try await answer(within: timeout))
    }

    func stream(
      _ task: any NodeTask, input: CommandInput?, timeout: Duration,
      output: @escaping @Sendable (OutputChunk) async throws(ForgeError) -> Void
    ) async throws(ForgeError) -> CommandResult.Status {
      guard shell.answers(task) else {
        return try await base.stream(task, input: input, timeout: timeout, output: output)
      }
      try await output(.standardOutput(Array(try await answer(within: timeout).utf8)))
      return .exited(0)
    }

    func upload(
      _ content: ByteSource, to path: String, mode: UInt16, timeout: Duration,
      progress: (@Sendable (Int64) -> Void)?
    ) async throws(ForgeError) { throw ForgeError(.internalFault, "unexpected upload") }

    func download(
      _ path: String, timeout: Duration,
      receive: @escaping @Sendable (RemoteFile, [UInt8]) throws(ForgeError) -> Void
    ) async throws(ForgeError) -> RemoteFile {
      throw ForgeError(.internalFault, "unexpected download")
    }

    func close() async { await base.close() }
  }

  private let cluster: SimulatedCluster

  init() throws { cluster = try LogsTests.cluster(61) }

  private func run<Value: Sendable>(
    printing text: String?,
    for answers: @escaping @Sendable (any NodeTask) -> Bool = { $0 is LogRequest },
    _ body: @escaping @Sendable (ForgeContext) async throws -> Value
  ) throws -> Simulation.Outcome<Value> {
    try Simulation.run(on: cluster) { cluster in
      var context = cluster.context()
      context.shell = Shell(cluster: cluster, text: text, answers: answers)
      return try await body(context)
    }
  }

  @Test func diagnoseFindsTheCauseAndReportsAnOversizedJournal() throws {
    cluster.plant(.componentFails(Self.agents[0].name, .docker))
    let diagnosis = try run(printing: Self.flood) {
      await Diagnose(Self.spec, keys: Self.keys, context: $0, redaction: Redaction()).run()
    }.value
    #expect(diagnosis.fault?.id == "docker-fails")
    #expect(diagnosis.journalError?.summary == Self.tooMany)
  }

  @Test(arguments: [false, true]) func logsReadsTheOtherNodeWhenOneFloodsOrHangs(hangs: Bool) throws
  {
    let outcome = try run(printing: hangs ? nil : Self.flood) {
      try await Logs(Self.spec, keys: Self.keys, context: $0, redaction: Redaction())
        .read(Logs.Query(), on: Self.agents)
    }
    #expect(outcome.value.failures.map(\.summary) == [hangs ? "hung" : Self.tooMany])
    #expect(Set(outcome.value.entries.map(\.node)) == [Self.agents[1].name])
    #expect(outcome.elapsed < .seconds(120))
  }

  @Test func logsFollowReportsOnceThatANodeSentTooManyLines() throws {
    let said = Locked<[String]>([])
    let follows: @Sendable (any NodeTask) -> Bool = { ($0 as? LogRequest)?.follows == true }
    _ = try run(printing: Self.flood, for: follows) { context in
      let logs = Logs(Self.spec, keys: Self.keys, context: context, redaction: Redaction())
      await withTaskGroup(of: Void.self) { group in
        group.addTask {
          try? await logs.follow(
            Logs.Query(), on: Self.agents, show: { _ in },
            say: { text in said.withLock { $0.append(text) } })
        }
        try? await context.clock.sleep(for: .seconds(20))
        group.cancelAll()
      }
    }
    #expect(said.withLock { $0.map { $0.contains(Self.tooMany) } } == [true])
  }

  @Test func diagnosticBundleOmitsOnlyTheNodeThatHangs() throws {
    let collects: @Sendable (any NodeTask) -> Bool = { $0 is EvidenceRequest }
    let outcome = try run(printing: nil, for: collects) {
      await Evidence(Self.spec, keys: Self.keys, context: $0, redaction: Redaction())
        .collect(occasion: "a test", local: [])
    }
    #expect(outcome.value.gaps.map(\.path) == ["nodes/\(Self.agents[0].name)/"])
    #expect(outcome.elapsed < .seconds(60))
  }
}
