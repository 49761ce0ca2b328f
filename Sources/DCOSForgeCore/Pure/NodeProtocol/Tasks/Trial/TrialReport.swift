package import ForgeModel
import ForgeSupport

/// A master's response to a request that launches, lists or deletes the trial's Marathon apps.
package struct TrialReport: TaskReport {
  package struct App: Decodable, Sendable {
    package var id: String
    package var tasks: [Status]?
    package var lastTaskFailure: Status?
    var labels: [String: String]?

    /// The run that created the app, or nil for a user's app or an ID that is unsafe in a URL.
    package var run: String? {
      let isPlain = VMMetadata.isAgentID(String(id.dropFirst()))
      return isPlain && id.hasPrefix(TrialRequest.prefix) ? labels?[TrialRequest.label] : nil
    }
  }

  package struct Status: Decodable, Equatable, Sendable {
    package var id: String?
    package var state: String?
    var message: String?

    package var text: String {
      let words: [String] = [state ?? "TASK_STAGING", message ?? ""].filter { !$0.isEmpty }
      return ReportText.oneLine(words.joined(separator: ": ")).printable
    }
  }

  private struct List: Decodable { var apps: [App] }
  private struct Note: Codable { var reason: String }

  /// The trial apps of any run, or nil if Marathon did not list them.
  package private(set) var apps: [App]?
  /// The reason why the apps could not be listed.
  package private(set) var reason = "no response from Marathon"
  /// Whether the request was refused, so that retrying would not help.
  package private(set) var isRefused = false
  /// Whether Marathon is still killing this run's trial tasks.
  package private(set) var isDeploying = false

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    isDeploying = !report.records("deploying", as: Note.self).isEmpty
    if let refusal = report.records("refusal", as: Note.self).last {
      reason = ReportText.oneLine(refusal.reason).printable
      isRefused = true
    } else if let reading = report.records("apps", as: HTTPResult.self).last {
      let list = reading.isGood ? ReportText.decode(List.self, from: reading.text) : nil
      apps = list?.apps.filter { $0.run != nil }
      isRefused = (400..<500).contains(reading.http)
      let seen =
        isRefused
        ? "Marathon refused the request: \(reading.observation) \(reading.text.prefix(200))"
        : "Marathon is unavailable: \(reading.observation)"
      reason =
        seen.prefix(300).split(whereSeparator: \.isWhitespace).joined(separator: " ").printable
    }
  }

  package static func text(_ list: HTTPResult?) -> String {
    (list.map { NodeReport.line("apps", $0) } ?? "") + NodeReport.end
  }

  package static func text(refusal: String) -> String {
    NodeReport.line("refusal", Note(reason: refusal)) + NodeReport.end
  }
}

package struct TrialResult: Hashable, Sendable {
  package enum Outcome: String, CaseIterable, Sendable {
    case passed
    case notTested = "not-tested"
    case failed
  }

  package var node: NodeName
  package var outcome: Outcome
  package var reason: String

  package init(_ node: NodeName, _ outcome: Outcome, _ reason: String = "") {
    self.node = node
    self.outcome = outcome
    self.reason = reason
  }

  package var next: [Remedy] {
    [
      .external(
        .fixNode, "fix what \(dcosforge: ["logs", node, "--component", "mesos-agent"]) reports")
    ]
  }
}
