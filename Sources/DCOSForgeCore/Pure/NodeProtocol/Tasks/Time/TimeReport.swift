package import ForgeModel

package struct TimeRequest: NodeTask {
  package typealias Report = TimeReport
  package static let name = "configure-time"
  package var action: String { "configuring the clock" }

  package let settings: TimeSettings

  package init(_ settings: TimeSettings) { self.settings = settings }

  package var variables: ScriptVariables { settings.variables }
}

extension TimeSettings {
  var variables: ScriptVariables {
    [
      "time_servers": servers, "time_serves_to": clientNetwork?.description,
      "time_mask": clientNetwork?.mask.description,
    ]
  }
}

package struct TimeReport: Hashable, TaskReport {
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

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    let record: Record = try report.record(Record.kind)
    changed = record.state == .fixed
  }

  package static func text(_ record: Record) -> String {
    NodeReport.line(Record.kind, record) + NodeReport.end
  }
}
