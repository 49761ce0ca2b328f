package import ForgeModel
internal import FoundationEssentials

/// A call of the Mesos master's operator API that changes something.
///
/// Source: Apache Mesos `docs/operator-http-api.md` (`MARK_AGENT_GONE` since 1.5, DC/OS 1.11;
/// `DRAIN_AGENT` and `REACTIVATE_AGENT` since 1.9, DC/OS 2.0).
package enum OperatorCall: Hashable, Sendable {
  /// Ends the agent's tasks, each with its grace period.
  ///
  /// The master then gives it no tasks until it is reactivated.
  case drain(agent: String)
  /// Forgets the agent for good; one that is connected ends its tasks at once.
  case markGone(agent: String)
  /// Lets an agent that was drained have tasks again.
  case reactivate(agent: String)
  /// Changes a quota, a weight or the maintenance schedule; ``MesosSettings`` makes the body.
  case update(body: String)

  /// The kind of the record that the answer becomes.
  private static let record = "operator"

  /// The agent's id; empty if the call is about none.
  package var agent: String {
    switch self {
    case .drain(let agent), .markGone(let agent), .reactivate(let agent): agent
    case .update: ""
    }
  }

  private struct Body: Encodable {
    struct Identity: Encodable { var value: String }
    struct Target: Encodable { var agentId: Identity }
    var type: String
    var drainAgent: Target?
    var markAgentGone: Target?
    var reactivateAgent: Target?
  }

  /// What is posted.
  var body: String {
    let identity = Body.Identity(value: agent)
    let body: Body
    switch self {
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

  /// The script that posts the call to a master, which sends on to the one that leads.
  func script(at address: IPv4Address) -> NodeScript {
    .requests(
      [(Self.record, "http://\(address):5050/master/api/v1", body)], PackageResources.call_mesos_sh)
  }

  /// The output of a script that got this answer.
  package static func text(_ answer: HTTPReading) -> String {
    NodeReport.line(record, answer) + NodeReport.end
  }

  /// What Mesos rejects a call with when the agent's state has changed since it was listed.
  private static let outdated = [
    "Unknown agent", "Agent is not deactivated", "Agent is still in the DRAINING state",
  ]

  /// Throws unless the master accepted the call: category `refused` when it never will, else
  /// `step`.
  ///
  /// Returns false if the agent to mark gone is not in the registry.
  @discardableResult
  package func check(_ result: CommandResult, on node: NodeName) throws(ForgeError) -> Bool {
    let action = "calling the Mesos master"
    let report = try NodeReport(result, of: action, on: node.description)
    let answer: HTTPReading = try report.record(Self.record, of: action, on: node.description)
    guard !answer.isGood else { return true }
    if case .markGone = self, answer.text.hasPrefix("Agent '") {
      if answer.http == 404 { return false }
      // Of an unreachable agent that is gone, old leaders say this until they restart (MESOS-9545).
      if answer.text.contains("is already being transitioned to gone") { return true }
    }
    let isFinal = answer.http == 400 && !Self.outdated.contains(where: answer.text.hasPrefix)
    throw ForgeError(
      isFinal ? .refused : .step, "the Mesos master rejected the call", on: node.description,
      observed: answer.observation + " " + ReportText.tail(answer.text, lines: 1),
      next: [isFinal ? .external(.fixNode, "fix what Mesos reports") : .retry()],
      disposition: isFinal ? .final : .retry)
  }
}
