import ForgeConfiguration
import ForgeDCOS
package import ForgeModel
import ForgeSupport
package import ForgeWorkflows

package struct ImportResult: PrintedResult {
  private let spec: ClusterSpec
  private let cluster: ImportedCluster
  private let files: [String]
  private let changes: [String]?

  package init(_ spec: ClusterSpec, _ cluster: ImportedCluster, files: [String], changes: [String]?)
  {
    (self.spec, self.cluster, self.files, self.changes) = (spec, cluster, files, changes)
  }

  package var record: ImportRecord {
    ImportRecord(spec, cluster, files: files, changes: changes, warnings: warnings)
  }

  package var lines: [String] {
    var table = Table(header: ["NODE", "ROLE", "ADDRESS", "ATTRIBUTES", "SSH"])
    let found = Set(cluster.file.nodes.map(\.address))
    for node in spec.members {
      let error = cluster.unreachable[node.address]
      table.add([
        "\(node.name)", node.role.rawValue, "\(node.address)",
        node.attributes.isEmpty ? "-" : node.attributes.joined(separator: ";"),
        error.map { "unreachable: \($0.observed.isEmpty ? $0.summary : $0.observed)" }
          ?? (found.contains(node.address) ? "ok" : "not listed by the cluster"),
      ])
    }
    return table.lines + ["", "Imported \(spec.summary); DC/OS \(spec.dcos.version)."]
  }

  package var warnings: [String] {
    var warnings = cluster.warnings.map(\.printable)
    if let unsupported = spec.unsupported {
      warnings.insert("\(unsupported.summary): \(unsupported.advice)", at: 0)
    }
    if let first = cluster.unreachable.min(by: { $0.key < $1.key })?.value {
      let advice =
        first.code == .nodeSilent && spec.imported?.login.jumpHost == nil
        ? "for nodes in a private network, import again with --jump HOST --force"
        : [first.summary, first.advice].filter { !$0.isEmpty }.joined(separator: ": ")
      warnings.append("\(cluster.unreachable.count.of("node")) could not be inspected; \(advice)")
    }
    if !spec.isClosed {
      warnings.append(
        "the cluster is open to every machine on its network, unless you filter that yourself; to "
          + "close it, set network.allow and run \(dcosforge: "up")")
    }
    return warnings
  }
}
