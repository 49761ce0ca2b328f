package import ForgeModel

package struct EvidenceRequest: Hashable, Sendable {
  package var role: NodeRole
  package var version: DCOSVersion
  package var address: IPv4Address

  /// A node may spend this many seconds collecting diagnostic information.
  package static let seconds = 30
  /// Only this many bytes at the end of each diagnostic command's output are kept.
  package static let byteLimit = 1 << 18

  package init(role: NodeRole, version: DCOSVersion, address: IPv4Address) {
    self.role = role
    self.version = version
    self.address = address
  }
}
