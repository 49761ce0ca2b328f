package import ForgeModel

package struct EvidenceRequest: Hashable, Sendable {
  package var role: NodeRole
  package var version: DCOSVersion
  package var address: IPv4Address

  /// The time that a node may spend collecting diagnostic information.
  package static let seconds = 30
  /// The number of bytes kept from the end of each command's output.
  package static let byteLimit = 1 << 18

  package init(role: NodeRole, version: DCOSVersion, address: IPv4Address) {
    self.role = role
    self.version = version
    self.address = address
  }
}
