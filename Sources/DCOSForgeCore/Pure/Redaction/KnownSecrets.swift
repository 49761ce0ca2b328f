/// The cluster's own secrets, such as its private keys in base64 or hexadecimal.
struct KnownSecrets: Sendable {
  /// The secrets, by their first eight bytes.
  private let secrets: [UInt64: [[UInt8]]]
  /// Flags for the hashes of the secrets' first eight bytes, which spare most lookups in `secrets`.
  private let prefixFilter: [Bool]
  /// The length in bytes below which a secret is ignored.
  private static let minimumLength = 20

  init(_ texts: [String]) {
    var secrets: [UInt64: Set<[UInt8]>] = [:]
    for text in texts {
      let bytes = Array(text.utf8)
      guard bytes.count >= Self.minimumLength, bytes.allSatisfy(Self.word.contains) else {
        continue
      }
      let start = bytes.prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
      secrets[start, default: []].insert(bytes)
    }
    // The longest secret is tried first, because one secret may be a prefix of another.
    self.secrets = secrets.mapValues { $0.sorted { $0.count > $1.count } }
    var prefixFilter = [Bool](repeating: false, count: 4096)
    for start in secrets.keys { prefixFilter[Self.hash(start)] = true }
    self.prefixFilter = prefixFilter
  }

  private static func hash(_ window: UInt64) -> Int {
    Int(truncatingIfNeeded: (window &* 0x9E37_79B9_7F4A_7C15) &>> 52)
  }

  /// The base64 characters, which are the only ones that a known secret may contain.
  private static let word = ByteSet(ByteSet.letters + ByteSet.digits + "+/=")

  /// Appends `bytes[part]` to `shown`, with a placeholder for each secret.
  func append(_ part: Range<Int>, of bytes: [UInt8], to shown: inout [UInt8]) {
    guard !secrets.isEmpty else {
      shown += bytes[part]
      return
    }
    var copied = part.lowerBound
    var start = part.lowerBound
    while start < part.upperBound {
      let stop = Self.word.end(in: bytes, start..<part.upperBound)
      while stop - start >= Self.minimumLength, let hit = secret(in: bytes, start..<stop) {
        shown += bytes[copied..<hit.lowerBound]
        shown += Redaction.placeholder.utf8
        copied = hit.upperBound
        start = hit.upperBound
      }
      start = stop + 1
    }
    shown += bytes[copied..<part.upperBound]
  }

  private func secret(in bytes: [UInt8], _ word: Range<Int>) -> Range<Int>? {
    var window: UInt64 = 0
    for index in word {
      window = window << 8 | UInt64(bytes[index])
      guard index - word.lowerBound >= 7, prefixFilter[Self.hash(window)],
        let found = secrets[window]
      else { continue }
      for secret in found where bytes[(index - 7)..<word.upperBound].starts(with: secret) {
        return (index - 7)..<(index - 7 + secret.count)
      }
    }
    return nil
  }
}
