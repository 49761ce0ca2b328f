package import ForgeModel

/// The settings that determine which prerequisites a node gets before DC/OS is installed.
package struct Preparation: Hashable, Sendable {
  /// The node's role. The bootstrap node needs only Docker and basic tools such as curl.
  package var role: NodeRole
  /// The DC/OS version. 1.12 also needs net-tools, and those before 1.11.12 the group `nogroup`.
  package var version: DCOSVersion
  package var packages: PackageSpec
  package var proxy: ProxySpec?
  /// Whether DC/OS's services get the proxy's password, which their configuration must not hold.
  package var givesProxyToDCOS = false
  /// Additional CA certificates to trust, concatenated in PEM format.
  package var certificates = ""

  package static let dockerUnit = "docker.service"
  /// The units that read the proxy or the certificates when they start, as in `lib/site.sh`.
  static let siteUnits =
    [dockerUnit]
    + ["mesos-slave", "mesos-slave-public", "cosmos", "oauth", "bouncer", "rexray"].map {
      "dcos-\($0).service"
    }

  package init(role: NodeRole, version: DCOSVersion, packages: PackageSpec) {
    self.role = role
    self.version = version
    self.packages = packages
  }
}
