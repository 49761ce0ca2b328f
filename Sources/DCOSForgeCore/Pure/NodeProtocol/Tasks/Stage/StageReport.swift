package import ForgeModel

extension NodeScript {
  static func stagePackages(_ url: String) -> NodeScript {
    NodeScript(
      [("url", .text(url))],
      files: [
        PackageResources.capture_sh, PackageResources.dcos_sh, PackageResources.stage_sh,
        PackageResources.stage_packages_sh,
      ])
  }
}

/// What ``NodeTask/stagePackages(url:)`` printed (`stage`).
package struct StageReport: Codable, Hashable, Sendable {
  package enum State: String, Codable, Sendable {
    case staged, present
    /// Staging does not fit this node or installer.
    case skipped
    /// The stage was discarded.
    case failed
  }

  private static let kind = "stage"

  package var state: State
  /// The number of packages, or why there is no stage; one line.
  package var detail: String

  package init(_ state: State, detail: String) {
    self.state = state
    self.detail = detail.split(whereSeparator: \.isNewline).joined(separator: ": ")
  }

  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "staging packages"
    let record: Self = try NodeReport(result, of: action, on: node.description)
      .record(Self.kind, of: action, on: node.description)
    self.init(record.state, detail: ReportText.tail(record.detail, lines: 2))
  }

  package var text: String { NodeReport.line(Self.kind, self) + NodeReport.end }
}
