package import ForgeModel

/// Marathon's response to a ``KillRequest``. Only a later listing shows whether the replica
/// has ended.
package struct KillReport: Hashable, TaskReport {
  private static let kind = "kill"

  /// The reason why Marathon has not taken the request, if so.
  package let rejection: String?

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    let answer: HTTPResult = try report.record(Self.kind)
    rejection = answer.isGood ? nil : answer.observation
  }

  package static func text(_ answer: HTTPResult) -> String {
    NodeReport.line(kind, answer) + NodeReport.end
  }
}

/// A request to Marathon to kill the replica with this ``Workload/killPath(of:wiping:)``.
package struct KillRequest: NodeTask {
  package typealias Report = KillReport
  package static let name = "kill-replica"
  package var action: String { "killing a task" }

  package let path: String
  package let address: IPv4Address

  package init(path: String, at address: IPv4Address) {
    self.path = path
    self.address = address
  }

  package var variables: ScriptVariables { ["url": "http://\(address):8080\(path)"] }
}
