package import ForgeModel

/// The OpenSSH options for connecting to the nodes with only the cluster's key and host keys.
package struct SSHClientConfig: Sendable {
  private let spec: ClusterSpec
  /// The paths of the private keys. Like `knownHosts`, they are already quoted for ssh_config.
  private let userKeys: [String]
  private let knownHosts: String

  /// Creates the options from absolute paths. Throws if ssh_config cannot express one of them.
  package init(
    _ spec: ClusterSpec, userKeyPath: String, formerKeyPaths: [String] = [], knownHostsPath: String
  ) throws(ForgeError) {
    self.spec = spec
    userKeys = try ([userKeyPath] + formerKeyPaths).map(Self.quoted)
    knownHosts = try Self.quoted(knownHostsPath)
  }

  /// Quotes a path for ssh_config, and escapes the characters that ssh would otherwise expand.
  static func quoted(_ path: String) throws(ForgeError) -> String {
    guard !path.contains(where: \.isNewline), !path.contains("${"), !path.utf8.contains(0) else {
      throw ForgeError(
        .configuration, "this path cannot be used in ssh_config", on: path,
        next: [
          .external(.changeArguments, "use --state-dir to choose a path without newlines or ${")
        ])
    }
    let text = path.map { character in
      switch character {
      case "%": "%%"
      case "\\", "\"": "\\\(character)"
      default: String(character)
      }
    }.joined()
    return "\"\(text)\""
  }

  /// The setting that rules out a shared connection. ssh verifies no host key when it reuses one,
  /// and a ControlPath such as `%r@%h:%p` is the same for clusters with the same addresses.
  private static let unshared = (key: "ControlPath", value: "none")
  private static let unsharedArguments = ["-o", "\(unshared.key)=\(unshared.value)"]

  private func options(_ node: NodeSpec) -> [(key: String, value: String)] {
    if let login = node.existing?.login {
      let settings: [(String, String?)] = [
        ("HostName", node.address.description), ("User", login.user.map(Self.word)),
        ("Port", login.port.map(String.init)), ("ProxyJump", login.jumpHost),
        ("IdentityFile", login.identityFile.flatMap { try? Self.quoted($0) }),
        ("IdentitiesOnly", login.identityFile.map { _ in "yes" }),
      ]
      return settings.compactMap { key, value in value.map { (key, $0) } } + [Self.unshared]
    }
    let login = spec.ssh.login(of: node)
    let target: [(key: String, value: String)] =
      [
        ("HostName", node.address.description), ("User", Self.word(login.user)),
        ("Port", String(login.port)),
      ] + userKeys.map { ("IdentityFile", $0) }
    return target + [
      ("IdentitiesOnly", "yes"),
      ("PreferredAuthentications", "publickey"), ("UserKnownHostsFile", knownHosts),
      ("GlobalKnownHostsFile", "/dev/null"), ("StrictHostKeyChecking", "yes"),
      ("UpdateHostKeys", "no"), ("ForwardAgent", "no"), ("ForwardX11", "no"),
      ("LogLevel", "ERROR"), Self.unshared,
    ] + (spec.jumpHost.map { [("ProxyCommand", Self.proxyCommand(through: $0))] } ?? [])
  }

  /// Returns a ProxyCommand through the hypervisor. ssh fills in the node's `%h` and `%p`.
  private static func proxyCommand(through host: HypervisorHost) -> String {
    let words = (unsharedArguments + host.options + ["--", host.destination]).map { word in
      "'" + word.replacing("'", with: "'\\''").replacing("%", with: "%%") + "'"
    }
    return "ssh -W %h:%p " + words.joined(separator: " ")
  }

  /// Returns an ssh_config that matches only these nodes, so that another one can include it.
  package func text(for nodes: [NodeSpec]) -> String {
    let blocks = nodes.map { node in
      (["Host \(node.name) \(node.name).\(spec.domain) \(node.address)"]
        + options(node).map { "  \($0.key) \($0.value)" }).joined(separator: "\n") + "\n"
    }
    return "# The nodes of \(spec.name), printed by `dcosforge ssh --config`.\n\n"
      + blocks.joined(separator: "\n")
  }

  /// Returns the arguments that run `ssh`. `command` must already be quoted for the node's shell.
  package func arguments(for node: NodeSpec, command: String?) -> [String] {
    if let login = node.existing?.login {
      return ["ssh"] + Self.unsharedArguments + login.arguments + (command.map { [$0] } ?? [])
    }
    let settings: [String] = options(node).flatMap { ["-o", "\($0.key)=\($0.value)"] }
    let rest: [String] = command.map { ["--", $0] } ?? []
    return ["ssh"] + settings + [node.name.description] + rest
  }

  /// Quotes a user name that contains spaces, as names from a directory service may.
  private static func word(_ text: String) -> String { text.contains(" ") ? "\"\(text)\"" : text }
}
