package import ForgeModel

/// A script of the operator, as one node runs it.
package struct OperatorScript: Hashable, Sendable {
  /// The name of its file.
  package let name: String
  package let content: String
  /// What a node remembers it by: the same content runs once in each phase.
  package let digest: String
  let environment: [String]
  /// Its proxy, certificates and repositories are in place before the script runs.
  let preparation: Preparation
  let isImported: Bool

  package init(
    _ script: ScriptSpec, content: String, on node: NodeSpec, of spec: ClusterSpec,
    preparation: Preparation
  ) {
    name = script.name
    self.content = content
    digest = SHA256Sum(hashing: Array("\(script.phase.rawValue)\0\(content)".utf8)).description
    environment = [
      "DCOSFORGE_CLUSTER=\(spec.name)", "DCOSFORGE_NODE=\(node.name)",
      "DCOSFORGE_ROLE=\(node.role.rawValue)", "DCOSFORGE_ADDRESS=\(node.address)",
    ]
    self.preparation = preparation
    isImported = spec.imported != nil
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

/// What ``NodeTask/runScript(_:)`` printed.
package struct ScriptReport: Hashable, Codable, Sendable {
  private static let kind = "script"

  /// What became of the script.
  package enum State: String, Codable, Sendable {
    /// It had succeeded before.
    case current
    case succeeded
    case failed
  }

  package var state: State
  /// Its exit status; nil when it did not run to an end.
  private var status: InRange<NodeNumbers.ExitStatus>?
  /// The end of what it printed.
  package var output: String

  package init(_ state: State, status: Int? = nil, output: String = "") {
    self.state = state
    self.status = status.map { InRange(wrappedValue: $0) }
    self.output = output
  }

  /// Reads the output; throws category `step` when that is torn.
  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "running a script"
    self = try NodeReport(result, of: action, on: node.description)
      .record(Self.kind, of: action, on: node.description)
  }

  /// The error of a script that failed, with the end of its output.
  package func failure(of script: OperatorScript, on node: NodeName) -> ForgeError? {
    guard state == .failed else { return nil }
    let ending = status.map { "exited with status \($0.wrappedValue)" } ?? "was killed"
    return ForgeError(
      .step, "script \(script.name) \(ending)", on: node.description,
      observed: ReportText.tail(output),
      next: [
        .edit(
          "fix the script and run `dcosforge up` again; full output: `dcosforge exec --node "
            + "\(node) -- cat /var/lib/dcosforge/dcosforge-script.log`")
      ])
  }

  /// The output of a script that prints this report.
  package var text: String { NodeReport.line(Self.kind, self) + NodeReport.end }
}
