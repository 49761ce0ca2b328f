import ForgeModel
import ForgeNodeProtocol
package import ForgeWorkflows

/// The JSON output of `recover-installer`.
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
  /// The files (`PACKAGE/PATH`) that differ on `node` and `comparedWith` or were modified on both.
  var changed: [String]
  /// The package files that were left out, because the node had generated them for itself.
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
