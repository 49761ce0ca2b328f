package import ForgeModel

/// The settings that determine which prerequisites a node gets before DC/OS is installed.
package struct Preparation: Hashable, Sendable {
  /// The role matters because the bootstrap node needs only Docker and basic tools such as curl.
  package var role: NodeRole
  /// The DC/OS version determines a few prerequisites, such as net-tools for 1.12 and `nogroup`
  /// before 1.11.12.
  package var version: DCOSVersion
  package var packages: PackageSpec
  /// yum and Docker use this proxy.
  package var proxy: ProxySpec?
  /// The nodes trust these additional CA certificates, which are concatenated in PEM format.
  package var certificates = ""

  package init(role: NodeRole, version: DCOSVersion, packages: PackageSpec) {
    self.role = role
    self.version = version
    self.packages = packages
  }
}
