/// A cluster's SSH keys, which allow even the first connection to a node to verify its host key.
package struct ClusterKeys: Hashable, Sendable {
  package struct Host: Hashable, Sendable {
    package var key: HostKey
    package var generation: Int
    /// The key that is replacing `key`. Until that is recorded, the node may present either.
    package var next: HostKey?
    /// The public key that was replacing `key` when the node's snapshot or kept disk was made.
    package var offered: [UInt8]?
    /// The fingerprint that `adopt --host-key` gives for the node.
    package var vouchedFingerprint: String?

    package init(key: HostKey, generation: Int) {
      self.key = key
      self.generation = generation
    }
  }

  package struct HostKey: Hashable, Sendable {
    /// The content of the OpenSSH private key file, which must be kept secret.
    package var privateText: String
    /// A line of the form `ssh-ed25519 AAAA… comment`.
    package var publicLine: String
    /// The raw public key (32 bytes).
    package var publicBytes: [UInt8]

    package init(privateText: String, publicLine: String, publicBytes: [UInt8]) {
      self.privateText = privateText
      self.publicLine = publicLine
      self.publicBytes = publicBytes
    }
  }

  /// The public line of the state directory's user key, which can log in to every node.
  package var userPublicLine: String
  /// The public lines of its earlier user keys, which a snapshot or a kept disk may still accept.
  package var formerUserLines: [String] = []
  /// The fingerprint of the `--identity` key, for disks from before the directory was adopted.
  package var identity: String?
  package var hosts: [NodeName: Host]
  /// The error for each node whose stored key is unusable, and that is therefore not in `hosts`.
  package var faults: [NodeName: ForgeError] = [:]
  /// The error for each node that these keys cannot log in to. Its entry in `hosts` serves only to
  /// compute a plan, and not to connect.
  package var missing: [NodeName: ForgeError] = [:]
  /// The path of the state directory that holds the keys, for messages only.
  package var directory = ""

  package init(userPublicLine: String, hosts: [NodeName: Host]) {
    self.userPublicLine = userPublicLine
    self.hosts = hosts
  }

  /// Returns a node's endpoint, or nil if its host key is not known.
  package func endpoint(_ node: NodeSpec, _ ssh: SSHSpec) -> NodeEndpoint? {
    if let login = node.existing?.login {
      return NodeEndpoint(node: node.name, address: node.address, login: login)
    }
    let login = ssh.login(of: node)
    var endpoint = (node.existing?.hostKey ?? hosts[node.name]?.key.publicBytes).map {
      NodeEndpoint(
        node: node.name, address: node.address, port: login.port, user: login.user, hostKey: $0)
    }
    let host = hosts[node.name]
    endpoint?.otherHostKeys = [host?.next?.publicBytes, host?.offered].compactMap(\.self)
    endpoint?.vouchedFingerprint = host?.vouchedFingerprint
    return endpoint
  }
}

extension ClusterKeys {
  package func missingUserKey(on subject: String) -> ForgeError {
    ForgeError(
      .unreachable, "the state directory does not have the cluster's SSH keys", on: subject,
      observed: "looked in \(directory); each user has their own, and sudo changes the user",
      next: Remedy.missingKeyRemedies, disposition: .final, code: .keysMissing)
  }

  package func missingHostKey(of node: NodeName) -> ForgeError {
    ForgeError(
      .unreachable, "the state directory does not have the node's host key", on: "\(node)",
      observed: "looked in \(directory); another operator may have replaced the VM or the key",
      next: [.selectStateDirectory, .run("adopt", to: "recover the key from the VM")],
      disposition: .final, code: .keysMissing)
  }
}
