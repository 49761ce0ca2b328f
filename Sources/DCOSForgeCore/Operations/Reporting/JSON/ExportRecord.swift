import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

package struct ExportRecord: Encodable, Sendable {
  package struct File: Encodable, Sendable {
    /// One of `app`, `pod`, `group` and `job`.
    package var kind: String
    package var id: String
    /// The path relative to the export directory.
    package var path: String
    /// The package's name and version, if Cosmos installed the definition.
    package var packageName: String?
    /// The servers of DC/OS's former vendor that the definition refers to and that are shut down.
    package var goneHosts: [String]
    /// The vendor's servers that the definition refers to and that are probably shut down.
    package var probablyGoneHosts: [String]
  }

  package var schema = 1
  package var cluster: String
  package var directory: String
  package var files: [File]
  /// The reason for each kind of definition that could not be exported.
  package var missing: [String: String] = [:]

  package init(_ spec: ClusterSpec, _ definitions: Definitions, directory: String) {
    cluster = spec.name
    self.directory = directory
    files = definitions.all.map { definition in
      let hosts = definition.vendorHosts
      return File(
        kind: definition.kind.rawValue, id: definition.id, path: definition.path,
        packageName: definition.packageName,
        goneHosts: hosts.filter { $0.isKnownGone }.map(\.rawValue),
        probablyGoneHosts: hosts.filter { !$0.isKnownGone }.map(\.rawValue))
    }
    for (kind, reason) in definitions.failures { missing[kind.rawValue] = reason }
  }
}
