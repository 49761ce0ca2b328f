import ForgeKeys
package import ForgeRedaction
import ForgeSupport
internal import FoundationEssentials

extension Redaction {
  /// Makes a redaction that also knows these private keys, as OpenSSH's files.
  ///
  /// It finds every line of a file, and the key itself in hexadecimal and, at whatever offset it
  /// has in a larger text, in base64.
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
    let hexadecimal = seed.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    // In base64 a byte's form depends on its place; what its neighbours decide is left out.
    let inBase64 = (0..<3).map { shift in
      let text = Data([UInt8](repeating: 0, count: shift) + seed).base64EncodedString()
      return String(text.dropFirst(shift == 0 ? 0 : shift + 1).prefix(40))
    }
    return [hexadecimal, hexadecimal.uppercased()] + inBase64
  }
}
