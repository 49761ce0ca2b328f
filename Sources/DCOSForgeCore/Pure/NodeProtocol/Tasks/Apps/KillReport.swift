package import ForgeModel

/// Marathon's response to ``NodeTask/killReplica(path:at:)``. Only a later listing shows whether
/// the replica has ended.
package struct KillReport: Hashable, Sendable {
  private static let kind = "kill"

  /// The reason why Marathon has not taken the request, if so.
  package let rejection: String?

  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "killing a task"
    let answer: HTTPResult = try NodeReport(result, of: action, on: "\(node)")
      .record(Self.kind, of: action, on: "\(node)")
    rejection = answer.isGood ? nil : answer.observation
  }

  package static func text(_ answer: HTTPResult) -> String {
    NodeReport.line(kind, answer) + NodeReport.end
  }
}

extension NodeScript {
  static func killReplica(_ path: String, at address: IPv4Address) -> NodeScript {
    NodeScript(
      [("url", .text("http://\(address):8080\(path)"))],
      files: [PackageResources.capture_sh, PackageResources.kill_replica_sh])
  }
}
