package import ForgeModel

/// A TCP port of a node.
package struct NodePort: Hashable, Sendable, CustomStringConvertible {
  package let address: IPv4Address
  package let port: Int

  package init(_ address: IPv4Address, _ port: Int) {
    self.address = address
    self.port = port
  }

  /// The form that follows `/dev/tcp/` in bash.
  package var description: String { "\(address)/\(port)" }
}

package struct PortsReport: Hashable, Sendable {
  private struct Record: Codable { var open: String }

  package let open: Set<NodePort>

  package init(open: Set<NodePort>) { self.open = open }

  package init(_ report: NodeReport, asked: [NodePort]) throws(ForgeError) {
    let record: Record = try report.record("ports")
    let words = Set(record.open.split(separator: " "))
    open = Set(asked.filter { words.contains($0.description[...]) })
  }

  package var text: String {
    let words = open.map(\.description).sorted().joined(separator: " ")
    return NodeReport.line("ports", Record(open: words)) + NodeReport.end
  }
}

package struct PortsRequest: NodeTask {
  package static let name = "probe-ports"
  package var action: String { "probing ports" }
  package var outputLimit: Int { NodeReport.largeLimit }

  package let ports: [NodePort]

  package init(_ ports: [NodePort]) { self.ports = ports }

  package var variables: ScriptVariables { ["targets": ports.map(\.description)] }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError) -> PortsReport
  {
    try PortsReport(records(in: result, on: node), asked: ports)
  }
}
