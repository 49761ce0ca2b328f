import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct OperatorCallTests {
  @Test func requestBodiesMatchTheMesosOperatorAPI() {
    #expect(
      OperatorCall.drain(agent: "a-S1").body
        == #"{"drain_agent":{"agent_id":{"value":"a-S1"}},"type":"DRAIN_AGENT"}"#)
    #expect(
      OperatorCall.reactivate(agent: "a-S1").body
        == #"{"reactivate_agent":{"agent_id":{"value":"a-S1"}},"type":"REACTIVATE_AGENT"}"#)
    #expect(
      OperatorCall.markGone(agent: "a-S1").body
        == #"{"mark_agent_gone":{"agent_id":{"value":"a-S1"}},"type":"MARK_AGENT_GONE"}"#)
  }

  @Test(arguments: [
    (200, "", nil), (202, "", nil), (404, "Agent 'a' not found", ForgeError.Disposition.retry),
    (503, "Master has not finished recovery", .retry), (400, "Unknown agent", .retry),
    (400, "Agent is not deactivated", .retry),
    (400, "Agent a is not capable of draining", .final),
    (400, "Agent a is part of a maintenance schedule under Machine m", .final),
  ])
  func mesosOperatorAPIResponseIsClassifiedAsSuccessRetryableOrFatalByStatusAndBody(
    _ code: Int, _ body: String, _ disposition: ForgeError.Disposition?
  ) {
    let text = OperatorCall.text(HTTPResult(http: code, url: "u", text: body))
    let result = CommandResult(status: .exited(0), standardOutput: text)
    do throws(ForgeError) {
      _ = try OperatorCallRequest(.drain(agent: "a"), at: Samples.address("10.1.1.49"))
        .report(of: result, on: Samples.name("lxzk01"))
      #expect(disposition == nil)
    } catch {
      #expect(error.disposition == disposition && error.observed.hasSuffix(body))
    }
  }

  @Test func wipeClosesAnAgentByTheMeansThatItsDCOSHas() throws {
    var spec = Samples.spec
    for (version, expected) in [
      (DCOSVersion(1, 11, 13), ["markGone"]),
      (DCOSVersion(1, 13, 9), ["update", "update", "markGone"]),
      (DCOSVersion(2, 0, 0), ["deactivate", "drain", "markGone"]),
    ] {
      spec.dcos.version = version
      let bench = try Bench.installed(spec)
      let calls = Locked<[String]>([])
      bench.cluster.observe { event, _ in
        if case .taskStarted(_, let made as OperatorCallRequest) = event.kind {
          calls.withLock { $0.append(String("\(made.call)".prefix { $0 != "(" })) }
        }
        return nil
      }
      #expect(try bench.wipe(["lxb001"]).status == .success)
      #expect(calls.withLock(\.self) == expected)
    }
  }
}
