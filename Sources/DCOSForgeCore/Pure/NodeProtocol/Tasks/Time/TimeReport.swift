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
  /// `time.sh` reads these variables.
  var variables: [(name: String, value: NodeScript.Value)] {
    [
      ("time_servers", .list(servers)),
      ("time_serves_to", .text(clientNetwork?.description ?? "")),
      ("time_mask", .text(clientNetwork?.mask.description ?? "")),
    ]
  }
}

/// The result of ``NodeTask/configureTime(_:)``.
package struct TimeReport: Hashable, Sendable {
  /// The script's `time` record.
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "time"

    /// The state is `satisfied` or `fixed`.
    package var state: PrerequisiteRecord.State
    /// This is the systemd unit of the time service.
    package var unit: String?
    /// This is the configuration file that lists the time servers.
    package var detail: String?

    package init(state: PrerequisiteRecord.State, unit: String, detail: String) {
      self.state = state
      self.unit = unit
      self.detail = detail
    }
  }

  package var changed: Bool

  /// Throws a `step` error if the script failed or its output is truncated.
  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "configuring the clock"
    let name = node.description
    let record: Record = try NodeReport(result, of: action, on: name)
      .record(Record.kind, of: action, on: name)
    changed = record.state == .fixed
  }

  /// Returns the output that the node script would print for this record.
  package static func text(_ record: Record) -> String {
    NodeReport.line(Record.kind, record) + NodeReport.end
  }
}
