import CCrypto

@safe package struct SHA256: ~Copyable {
  package static var library: String {
    "libcrypto " + (unsafe String(cString: ccrypto_version()))
  }

  private let raw: OpaquePointer

  package init() {
    guard let raw = unsafe ccrypto_hash_new() else { preconditionFailure("out of memory") }
    unsafe self.raw = raw
  }

  deinit { unsafe ccrypto_hash_free(raw) }

  package mutating func update(_ bytes: Span<UInt8>) {
    let done = unsafe bytes.withUnsafeBufferPointer { buffer in
      unsafe ccrypto_hash_update(raw, buffer.baseAddress, buffer.count)
    }
    precondition(done, "out of memory")
  }

  /// The 32-byte digest of all bytes so far. Reading it does not prevent further updates.
  package var digest: [UInt8] {
    var digest = [UInt8](repeating: 0, count: CCRYPTO_DIGEST)
    precondition(unsafe ccrypto_hash_digest(raw, &digest), "out of memory")
    return digest
  }

  package static func digest(of bytes: [UInt8]) -> [UInt8] {
    var digest = [UInt8](repeating: 0, count: CCRYPTO_DIGEST)
    precondition(unsafe ccrypto_digest(bytes, bytes.count, &digest), "out of memory")
    return digest
  }
}
