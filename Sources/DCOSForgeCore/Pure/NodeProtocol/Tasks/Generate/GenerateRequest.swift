package import ForgeModel

/// A run of `dcos_generate_config.sh`.
package struct GenerateRequest: Hashable, Sendable {
  /// The folder on the bootstrap node that holds the installer and `genconf/`.
  package var directory: String
  /// The checksum of the installer as it was uploaded; checked again before the run.
  package var installer: SHA256Sum
  /// All inputs (version, installer, parameters, ip-detect, …), a line each: a name, a blank, a
  /// value.
  ///
  /// Recorded with the result, so that a later run knows whether it is stale, and what changed.
  package var inputs: String
  /// The releases of nodes that will be upgraded to what is generated; empty for a new cluster.
  ///
  /// What they run now stays served.
  package var releases: [DCOSVersion] = []
  /// The installer's name in ``directory``.
  package var fileName = "dcos_generate_config.sh"
  /// What the installer must generate first, unless it has passed a proof on this node.
  package var proof: Proof?

  /// A running node's `genconf/`, which has been uploaded below ``root``.
  package struct Proof: Hashable, Sendable {
    /// The node's package `dcos-config`.
    package let id: PackageID
    /// A directory below ``root`` that must exist, even if it is empty.
    package let directory: String

    package init(id: PackageID, directory: String) {
      self.id = id
      self.directory = directory
    }

    /// A directory in ``directory`` for each configuration, so that none finds files of another.
    package var root: String { "proof/\(id)" }
  }

  package init(directory: String, installer: SHA256Sum, inputs: String) {
    self.directory = directory
    self.installer = installer
    self.inputs = inputs
  }
}
