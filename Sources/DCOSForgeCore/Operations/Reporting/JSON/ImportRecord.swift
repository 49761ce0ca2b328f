package import ForgeModel
package import ForgeWorkflows

package struct ImportRecord: Encodable, Sendable {
  struct Node: Encodable, Sendable {
    var name: String
    var role: String
    var address: String
    var attributes: [String]
    /// The reason why the node could not be inspected.
    var unreachable: String?
  }

  var schema = 1
  var cluster: String
  var version: String
  var variant: String
  var nodes: [Node]
  var files: [String]
  var warnings: [String]
  /// The changes to existing files, if the import updated any.
  var changes: [String]?

  package init(
    _ spec: ClusterSpec, _ found: ImportedCluster, files: [String], changes: [String]?,
    warnings: [String]
  ) {
    self.changes = changes
    cluster = spec.name
    version = "\(spec.dcos.version)"
    variant = (spec.imported?.variant ?? .open).rawValue
    nodes = spec.nodes.map {
      Node(
        name: "\($0.name)", role: $0.role.rawValue, address: "\($0.address)",
        attributes: $0.attributes, unreachable: found.unreachable[$0.address]?.description)
    }
    self.files = files
    self.warnings = warnings
  }
}
