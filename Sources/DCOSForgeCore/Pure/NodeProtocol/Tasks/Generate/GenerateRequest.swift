package import ForgeModel

/// A detached run of `dcos_generate_config.sh` on the bootstrap node, and the wait for it.
package struct GenerateRequest: Hashable, Sendable {
  /// The directory on the bootstrap node that contains the installer and `genconf/`.
  package var directory: String
  /// The uploaded installer's checksum, which is verified again before the run.
  package var installer: SHA256Sum
  /// Every input, such as the version, installer, parameters and ip-detect, as one `NAME VALUE`
  /// line each. It is stored with the result, so that a later run can tell what changed.
  package var inputs: String
  /// The DC/OS versions to upgrade nodes from, whose files the bootstrap node keeps serving.
  package var releases: [DCOSVersion] = []
  package var fileName = "dcos_generate_config.sh"
  /// A test that the installer must pass first, unless it already has on this bootstrap node.
  package var proof: Proof?

  /// A test in which an unverified installer must reproduce a running node's configuration ID from
  /// that node's `genconf/`, which is uploaded below ``root`` on the bootstrap node.
  package struct Proof: Hashable, Sendable {
    /// The ID of a running node's `dcos-config` package.
    package let id: PackageID
    /// The directory below ``root`` with the custom check programs, or `genconf` if there are none.
    /// It must exist, even if it is empty.
    package let directory: String

    package init(id: PackageID, directory: String) {
      self.id = id
      self.directory = directory
    }

    /// The directory of the test, relative to the installer's. Each configuration gets its own, so
    /// that it cannot pick up another's files.
    package var root: String { "proof/\(id)" }
  }

  package init(directory: String, installer: SHA256Sum, inputs: String) {
    self.directory = directory
    self.installer = installer
    self.inputs = inputs
  }
}

extension GenerateRequest: NodeTask {
  package typealias Report = GenerateReport
  package static let name = "generate"
  package var action: String { "generating DC/OS" }
  package var outputLimit: Int { NodeReport.largeLimit }

  package var variables: ScriptVariables {
    [
      "folder": directory, "installer": fileName, "sha256": installer, "inputs": inputs,
      "proof": proof.map { ["\($0.id)", $0.root, $0.directory] } ?? [String](),
      "releases": releases,
    ]
  }
}
