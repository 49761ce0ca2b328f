package import ForgeModel

extension NodeScript {
  static func stagePackages(_ url: String, _ files: ServedFiles) -> NodeScript {
    NodeScript(
      [("url", .text(url)), ("digests", .text(files.listing))],
      files: [
        PackageResources.capture_sh, PackageResources.dcos_sh, PackageResources.served_sh,
        PackageResources.stage_sh, PackageResources.stage_packages_sh,
      ])
  }
}

/// The result of unpacking the DC/OS packages on a node ahead of its installation.
package struct StageReport: Codable, Hashable, Sendable {
  package enum State: String, Codable, Sendable {
    case staged, present
    /// The state when unpacking in advance does not suit the node or installer.
    case skipped
    /// A failure, after which the unpacked files were discarded.
    case failed
  }

  private static let kind = "stage"

  package var state: State
  /// One line with the number of unpacked packages, or the reason why there are none.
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
