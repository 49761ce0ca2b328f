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
  /// These are the variables for `time.sh`, the script that configures a node's time service.
  var variables: [(name: String, value: NodeScript.Value)] {
    [
      ("time_servers", .list(servers)),
      ("time_serves_to", .text(clientNetwork?.description ?? "")),
      ("time_mask", .text(clientNetwork?.mask.description ?? "")),
    ]
  }
}

/// The result of configuring a node's time service.
package struct TimeReport: Hashable, Sendable {
  /// The `time` JSON record that a node prints after configuring its time service.
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "time"

    /// This is `satisfied` if the node's time service was already configured correctly, and `fixed`
    /// if it had to be changed.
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

  /// Returns what the script that configures a node's time service would print to report `record`.
  package static func text(_ record: Record) -> String {
    NodeReport.line(Record.kind, record) + NodeReport.end
  }
}
