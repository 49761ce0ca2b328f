import ForgeModel
import ForgeSupport

/// An SSH server's unencrypted banner and KEXINIT algorithms (RFC 4253 sections 4.2 and 7.1).
package struct ServerOffer: Equatable {
  enum Reading: Equatable {
    case offer(ServerOffer)
    /// An SSH banner without a complete KEXINIT message.
    case banner(String)
    /// The printable start of the output of a peer that is not an SSH server.
    case other(String)
  }

  var banner: String
  var keyExchanges: [String]
  var hostKeys: [String]
  var ciphers: [String]
  var macs: [String]

  /// The most bytes in a banner. Other lines may precede it.
  private static let lineLimit = 255

  static func read(_ bytes: [UInt8]) -> Reading {
    var rest = bytes[...]
    while let end = rest.firstIndex(of: 0x0A) {
      let line = rest[..<end]
      rest = rest[(end + 1)...]
      guard line.starts(with: "SSH-".utf8), line.count <= lineLimit else { continue }
      let banner = printable(line)
      return kexInit(rest, banner: banner).map { .offer($0) } ?? .banner(banner)
    }
    return .other(printable(bytes.prefix(160)))
  }

  private static func kexInit(_ bytes: ArraySlice<UInt8>, banner: String) -> ServerOffer? {
    let messageKEXINIT: UInt8 = 20
    var packet = WireReader(bytes)
    guard let length = packet.uint32(), (2...40_000).contains(length),
      let padding = packet.take(1)?.first, let payload = packet.take(Int(length) - 1),
      payload.count > Int(padding)
    else { return nil }
    var reader = WireReader(payload.dropLast(Int(padding)))
    guard reader.take(1)?.first == messageKEXINIT, reader.take(16) != nil,
      let kex = reader.nameList(), let hostKeys = reader.nameList(),
      let ciphers = reader.nameList(), reader.nameList() != nil, let macs = reader.nameList()
    else { return nil }
    return ServerOffer(
      banner: banner, keyExchanges: kex, hostKeys: hostKeys, ciphers: ciphers, macs: macs)
  }

  private static func printable(_ bytes: some Sequence<UInt8>) -> String {
    String(decoding: Array(bytes), as: UTF8.self).cleaned
      .split { $0.isWhitespace || $0 == "\u{FFFD}" }.joined(separator: " ")
  }

  /// The first kind of algorithm in which the server and dcosforge have nothing in common.
  var mismatch: (observed: String, advice: String)? {
    func none(_ offered: [String], _ ours: [String]) -> Bool {
      !ours.contains(where: offered.contains)
    }
    if none(hostKeys, [HostKey.algorithm]) {
      let onlyRSA = hostKeys.allSatisfy { $0.contains("rsa") }
      return (
        "the server offers \(onlyRSA ? "only RSA host keys" : "no Ed25519 host key") "
          + "(\(list(hostKeys))); \(banner)",
        "install the expected Ed25519 host key as /etc/ssh/ssh_host_ed25519_key and set it as "
          + "HostKey in sshd_config"
      )
    }
    if none(keyExchanges, Self.ourKeyExchanges) {
      return (
        "the server offers only the key exchanges \(list(keyExchanges)); \(banner)",
        "allow \(Self.ourKeyExchanges[0]) in KexAlgorithms in the node's sshd_config"
      )
    }
    if none(ciphers, Self.ourCiphers) {
      return (
        "the server offers only the ciphers \(list(ciphers)); \(banner)",
        "allow \(Self.ourCiphers[0]) in Ciphers in the node's sshd_config"
      )
    }
    if none(macs, Self.ourMACs) {
      return (
        "the server offers only the MACs \(list(macs)); \(banner)",
        "allow \(Self.ourMACs[0]) in MACs in the node's sshd_config"
      )
    }
    return nil
  }

  private func list(_ names: [String]) -> String {
    names.isEmpty ? "none" : names.joined(separator: ", ")
  }

  // These lists repeat the algorithms that the C shim requests from libssh2.
  static let ourKeyExchanges = [
    "curve25519-sha256", "curve25519-sha256@libssh.org", "ecdh-sha2-nistp256",
    "ecdh-sha2-nistp384", "ecdh-sha2-nistp521", "diffie-hellman-group-exchange-sha256",
    "diffie-hellman-group14-sha256",
  ]
  static let ourCiphers = ["aes128-ctr", "aes192-ctr", "aes256-ctr"]
  static let ourMACs = ["hmac-sha2-256", "hmac-sha2-512"]
}
