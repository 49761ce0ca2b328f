/// Where a node listens, and the key it must show.
package struct NodeEndpoint: Hashable, Sendable {
  /// The node, for messages.
  package var node: NodeName
  package var address: IPv4Address
  /// The port of its sshd.
  package var port: Int
  package var user: String
  /// The planned Ed25519 host key: 32 bytes.
  package var hostKey: [UInt8]
  /// The local socket that leads to its sshd; nil where address and port do.
  package var socket: String?
  /// On an imported cluster, takes the place of address, port, user and host key.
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
