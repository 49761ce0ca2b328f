import ForgeSupport
internal import FoundationEssentials

/// The formats of a public Ed25519 host key.
package enum HostKey {
  package static let algorithm = "ssh-ed25519"
  /// The path at which cloud-init writes the node's private host key for sshd.
  package static let privatePath = "/etc/ssh/ssh_host_ed25519_key"
  /// The algorithm name and the lengths that precede the key in the wire format (RFC 8709).
  private static let head = [0, 0, 0, 11] + Array(algorithm.utf8) + [0, 0, 0, 32]

  package static func blob(of publicKey: [UInt8]) -> [UInt8] { head + publicKey }

  static func base64(of publicKey: [UInt8]) -> String {
    Data(blob(of: publicKey)).base64EncodedString()
  }

  /// Returns the key as a line of a `.pub` file, without a comment.
  package static func line(of publicKey: [UInt8]) -> String {
    "\(algorithm) \(base64(of: publicKey))"
  }

  package static func publicKey(inLine line: String) -> [UInt8]? {
    let words = line.split(separator: " ")
    guard words.count > 1, words[0] == algorithm, let blob = Data(base64Encoded: String(words[1])),
      blob.count == head.count + 32, blob.starts(with: head)
    else { return nil }
    return Array(blob.suffix(32))
  }

  /// Returns the fingerprint of a 32-byte public key, as `ssh-keygen -l` prints it.
  package static func fingerprint(of publicKey: [UInt8]) -> String {
    fingerprint(ofBlob: blob(of: publicKey))
  }

  package static func fingerprint(ofBlob blob: [UInt8]) -> String {
    let text = Data(SHA256.digest(of: blob)).base64EncodedString()
    return "SHA256:" + text.prefix { $0 != "=" }
  }

  package static func knownHostsLine(address: String, port: Int, publicKey: [UInt8]) -> String {
    let host = port == 22 ? address : "[\(address)]:\(port)"
    return "\(host) \(line(of: publicKey))"
  }
}
