import Testing

@testable import ForgeDCOS
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct ExecuteTests {
  private typealias Outcome = Result<CommandResult.Status, ForgeError>

  private static func failed(_ category: ForgeError.Category) -> Outcome {
    .failure(ForgeError(category, "x"))
  }

  @Test func execExitsWithTheStatusOfTheMostSevereFailureAmongTheNodes() {
    func status(_ results: Outcome...) -> ForgeModel.ExitStatus {
      Execute.exitStatus(of: results)
    }
    #expect(status(.success(.exited(0)), .success(.exited(0))) == .success)
    #expect(status(.success(.exited(0)), .success(.exited(3))) == .step)
    #expect(status(.success(.signalled("KILL"))) == .step)
    #expect(status(.success(.exited(3)), Self.failed(.timeout)) == .timeout)
    #expect(status(Self.failed(.timeout), Self.failed(.unreachable)) == .unreachable)
    #expect(status(Self.failed(.unreachable), Self.failed(.interrupted)) == .interrupted)
    #expect(status(Self.failed(.configuration)) == .configuration)
  }

  /// Runs `command` on three simulated agents, after powering off the node `off`.
  private func run(
    _ command: String, atOnce: Int = .max, off: String? = nil
  ) throws -> (lines: [String], results: [Outcome], took: Duration) {
    let cluster = try SimulatedCluster.installed(until: .machines)
    if let off { cluster.powerOff(Samples.name(off)) }
    let lines = Locked<[String]>([])
    let outcome = try Simulation.run(on: cluster) { cluster in
      await Execute(
        Samples.spec, keys: Samples.wanted().keys, context: cluster.context(),
        atOnce: atOnce
      ).stream(command, on: Samples.spec.nodes(.agent), timeout: .seconds(60)) { line in
        let text =
          "\(line.node)\(line.isError ? "!" : ":") "
          + String(decoding: line.bytes.dropLast(), as: UTF8.self)
        lines.withLock { $0.append(text) }
      }
    }
    return (lines.withLock { $0.sorted() }, outcome.value, outcome.elapsed)
  }

  @Test func everyOutputLineIsLabeledWithItsNode() throws {
    let (lines, results, _) = try run("echo hello")
    #expect(lines == ["lxb001: hello", "lxb002: hello", "lxb003: hello"])
    #expect(Execute.exitStatus(of: results) == .success)
    let unknown = try run("no-such")
    #expect(unknown.lines.allSatisfy { $0.hasSuffix("! no-such: command not found") })
    #expect(Execute.exitStatus(of: unknown.results) == .step)
  }

  @Test func poweredOffNodeFailsWithoutAffectingTheOthers() throws {
    let (lines, results, _) = try run("echo x", off: "lxb002")
    #expect(lines == ["lxb001: x", "lxb003: x"])
    guard case .failure(let error) = results[1] else { throw error("it answered") }
    #expect(error.category == .unreachable && error.subject == "lxb002")
  }

  private func error(_ text: String) -> ForgeError { ForgeError(.internalFault, text) }

  @Test func concurrencyLimitBoundsHowManyNodesRunTheCommand() throws {
    #expect(try run("sleep 20").took < .seconds(30))
    #expect(try run("sleep 20", atOnce: 2).took > .seconds(40))
    #expect(try run("sleep 20", atOnce: 1).took > .seconds(60))
    #expect(try run("sleep 20", atOnce: 1).results.count == 3)
  }

  @Test func jsonOutputDistinguishesExitCodeSignalAndUnreachableNode() throws {
    let nodes = Samples.spec.nodes(.agent)
    let record = ExecRecord(
      "c", nodes,
      [
        .success(CommandResult(status: .exited(3), standardOutput: "a\n", standardError: "b\n")),
        .success(CommandResult(status: .signalled("KILL"))),
        .failure(ForgeError(.unreachable, "is away", on: "lxb003")),
      ])
    #expect(record.nodes.map(\.outcome) == ["exited", "signalled", "unreachable"])
    #expect(record.nodes.map(\.status) == [3, nil, nil])
    #expect(record.nodes[0].output == "a\n" && record.nodes[0].errorOutput == "b\n")
    #expect(record.nodes[1].signal == "KILL" && record.nodes[2].fault == "lxb003: is away")
    #expect(try record.prettyJSON().contains(#""schema" : 1"#))
  }
}
