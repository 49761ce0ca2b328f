import CCrypto

/// An Ed25519 private key, which libcrypto stores, and erases when the object is released.
@safe package final class SigningKey: Sendable {
  private nonisolated(unsafe) let raw: OpaquePointer
  /// The raw 32-byte public key.
  package let publicKey: [UInt8]

  private init?(owning raw: OpaquePointer?) {
    guard let raw = unsafe raw else { return nil }
    unsafe self.raw = raw
    var publicKey = [UInt8](repeating: 0, count: CCRYPTO_PUBLIC)
    let done = unsafe ccrypto_key_public(raw, &publicKey)
    self.publicKey = publicKey
    guard done else { return nil }
  }

  package convenience init?(seed: some Collection<UInt8>) {
    guard seed.count == CCRYPTO_SEED else { return nil }
    unsafe self.init(owning: ccrypto_key_of_seed(Array(seed)))
  }

  deinit { unsafe ccrypto_key_free(raw) }

  /// The 32-byte seed that the key is derived from.
  package var seed: [UInt8] {
    var seed = [UInt8](repeating: 0, count: CCRYPTO_SEED)
    precondition(unsafe ccrypto_key_seed(raw, &seed), "out of memory")
    return seed
  }

  /// Returns the 64-byte signature of `bytes`, or nil if libcrypto runs out of memory.
  package func signature(of bytes: [UInt8]) -> [UInt8]? {
    var signature = [UInt8](repeating: 0, count: CCRYPTO_SIGNATURE)
    return unsafe ccrypto_key_sign(raw, bytes, bytes.count, &signature) ? signature : nil
  }
}
