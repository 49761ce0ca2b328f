package import ForgeModel
internal import FoundationEssentials

/// A call to the Mesos master's operator API that changes the cluster. See
/// `docs/operator-http-api.md` of Apache Mesos. `MARK_AGENT_GONE` requires Mesos 1.5 (DC/OS 1.11),
/// and the other calls about an agent require Mesos 1.9 (DC/OS 2.0).
package enum OperatorCall: Hashable, Sendable {
  /// The end of the agent's offers until it is reactivated. Its tasks keep running.
  case deactivate(agent: String)
  /// A drain, which kills the agent's tasks, honoring their grace periods. The agent then gets no
  /// new tasks until it is reactivated.
  case drain(agent: String)
  /// The agent's permanent removal. A connected agent kills its tasks immediately.
  case markGone(agent: String)
  case reactivate(agent: String)
  /// A change of a quota, a weight or the maintenance schedule, built by ``MesosSettings``.
  case update(body: String)

  fileprivate static let record = "operator"

  package var agent: String {
    switch self {
    case .deactivate(let agent), .drain(let agent), .markGone(let agent), .reactivate(let agent):
      agent
    case .update: ""
    }
  }

  private struct Body: Encodable {
    struct Identity: Encodable { var value: String }
    struct Target: Encodable { var agentId: Identity }
    var type: String
    var deactivateAgent: Target?
    var drainAgent: Target?
    var markAgentGone: Target?
    var reactivateAgent: Target?
  }

  var body: String {
    let identity = Body.Identity(value: agent)
    let body: Body
    switch self {
    case .deactivate:
      body = Body(type: "DEACTIVATE_AGENT", deactivateAgent: .init(agentId: identity))
    case .drain: body = Body(type: "DRAIN_AGENT", drainAgent: .init(agentId: identity))
    case .markGone: body = Body(type: "MARK_AGENT_GONE", markAgentGone: .init(agentId: identity))
    case .reactivate:
      body = Body(type: "REACTIVATE_AGENT", reactivateAgent: .init(agentId: identity))
    case .update(let body): return body
    }
    let encoder = JSONEncoder()
    encoder.keyEncodingStrategy = .convertToSnakeCase
    encoder.outputFormatting = .sortedKeys
    return (try? encoder.encode(body)).map { String(decoding: $0, as: UTF8.self) } ?? ""
  }

  package static func text(_ answer: HTTPResult) -> String {
    NodeReport.line(record, answer) + NodeReport.end
  }

  /// The messages with which Mesos rejects a call if the agent changed since it was listed.
  private static let staleStateMessages = [
    "Unknown agent", "Agent is not deactivated", "Agent is still in the DRAINING state",
  ]

  /// Throws unless the master accepted the call; the error is `refused` if a retry cannot succeed.
  /// Returns false if the agent to be marked gone is not in the registry.
  fileprivate func check(_ report: NodeReport, on node: NodeName) throws(ForgeError) -> Bool {
    let answer: HTTPResult = try report.record(Self.record)
    guard !answer.isGood else { return true }
    if case .markGone = self, answer.text.hasPrefix("Agent '") {
      if answer.http == 404 { return false }
      // For an unreachable agent that is already marked gone, old Mesos leaders return this error
      // until they restart (MESOS-9545).
      if answer.text.contains("is already being transitioned to gone") { return true }
    }
    let isFinal =
      answer.http == 400 && !Self.staleStateMessages.contains(where: answer.text.hasPrefix)
    throw ForgeError(
      isFinal ? .refused : .step, "the Mesos master rejected the call", on: node.description,
      observed: answer.observation + " " + ReportText.tail(answer.text, lines: 1),
      next: [isFinal ? .external(.fixNode, "fix what Mesos reports") : .retry()],
      disposition: isFinal ? .final : .retry)
  }
}

/// The posting of a call to a master, which redirects it to the leader.
package struct OperatorCallRequest: NodeTask {
  package static let name = "call-mesos"
  package var action: String { "calling the Mesos master" }

  package let call: OperatorCall
  package let address: IPv4Address

  package init(_ call: OperatorCall, at address: IPv4Address) {
    self.call = call
    self.address = address
  }

  package var variables: ScriptVariables {
    [
      "names": [OperatorCall.record], "urls": ["http://\(address):5050/master/api/v1"],
      "bodies": [call.body],
    ]
  }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError) -> Bool {
    try call.check(records(in: result, on: node), on: node)
  }
}
