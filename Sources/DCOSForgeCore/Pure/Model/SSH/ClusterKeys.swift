/// A cluster's SSH keys, which allow even the first connection to a node to verify its host key.
package struct ClusterKeys: Hashable, Sendable {
  /// One node's host key, and its generation number, which each wipe increments.
  package struct Host: Hashable, Sendable {
    package var key: HostKey
    /// The generation starts at 1, and each wipe of the node increments it.
    package var generation: Int

    package init(key: HostKey, generation: Int) {
      self.key = key
      self.generation = generation
    }
  }

  /// An Ed25519 host key pair.
  package struct HostKey: Hashable, Sendable {
    /// This is the content of the OpenSSH private key file, and must be kept secret.
    package var privateText: String
    /// The line has the form `ssh-ed25519 AAAA… comment`.
    package var publicLine: String
    /// This is the raw Ed25519 public key, which has 32 bytes.
    package var publicBytes: [UInt8]

    package init(privateText: String, publicLine: String, publicBytes: [UInt8]) {
      self.privateText = privateText
      self.publicLine = publicLine
      self.publicBytes = publicBytes
    }
  }

  /// This is the public line of the cluster's user key, which can log in to every node.
  package var userPublicLine: String
  package var hosts: [NodeName: Host]
  /// This gives the error for each node whose stored key is unusable, and which therefore has no
  /// entry in `hosts`.
  package var faults: [NodeName: ForgeError] = [:]
  /// This gives the error for each node that these keys cannot log in to. Such a node's entry in
  /// `hosts` serves only to compute a plan, and not to connect.
  package var missing: [NodeName: ForgeError] = [:]
  /// This is the path of the state directory that holds the keys. It is used only in messages.
  package var directory = ""

  package init(userPublicLine: String, hosts: [NodeName: Host]) {
    self.userPublicLine = userPublicLine
    self.hosts = hosts
  }

  /// Returns a node's SSH address and expected host key, or nil if its host key is not known.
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
  /// Returns the error for a state directory that has none of the cluster's keys.
  package func missingUserKey(on subject: String) -> ForgeError {
    ForgeError(
      .unreachable, "the state directory does not have the cluster's SSH keys", on: subject,
      observed: "looked in \(directory); each user has their own, and sudo changes the user",
      next: Remedy.missingKeyRemedies, disposition: .final, code: .keysMissing)
  }

  /// Returns the error for a state directory that has the cluster's user key, but not the node's
  /// host key.
  package func missingHostKey(of node: NodeName) -> ForgeError {
    ForgeError(
      .unreachable, "the state directory does not have the node's host key", on: "\(node)",
      observed: "looked in \(directory); the VM may have been created from another copy of it",
      next: [.selectStateDirectory, .run("adopt", to: "recover the key from the VM")],
      disposition: .final, code: .keysMissing)
  }
}
