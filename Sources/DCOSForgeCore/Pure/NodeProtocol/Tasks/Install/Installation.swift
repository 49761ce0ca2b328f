package import ForgeModel

package struct Installation: Hashable, Sendable {
  /// The role to install, which is never `bootstrap`.
  package var role: NodeRole
  package var version: DCOSVersion
  package var bootstrapURL: String
  package var files: ServedFiles
  /// The parameters and genconf files from which the install files were generated. The node stores
  /// them so that later changes can be detected.
  package var inputs: String
  /// An agent's Mesos attributes, such as `rack:r1`.
  package var attributes: [String]
  /// The fault domain's region and zone in letters, digits and hyphens, or empty without one.
  package var region = ""
  package var zone = ""
  /// Whether to use the packages that were unpacked ahead of time, rather than discard them.
  package var usesStagedPackages = true

  package init(
    role: NodeRole, version: DCOSVersion, bootstrapURL: String, files: ServedFiles, inputs: String,
    attributes: [String] = []
  ) {
    self.role = role
    self.version = version
    self.bootstrapURL = bootstrapURL
    self.files = files
    self.inputs = inputs
    self.attributes = attributes
  }
}
