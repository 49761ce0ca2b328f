package import ForgeModel
import ForgeSupport

extension ClusterSpec {
  package var summary: String {
    let roles = NodeRole.allCases.compactMap { role in
      let count = nodes(role).count
      return count == 0 ? nil : "\(count) \(role.rawValue)"
    }
    return "\(name) with \(nodes.count) nodes: \(roles.joined(separator: ", "))"
  }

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
