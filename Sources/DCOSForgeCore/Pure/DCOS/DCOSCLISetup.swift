package import ForgeModel

/// The `dcos cluster setup` command that connects the DC/OS CLI to a cluster.
package struct DCOSCLISetup: Hashable, Sendable {
  private let url: String
  private let requiresLogin: Bool
  private let options: [String]

  package init(url: String, requiresLogin: Bool, options: [String]) {
    self.url = url
    self.requiresLogin = requiresLogin
    self.options = options
  }

  /// The command and its arguments, valid since dcos-cli 0.5 (DC/OS 1.10).
  package var words: [String] { ["dcos", "cluster", "setup", url] + options }

  package var notes: [String] {
    requiresLogin
      ? [
        "the cluster requires a login; open-source DC/OS 1.11 and 1.12 use a login service "
          + "that may no longer exist (oauth_enabled: 'false' in genconf/cluster.yaml turns "
          + "authentication off, so anyone who can reach a master can run tasks)"
      ] : []
  }

  package static var missing: ForgeError {
    ForgeError(
      .configuration, "the dcos CLI was not found in PATH",
      next: [
        .external(
          .provideFile,
          "build https://github.com/dcos/dcos-cli (Go 1.12 or newer, `make`), then retry; "
            + "\(dcosforge: "nodes") and \(dcosforge: "services") show the same information "
            + "without it"
        )
      ])
  }
}
