package import ForgeModel
import ForgeSupport

extension ClusterSpec {
  /// The cluster in one line: name, number of nodes, how many of each role.
  package var summary: String {
    let roles = NodeRole.allCases.compactMap { role in
      let count = nodes(role).count
      return count == 0 ? nil : "\(count) \(role.rawValue)"
    }
    return "\(name) with \(nodes.count) nodes: \(roles.joined(separator: ", "))"
  }

  /// A table of the nodes as they are wanted, a line each below the header.
  package var nodeTable: [String] {
    var table = Table(header: ["NODE", "ROLE", "ADDRESS", "MAC", "MEMORY", "VCPUS", "DISK"])
    for node in nodes {
      let hardware = [
        "\(node.mac)", "\(node.size.memory)", "\(node.size.vcpus)", "\(node.size.disk)",
      ]
      table.add(
        ["\(node.name)", node.role.rawValue, "\(node.address)"]
          + hardware.map { node.existing == nil ? $0 : "-" })
    }
    return table.lines
  }
}
