import CCrypto

/// This is the kind of object that libcrypto recognizes in DER-encoded bytes.
package enum DERObject: Sendable {
  /// `expiry` is the X.509 certificate's `notAfter` time in seconds since 1970. `isAltered` is true
  /// if the certificate is self-signed and its signature does not verify.
  case certificate(expiry: Int64, isAltered: Bool)
  case pkcs7
  case pkcs12

  /// Returns nil if the bytes are not a certificate, a PKCS #7 structure or a PKCS #12 archive.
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
