package import ForgeModel

extension NodeScript {
  static func configureTime(_ settings: TimeSettings) -> NodeScript {
    NodeScript(
      settings.variables,
      files: [
        PackageResources.survey_sh, PackageResources.time_sh, PackageResources.configure_time_sh,
      ])
  }
}

extension TimeSettings {
  var variables: [(name: String, value: NodeScript.Value)] {
    [
      ("time_servers", .list(servers)),
      ("time_serves_to", .text(clientNetwork?.description ?? "")),
      ("time_mask", .text(clientNetwork?.mask.description ?? "")),
    ]
  }
}

package struct TimeReport: Hashable, Sendable {
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "time"

    /// Either `satisfied` or `fixed`.
    package var state: PrerequisiteRecord.State
    /// The systemd unit of the time service.
    package var unit: String?
    /// The reason why the service was restarted, or else the path of its configuration file.
    package var detail: String?

    package init(state: PrerequisiteRecord.State, unit: String, detail: String) {
      self.state = state
      self.unit = unit
      self.detail = detail
    }
  }

  package var changed: Bool

  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "configuring the clock"
    let name = node.description
    let record: Record = try NodeReport(result, of: action, on: name)
      .record(Record.kind, of: action, on: name)
    changed = record.state == .fixed
  }

  package static func text(_ record: Record) -> String {
    NodeReport.line(Record.kind, record) + NodeReport.end
  }
}
