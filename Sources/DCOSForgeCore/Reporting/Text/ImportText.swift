package import DCOSForgeCore
import ForgeDCOS
package import ForgeModel
import ForgeSupport

/// What `import` found: the nodes, and what needs the operator's attention.
package struct ImportText: Sendable {
  private let spec: ClusterSpec
  private let cluster: ImportedCluster

  package init(_ spec: ClusterSpec, _ cluster: ImportedCluster) {
    self.spec = spec
    self.cluster = cluster
  }

  package var lines: [String] {
    var table = Table(header: ["NODE", "ROLE", "ADDRESS", "ATTRIBUTES", "SSH"])
    for node in spec.nodes {
      let error = cluster.unreachable[node.name]
      table.add([
        "\(node.name)", node.role.rawValue, "\(node.address)",
        node.attributes.isEmpty ? "-" : node.attributes.joined(separator: ";"),
        error.map { "unreachable: \($0.observed.isEmpty ? $0.summary : $0.observed)" } ?? "ok",
      ])
    }
    return table.lines + ["", "Imported \(spec.summary); DC/OS \(spec.dcos.version)."]
  }

  package var warnings: [String] {
    var warnings = cluster.warnings
    if let unsupported = spec.unsupported {
      warnings.insert("\(unsupported.summary): \(unsupported.advice)", at: 0)
    }
    if !cluster.unreachable.isEmpty {
      warnings.append(
        "\(cluster.unreachable.count.of("node")) could not be inspected; for nodes in a private "
          + "network, import again with --jump HOST --force")
    }
    return warnings
  }
}
