package import DCOSForgeCore
import ForgeModel
import ForgeNodeProtocol

/// The file that `recover-installer` wrote as a JSON value, schema 1.
package struct InstallerRecord: Encodable, Sendable {
  var schema = 1
  var cluster: String
  var path: String
  var bytes: Int64
  var sha256: String
  var version: String
  var commit: String
  var node: String
  var comparedWith: String?
  var packages: [String]
  /// The files that differ between the two nodes or were changed on both, as `PACKAGE/PATH`.
  var changed: [String]
  /// The files that the node has written for itself.
  var leftOut: [String]

  package init(cluster: String, _ outcome: RecoverInstaller.Outcome) {
    self.cluster = cluster
    path = outcome.path
    bytes = outcome.size.bytes
    sha256 = "\(outcome.sum)"
    version = "\(outcome.build.version)"
    commit = outcome.build.commit
    node = "\(outcome.source)"
    comparedWith = outcome.comparedWith?.description
    packages = outcome.packages.map(\.id.description)
    changed = outcome.packages.flatMap { $0.suspect + $0.changedElsewhere }
    leftOut = outcome.packages.flatMap(\.leftOut)
  }
}
