package import DCOSForgeCore
import ForgeModel
import ForgeNodeProtocol

/// Describes the installer file that `recover-installer` wrote, for JSON output.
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
  /// These package files differ between the node that supplied the installer's packages and a
  /// second node that was used for comparison, or were modified on both. Each entry has the form
  /// `PACKAGE/PATH`.
  var changed: [String]
  /// These package files were left out of the rebuilt installer, because the node that supplied the
  /// packages had generated them for itself.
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
