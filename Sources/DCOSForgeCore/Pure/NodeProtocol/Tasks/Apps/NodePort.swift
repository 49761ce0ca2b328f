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

/// The result of ``NodeTask/probePorts(_:)``.
package struct PortsReport: Hashable, Sendable {
  private struct Record: Codable { var open: String }

  package let open: Set<NodePort>

  package init(open: Set<NodePort>) { self.open = open }

  package init(_ result: CommandResult, asked: [NodePort], on node: NodeName) throws(ForgeError) {
    let action = "probing ports"
    let record: Record = try NodeReport(result, of: action, on: "\(node)")
      .record("ports", of: action, on: "\(node)")
    let words = Set(record.open.split(separator: " "))
    open = Set(asked.filter { words.contains($0.description[...]) })
  }

  package var text: String {
    let words = open.map(\.description).sorted().joined(separator: " ")
    return NodeReport.line("ports", Record(open: words)) + NodeReport.end
  }
}

extension NodeScript {
  static func probePorts(_ ports: [NodePort]) -> NodeScript {
    NodeScript(
      [("targets", .list(ports.map(\.description)))],
      files: [
        PackageResources.capture_sh, PackageResources.background_sh, PackageResources.sockets_sh,
        PackageResources.probe_ports_sh,
      ])
  }
}
