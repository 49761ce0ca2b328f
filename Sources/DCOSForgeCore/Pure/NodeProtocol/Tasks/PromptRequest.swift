package import ForgeDCOS
package import ForgeModel
import ForgeSupport

/// A watch of DC/OS's start-up, which prints a ``PromptRecord`` for each prompt that it sends.
package struct PromptRequest: Hashable, Sendable {
  package var prompts: [StartupPrompt]
  package var masters: [IPv4Address]

  /// The time after which the task ends if no prompt has become due. It bounds how long a node goes
  /// on watching after dcosforge was killed.
  package static let duration = Duration.seconds(10)

  package init(_ prompts: [StartupPrompt], masters: [IPv4Address]) {
    self.prompts = prompts
    self.masters = masters
  }
}

extension PromptRequest: NodeTask {
  package static let name = "prompt"
  package var action: String { "the watch" }

  package var variables: ScriptVariables {
    let rows = prompts.map {
      ([$0.action.rawValue, $0.unit] + $0.conditions.map(\.call)).joined(separator: " ")
    }
    return ["prompts": rows, "masters": masters, "limit": Self.duration.wholeSeconds]
  }

  /// Reads the records even if the script failed later, because those prompts were sent.
  package func report(of result: CommandResult, on node: NodeName) -> [PromptRecord] {
    NodeReport(reading: result.standardOutput).records(PromptRecord.kind)
  }
}

/// A prompt that a node has sent.
package struct PromptRecord: Codable, Hashable, Sendable {
  fileprivate static let kind = "prompt"

  package var action: String
  package var unit: String
  /// Why the program did not accept the prompt, or empty if it did.
  private var error: String

  package var reason: String { ReportText.oneLine(error).shortened(to: 300) }

  package init(_ prompt: StartupPrompt, error: String = "") {
    action = prompt.action.rawValue
    unit = prompt.unit
    self.error = error
  }

  package func describes(_ prompt: StartupPrompt) -> Bool {
    action == prompt.action.rawValue && unit == prompt.unit
  }

  package static func text(_ records: [PromptRecord]) -> String {
    records.map { NodeReport.line(kind, $0) }.joined() + NodeReport.end
  }
}

extension StartupPrompt.Condition {
  /// The function of `startup.sh` that verifies the condition, with its argument after a `=`.
  fileprivate var call: String {
    switch self {
    case .runs(let unit): "is_active=\(unit)"
    case .listens(let port): "listens=\(port)"
    case .masterListens(let port): "master_listens=\(port.rawValue)"
    case .socketExists(let path): "is_socket=\(path)"
    case .clockIsSynchronized: "clock_is_synchronized"
    case .zooKeeperIsDown: "zookeeper_is_down"
    case .zooKeeperServes: "zookeeper_serves=127.0.0.1"
    case .ensembleIsStatic: "ensemble_is_static"
    case .exhibitorIsLatent: "exhibitor_is_latent"
    case .hasDataOrPeersServe: "has_data_or_peers_serve"
    case .exhibitorReports(let serving): "exhibitor_reports=\(serving)"
    case .forwarderAnswers: "forwarder_answers"
    case .resolvConfBypassesForwarder: "bypasses_forwarder"
    case .resolves(let name): "resolves=\(name)"
    case .marathonLacksName: "marathon_lacks_name"
    case .noTaskRuns: "no_task_runs"
    }
  }
}
