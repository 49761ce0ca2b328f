/// The keys that make every first connection a checked one.
package struct ClusterKeys: Hashable, Sendable {
  /// What one node has of its own.
  package struct Host: Hashable, Sendable {
    package var key: HostKey
    /// How often the node was made; one more after each wipe.
    package var generation: Int

    package init(key: HostKey, generation: Int) {
      self.key = key
      self.generation = generation
    }
  }

  /// The texts and bytes of an Ed25519 host key.
  package struct HostKey: Hashable, Sendable {
    /// The OpenSSH private key file's text; a secret.
    package var privateText: String
    /// The public key line, `ssh-ed25519 AAAA… comment`.
    package var publicLine: String
    /// The 32 bytes of the public key.
    package var publicBytes: [UInt8]

    package init(privateText: String, publicLine: String, publicBytes: [UInt8]) {
      self.privateText = privateText
      self.publicLine = publicLine
      self.publicBytes = publicBytes
    }
  }

  /// The public key line of the cluster's user key, which may log in to every node.
  package var userPublicLine: String
  /// The nodes' own keys.
  package var hosts: [NodeName: Host]
  /// Why a node has no key here: what keeps it cannot be used.
  package var faults: [NodeName: ForgeError] = [:]
  /// The nodes that these keys cannot open, and why; what stands in `hosts` is only for planning.
  package var missing: [NodeName: ForgeError] = [:]
  /// The path of the state directory, for messages.
  package var directory = ""

  package init(userPublicLine: String, hosts: [NodeName: Host]) {
    self.userPublicLine = userPublicLine
    self.hosts = hosts
  }

  /// Where a node's sshd is, with the key it must show; nil for a node without a key.
  package func endpoint(_ node: NodeSpec, _ ssh: SSHSpec) -> NodeEndpoint? {
    if let login = node.existing?.login {
      return NodeEndpoint(node: node.name, address: node.address, login: login)
    }
    let login = ssh.login(of: node)
    return (node.existing?.hostKey ?? hosts[node.name]?.key.publicBytes).map {
      NodeEndpoint(
        node: node.name, address: node.address, port: login.port, user: login.user, hostKey: $0)
    }
  }
}

extension ClusterKeys {
  /// The error for a state directory that has nothing of the cluster.
  package func missingUserKey(on subject: String) -> ForgeError {
    ForgeError(
      .unreachable, "the state directory does not have the cluster's SSH keys", on: subject,
      observed: "looked in \(directory); each user has their own, and sudo changes the user",
      next: Remedy.findingKeys, disposition: .final, code: .keysMissing)
  }

  /// The error for a state directory that has the cluster's user key.
  package func missingHostKey(of node: NodeName) -> ForgeError {
    ForgeError(
      .unreachable, "the state directory does not have the node's host key", on: "\(node)",
      observed: "looked in \(directory); the VM may have been created from another copy of it",
      next: [.selectStateDirectory, .run("adopt", to: "recover the key from the VM")],
      disposition: .final, code: .keysMissing)
  }
}
