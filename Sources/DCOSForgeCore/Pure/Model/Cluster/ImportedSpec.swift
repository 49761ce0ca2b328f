/// The settings of a cluster that dcosforge did not install. Its nodes are existing machines on any
/// network, and it needs a bootstrap node only to upgrade or reconfigure DC/OS.
package struct ImportedSpec: Hashable, Sendable {
  package enum Variant: String, CaseIterable, Sendable {
    case open, enterprise
  }

  /// The content of `/var/lib/dcos/cluster-id` on the masters, or ``unknownID``.
  package var clusterID: String
  package var variant: Variant
  /// The URL at which the original bootstrap node serves the installation files.
  package var bootstrapURL: String?
  /// The SSH settings that all nodes share, with an empty host.
  package var login: OperatorLogin

  /// A stand-in for the cluster ID, which masters do not have until their first quorum.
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

/// The settings for the operator's own OpenSSH client. ssh_config decides those that are nil.
package struct OperatorLogin: Hashable, Sendable {
  /// A name, an address, or an ssh_config alias.
  package var host = ""
  package var user: String?
  package var port: Int?
  package var identityFile: String?
  package var jumpHost: String?
  package var configFile: String?

  package init() {}

  package func at(_ host: String, user: String? = nil, port: Int? = nil) -> OperatorLogin {
    var login = self
    login.host = host
    login.user = user ?? self.user
    login.port = port ?? self.port
    // Connect directly if the target, such as a master, is itself the jump host, because ssh
    // refuses a jump loop.
    let jump = jumpHost?.split(separator: ",").last.map { URLAuthority(of: $0).host }
    if jump == host || jump == "[\(host)]" { login.jumpHost = nil }
    return login
  }

  package var arguments: [String] {
    let options: [(flag: String, value: String?)] = [
      ("-F", configFile), ("-i", identityFile), ("-J", jumpHost), ("-l", user),
      ("-p", port.map(String.init)),
    ]
    // ssh offers the agent's keys first, and sshd allows only six attempts.
    return options.flatMap { flag, value in value.map { [flag, $0] } ?? [] }
      + (identityFile == nil ? [] : ["-o", "IdentitiesOnly=yes"]) + ["--", host]
  }
}
