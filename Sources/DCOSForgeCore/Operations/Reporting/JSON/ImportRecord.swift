package import DCOSForgeCore
package import ForgeModel

/// Describes what `import` found and which files it wrote, for JSON output.
package struct ImportRecord: Encodable, Sendable {
  struct Node: Encodable, Sendable {
    var name: String
    var role: String
    var address: String
    var attributes: [String]
    /// This is the reason why the node could not be inspected. The field is absent if the node was
    /// reachable.
    var unreachable: String?
  }

  var schema = 1
  var cluster: String
  var version: String
  var variant: String
  var nodes: [Node]
  var files: [String]
  var warnings: [String]
  /// This lists the changes that the import made to existing files, if it updated any.
  var changes: [String]?

  package init(
    _ spec: ClusterSpec, _ found: ImportedCluster, files: [String], changes: [String]? = nil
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
    warnings = ImportText(spec, found).warnings
  }
}
