package import ForgeModel

/// One of the operator's scripts, prepared to run on one node.
package struct OperatorScript: Hashable, Sendable {
  package let name: String
  package let content: String
  /// A digest of the script's phase and content, which a node records so as to run it only once.
  package let digest: String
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
}

extension ClusterSpec {
  func scriptEnvironment(on node: NodeSpec) -> [String] {
    [
      "DCOSFORGE_CLUSTER=\(name)", "DCOSFORGE_NODE=\(node.name)",
      "DCOSFORGE_ROLE=\(node.role.rawValue)", "DCOSFORGE_ADDRESS=\(node.address)",
    ]
  }
}

extension NodeScript {
  static func runScript(_ script: OperatorScript) -> NodeScript {
    NodeScript(
      script.preparation.variables + [
        ("script", .text(script.content)), ("digest", .text(script.digest)),
        ("environment", .list(script.environment)),
        ("is_imported", .text(script.isImported ? "1" : "0")),
      ],
      files: [
        PackageResources.capture_sh, PackageResources.dcos_sh, PackageResources.detached_sh,
        PackageResources.proxy_sh, PackageResources.packages_sh, PackageResources.site_sh,
        PackageResources.fixes_sh, PackageResources.yum_sh, PackageResources.run_script_sh,
      ])
  }
}

package struct ScriptReport: Hashable, Codable, Sendable {
  private static let kind = "script"

  package enum State: String, Codable, Sendable {
    /// The state of a script that had already succeeded on the node, and was not run again.
    case current
    case succeeded
    case failed
  }

  package var state: State
  /// The exit status, or nil if the script did not finish.
  private var status: InRange<NodeNumbers.ExitStatus>?
  /// The end of the script's output.
  package var output: String

  package init(_ state: State, status: Int? = nil, output: String = "") {
    self.state = state
    self.status = status.map { InRange(wrappedValue: $0) }
    self.output = output
  }

  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "running a script"
    self = try NodeReport(result, of: action, on: node.description)
      .record(Self.kind, of: action, on: node.description)
  }

  package func failure(of script: OperatorScript, on node: NodeName) -> ForgeError? {
    failure(
      of: "script \(script.name)", on: node, log: "dcosforge-script.log",
      next: .edit("fix the script and run \(dcosforge: "up") again"))
  }

  /// Returns the error of ``NodeTask/runCommand(_:)`` for the command of this option.
  package func failure(ofOption option: String, on node: NodeName) -> ForgeError? {
    failure(
      of: "the command of \(option)", on: node, log: "dcosforge-command.log",
      next: .retry("fix the cause, then run the command again"))
  }

  private func failure(of what: String, on node: NodeName, log: String, next: Remedy)
    -> ForgeError?
  {
    guard state == .failed else { return nil }
    let ending = status.map { "exited with status \($0.wrappedValue)" } ?? "was killed"
    return ForgeError(
      .step, "\(what) \(ending)", on: node.description, observed: ReportText.tail(output),
      next: [
        next,
        .run(.exec(["cat", "/var/lib/dcosforge/\(log)"], on: node), to: "see its full output"),
      ])
  }

  package var text: String { NodeReport.line(Self.kind, self) + NodeReport.end }
}
