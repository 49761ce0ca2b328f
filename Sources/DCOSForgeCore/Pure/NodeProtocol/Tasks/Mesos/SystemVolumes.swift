package import ForgeModel
import ForgeSupport

/// The IDs of the persistent volumes that a node script lists.
package struct SystemVolumes: Hashable, Sendable {
  private struct Record: Codable { var id: String }

  package var ids: [String]

  package init(ids: [String]) { self.ids = ids }

  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let report = try NodeReport(result, of: "listing persistent volumes", on: node.description)
    ids = report.records("volume", as: Record.self).map { $0.id.shortened(to: 255).escaped }
  }

  package var text: String {
    ids.map { NodeReport.line("volume", Record(id: $0)) }.joined() + NodeReport.end
  }
}
