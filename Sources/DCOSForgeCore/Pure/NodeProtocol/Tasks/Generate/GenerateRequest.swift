package import ForgeModel

/// A request to run `dcos_generate_config.sh`.
package struct GenerateRequest: Hashable, Sendable {
  /// This directory on the bootstrap node contains the installer and `genconf/`.
  package var directory: String
  /// The uploaded installer must have this checksum, which is verified again before the run.
  package var installer: SHA256Sum
  /// This lists every input, such as the version, installer, parameters and ip-detect, as one `NAME
  /// VALUE` line each. It is stored with the result, so that a later run can tell whether the
  /// result is stale and what changed.
  package var inputs: String
  /// These are the current DC/OS versions of the nodes that will be upgraded, and the list is empty
  /// for a new cluster. The bootstrap node continues to serve the files of those versions.
  package var releases: [DCOSVersion] = []
  /// This is the installer's file name in ``directory`` on the bootstrap node.
  package var fileName = "dcos_generate_config.sh"
  /// If this is set, the installer must first reproduce a running node's configuration, unless it
  /// has already done so on this bootstrap node.
  package var proof: Proof?

  /// A test in which an unverified installer must reproduce a running node's configuration ID from
  /// that node's `genconf/`, which is uploaded below ``root`` on the bootstrap node.
  package struct Proof: Hashable, Sendable {
    /// This is the ID of a running node's `dcos-config` package, which the installer must
    /// reproduce.
    package let id: PackageID
    /// This directory below ``root`` holds the custom check programs, or is just `genconf` if there
    /// are none. It must exist, even if it is empty.
    package let directory: String

    package init(id: PackageID, directory: String) {
      self.id = id
      self.directory = directory
    }

    /// The installer is tested against a running node's configuration in this directory, which is
    /// relative to the installer's directory. Each configuration gets its own, so that it cannot
    /// pick up another configuration's files.
    package var root: String { "proof/\(id)" }
  }

  package init(directory: String, installer: SHA256Sum, inputs: String) {
    self.directory = directory
    self.installer = installer
    self.inputs = inputs
  }
}
