import Algorithms
package import ForgeModel
package import ForgeSupport
import FoundationEssentials

/// An Ed25519 SSH key pair. It is stored as `openssh-key-v1` without a passphrase (see OpenSSH's
/// `PROTOCOL.key`), which sshd, ssh and cloud-init all accept.
package struct KeyPair: Sendable {
  package let privateKey: SigningKey
  package let comment: String

  private init(privateKey: SigningKey, comment: String) {
    self.privateKey = privateKey
    self.comment = comment
  }

  /// Generates a key pair from the kernel's random numbers (getrandom(2)).
  package static func generate(comment: String) throws(ForgeError) -> KeyPair {
    guard let key = SigningKey(seed: (0..<32).map { _ in UInt8.random(in: .min ... .max) }) else {
      throw ForgeError(.internalFault, "libcrypto failed to generate a key", on: comment)
    }
    return KeyPair(privateKey: key, comment: comment)
  }

  /// Derives the key pair from a seed of exactly 32 bytes.
  package init?(seed: [UInt8], comment: String) {
    guard let key = SigningKey(seed: seed) else { return nil }
    self.init(privateKey: key, comment: comment)
  }

  package var publicKey: [UInt8] { privateKey.publicKey }

  /// The line for an `authorized_keys` or `.pub` file, without a trailing newline.
  package var publicLine: String {
    let line = HostKey.line(of: publicKey)
    return comment.isEmpty ? line : "\(line) \(comment)"
  }

  /// The fingerprint in the format that OpenSSH prints.
  package var fingerprint: String { HostKey.fingerprint(of: publicKey) }

  // MARK: The private key file

  private static let head = "-----BEGIN OPENSSH PRIVATE KEY-----"
  private static let tail = "-----END OPENSSH PRIVATE KEY-----"
  private static let magic = Array("openssh-key-v1\0".utf8)

  /// The contents of the OpenSSH private key file, with a trailing newline. Its `checkint` field,
  /// random in OpenSSH, comes from the public key, so that cloud-init seed images are reproducible.
  package var privateKeyFile: String {
    let publicKey = publicKey
    var inner: [UInt8] = []
    inner += publicKey[..<4] + publicKey[..<4]
    inner.appendWire(string: HostKey.algorithm.utf8)
    inner.appendWire(string: publicKey)
    inner.appendWire(string: privateKey.seed + publicKey)
    inner.appendWire(string: comment.utf8)
    for pad in 1...8 where inner.count % 8 != 0 { inner.append(UInt8(pad)) }
    var outer = Self.magic
    outer.appendWire(string: "none".utf8)
    outer.appendWire(string: "none".utf8)
    outer.appendWire(string: [])
    outer.appendWire(1)
    outer.appendWire(string: HostKey.blob(of: publicKey))
    outer.appendWire(string: inner)
    let lines = Data(outer).base64EncodedString().chunks(ofCount: 70).map(String.init)
    return ([Self.head] + lines + [Self.tail]).joined(separator: "\n") + "\n"
  }

  /// Parses an unencrypted Ed25519 key in OpenSSH format. `name` identifies the file in errors.
  package init(privateKeyFile text: String, name: String = "") throws(ForgeError) {
    func refuse(_ observed: String, _ remedy: Remedy) -> ForgeError {
      ForgeError(
        .configuration, "the SSH private key cannot be used", on: name, observed: observed,
        next: [remedy])
    }
    let makeOne = Remedy.external(
      .provideFile, "generate one",
      command: .local(["ssh-keygen", "-t", "ed25519", "-N", "", "-f", "FILE"]))
    let lines = text.split(whereSeparator: \.isNewline).map { line in
      String(line.drop { $0 == " " || $0 == "\t" }.prefix { $0 != " " && $0 != "\t" && $0 != "\r" })
    }
    let full = text.split(whereSeparator: \.isNewline)
    guard let first = full.firstIndex(where: { $0.hasPrefix(Self.head) }),
      let last = full.firstIndex(where: { $0.hasPrefix(Self.tail) }), first < last
    else { throw refuse("not in OpenSSH format", makeOne) }
    guard let data = Data(base64Encoded: lines[(first + 1)..<last].joined()) else {
      throw refuse("invalid base64 data", makeOne)
    }
    switch Self.decode(Array(data)) {
    case .key(let key, let comment): self.init(privateKey: key, comment: comment)
    case .encrypted(let cipher):
      throw refuse(
        "protected by a passphrase (\(cipher))",
        .external(
          .provideFile, "remove the passphrase",
          command: .local(["ssh-keygen", "-p", "-f", name.isEmpty ? "FILE" : name])))
    case .otherAlgorithm(let algorithm):
      throw refuse("key type is \(algorithm), not \(HostKey.algorithm)", makeOne)
    case .damaged: throw refuse("corrupt key data", makeOne)
    }
  }

  private enum Decoded {
    case key(SigningKey, comment: String)
    case encrypted(String)
    case otherAlgorithm(String)
    case damaged
  }

  private static func decode(_ bytes: [UInt8]) -> Decoded {
    var outer = WireReader(bytes)
    guard let start = outer.take(magic.count), start.elementsEqual(magic),
      let cipher = outer.text(), let derivation = outer.text(), outer.string() != nil,
      let count = outer.uint32(), let blob = outer.string(), let inner = outer.string(), count == 1
    else { return .damaged }
    guard cipher == "none", derivation == "none" else { return .encrypted(cipher) }
    var reader = WireReader(inner)
    guard let one = reader.uint32(), let two = reader.uint32(), one == two,
      let algorithm = reader.text()
    else { return .damaged }
    guard algorithm == HostKey.algorithm else { return .otherAlgorithm(algorithm) }
    guard let publicKey = reader.string(), let secret = reader.string(), secret.count == 64,
      let comment = reader.text(), reader.remaining < 256,
      let padding = reader.take(reader.remaining),
      padding.enumerated().allSatisfy({ $0.element == UInt8($0.offset + 1) }),
      let key = SigningKey(seed: secret.prefix(32)),
      key.publicKey.elementsEqual(publicKey),
      secret.suffix(32).elementsEqual(publicKey),
      blob.elementsEqual(HostKey.blob(of: Array(publicKey)))
    else { return .damaged }
    return .key(key, comment: comment)
  }
}
