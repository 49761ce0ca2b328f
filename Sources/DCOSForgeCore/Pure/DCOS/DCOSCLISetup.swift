package import ForgeModel

/// Builds the `dcos cluster setup` command that connects the DC/OS CLI to a cluster.
package struct DCOSCLISetup: Hashable, Sendable {
  private let dashboard: String
  private let requiresLogin: Bool
  private let options: [String]

  /// `dashboard` is the URL of the DC/OS dashboard, and `options` are extra arguments for `dcos
  /// cluster setup`.
  package init(dashboard: String, requiresLogin: Bool, options: [String]) {
    self.dashboard = dashboard
    self.requiresLogin = requiresLogin
    self.options = options
  }

  /// Returns the command and its arguments. If a login is required, the command uses HTTPS, because
  /// the login token must not cross the network unencrypted, and it accepts Admin Router's
  /// self-signed certificate. The options are valid since dcos-cli 0.5, which shipped with DC/OS
  /// 1.10.
  package var words: [String] {
    let place = dashboard.hasSuffix("/") ? String(dashboard.dropLast()) : dashboard
    let url =
      requiresLogin ? place.replacing("http://", with: "https://", maxReplacements: 1) : place
    return ["dcos", "cluster", "setup", url] + (requiresLogin ? ["--insecure"] : []) + options
  }

  /// Returns the warnings to show to the operator before `dcos cluster setup` runs.
  package var notes: [String] {
    requiresLogin
      ? [
        "the cluster requires a login; open-source DC/OS 1.11 and 1.12 use a login service "
          + "that may no longer exist (oauth_enabled: 'false' in genconf/cluster.yaml turns "
          + "authentication off, so anyone who can reach a master can run tasks)"
      ] : []
  }

  /// Returns the error to report when the `dcos` program is not in PATH.
  package static func missing(_ version: DCOSVersion) -> ForgeError {
    ForgeError(
      .configuration, "the dcos CLI was not found in PATH",
      next: [
        .external(
          .provideFile,
          "download it from https://downloads.dcos.io/binaries/cli/linux/x86-64/"
            + "dcos-\(version.major).\(version.minor)/dcos (the host is probably gone), or build "
            + "https://github.com/dcos/dcos-cli (Go 1.12 or newer, `make`), then retry; "
            + "\(dcosforge: "nodes") and \(dcosforge: "services") show the same information "
            + "without it"
        )
      ])
  }
}
