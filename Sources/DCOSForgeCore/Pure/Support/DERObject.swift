import CCrypto

/// What libcrypto reads DER bytes as.
package enum DERObject: Sendable {
  /// An X.509 certificate, with its notAfter in seconds since 1970.
  ///
  /// It is altered if it is self-signed and its signature does not verify.
  case certificate(expiry: Int64, isAltered: Bool)
  case pkcs7
  case pkcs12

  /// Nil for anything else.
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
