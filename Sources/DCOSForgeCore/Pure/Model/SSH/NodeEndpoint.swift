/// A node's SSH address and the host key that it must present.
package struct NodeEndpoint: Hashable, Sendable {
  /// The node's name is used only in messages.
  package var node: NodeName
  package var address: IPv4Address
  package var port: Int
  package var user: String
  /// This is the Ed25519 public key (32 bytes) that the node's sshd must present.
  package var hostKey: [UInt8]
  /// This local socket is forwarded to the node's sshd. If nil, the address and port are used
  /// directly.
  package var socket: String?
  /// For a node of an imported cluster, these are the operator's own SSH settings, which replace
  /// the endpoint's address, port, user and host key.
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
}
