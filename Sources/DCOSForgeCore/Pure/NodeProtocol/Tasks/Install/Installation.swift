package import ForgeModel

/// The parameters for installing DC/OS on one node.
package struct Installation: Hashable, Sendable {
  /// DC/OS is installed for this role, which is never `bootstrap`.
  package var role: NodeRole
  package var version: DCOSVersion
  package var bootstrapURL: String
  /// This is the SHA-256 of the served `dcos_install.sh`, as reported by the bootstrap node itself.
  package var installer: SHA256Sum
  /// This text lists the parameters and genconf files from which the bootstrap node generated the
  /// install files. The node stores it so that later configuration changes can be detected.
  package var inputs: String
  /// These are an agent's Mesos attributes, such as `rack:r1`.
  package var attributes: [String]
  /// `region` and `zone` name the node's fault domain in letters, digits and hyphens. Both are
  /// empty if it has none.
  package var region = ""
  package var zone = ""
  /// If false, any DC/OS packages that were unpacked on the node ahead of the installation are
  /// discarded.
  package var usesStagedPackages = true

  package init(
    role: NodeRole, version: DCOSVersion, bootstrapURL: String, installer: SHA256Sum,
    inputs: String,
    attributes: [String] = []
  ) {
    self.role = role
    self.version = version
    self.bootstrapURL = bootstrapURL
    self.installer = installer
    self.inputs = inputs
    self.attributes = attributes
  }
}
