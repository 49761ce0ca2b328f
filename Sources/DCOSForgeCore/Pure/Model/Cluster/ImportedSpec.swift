/// A cluster that dcosforge did not install: its nodes are existing machines in any network, it
/// has no hypervisors, and it needs no bootstrap node until DC/OS is upgraded or reconfigured.
package struct ImportedSpec: Hashable, Sendable {
  package enum Variant: String, CaseIterable, Sendable {
    case open, enterprise
  }

  /// `/var/lib/dcos/cluster-id` of the masters, or ``unknownID``.
  package var clusterID: String
  package var variant: Variant
  /// Where the original bootstrap node serves the installation.
  package var bootstrapURL: String?
  /// The login of all nodes, without a host.
  package var login: OperatorLogin

  /// Masters have no cluster ID until their first quorum.
  package static let unknownID = "unknown"

  package init(
    clusterID: String, variant: Variant = .open, bootstrapURL: String? = nil,
    login: OperatorLogin = OperatorLogin()
  ) {
    self.clusterID = clusterID
    self.variant = variant
    self.bootstrapURL = bootstrapURL
    self.login = login
  }
}

/// A login with the operator's own OpenSSH; whatever is nil is left to their ssh_config.
package struct OperatorLogin: Hashable, Sendable {
  /// A name, an address, or an alias of the ssh_config.
  package var host = ""
  package var user: String?
  package var port: Int?
  package var identityFile: String?
  /// As for `ssh -J`.
  package var jumpHost: String?
  /// As for `ssh -F`.
  package var configFile: String?

  package init() {}

  /// The same login on another host.
  package func at(_ host: String, user: String? = nil, port: Int? = nil) -> OperatorLogin {
    var login = self
    login.host = host
    login.user = user ?? self.user
    login.port = port ?? self.port
    // A master may be the jump host of the other nodes, and ssh refuses a loop.
    let jump = jumpHost?.split(separator: ",").last.map { URLAuthority(of: $0).host }
    if jump == host || jump == "[\(host)]" { login.jumpHost = nil }
    return login
  }

  /// The arguments of `ssh`, up to the host.
  package var arguments: [String] {
    let options: [(flag: String, value: String?)] = [
      ("-F", configFile), ("-i", identityFile), ("-J", jumpHost), ("-l", user),
      ("-p", port.map(String.init)),
    ]
    return options.flatMap { flag, value in value.map { [flag, $0] } ?? [] } + ["--", host]
  }
}
