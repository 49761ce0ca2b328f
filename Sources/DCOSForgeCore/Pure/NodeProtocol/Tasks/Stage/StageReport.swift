package import ForgeModel

/// The unpacking of all but the configuration packages next to `/opt/mesosphere`, in advance.
package struct StageRequest: NodeTask {
  package typealias Report = StageReport
  package static let name = "stage-packages"
  package var action: String { "staging packages" }

  package let url: String
  package let files: ServedFiles

  package init(url: String, _ files: ServedFiles) {
    self.url = url
    self.files = files
  }

  package var variables: ScriptVariables { ["url": url, "digests": files.listing] }
}

/// The result of unpacking the DC/OS packages on a node ahead of its installation.
package struct StageReport: Hashable, SingleRecordReport {
  package enum State: String, Codable, Sendable {
    case staged, present
    /// The state when unpacking in advance does not suit the node or installer.
    case skipped
    /// A failure, after which the unpacked files were discarded.
    case failed
  }

  package static let kind = "stage"

  package var state: State
  /// One line with the number of unpacked packages, or the reason why there are none.
  package var detail: String

  package init(_ state: State, detail: String) {
    self.state = state
    self.detail = detail.split(whereSeparator: \.isNewline).joined(separator: ": ")
  }

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    let record: Self = try report.record(Self.kind)
    self.init(record.state, detail: ReportText.tail(record.detail, lines: 2))
  }
}
