package import ForgeModel

/// One of the operator's scripts, prepared to run on one node.
package struct OperatorScript: Hashable, Sendable {
  package let name: String
  package let content: String
  /// A digest of the script's phase and content, which a node records so as to run it only once.
  package let digest: String
  package var attempt = OperatorProgram.Attempt()
  let environment: [String]
  /// The proxy, certificates and repositories to configure before the script runs.
  let preparation: Preparation
  let isImported: Bool

  package init(
    _ script: ScriptSpec, content: String, on node: NodeSpec, of spec: ClusterSpec,
    preparation: Preparation
  ) {
    name = script.name
    self.content = content
    digest = SHA256Sum(hashing: Array("\(script.phase.rawValue)\0\(content)".utf8)).description
    environment = spec.scriptEnvironment(on: node)
    self.preparation = preparation
    isImported = spec.imported != nil
  }

  package var program: OperatorProgram { OperatorProgram(.script, id: digest) }
}

extension ClusterSpec {
  func scriptEnvironment(on node: NodeSpec) -> [String] {
    [
      "DCOSFORGE_CLUSTER=\(name)", "DCOSFORGE_NODE=\(node.name)",
      "DCOSFORGE_ROLE=\(node.role.rawValue)", "DCOSFORGE_ADDRESS=\(node.address)",
    ]
  }
}

extension OperatorScript: NodeTask {
  package typealias Report = ScriptReport
  package static let name = "run-script"
  package var action: String { "running a script" }
  package var outputLimit: Int { NodeReport.largeLimit }

  package var variables: ScriptVariables {
    preparation.variables + program.variables(attempt)
      + ["script": content, "environment": environment, "is_imported": isImported]
  }
}

package struct ScriptReport: Hashable, SingleRecordReport {
  package static let kind = "script"

  package enum State: String, Codable, Sendable {
    /// The state of a script that had already succeeded on the node, and was not run again.
    case current
    case succeeded
    case failed
    case running
    /// The state of a script that was not started, because another of its kind still runs.
    case busy
    /// The state of any script while the node shuts down or reboots.
    case stopping
  }

  package var state: State
  /// The exit status, or nil if the script did not finish.
  private var status: InRange<NodeNumbers.ExitStatus>?
  /// The end of the script's output.
  package var output: String
  /// Whether the node has booted since the script began.
  package var hasBooted: Bool

  package init(_ state: State, status: Int? = nil, output: String = "", hasBooted: Bool = false) {
    self.state = state
    self.hasBooted = hasBooted
    self.status = status.map { InRange(wrappedValue: $0) }
    self.output = output
  }

  package func failure(of script: OperatorScript, on node: NodeName) -> ForgeError? {
    failure(
      of: .script, named: "script \(script.name)", on: node,
      next: .edit("fix the script and run \(dcosforge: "up") again"))
  }

  package func failure(of kind: OperatorProgram.Kind, on node: NodeName) -> ForgeError? {
    failure(
      of: kind, named: kind.name, on: node,
      next: .retry("fix the cause, then run the command again"))
  }

  private func failure(
    of kind: OperatorProgram.Kind, named name: String, on node: NodeName, next: Remedy
  ) -> ForgeError? {
    guard state == .failed else { return nil }
    let ending =
      status.map { "exited with status \($0.wrappedValue)" }
      ?? (hasBooted ? "was cut off by a shutdown, a crash or a forced reboot" : "was killed")
    return ForgeError(
      .step, "\(name) \(ending)", on: node.description, observed: ReportText.tail(output),
      next: [next, kind.readLog(on: node, to: "see its full output")])
  }
}
