/// A node's SSH address and the host key that it must present.
package struct NodeEndpoint: Hashable, Sendable {
  /// The node's name, for messages only.
  package var node: NodeName
  package var address: IPv4Address
  package var port: Int
  package var user: String
  /// The public Ed25519 key (32 bytes).
  package var hostKey: [UInt8]
  /// The keys that the node may present instead, while its host key is being replaced.
  package var otherHostKeys: [[UInt8]] = []
  /// The fingerprint of a regenerated key that the operator vouches for, which replaces all.
  package var vouchedFingerprint: String?
  /// Whether the login may fall back to the state directory's former user keys.
  package var allowsFormerKeys = true
  /// A local socket that is forwarded to the node's sshd, or nil to connect directly.
  package var socket: String?
  /// The SSH settings of an imported node, which replace the address, port, user and host key.
  package var login: OperatorLogin?

  package init(node: NodeName, address: IPv4Address, port: Int, user: String, hostKey: [UInt8]) {
    self.node = node
    self.address = address
    self.port = port
    self.user = user
    self.hostKey = hostKey
  }

  package init(node: NodeName, address: IPv4Address, login: OperatorLogin) {
    self.init(node: node, address: address, port: 0, user: "", hostKey: [])
    self.login = login
  }

  package func isIdentified(by key: [UInt8]) -> Bool {
    if let vouchedFingerprint { return HostKey.fingerprint(of: key) == vouchedFingerprint }
    return key == hostKey || otherHostKeys.contains(key)
  }
}
