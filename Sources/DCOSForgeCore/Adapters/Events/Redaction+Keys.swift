import ForgeKeys
package import ForgeRedaction
import ForgeSupport
internal import FoundationEssentials

extension Redaction {
  /// Creates a redaction that also removes the contents of OpenSSH private key files: each line,
  /// and the raw key in hexadecimal or in base64 at any alignment.
  package init(privateKeys: [String]) {
    self.init(
      known: privateKeys.flatMap { file in
        file.split(whereSeparator: \.isNewline).filter { !$0.hasPrefix("-----") }.map(String.init)
          + Self.forms(ofKeyIn: file)
      })
  }

  private static func forms(ofKeyIn file: String) -> [String] {
    guard let pair = try? KeyPair(privateKeyFile: file) else { return [] }
    let seed = pair.privateKey.seed
    let hexadecimal = seed.hexadecimal
    // The base64 encoding depends on the key's offset modulo 3. Omit the characters that also
    // depend on neighboring bytes.
    let inBase64 = (0..<3).map { shift in
      let text = Data([UInt8](repeating: 0, count: shift) + seed).base64EncodedString()
      return String(text.dropFirst(shift == 0 ? 0 : shift + 1).prefix(40))
    }
    return [hexadecimal, hexadecimal.uppercased()] + inBase64
  }
}
