import CCrypto

package enum PublicKeyPEM {
  /// Returns whether libcrypto reads the text's first PEM block as an RSA public key.
  package static func isRSA(_ text: String) -> Bool { unsafe ccrypto_is_rsa_public_pem(text) }
}
