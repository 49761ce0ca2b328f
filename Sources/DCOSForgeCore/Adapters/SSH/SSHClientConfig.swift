package import ForgeModel

/// Generates the OpenSSH options for connecting to the nodes. They select the cluster's key and the
/// expected host keys, and exclude the workstation's other keys.
package struct SSHClientConfig: Sendable {
  private let spec: ClusterSpec
  /// This is the path of the private key for logging in. It and `knownHosts` are already quoted for
  /// ssh_config.
  private let userKey: String
  private let knownHosts: String

  /// Both paths must be absolute. Throws a `configuration` error if a path cannot be expressed in
  /// ssh_config.
  package init(
    _ spec: ClusterSpec, userKeyPath: String, knownHostsPath: String
  ) throws(ForgeError) {
    self.spec = spec
    userKey = try Self.quoted(userKeyPath)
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

  /// Returns the ssh_config options for one node, in output order.
  private func options(_ node: NodeSpec) -> [(key: String, value: String)] {
    if let login = node.existing?.login {
      let settings: [(String, String?)] = [
        ("HostName", node.address.description), ("User", login.user.map(Self.word)),
        ("Port", login.port.map(String.init)), ("ProxyJump", login.jumpHost),
        ("IdentityFile", login.identityFile.flatMap { try? Self.quoted($0) }),
      ]
      return settings.compactMap { key, value in value.map { (key, $0) } }
    }
    let login = spec.ssh.login(of: node)
    return [
      ("HostName", node.address.description), ("User", Self.word(login.user)),
      ("Port", String(login.port)), ("IdentityFile", userKey), ("IdentitiesOnly", "yes"),
      ("PreferredAuthentications", "publickey"), ("UserKnownHostsFile", knownHosts),
      ("GlobalKnownHostsFile", "/dev/null"), ("StrictHostKeyChecking", "yes"),
      ("UpdateHostKeys", "no"), ("ForwardAgent", "no"), ("ForwardX11", "no"),
      ("LogLevel", "ERROR"),
    ] + (spec.jumpHost.map { [("ProxyCommand", Self.proxyCommand(through: $0))] } ?? [])
  }

  /// Returns a ProxyCommand that connects through the hypervisor. ssh replaces `%h` and `%p` with
  /// the node's address and port.
  private static func proxyCommand(through host: HypervisorHost) -> String {
    let words = (host.options + ["--", host.destination]).map { word in
      "'" + word.replacing("'", with: "'\\''").replacing("%", with: "%%") + "'"
    }
    return "ssh -W %h:%p " + words.joined(separator: " ")
  }

  /// Returns an ssh_config with one block per node, which matches the node's name, fully qualified
  /// name and address. No block matches any other host, so the text can be included in the
  /// operator's own configuration.
  package func text(for nodes: [NodeSpec]) -> String {
    let blocks = nodes.map { node in
      (["Host \(node.name) \(node.name).\(spec.domain) \(node.address)"]
        + options(node).map { "  \($0.key) \($0.value)" }).joined(separator: "\n") + "\n"
    }
    return "# The nodes of \(spec.name), printed by `dcosforge ssh --config`.\n\n"
      + blocks.joined(separator: "\n")
  }

  /// Returns the argument vector that runs `ssh` to one node. `command` must already be quoted for
  /// the node's shell.
  package func arguments(for node: NodeSpec, command: String?) -> [String] {
    if let login = node.existing?.login {
      return ["ssh"] + login.arguments + (command.map { [$0] } ?? [])
    }
    let settings: [String] = options(node).flatMap { ["-o", "\($0.key)=\($0.value)"] }
    let rest: [String] = command.map { ["--", $0] } ?? []
    return ["ssh"] + settings + [node.name.description] + rest
  }

  /// Quotes a user name that contains spaces, as names from a directory service may.
  private static func word(_ text: String) -> String { text.contains(" ") ? "\"\(text)\"" : text }
}
