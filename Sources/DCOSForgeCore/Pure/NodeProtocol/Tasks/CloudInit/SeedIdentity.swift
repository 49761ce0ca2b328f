package import ForgeModel

/// The address and public keys that a seed image gave its node.
package struct SeedIdentity: Hashable, Sendable {
  package let address: IPv4Address
  package let mac: String
  /// The raw public host key, 32 bytes long.
  package let hostKey: [UInt8]
  package let userPublicLine: String

  /// Reads a seed image, or returns nil unless ``CloudInit`` generated its files. A plain search
  /// works because ISO 9660 stores each file contiguously and uncompressed.
  package init?(image: [UInt8]) {
    let tokens = image.split(separator: UInt8(ascii: "\""), omittingEmptySubsequences: false)
    func string(after key: String) -> String? {
      tokens.drop { !$0.elementsEqual(key.utf8) }.dropFirst(2).first
        .map { String(decoding: $0.prefix(200), as: UTF8.self) }
    }
    guard let cidr = string(after: "address"),
      let address = IPv4Address(String(cidr.prefix { $0 != "/" })),
      let mac = string(after: "mac_address"),
      let hostKey = string(after: "ed25519_public").flatMap(HostKey.publicKey(inLine:)),
      let user = string(after: "ssh_authorized_keys")
    else { return nil }
    self.address = address
    self.mac = mac
    self.hostKey = hostKey
    userPublicLine = user
  }
}
