package import ForgeModel

/// An idempotent operation that runs on a node in one SSH exchange.
///
/// A real node runs ``script``, while a simulated node acts on the task itself, and both print the
/// same records.
package protocol NodeTask<Report>: Sendable {
  associatedtype Report: Sendable

  /// The name of the task's file in `Scripts/tasks`, without `.sh`.
  static var name: String { get }
  /// The task's work in an error message, as in "reading the clock failed".
  var action: String { get }
  var variables: ScriptVariables { get }
  /// The number of bytes on both streams together beyond which the task is terminated.
  var outputLimit: Int { get }
  /// The text to send to the node. Except for a ``ShellRequest``, it runs in bash, as root and with
  /// empty standard input.
  var script: String { get }

  /// Parses what the node has printed, which is untrusted.
  func report(of result: CommandResult, on node: NodeName) throws(ForgeError) -> Report
}

/// A report that needs nothing but the node's complete output.
package protocol TaskReport: Sendable {
  init(_ report: NodeReport, on node: NodeName) throws(ForgeError)
}

/// A report that the script prints as one record.
package protocol SingleRecordReport: TaskReport, Codable {
  static var kind: String { get }
}

extension NodeTask {
  package var variables: ScriptVariables { [:] }
  package var outputLimit: Int { NodeReport.smallLimit }
  package var script: String { variables.text + NodeScript.body(of: Self.name) }

  /// Returns the records, or throws unless the script has run to its end.
  func records(in result: CommandResult, on node: NodeName) throws(ForgeError) -> NodeReport {
    try NodeReport(result, of: action, on: node.description)
  }
}

extension NodeTask where Report: TaskReport {
  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError) -> Report {
    try Report(records(in: result, on: node), on: node)
  }
}

extension NodeTask where Report == Void {
  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError) {
    _ = try records(in: result, on: node)
  }
}

extension SingleRecordReport {
  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    self = try report.record(Self.kind)
  }

  package var line: String { NodeReport.line(Self.kind, self) }
  package var output: String { line + NodeReport.end }
}
