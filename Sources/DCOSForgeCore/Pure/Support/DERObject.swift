import CCrypto

/// The kind of object that libcrypto recognizes in DER-encoded bytes.
package enum DERObject: Sendable {
  /// An X.509 certificate. `expiry` is its `notAfter` time in seconds since 1970, and `isAltered`
  /// means that it is self-signed and its signature does not verify.
  case certificate(expiry: Int64, isAltered: Bool)
  case pkcs7
  case pkcs12

  package init?(_ bytes: [UInt8]) {
    var expiry: Int64 = 0
    switch Int(unsafe ccrypto_der_kind(bytes, bytes.count, &expiry)) {
    case CCRYPTO_CERTIFICATE: self = .certificate(expiry: expiry, isAltered: false)
    case CCRYPTO_ALTERED: self = .certificate(expiry: expiry, isAltered: true)
    case CCRYPTO_PKCS7: self = .pkcs7
    case CCRYPTO_PKCS12: self = .pkcs12
    default: return nil
    }
  }
}
